"""python3 check_link.py COMMAND...

Fails if the node is a sentry of a group with validators, and none of them lists it as a peer. The
command is `stagger status --json`.
"""

from __future__ import annotations

import json
import subprocess
import sys
import urllib.request
from typing import Any


def ask_node(member: dict[str, Any], method: str) -> Any:
    """Returns the result of a member's RPC, or an empty one. Like the agent, it uses no proxy."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(member["url"].rstrip("/") + "/" + method, timeout=10) as answer:
            reply = json.load(answer)
            return reply.get("result", reply)  # Sei answers a GET without the envelope
    except (OSError, ValueError) as error:
        print(f"{member['url']}: {error}", file=sys.stderr)
        return {}


def list_peer_ids(net_info: dict[str, Any]) -> list[str]:
    """Returns the peers that are connected. In Sei's answer, `peers` has all that the node
    knows."""
    if "peer_connections" in net_info:
        return [
            peer["node_id"]
            for peer in net_info["peer_connections"] or []
            if "connected" in peer["state"].split(",")
        ]
    return [peer["node_info"]["id"] for peer in net_info.get("peers") or []]


def main() -> None:
    status = json.loads(subprocess.check_output(sys.argv[1:]))
    members = (status.get("group") or {}).get("members", [])
    validators = [member for member in members if member["validator"]]
    own = next((member for member in members if member["me"]), None)
    if status.get("validator") or not validators or own in validators:
        return
    if not own:
        sys.exit("no address in group.members leads to this node")
    if any("***" in member["url"] for member in (own, *validators)):
        print("the connection is not checked, as `status` hides the secret in a member's address")
        return
    node_id = ask_node(own, "status").get("node_info", {}).get("id")
    for validator in validators:
        if node_id in list_peer_ids(ask_node(validator, "net_info")):
            return
    sys.exit("no validator of the group is connected to this sentry: check its persistent_peers")


if __name__ == "__main__":
    main()

"""python3 patch.py check|request|await STAGGER CONFIG RECORD REQUEST [OPTION...]

Requests a patch with these options of `stagger reboot`, or waits a while for its end. It prints one
object with `result`, `text` and `changed`. REQUEST identifies the options and the file's content.
RECORD keeps that, so that no later run repeats a request: a repetition would restart the node
again, and would make its agent forget that the version has failed on another member of the group.
"""

from __future__ import annotations

import hashlib
import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

WAIT_S = 60  # in one call, so that no connection has to last for longer
LOOK_S = 2


class Patch:
    def __init__(self, words: list[str]) -> None:
        self.program, self.config, record, self.request, *self.options = words
        self.record = Path(record)
        self.version = self.find_option("to")

    def find_option(self, name: str) -> str:
        start = f"--{name}="
        return next((word[len(start) :] for word in self.options if word.startswith(start)), "")

    def call_agent(self, *words: str) -> dict[str, Any]:
        """Returns the last object that the command prints, which has `ok` false if it has failed."""
        done = subprocess.run(
            [self.program, *words, "--json", "--config", self.config],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            check=False,
        )
        lines = done.stdout.splitlines()
        answer: dict[str, Any] = json.loads(lines[-1]) if lines else {}
        if done.returncode == 0:
            return answer
        return {"ok": False, "text": answer.get("text") or done.stderr.decode(errors="replace")}

    def read_stage(self) -> str:
        """Returns "requested" or "installed", or "" if the record is not of this request."""
        words = self.record.read_text().split() if self.record.exists() else []
        return words[1] if len(words) == 2 and words[0] == self.request else ""

    def save_stage(self, stage: str) -> None:
        self.record.write_text(f"{self.request} {stage}\n")

    def is_named(self, version: str | None) -> bool:
        """Returns whether that is the patch's version. The agent adds its id to an image."""
        return version == self.version or (version or "").startswith(self.version + "@")

    def has_same_file(self, status: dict[str, Any]) -> bool:
        """Returns whether the installed binary is the patch's file, or that brings none."""
        file, installed = self.find_option("file"), status["runtime"].get("sha256")
        if not file:
            return True
        if "://" in file:
            return bool(installed) and installed in self.find_option("checksum").lower()
        return Path(file).exists() and installed == hash_file(Path(file))

    def judge_progress(self, status: dict[str, Any]) -> tuple[str, str]:
        """Returns the result of a patch that was requested, or "waiting", and a sentence."""
        if not status.get("ok") or status["stage"] != "running":
            return "waiting", status.get("text") or "its agent is starting"
        installed, why = status["runtime"]["installed"], (status["why"] or {}).get("sentence")
        for concern in status["concerns"]:
            if concern.get("code") == "turn-held-by-group":
                return "held", concern["text"]
        if status["errand"] == "reboot" or status["reboot_later"] or is_in_turn(status):
            return "waiting", why or status["state_sentence"]
        if status["trial"]:
            return "waiting", f"it is on trial: {status['trial']['needs']}"
        if status["gave_up"] or (installed and not self.is_named(installed)):
            failure = status["failure"] or "the request was cancelled, replaced or undone"
            return "failed", f"{failure}; the node has {installed or 'its previous version'}"
        return "installed", f"{self.version} has passed its trial"

    def request_once(self, only_checks: bool) -> tuple[str, str]:
        status, stage = self.call_agent("status"), self.read_stage()
        if not status.get("ok"):
            return "refused", status["text"]
        installed = (status.get("runtime") or {}).get("installed")
        if stage == "installed" and installed and not self.is_named(installed):
            return "superseded", f"{self.version} was installed, and the node has {installed} now"
        if stage == "installed":
            return "unchanged", f"{self.version} is installed"
        if stage == "requested" and self.judge_progress(status)[0] != "failed":
            return "waiting", "an earlier run has requested it"
        if not stage and self.is_named(installed) and self.has_same_file(status):
            is_settled = not status["trial"] and not is_in_turn(status)
            return "unchanged" if is_settled else "waiting", f"{self.version} is installed"
        if only_checks:
            return "requested", f"{self.version} would be requested"
        answer = self.call_agent("reboot", *self.options)
        if not answer.get("ok"):
            return "refused", answer["text"]
        self.save_stage("requested")
        return "requested", f"{self.version} is requested"

    def await_end(self) -> tuple[str, str]:
        until_s = time.monotonic() + WAIT_S
        result, text = self.judge_progress(self.call_agent("status"))
        while result == "waiting" and time.monotonic() < until_s:
            time.sleep(LOOK_S)
            result, text = self.judge_progress(self.call_agent("status"))
        if result == "installed":
            self.save_stage("installed")
        return result, text


def is_in_turn(status: dict[str, Any]) -> bool:
    return status["state"] not in ("IDLE", "DONE") or status["runtime"]["step"] != "none"


def hash_file(path: Path) -> str:
    digest = hashlib.sha256()
    with path.open("rb") as file:
        for piece in iter(lambda: file.read(1 << 20), b""):
            digest.update(piece)
    return digest.hexdigest()


def main() -> None:
    mode, patch = sys.argv[1], Patch(sys.argv[2:])
    result, text = patch.await_end() if mode == "await" else patch.request_once(mode == "check")
    print(json.dumps({"result": result, "text": text.strip(), "changed": result == "requested"}))


if __name__ == "__main__":
    main()

"""Mocks of the services that `[notify]` supports. They listen on loopback, and validate requests as
strictly as the real ones.

    with Services() as services:
        services.slack, services.pagerduty ...      # URLs to put into the settings
        services.taken("slack")                     # what a person would read there, the oldest first
        services.fail["slack"] = (503, "", {})      # status, body, headers; None hangs; del it and all is well again
    services.poison["slack"] = "word"           # it refuses messages with this word, and no others

Each one checks method, path, headers and body as its documentation has them, and answers with its
own errors. A message is kept as it would be shown: what the service reads as markup or as a mention
makes it raise a Mishap, which ends the test.
"""

import collections
import hashlib
import hmac
import http.server
import json
import re
import ssl
import threading
import time
import urllib.parse
from typing import Self

KEY = "0123456789abcdef0123456789abcdef"
BOT = "123456:ABC-DEF1234ghIkl-zyx57W2v1u123ew11"
CHAT = "-1001234567890"
SMALL_CHAT = "-4242"  # the id of CHAT before it became a supergroup
ROOM = "!night:example.org"
TOKEN = "syt_c3RhZ2dlcg_token"
SIGNED = "a secret of both"
SLACK_PATH = "/services/T00000000/B00000000/XXXXXXXXXXXXXXXXXXXXXXXX"
DISCORD_PATH = "/api/webhooks/1234567890/token-of-the-webhook"
HEALTHCHECKS_PATH = "/0e6a3b1c-7d52-4f89-a4c0-91b2d3e4f5a6"  # a check's UUID
KUMA_PATH = "/api/push/Zk3tokenOfTheMonitor9?status=up&msg=OK&ping="  # as its page shows it


class Mishap(Exception):
    """The service would have rendered the message as markup or as a mention."""


Answer = tuple[int, str, dict[str, str]]


def render_slack_message(body: dict) -> str:
    """Returns the text that Slack would show. Like all readers, raises ValueError with the
    service's error for an invalid body."""
    text = body.get("text")
    if not isinstance(text, str) or not text:
        raise ValueError("no_text")
    if re.search(r"<[^>]*>", text) or body.get("mrkdwn") is not False:
        raise Mishap(f"Slack reads markup in {text!r}")
    if re.search(r"&(?!amp;|lt;|gt;)", text):
        raise Mishap(f"an & is not escaped in {text!r}")
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")


def render_discord_message(body: dict) -> str:
    text = body.get("content")
    if not isinstance(text, str) or not 0 < len(text) <= 2000:
        raise ValueError('{"message": "Cannot send an empty message", "code": 50006}')
    if body.get("allowed_mentions") != {"parse": []}:
        raise Mishap("Discord would mention people")
    block = re.fullmatch(r"```\n([^`]*)\n```", text)
    if not block:
        raise Mishap(f"Discord reads markup in {text!r}")
    return block.group(1)


def render_telegram_message(body: dict) -> str:
    text = body.get("text")
    if str(body.get("chat_id")) == SMALL_CHAT:
        raise ValueError(
            json.dumps(
                {
                    "ok": False,
                    "error_code": 400,
                    "parameters": {"migrate_to_chat_id": int(CHAT)},
                    "description": "Bad Request: group chat was upgraded to a supergroup chat",
                }
            )
        )
    if str(body.get("chat_id")) != CHAT:
        raise ValueError(
            '{"ok":false,"error_code":400,"description":"Bad Request: chat not found"}'
        )
    if not isinstance(text, str) or not 0 < len(text) <= 4096:
        raise ValueError(
            '{"ok":false,"error_code":400,"description":"Bad Request: message text is empty"}'
        )
    if "parse_mode" in body:
        raise Mishap("Telegram would read markup")
    if re.search(r"(?<![A-Za-z0-9_])@[A-Za-z0-9_]{2}", text):
        raise Mishap(f"Telegram would mention people in {text!r}")
    return text.replace("@\u2060", "@")


def render_matrix_message(body: dict) -> str:
    if body.get("msgtype") != "m.text" or not isinstance(body.get("body"), str):
        raise ValueError('{"errcode":"M_BAD_JSON","error":"no body"}')
    if "formatted_body" in body or body.get("m.mentions") != {}:
        raise Mishap("Matrix would read markup, or mention the room")
    return body["body"]


def render_pagerduty_event(body: dict) -> str:
    payload, errors = body.get("payload") or {}, []
    if body.get("routing_key") != KEY:
        errors.append("'routing_key' is invalid")
    if body.get("event_action") not in ("trigger", "acknowledge", "resolve"):
        errors.append("'event_action' is invalid")
    if len(body.get("dedup_key") or "") > 255 or (
        body.get("event_action") == "resolve" and not body.get("dedup_key")
    ):
        errors.append("'dedup_key' is invalid")
    if not payload.get("source") or not 0 < len(payload.get("summary") or "") <= 1024:
        errors.append("'payload.summary' or 'payload.source' is missing or too long")
    if payload.get("severity") not in ("critical", "error", "warning", "info"):
        errors.append("'payload.severity' is invalid")
    if errors:
        raise ValueError(
            json.dumps(
                {"status": "invalid event", "message": "Event object is invalid", "errors": errors}
            )
        )
    return payload["summary"]


def render_webhook_message(body: dict) -> str:
    return body["line"]


def render_ntfy_message(body: dict) -> str:
    return body["line"]  # as its template asks for it


READERS = {
    "ntfy": render_ntfy_message,
    "slack": render_slack_message,
    "discord": render_discord_message,
    "telegram": render_telegram_message,
    "matrix": render_matrix_message,
    "pagerduty": render_pagerduty_event,
    "webhook": render_webhook_message,
}
GOOD: dict[str, Answer] = {
    "ntfy": (200, '{"id":"x","event":"message"}', {}),
    "slack": (200, "ok", {}),
    "discord": (204, "", {}),
    "webhook": (200, "", {}),
    "telegram": (200, '{"ok":true,"result":{"message_id":7}}', {}),
    "matrix": (200, '{"event_id":"$abc"}', {}),
    "pagerduty": (202, '{"status":"success","message":"Event processed","dedup_key":"x"}', {}),
}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    services: Services

    def log_message(self, format: str, *args: object) -> None:
        pass

    def which(self) -> tuple[str, str]:
        """Returns the service that the request's path addresses ("" if none), and its
        authentication error ("" if none)."""
        path = urllib.parse.unquote(self.path)
        if path == SLACK_PATH:
            return "slack", ""
        if path == DISCORD_PATH:
            return "discord", ""
        if path.startswith("/bot"):
            return "telegram", "" if path == f"/bot{BOT}/sendMessage" else "Unauthorized"
        if (
            path.startswith(f"/_matrix/client/v3/rooms/{ROOM}/send/m.room.message/")
            and self.command == "PUT"
        ):
            return "matrix", "" if self.headers[
                "Authorization"
            ] == f"Bearer {TOKEN}" else "M_UNKNOWN_TOKEN"
        return {
            "/v2/enqueue": "pagerduty",
            "/hook?team=night": "webhook",
            "/topic?tpl=yes&m={{.line}}": "ntfy",
        }.get(path, ""), ""

    def take(self) -> None:
        """Answers a POST or PUT, with the failure that the test has set up if there is one."""
        services = self.services
        raw = self.rfile.read(int(self.headers["Content-Length"]))
        name, wrong = self.which()
        services.asked[name] += 1
        if not name or wrong:
            self.reply(
                401 if wrong else 404, json.dumps({"description": wrong, "error": wrong}), {}
            )
            return
        if name in services.fail:
            answer = services.fail[name]
            if answer is None:
                services.ended.wait()
            else:
                self.reply(*answer)
            return
        if services.poison.get(name, "\0").encode() in raw:
            self.reply(400, "invalid_payload", {})
            return
        try:
            self.reply(*self.keep(name, raw))
        except ValueError as error:
            self.reply(400, str(error), {})

    def keep(self, name: str, raw: bytes) -> Answer:
        """Validates and stores a message, and returns the service's reply. Raises ValueError if the
        service would reject it."""
        services = self.services
        if self.headers["Content-Type"] != "application/json":
            raise ValueError("invalid_payload")
        body = json.loads(raw)
        if name == "webhook":
            sum_ = hmac.new(SIGNED.replace(" ", "-").encode(), raw, hashlib.sha256).hexdigest()
            if self.headers["X-Stagger-Signature"] != f"sha256={sum_}":
                raise ValueError("the signature is wrong")
        try:
            text = READERS[name](body)
        except Mishap as mishap:
            services.mishaps.append(str(mishap))
            raise ValueError("mishap") from None
        with services.lock:
            if name == "matrix" and self.path in services.transactions:  # a repeated transaction
                return GOOD[name]
            services.transactions.add(self.path)
            services.kept[name].append((text, body))
        return GOOD[name]

    do_POST = do_PUT = take

    def do_GET(self) -> None:
        """Answers a heartbeat. Healthchecks has the status 200 even for an unknown UUID. Older
        releases of Uptime Kuma accept no other method, and it marks any status but "up" as down."""
        url = urllib.parse.urlsplit(self.path)
        is_kuma = url.path.startswith("/api/push/")
        name = "kuma" if is_kuma else "healthchecks"
        self.services.asked[name] += 1
        if answer := self.services.fail.get(name):
            self.reply(*answer)
        elif is_kuma and url.path != urllib.parse.urlsplit(KUMA_PATH).path:
            self.reply(404, '{"ok":false,"msg":"Monitor not found or not active."}', {})
        elif not is_kuma and url.path != HEALTHCHECKS_PATH:
            self.reply(200, "OK (not found)", {})
        else:
            if urllib.parse.parse_qs(url.query).get("status", ["up"]) == ["up"]:
                self.services.beats.append(time.monotonic())
            self.reply(200, '{"ok":true}' if is_kuma else "OK", {})

    def reply(self, status: int, body: str, headers: dict[str, str]) -> None:
        data = body.encode()
        self.send_response(status)
        for key, value in headers.items():
            self.send_header(key, value)
        if status != 204:
            self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


class QuietServer(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignores the error, because a client can disconnect during a request."""


class Services:
    """Serves all mock services on one port."""

    def __init__(self, tls: tuple[str, str] | None = None) -> None:
        self.kept: dict[str, list[tuple[str, dict]]] = collections.defaultdict(list)
        self.fail: dict[str, Answer | None] = {}
        self.asked: collections.Counter[str] = collections.Counter()
        self.beats: list[float] = []  # when a monitor has counted a heartbeat
        self.mishaps: list[str] = []
        self.poison: dict[str, str] = {}
        self.transactions: set[str] = set()
        self.lock, self.ended = threading.Lock(), threading.Event()
        handler = type("Bound", (Handler,), {"services": self})
        self.server = QuietServer(("127.0.0.1", 0), handler)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server.server_port}"

    def __enter__(self) -> Self:
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.server.shutdown()
        self.server.server_close()

    def taken(self, name: str) -> list[str]:
        """Returns the texts that this service has accepted, oldest first. Fails if any service has
        had a Mishap."""
        assert not self.mishaps, self.mishaps
        with self.lock:
            return [text for text, _ in self.kept[name]]

    def bodies(self, name: str) -> list[dict]:
        """Returns the JSON bodies that this service has accepted, oldest first."""
        with self.lock:
            return [body for _, body in self.kept[name]]

    def settings(self) -> dict[str, str]:
        """Returns the [notify] settings for these services, with the secrets as values, as in the
        environment."""
        return {
            "webhook": self.url + "/hook?team=night",
            "webhook_secret": SIGNED.replace(" ", "-"),
            "slack": self.url + SLACK_PATH,
            "discord": self.url + DISCORD_PATH,
            "matrix": self.url,
            "matrix_room": ROOM,
            "matrix_token": TOKEN,
            "telegram": BOT,
            "telegram_chat": CHAT,
            "telegram_url": self.url,
            "pagerduty": KEY,
            "pagerduty_url": self.url + "/v2/enqueue",
        }

    def environment(self) -> dict[str, str]:
        return {f"STAGGER_NOTIFY_{key.upper()}": value for key, value in self.settings().items()}

"""Tests `stagger notify` and the [notify] settings: files in various formats, mistyped rules, and
services that refuse.

The services are those of notify_services.py, on loopback.
"""

import os
import tempfile
import time
from email.utils import formatdate

from tests.support.cli_case import FAILED, SENT, WRONG, Case, Done
from tests.support.notify_services import (
    BOT,
    CHAT,
    DISCORD_PATH,
    HEALTHCHECKS_PATH,
    KEY,
    KUMA_PATH,
    ROOM,
    SLACK_PATH,
    SMALL_CHAT,
    TOKEN,
    Services,
)
from tests.support.rpc_server import self_signed

SECRETS = (
    KEY,
    BOT,
    TOKEN,
    SLACK_PATH.rsplit("/", 1)[1],
    DISCORD_PATH.rsplit("/", 1)[1],
    "a-secret-of-both",
    HEALTHCHECKS_PATH[1:9],
    "tokenOfTheMonitor",
)


class Notify(Case):
    def setUp(self) -> None:
        super().setUp()
        self.services = self.enterContext(Services())

    def notify(self, words: str = "--test", **settings: str | None) -> Done:
        """Runs `stagger notify` with all receivers, or only with `settings`, and asserts that it
        prints no secret."""
        env = (
            self.services.environment()
            if not settings
            else {
                f"STAGGER_NOTIFY_{key.upper()}": value for key, value in settings.items() if value
            }
        )
        done = self.run_command(f"notify {words}", env=env)
        for secret in SECRETS:
            self.assertNotIn(secret, done.out + done.err)
        self.assertEqual(self.services.mishaps, [])
        return done

    def test_everybody_takes_it(self) -> None:
        done = self.notify()
        self.assertEqual(done.status, SENT, done)
        self.assertEqual(done.out.count("has accepted it"), 6)
        for name in ("webhook", "slack", "discord", "telegram", "matrix"):
            self.assertEqual(len(self.services.taken(name)), 1, name)
        self.assertEqual(
            [body["event_action"] for body in self.services.bodies("pagerduty")],
            ["trigger", "resolve"],
        )

    def test_one_that_fails_leaves_no_incident_open(self) -> None:
        self.services.fail["slack"] = (404, "no_service", {})
        self.assertEqual(self.notify().status, FAILED)
        self.assertEqual(
            [body["event_action"] for body in self.services.bodies("pagerduty")],
            ["trigger", "resolve"],
        )

    def write_heartbeat_file(self, text: str, encoding: str = "utf-8") -> str:
        file = self.enterContext(tempfile.NamedTemporaryFile())
        file.write(text.encode(encoding))
        file.flush()
        return file.name

    def test_both_monitors_count_the_heartbeat(self) -> None:
        for count, (path, end, encoding) in enumerate(
            ((HEALTHCHECKS_PATH, "\n", "utf-8"), (KUMA_PATH, "\r\n", "utf-8-sig")), 1
        ):
            file = self.write_heartbeat_file(self.services.url + path + end, encoding)
            done = self.notify(heartbeat_file=file)
            self.assertEqual((done.status, done.out), (SENT, "heartbeat  has accepted it\n"))
            self.assertIn("a request each minute", self.notify("", heartbeat_file=file).out)
            self.assertEqual(len(self.services.beats), count)

    def test_a_heartbeat_that_is_not_counted_has_failed(self) -> None:
        for path, said in {
            HEALTHCHECKS_PATH + "0": "HTTP 200, OK (not found)",
            KUMA_PATH.replace("9?", "?"): "HTTP 404, Monitor not found or not active",
        }.items():
            done = self.notify(heartbeat_file=self.write_heartbeat_file(self.services.url + path))
            self.assertEqual(done.status, FAILED, done)
            self.assertIn(said, done.out)
        self.services.fail["healthchecks"] = (500, f"no {HEALTHCHECKS_PATH}", {})
        file = self.write_heartbeat_file(self.services.url + HEALTHCHECKS_PATH)
        self.assertIn("HTTP 500\n", self.notify(heartbeat_file=file).out)
        done = self.notify(heartbeat_file=self.write_heartbeat_file(HEALTHCHECKS_PATH[1:]))
        self.assertEqual(done.status, WRONG, done)
        self.assertIn("notify.heartbeat_file", done.err)
        self.assertIn("it is not a URL", done.err)

    def test_print_config_keeps_secrets(self) -> None:
        done = self.run_command("run --print-config", env=self.services.environment())
        self.assertIn("slack = " + self.services.url + "/***", done.out)
        self.assertIn("telegram = ***", done.out)
        for secret in SECRETS:
            self.assertNotIn(secret, done.out + done.err)

    def test_refusals(self) -> None:
        """A refusal is shown with the service's own message, unless that message repeats the secret
        URL."""
        for answer, said in {
            (404, "no_service"): "HTTP 404, no_service",
            (
                400,
                '{"message":"Event object is invalid","errors":["too long"]}',
            ): "invalid: too long",
            (404, f"no {SLACK_PATH} here"): "HTTP 404\n",
            (200 + 102, ""): "a redirect, which is not followed",
            (500, "<html>" + "x" * 100000): "larger than 65536 bytes",
        }.items():
            self.services.fail["slack"] = (
                *answer,
                {"Location": self.services.url + "/hook?team=night"},
            )
            done = self.notify(slack=self.services.url + SLACK_PATH)
            self.assertEqual(done.status, FAILED, done)
            self.assertIn(said, done.out)
        self.assertEqual(self.services.asked["webhook"], 0)

    def test_each_for_itself(self) -> None:
        """A receiver whose setting cannot be read does not keep the others from being tried."""
        done = self.notify(
            slack=self.services.url + SLACK_PATH,
            pagerduty="./gone",
            webhook=self.services.url + "/hook?team=night",
        )
        self.assertEqual(done.status, WRONG, done)
        self.assertIn("notify.pagerduty", done.err)
        self.assertRegex(done.out, "slack +has accepted it")
        self.assertRegex(done.out, "webhook +has")

    def test_ntfy(self) -> None:
        """ntfy turns the webhook's JSON into text, by the template in its URL."""
        self.assertEqual(
            self.notify(webhook=self.services.url + "/topic?tpl=yes&m={{.line}}").status, SENT
        )
        self.assertRegex(self.services.taken("ntfy")[0], "messages of the agent reach you here$")

    def test_a_group_that_has_moved(self) -> None:
        done = self.notify(telegram=BOT, telegram_chat=SMALL_CHAT, telegram_url=self.services.url)
        self.assertEqual(done.status, SENT, done)
        self.assertIn(
            f"has accepted it: the group has a new id, set telegram_chat = {CHAT}", done.out
        )
        self.assertEqual(len(self.services.taken("telegram")), 1)

    def test_a_pause_that_is_asked_for(self) -> None:
        """A service can request a delay in Retry-After, as seconds or a date, or in the body."""
        date = formatdate(time.time() + 7200, usegmt=True)
        for body, headers, pause in (
            ("", {"Retry-After": "3600"}, "1h"),
            ("", {"Retry-After": date}, "2h"),
            ("", {"Retry-After": "999999"}, "1d"),
            ('{"retry_after_ms":90000}', {}, "2m"),
            ('{"parameters":{"retry_after":40}}', {}, "40s"),
        ):
            self.services.fail["matrix"] = (429, body, headers)
            done = self.notify(matrix=self.services.url, matrix_room=ROOM, matrix_token=TOKEN)
            self.assertRegex(done.out, f"HTTP 429; it asks for a pause of {pause}")

    def test_wrong_keys(self) -> None:
        for settings in (
            {
                "telegram": "123456:WRONG-TOKEN",
                "telegram_chat": "1",
                "telegram_url": self.services.url,
            },
            {
                "matrix": self.services.url,
                "matrix_room": "!night:example.org",
                "matrix_token": "wrong-token",
            },
            {"pagerduty": "wrong-key", "pagerduty_url": self.services.url + "/v2/enqueue"},
        ):
            done = self.notify(**settings)
            self.assertEqual(done.status, FAILED, done)
            self.assertRegex(done.out, "HTTP 40[01]")
            self.assertNotIn("WRONG", done.out)

    def test_certificates(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            tls = self_signed(folder)
            with Services(tls) as services:
                slack = services.url + SLACK_PATH
                self.assertIn("certificate", self.notify(slack=slack).out)
                self.assertEqual(self.notify(slack=slack, ca_file=tls[0]).status, SENT)
                self.assertEqual(services.asked["slack"], 1)

    def test_files_as_people_save_them(self) -> None:
        url = self.services.url + SLACK_PATH
        for text in (
            url,
            url + "\n",
            "\ufeff" + url + "\r\n",
            f"\n  {url}  \nthe channel of the night\n",
        ):
            self.write("slack", text)
            self.assertEqual(self.notify(slack="./slack").status, SENT, repr(text))
        self.write("slack", url.encode("utf-16"))
        self.assertEqual(self.notify(slack="./slack").status, SENT)
        self.write("slack", "")
        self.assertIn("notify.slack", self.notify(slack="./slack").err)
        self.write("slack", url)
        os.chmod("slack", 0o644)
        self.assertEqual(self.notify(slack="./slack").status, WRONG)

    def test_secrets_do_not_stand_in_the_configuration(self) -> None:
        self.write("a.conf", f"[notify]\npagerduty = {KEY}\n")
        done = self.run_command("notify --config a.conf")
        self.assertEqual(done.status, WRONG, done)
        self.assertIn("expected the path of a file", done.err)
        self.assertNotIn(KEY, done.err)

    def test_a_flag_says_why_it_takes_no_url(self) -> None:
        done = self.fails(
            WRONG,
            f"setup --dry-run --notify-webhook {self.services.url}{SLACK_PATH}",
            "other users can see a command line",
        )
        self.assertNotIn(SLACK_PATH, done.err)
        self.assertIn("--notify-webhook FILE", self.run_command("setup --help --all").out)

    def test_rules(self) -> None:
        slack = self.services.url + SLACK_PATH
        for rules, said in {
            "frozn: slack": "did you mean 'frozen'?",
            "frozen: slak": "is not a receiver",
            "frozen: pagerduty": "notify.pagerduty is not set",
            "frozen slack": "expected rules",
            "frozen: slack; vote: none": "comma",
        }.items():
            done = self.notify("", slack=slack, rules=rules)
            self.assertEqual(done.status, WRONG, done)
            self.assertIn(said, done.err)
        done = self.notify("", slack=slack, rules="vote: none, ALL: slack, few_ready: none")
        self.assertEqual(
            done.out.split()[2:],
            [
                "unready",
                "failed",
                "away",
                "frozen",
                "halted",
                "digest",
                "trial",
                "verdict",
                "node",
                "signing",
                "network",
                "care",
                "proposal",
            ],
        )
        self.assertIn("quiet", self.notify("", slack=slack, quiet="22:00-7:000").err)
        self.assertIn("not a kind of alert", self.notify("", slack=slack, urgent="fire").err)

    def test_nobody(self) -> None:
        done = self.run_command("notify --test")
        self.assertEqual(done.status, WRONG, done)
        self.assertIn("no receiver is set up", done.err)

    def test_command(self) -> None:
        done = self.notify(command="sh -c 'printenv STAGGER_NEWS_KIND >kind'")
        self.assertEqual(done.status, SENT, done)
        with open("kind", encoding="ascii") as file:
            self.assertEqual(file.read(), "test\n")
        self.assertIn("status 3", self.notify(command="sh -c 'exit 3'").out)
        self.assertIn("cannot be run", self.notify(command="./not-there").out)

"""The operator's hooks and health check. They succeed at once, unless an accident lets one fail or
linger."""

import asyncio

from ..history import Period
from ..machine.clock import now
from ..machine.puppets import Puppet, Puppets
from ..recorder import Recorder
from .agent import CONFIG

HOOKS = tuple(
    f"{moment}_{step}" for step in ("stop", "reinit", "start") for moment in ("pre", "post")
)
HEALTH = "health"  # only the driver `command` has it


class Hooks:
    def __init__(self, puppets: Puppets, recorder: Recorder) -> None:
        self.puppets, self.recorder = puppets, recorder
        # by hook: what it does from its next run on, and for how long
        self.faults: dict[str, tuple[str, float]] = {}
        self.ends: dict[str, float] = {}

    def install(self, driver: str) -> None:
        self.puppets.add_command("hook", self.run_hook)
        text = "\n[hooks]\n" + "".join(f"{hook} = /usr/local/bin/hook {hook}\n" for hook in HOOKS)
        if driver == "command":
            text += f"[command]\n{HEALTH} = /usr/local/bin/hook {HEALTH}\n"
        (CONFIG.parent / "conf.d").mkdir(exist_ok=True)
        (CONFIG.parent / "conf.d/hooks.conf").write_text(text)

    def spoil(self, hook: str, way: str, seconds: float) -> None:
        self.faults[hook] = way, seconds
        self.ends.pop(hook, None)

    async def run_hook(self, puppet: Puppet) -> int:
        hook = puppet.arguments[0]
        way, seconds = self.faults.get(hook, ("", 0))
        if way and hook not in self.ends:
            self.ends[hook] = now() + seconds
            self.recorder.history.hook_faults.append(Period(now(), now() + seconds))
        if not way or now() >= self.ends[hook]:
            return 0
        self.recorder.log("hook", f"{hook} {way}")
        if way == "lingers":
            await asyncio.sleep(self.ends[hook] - now())
        return int(way == "fails")

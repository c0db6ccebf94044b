"""The node's remote signer, which can be away. The node then behaves as real ones were seen to
(sim/devnet/node/remote_signer.h)."""

import asyncio

from ..history import Period
from ..machine.clock import now
from ..network import Network
from ..recorder import Recorder

ADDRESS = "tcp://127.0.0.1:26659"
PATIENCE_S = 3  # of a node that starts
LAST_WORDS = (
    'ERR failure when running app err="error with private validator socket client: '
    "can't get pubkey: send: endpoint connection timed out\""
)


class RemoteSigner:
    def __init__(self, network: Network, recorder: Recorder) -> None:
        self.network, self.recorder = network, recorder
        self.is_away = False

    async def stay_away(self, seconds: float) -> None:
        if self.is_away:
            return
        mark = self.network.own_home / "signer-away"
        self.recorder.history.signer_absences.append(period := Period(now()))
        self.recorder.log("story", "the remote signer is away")
        self.is_away = True
        mark.touch()
        try:
            await asyncio.sleep(seconds)
        finally:
            mark.unlink()
            self.is_away, period.until = False, now()
            self.recorder.log("story", "the remote signer is back")

    async def connects_in_time(self) -> bool:
        if self.is_away:
            await asyncio.sleep(PATIENCE_S)
        return not self.is_away

"""The network as one of several hosts sees it. It takes the place of the simulated validators of a
story with one host."""

from dataclasses import replace

from ..history import Block
from ..host.node_user import NodeUser
from ..machine.clock import now
from ..machine.processes import Processes
from ..machine.roots import Root
from ..network import Chain, Network, format_url
from ..recorder import Recorder
from .chains import ChainBlock, Chains
from .links import Links


class Seat(Network):
    def __init__(
        self,
        chain: Chain,
        number: int,
        sentries: tuple[int, ...],
        chains: Chains,
        links: Links,
        root: Root,
        processes: Processes,
        recorder: Recorder,
        user: NodeUser,
    ) -> None:
        super().__init__(
            replace(chain, has_sentry=number >= chain.validators), processes, recorder, user, number
        )
        self.chains, self.links, self.root = chains, links, root
        self.peer = links.add_peer(number, self.own_home, sentries)
        self.others: tuple[int, ...] = ()

    def owns(self, pid: int) -> bool:
        return not self.root.has_process(pid)

    def list_other_rpcs(self) -> list[str]:
        return [format_url(number) for number in self.others]

    def start_nodes(self) -> None:
        """The other hosts start their own."""

    def take_block(self, block: ChainBlock) -> None:
        self.height = block.height
        if self.chain.has_sentry:
            own = Block(
                now(),
                block.height,
                True,
                self.peer.chain == block.chain and self.own_height >= block.height - 1,
            )
        else:
            own = Block(
                now(), block.height, self.address in block.members, self.address in block.signers
            )
        self.append_block(own)

    def record_own_block(self, height: int) -> None:
        self.peer.height = height
        if self.peer.chain == self.chains.history.present_chain:
            super().record_own_block(height)
        self.own_height = height

"""What a network of KIRA does, case by case, as three players tell it: the simulator's chain model, `stagger devnet`
and real nodes. They have to say the same, field by field, but for what DIFFERENCES gives a reason for; and the table of all
answers has to be cases.tsv.

    STAGGER=build/dev/stagger python3 -m tests.real.cases MODEL_TOOL [WORLD...] [--update] [--at-once N]

The cases of a world follow one another on one network. Steps are those of script.py.
"""
import argparse
import difflib
import sys
import time
import traceback
from pathlib import Path

HERE = Path(__file__).resolve().parent
from tests.reference.app_history import Pipe
from tests.real.jobs import results
from tests.real.live import OnChain, OnDevnet
from tests.support.net import Devnet, need_stagger
from tests.real.network import RealNet
from tests.real.page import PLAYERS, differs, page
from tests.real.peers import peer
from tests.real.players import Model
from tests.real.script import read

PACE = ("--block-time", "250ms", "--timeout-propose", "500ms")
TIMES = ("--proposal-time", "3s", "--enactment-time", "1s")

WORLDS = {  # name: (validators, min_validators, options, [(case, steps)])
    "soft": (5, 1, (*PACE, *TIMES), [
        ("soft upgrade, all voted YES", "soft 0 1 2 3 4"),
        ("soft upgrade, an ACTIVE validator without a YES", "soft 0 1 2 3"),
        ("soft upgrade, a PAUSED validator without a YES", "soft 0 1 2 3"),
        ("then a restart of everything", "restart"),
    ]),
    "inactive": (4, 1, ("--block-time", "100ms", "--timeout-propose", "300ms"), [
        ("node stopped, not paused", "inactive 3"),
        ("pause while INACTIVE", "pause 3"),
        ("activate too early", "activate 3"),
        ("unpause while INACTIVE", "unpause 3"),
    ]),
    "rules": (5, 4, PACE, [
        ("pause", "pause 1"),
        ("pause when PAUSED", "pause 1"),
        ("unpause", "unpause 1"),
        ("unpause when ACTIVE", "unpause 1"),
        ("activate when ACTIVE", "activate 1"),
        ("activate with fee 100", "activate 1 fee=100"),
        ("fee 1", "pause 1 fee=1"),
        ("fee 99", "pause 1 fee=99"),
        ("fee 1000001", "pause 1 fee=1000001"),
        ("fee 10000000", "pause 1 fee=10000000"),
        ("fee 250 offered for a pause", "pause 1 fee=250"),
        ("sequence too high", "unpause 1 sequence=5"),
        ("sequence too low", "unpause 1 sequence=-1"),
        ("bad signature", "unpause 1 wrong=signature"),
        ("bad chain id", "unpause 1 wrong=chain_id"),
        ("bad account number", "unpause 1 wrong=account_number"),
        ("gas limit 0", "unpause 1 gas=0"),
        ("timeout_height below the last height", "unpause 1 timeout=-1"),
        ("timeout_height equal to the last height", "unpause 1 timeout=0"),
        ("bank send of 1 ukex to oneself, memo of 256 characters", "send 1 memo=256"),
        ("memo of 257 characters", "send 1 memo=257"),
        ("bank send of 0 ukex", "send 1 amount=0"),
        ("the same bytes twice", "send 1; again"),
        ("pause then unpause in one block", "unpause 1; pause 1 + unpause 1"),
        ("pause of 3 of 5 with min_validators 4", "pause 2; pause 3; pause 4"),
    ]),
    "hard": (4, 1, (*PACE, *TIMES), [
        ("hard upgrade, all voted YES, one is PAUSED", "pause 3; hard 0 1 2 3"),
        ("then a restart of everything", "restart"),
        ("export", "export"),
        ("new-genesis-from-exported, validate-genesis", "genesis"),
        ("start of the new chain", "found"),
        ("unpause there", "found; unpause 3"),
    ]),
    "fresh": (4, 1, PACE, [
        ("right after a node's restart, before its first new block", "stop 1; stop 2; stop 0; start 0; send 3"),
        ("the same bytes, two blocks later", "start 1; start 2; wait 2; again"),
    ]),
    "two": (4, 1, PACE, [
        ("unpause then pause in one block, as two transactions", "pause 2; unpause 2 + pause 2"),
        ("then a restart of everything", "restart"),
    ]),
    "one": (4, 1, PACE, [
        ("unpause and pause as two messages of one transaction", "pause 1; unpause,pause 1"),
        ("then a restart of everything", "restart"),
    ]),
    "last": (2, 1, PACE, [
        ("the last member pauses", "pause 0; pause 1"),
        ("then a restart of everything", "restart"),
    ]),
    "guard": (4, 4, PACE, [
        ("pause with as many records as min_validators", "pause 0"),
    ]),
    "few": (4, 3, (*PACE, *TIMES, "--seats", 2), [
        ("most that one may send", "send 0 amount=1000000"),
        ("more", "send 0 amount=1000001"),
        ("more, behind a message that is taken", "send,send 0 amount=1/1000001"),
        ("another coin", "send 0 denom=lol"),
        ("pause", "pause 0"),
        ("unpause", "unpause 0"),
        ("set-network-properties", "set 0"),
        ("a seat is claimed", "claim 2"),
        ("and again", "claim 2"),
        ("more, with enough validators", "send 0 amount=1000001"),
        ("pause when a vote wants fewer", "least 2; pause 0"),
    ]),
}

RECORDS = "of a block that cannot be applied it takes back the sets, not the records, which nobody reads then"
DIFFERENCES = {  # (world, case): {player: why}
    ("hard", "then a restart of everything"): {
        "devnet": "its supervisor ends with 1, as its nodes end with 2"},
    ("two", "unpause then pause in one block, as two transactions"): {"model": RECORDS},
    ("one", "unpause and pause as two messages of one transaction"): {"model": RECORDS},
    ("last", "the last member pauses"): {"model": RECORDS},
    ("fresh", "right after a node's restart, before its first new block"): {
        "model": "it has no nodes that could be behind, and makes blocks whoever is away"},
}


def tell(player, cases):
    """All answers; where a player fails, that is its answer from there on."""
    answers, failure = [], None
    for _, steps in cases:
        try:
            answers.append(failure or player.play(read(steps)))
        except Exception as error:  # noqa: BLE001
            traceback.print_exc()
            failure = {"failed": f"{type(error).__name__}: {error}"}
            answers.append(failure)
    return answers


def play(world, who, tool):
    """In a process of its own: networks end with the one that made them."""
    began = time.monotonic()
    count, least, options, cases = WORLDS[world]
    if who == "model":
        seats = options[options.index("--seats") + 1] if "--seats" in options else count
        with Pipe(tool) as pipe:
            return tell(Model(pipe, count, {"min_validators": least}, seats), cases)
    options = ("--chain-id", "kira-1", "--min-validators", least, *options)
    if who == "chain":
        with RealNet("kira", count, *options, "--quick") as net:
            answers = tell(OnChain(net), cases)
    else:
        with Devnet("kira", count, *options) as net:
            answers = tell(OnDevnet(net), cases)
    print(f"{world}, {who}: {time.monotonic() - began:.0f} s", flush=True)
    return answers


def complaints(names, answers):
    """Differences without a reason, and reasons without a difference."""
    for name in names:
        for i, (case, steps) in enumerate(WORLDS[name][3]):
            chain, reasons = answers[name, "chain"][i], DIFFERENCES.get((name, case), {})
            yield from (f"{name}: {case} ({steps}): {who}: {answers[name, who][i]['failed']}" for who in PLAYERS
                        if "failed" in answers[name, who][i])
            for who in ("devnet", "model"):
                answer = answers[name, who][i]
                field = differs(who, answer, chain)
                if field and who not in reasons:
                    yield (f"{name}: {case} ({steps}): {field}:\n  chain  {chain.get(field)}\n"
                           f"  {who:6} {answer.get(field)}")
                elif who in reasons and not field:
                    yield f"{name}: {case}: {who} no longer differs, so the reason has to go: {reasons[who]}"


def is_page(text, update):
    """Whether cases.tsv says the same; update: it does from now on."""
    path = HERE / "cases.tsv"
    if update:
        path.write_text(text)
    if path.exists() and path.read_text() == text:
        return True
    old = path.read_text() if path.exists() else ""
    print(*difflib.unified_diff(old.splitlines(), text.splitlines(), "cases.tsv", "now", lineterm="", n=0), sep="\n")
    return False


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("tool")
    parser.add_argument("worlds", nargs="*")
    parser.add_argument("--update", action="store_true", help="writes cases.tsv")
    parser.add_argument("--at-once", type=int, default=4)
    args = parser.parse_args()
    need_stagger()
    peer("sekaid")
    names = args.worlds or list(WORLDS)
    keys = [(world, who) for world in names for who in PLAYERS]
    answers = dict(zip(keys, results(args.at_once, play, [(*key, args.tool) for key in keys])))
    text = page({name: WORLDS[name] for name in names}, answers, DIFFERENCES)
    written = Path(args.tool).parent / "cases.tsv"
    written.write_text(text)
    found = list(complaints(names, answers))
    print(*found, f"{sum(len(WORLDS[name][3]) for name in names)} cases, {len(found)} complaints: {written}", sep="\n")
    sys.exit(1 if found or not (args.worlds or is_page(text, args.update)) else 0)


if __name__ == "__main__":
    main()

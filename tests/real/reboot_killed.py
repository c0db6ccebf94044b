"""Real sekaid validators that upgrade again and again while every few seconds an agent and a node are killed at random
moments, and some stand still; what must be true then is told in tests/fleet/kills.py.

    STAGGER=build/dev/stagger python3 -m tests.real.reboot_killed [--seed S] [--kills N] [--faults N] [--validators N]
"""

from tests.real.real_fleet import RealFleet
from tests.fleet import kills as fleet_kills
from tests.real.peers import peer

if __name__ == "__main__":
    peer("sekaid")
    fleet_kills.main(RealFleet, validators=7, kills=30, faults=4, every_s=2, nodes=0.5, cables=False)

"""Draws stories about what a rollback can bring back: a host without backups whose patch is slow or
migrates, a restart next to a patch that waits, and a version by hand during a trial."""

from .story import HOST_DIMENSIONS, Story, draw_story
from .trouble_stories import make_command, make_patch, make_step

BACKUP_SEEDS = range(6701, 6722)
JAILED_SEED = 11  # its validator is jailed during a trial, on a host without backups


def draw_backup_story(seed: int) -> Story:
    """The subjects take turns, and each comes with each driver."""
    subject, number = divmod(seed - BACKUP_SEEDS.start, 4)
    host = {"chain": "cosmos", "driver": tuple(HOST_DIMENSIONS["driver"])[number], "others": "yes"}
    without = host | {"backups": "off", "pager": "for any story"}
    if subject == 0:
        return Story(without, [make_patch(0, behaviour="starts slowly", seconds=450)])
    if subject in (1, 2):
        command = ("pause --until-boot --reason kernel", "reboot --now")[subject - 1]
        migration = make_patch(0, behaviour="migrates", seconds=140, converts_data=True)
        return Story(without, [migration, make_command(command, 40) | {"after": "start"}])
    if subject == 3:
        requests = [make_patch(5), make_command("reboot", 5), make_command("unhold", 5)]
        return Story(host, [make_command("hold", 0), *requests])
    if subject == 4:
        by_hand = make_step("put a version by hand", 30, "start", way="copy", then="roll back")
        return Story(host, [make_patch(0), by_hand])
    jailed = draw_story(JAILED_SEED)
    return Story(jailed.host | {"backups": "next to the data"}, jailed.steps)

"""Reads stories.jsonl: the stories that have shown a fault, catch a broken variant, or play a script.
Each line has a name that says what it shows, and the story as `--story` takes it."""

import json
from pathlib import Path

from .story import Story

STORIES_FILE = Path(__file__).with_name("stories.jsonl")
STORED_STORIES = {
    line["name"]: Story(**line["story"])
    for line in map(json.loads, STORIES_FILE.read_text().splitlines())
}


def format_line(name: str, story: Story) -> str:
    return json.dumps({"name": name, "story": json.loads(story.to_json())})

"""Reads the stories that no draw makes. Each line of stories.jsonl has a seed that serves as its
name, what it shows, and the story as `--story` takes it."""

import json
from pathlib import Path

from .story import Story

STORIES_FILE = Path(__file__).with_name("stories.jsonl")
STORED_STORIES = {
    line["seed"]: Story(**line["story"])
    for line in map(json.loads, STORIES_FILE.read_text().splitlines())
}

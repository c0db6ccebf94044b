"""Reads the record that an agent keeps of its node (node/base/record_file.h)."""

import json
from pathlib import Path
from typing import Any


def read_record_part(agent_dir: Path, part: str) -> dict[str, Any]:
    """Returns that part of owner.json, which is empty if there is none."""
    try:
        return json.loads((agent_dir / "owner.json").read_text()).get(part) or {}
    except FileNotFoundError:
        return {}

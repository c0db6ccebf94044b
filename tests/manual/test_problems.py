"""node/guide/PROBLEMS.md quotes the program's own words, and has those of every alert and of the agent's refusals."""
import re

from tests import SOURCE
from tests.lint import concerns, csource

PAGE = (SOURCE / "node/guide/PROBLEMS.md").read_text()
QUOTES = [quote for row in re.findall(r"(?m)^\|(\"[^|]*)\|", PAGE) for quote in re.findall(r'"([^"]+)"', row)]


def list_pieces(quote):
    """In a quote, "..." stands for a name or a number."""
    return [piece.strip() for piece in quote.split("...") if piece.strip()]


def select_worded(calls):
    """Keeps the calls that have a sentence in their own text."""
    return [call for call in calls if re.search(r'"[^"]*?(?:[a-z]+ ){4}[^"]*"', call)]


def select_unquoted(calls):
    return [call for call in calls if not any(max(list_pieces(quote), key=len) in call for quote in QUOTES)]


def test_each_quote_is_in_the_program():
    said = "\n".join(concerns.extract_string_literals(file.read_text()) for folder in ("coord", "node") for file in (SOURCE / folder).rglob("*.[ch]"))
    assert len(QUOTES) > 80
    assert [piece for quote in QUOTES for piece in list_pieces(quote) if piece not in said] == []


def test_each_alert_with_words_of_its_own_has_an_entry():
    """A call that only passes on another function's text has no sentence here."""
    calls = [call for file in (SOURCE / "node/status").glob("*.c") for call in concerns.calls(file.name, file.read_text())]
    worded = select_worded(call.text for call in calls if "MESSAGE_PROPOSAL" not in call.text)
    assert len(worded) > 40
    missing = select_unquoted(worded)
    assert missing == [], "\n".join(missing)


def test_each_refusal_of_the_agent_with_words_of_its_own_has_an_entry():
    texts = [csource.without_comments(file.read_text()) for file in (SOURCE / "node").rglob("*.c")]
    calls = [concerns.extract_call(text, found.start()) for text in texts for found in re.finditer(r"json_refusal\(\s*COMMAND_REFUSED", text)]
    assert len(select_worded(calls)) > 15
    assert select_unquoted(select_worded(calls)) == []

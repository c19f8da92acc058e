"""Spell the class names that a Brain cannot have as labels."""

import json

# The members of an answer that are not the number of a class.
RESERVED = ("label", "text", "confidence")


def quote(name: str) -> str:
    """Return the label of a class: its name, or a JSON string if that is not a valid label."""
    valid = name and name == name.strip(" ") and name.isprintable() and name not in RESERVED
    return name if valid else json.dumps(name, ensure_ascii=not name.isprintable())


def unquote(label: str) -> str:
    """Return the name of a label's class."""
    try:
        name = json.loads(label) if label.startswith('"') else label
    except ValueError:
        return label
    return name if quote(name) == label else label

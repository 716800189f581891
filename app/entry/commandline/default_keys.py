"""Names keys in the texts that a command prints."""


def with_default_keys(text: str) -> str:
    """Return `text` with the default key in place of each action id, such as `{crash}`."""
    from app.ui.bindings.actions import BY_ID
    from widgets.kit.clickable import with_keys

    return with_keys(text, lambda action: BY_ID[action].default_key if action in BY_ID else "")

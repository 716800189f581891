"""The name of a block on the screen."""


def block_name(height: int, miner: str = "") -> str:
    """Return a name such as `miner-3's #12`. Omit the `miner` only where the text already names it, or has no room."""
    if not height:
        return "genesis"
    return f"{miner}'s #{height}" if miner else f"#{height}"

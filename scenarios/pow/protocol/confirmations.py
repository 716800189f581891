"""How the confirmations of a transaction are counted (Nakamoto 2008, section 11), and the words that say so."""

from engine.base.plural import plural

DEFINITION = "A confirmation is the payment's block or a later one"


def count_confirmations(height: int, tip_height: int) -> int:
    """Return the confirmations of the transactions in the block at `height`, on a chain that ends at `tip_height`."""
    return tip_height - height + 1


def blocks_to_confirm(required: int) -> int:
    """Return how many blocks must follow that of a transaction until it has the `required` confirmations."""
    return required - count_confirmations(0, 0)


def describe_confirmation(required: int) -> str:
    """Say when a payment is confirmed. The previous sentence must name the payment and its block."""
    return f"It counts as confirmed after {plural(required, 'block')}, counting that one."

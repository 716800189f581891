"""Names from earlier releases, which conditions, selectors and programs may still use."""

PAYING_MINER = {
    "last_payment": "wallet.last_payment",
    "planned": "wallet.last_payment",
    "transfer_ids": "wallet.transfer_ids",
    "signed_as": "wallet.transfer_ids",
}
CLIENT = {"planned": "last_payment", "asked_as": "request_timestamps"}

"""Former names of attributes, which stored conditions and selectors may use."""

PAYING_MINER = {"last_payment": "wallet.last_payment", "planned": "wallet.last_payment"}
CLIENT = {"planned": "last_payment"}

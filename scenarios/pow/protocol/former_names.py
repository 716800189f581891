"""Former names of attributes and states, which stored conditions and selectors may use."""

MINER = {
    "acting": "active_mode",
    "public": "public_tip",
    "header_attempts": "downloader.header_attempts",
    "asking": "downloader.header_attempts",
    "header_peer": "downloader.header_peer",
    "asked": "downloader.header_peer",
    "header_start_height": "downloader.header_start_height",
    "asked_from": "downloader.header_start_height",
    "losses": "merchant.losses",
    "waits_for": "merchant.waits_for",
    "candidate": "search.candidate",
    "search_duration": "search.duration",
    "lasts": "search.duration",
    "next_nonce": "search.next_nonce",
    "search_hashes": "search.nonces",
    "trying": "search.nonces",
    "mining_target": "search.target",
    "mining": "search.target",
    "payment_interval": "wallet.payment_interval",
    "pays_every": "wallet.payment_interval",
    "signed_count": "wallet.signed_count",
    "signed": "wallet.signed_count",
}
STATES = {
    "mines": "mining",
    "hides": "hiding",
    "catches up": "syncing",
    "follows": "following",
    "other branch": "on a fork",
}

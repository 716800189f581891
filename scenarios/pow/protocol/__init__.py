"""The miner, and everything that it knows, sends and reports.

    Nakamoto 2008, sections 2 to 4    chain.py (valid blocks and the difficulty) and mining.py
    Nakamoto 2008, section 5          fork_choice.py, relay.py, tree.py and strategy.py
    Nakamoto 2008, section 11         confirmations.py and merchant.py
    Bitcoin's peer-to-peer protocol   messages.py, headers.py, requests.py, transactions.py and wallet.py

`miner.py` builds the agent from these parts, and `spec.py` lists the messages that it may send.
"""

"""The list of actions: its entries, their wording, its search and its dialog. Start with `action_list.py`."""

"""The dialogs of the live screen. Their base class is in `app/ui/screens/dialog.py`."""

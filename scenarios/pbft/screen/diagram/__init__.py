"""The phase diagram of the main view, which follows one request (Castro & Liskov 1999, Figure 1)."""

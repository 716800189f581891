"""Protocol declarations: which role sends which message, and which reply it expects."""

"""The screens of the application, and the dialogs and widgets that several of them share."""

"""Code that several kinds of part share: their rules, navigation, and common pieces of pictures."""

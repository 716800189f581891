"""What several kinds of part use: the rules that each declares, navigation, and common pieces of pictures."""

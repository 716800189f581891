"""The facts about faults, messages and notes that several kinds of answer need."""

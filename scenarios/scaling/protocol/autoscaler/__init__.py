"""The rules by which a manager chooses the size of its pool. They send nothing, and set no timer."""

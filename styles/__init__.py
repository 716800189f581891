"""Package data: the stylesheets, and the font for GIF and PNG export with its licence."""

from pathlib import Path

STYLES = Path(__file__).parent
FONT = STYLES / "DejaVuSansMono.ttf"
FONT_LICENCE = STYLES / "DejaVuSansMono-LICENSE.txt"

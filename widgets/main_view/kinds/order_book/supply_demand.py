"""Draw the demand and supply of a market as step curves, with their equilibrium and the prices of the trades."""

from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.main_view import OrderBook
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.sheet import Dots, Sheet
from widgets.kit.viewport import Picture

MIN_WIDTH = 26
_MIN_ROWS = 3
_TRADE = "◆"


def draw(part: OrderBook, width: int, height: int, demand_ink: str, supply_ink: str) -> Picture:
    """Draw the curves, with quantity to the right and price upwards. The nth trade is marked at the nth unit."""
    sheet = Sheet(width, height)
    put_title(sheet, "Supply and demand", [LegendEntry(_TRADE, "good", "trade")])
    if part.demand and part.supply and height - 2 >= _MIN_ROWS:
        chart = _Chart(sheet, part)
        chart.draw_axis()
        chart.draw_curves(demand_ink, supply_ink)
        chart.draw_trades()
        chart.label("demand", part.demand[0], demand_ink)
        chart.label("supply", part.supply[0], supply_ink)
        chart.draw_caption()
    return Picture(sheet.lines(), [])


class _Chart:
    """The plot area of `sheet`: all rows between the title and the caption, to the right of the price axis."""

    def __init__(self, sheet: Sheet, part: OrderBook) -> None:
        self._sheet = sheet
        self._part = part
        self._low = min(part.demand[-1], part.supply[0])
        self._high = max(part.demand[0], part.supply[-1])
        self._units = max(len(part.demand), len(part.supply))
        self._left = len(str(self._high)) + 1
        self._dots = Dots(sheet.width - self._left, sheet.height - 2)

    def _x(self, quantity: float) -> int:
        return round(min(1.0, quantity / self._units) * (2 * self._dots.width - 1))

    def _y(self, price: float) -> int:
        """Return the row of dots for `price`. A price outside the axis is drawn at its end."""
        share = (self._high - price) / (self._high - self._low) if self._high > self._low else 0.5
        return round(min(1.0, max(0.0, share)) * (4 * self._dots.height - 1))

    def _row(self, price: float) -> int:
        return 1 + self._y(price) // 4

    def draw_axis(self) -> None:
        labels = {self._row(price): price for price in (self._low, self._high)}
        if self._part.equilibrium:
            price = self._part.equilibrium[1]
            labels.setdefault(self._row(price), int(price))
        for y in range(1, 1 + self._dots.height):
            self._sheet.put(0, y, str(labels.get(y, "")).rjust(self._left - 1), "dim")
            self._sheet.put(self._left - 1, y, "┤" if y in labels else "│", "faint")

    def draw_curves(self, demand_ink: str, supply_ink: str) -> None:
        part = self._part
        if part.equilibrium:
            quantity, price = part.equilibrium
            x, y = self._x(quantity), self._y(price)
            self._dots.line(0, y, x, y, "dim", every=3)
            self._dots.line(x, y, x, 4 * self._dots.height - 1, "dim", every=3)
        self._draw_steps(part.demand, demand_ink)
        self._draw_steps(part.supply, supply_ink)
        self._dots.draw_on(self._sheet, self._left, 1)

    def _draw_steps(self, prices: tuple[int, ...], ink: str) -> None:
        x, y = 0, self._y(prices[0])
        for quantity, price in enumerate(prices, 1):
            next_x, next_y = self._x(quantity), self._y(price)
            if (next_x, next_y) != (x, y):
                self._dots.line(x, y, x, next_y, ink, rank=2)
                self._dots.line(x, next_y, next_x, next_y, ink, rank=2)
                x, y = next_x, next_y

    def label(self, text: str, price: int, ink: str) -> None:
        """Write `text` in the first gap of the row in which a curve starts, or of a row next to it."""
        start = self._row(price)
        for y in (start, start + 1, start - 1):
            for x in range(self._left, self._sheet.width - len(text)):
                if 1 <= y <= self._dots.height and self._sheet.is_free(x, y, len(text) + 1):
                    self._sheet.put(x + 1, y, text, ink)
                    return

    def draw_trades(self) -> None:
        for index, price in enumerate(self._part.prices):
            self._sheet.put(self._left + self._x(index + 0.5) // 2, self._row(price), _TRADE, "good")

    def draw_caption(self) -> None:
        equilibrium = self._part.equilibrium
        text = (
            f"equilibrium: {equilibrium[0]:,} at {format_decimal(equilibrium[1])}" if equilibrium else "no equilibrium"
        )
        self._sheet.put(0, self._sheet.height - 1, text, "dim")

"""When an order that a live worker does not confirm is overdue."""

from scenarios.common.order_timeout import OrderTimeout

RESEND_AFTER = 2


def intervals_until_overdue(timeout, latest):
    return next(count for count in range(1, 100) if timeout.count_interval(latest, RESEND_AFTER))


def test_an_order_is_overdue_once_after_the_time_for_four_copies():
    timeout = OrderTimeout()
    assert intervals_until_overdue(timeout, latest=1) == 9
    assert not timeout.count_interval(2, RESEND_AFTER)
    timeout.confirm(0, 2, RESEND_AFTER)
    assert timeout.is_overdue


def test_a_worker_that_confirms_earlier_orders_is_never_overdue():
    timeout = OrderTimeout()
    for serial in range(1, 50):
        timeout.confirm(serial, serial + 3, RESEND_AFTER)
        assert not timeout.count_interval(serial + 3, RESEND_AFTER)


def test_the_timeout_stays_the_same_if_the_overdue_order_was_lost():
    timeout = OrderTimeout()
    intervals_until_overdue(timeout, latest=1)
    timeout.confirm(2, 2, RESEND_AFTER)
    assert intervals_until_overdue(timeout, latest=3) == 9


def test_the_timeout_doubles_if_the_overdue_order_was_only_late_until_one_is_confirmed_promptly():
    timeout = OrderTimeout()
    intervals_until_overdue(timeout, latest=1)
    timeout.confirm(1, 2, RESEND_AFTER)
    timeout.confirm(2, 2, RESEND_AFTER)
    assert intervals_until_overdue(timeout, latest=3) == 17
    timeout.confirm(4, 4, RESEND_AFTER)
    timeout.confirm(5, 5, RESEND_AFTER)
    assert intervals_until_overdue(timeout, latest=6) == 9

"""The messaging agents, and everything that they know, send and report. Start with their base class in `delivery.py`.

    Hohpe & Woolf 2003, chapters 4, 5 and 10    delivery.py and id_bitmap.py (acks, retries and deduplication)
    Hohpe & Woolf 2003, chapter 7               pipeline.py (splitter, router, translator and aggregator)

`endpoint.py` sends and receives in each pattern, and `broker.py` provides topics and a work queue. `spec.py` lists who
may send each of the `messages.py`.
"""

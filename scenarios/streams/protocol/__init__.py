"""The agents of the streams scenario, and everything that they know, send and report.

    Kreps, Narkhede & Rao 2011    records.py, log.py, broker.py and consumer.py
    Kafka's replication           leader.py and controller.py
    KIP-98                        producer.py, and the check for retries in leader.py and log.py
    KIP-101, KIP-320              the leader epochs of log.py, leader.py and client.py
    KIP-54                        assignors.py
    KIP-62, KIP-429               consumer.py and coordinator.py
    Avro, Schema Resolution       compatibility.py and schema_registry.py

Start with `records.py` and `log.py`, then follow a command: `orchestrator.py` and `producer.py` send it, `broker.py`
and `leader.py` replicate it, and `consumer.py` processes it. `spec.py` lists who may send each of the `messages.py`.
`schema_input.py` reads the schemas that users supply, and `avro.py` parses them.

"KIP-101" refers to a Kafka Improvement Proposal. Names such as `max.poll.interval.ms` are Kafka's settings.
"""

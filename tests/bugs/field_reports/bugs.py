"""The bugs of the field reports, each with a run that proves it. The descriptions are the answer key.

Each source is the public report on which a bug is modelled. The protocols simplify the reported systems, and a comment
says where a report differs in its cause or effect.
"""

from tests.bugs.textbook.bugs import Bug

BUGS = (
    # In the report, an image is replaced, collected and pushed again, without a fault.
    Bug(
        "image-registry",
        "stale-cache",
        "The registry keeps a deleted layer in its cache of existing layers, so it accepts a manifest that uses it.",
        invariant="pullable",
        seed=0,
        script=("when stored 2 times partition b2 | *", "at 18s heal"),
        until=25,
        source="https://github.com/distribution/distribution/issues/4569",
    ),
    # In the report, the lock that the push ignores is one for each key.
    Bug(
        "image-registry",
        "manifest-unlocked",
        "The registry accepts a manifest while it is read-only, so the collector deletes a layer that has come into "
        "use since it was listed.",
        invariant="pullable",
        seed=0,
        script=("hold put-manifest b2 > registry", "at 15s unhold"),
        until=25,
        source="https://github.com/getnora-io/nora/issues/584",
    ),
    # The report is about a server for resumable uploads, in which a cancelled request causes the interruption.
    Bug(
        "image-registry",
        "offset-lags",
        "After a crash between appending a chunk and recording the offset, the registry trusts the old offset and "
        "appends the retried chunk again.",
        invariant="pullable",
        seed=0,
        script=("at 8s crash registry at after-append", "at 10s restart registry"),
        until=25,
        source="https://github.com/giometrix/Xtensible.TusDotNet.Azure/issues/12",
    ),
    Bug(
        "image-registry",
        "restores-read-only",
        "The collector ends a run by restoring the mode that it found, so the registry stays read-only after a run "
        "that crashed.",
        invariant="all-pushed",
        seed=0,
        script=("at 7s crash collector", "at 8s restart collector"),
        source="https://github.com/goharbor/harbor/issues/10413",
    ),
    # The report is about uploads to OneDrive, and shows only the retries of one chunk, which all get the status 416.
    Bug(
        "image-registry",
        "repeats-chunk",
        "A builder keeps sending a chunk that the registry already has, instead of continuing at the offset that the "
        "registry reports.",
        invariant="all-pushed",
        seed=0,
        script=("at 8.5s drop response registry > b1",),
        source="https://github.com/fkalis/bash-onedrive-upload/issues/24",
    ),
    Bug(
        "mqtt",
        "publishes-again",
        "On a new connection, the sensor sends the publish again for a reading that it has already released, so the "
        "broker forwards it twice.",
        invariant="exactly-once",
        seed=0,
        script=("drop pubcomp broker > sensor",),
        until=20,
        source="https://github.com/eclipse-paho/paho.mqtt.golang/issues/788",
    ),
    Bug(
        "mqtt",
        "inbox-in-memory",
        "In a crash, the subscriber loses a reading for which it has sent a pubrec, and then completes the exchange "
        "without delivering it.",
        invariant="exactly-once",
        seed=0,
        script=("deliver pubrec subscriber > broker", "crash subscriber", "at 4s restart subscriber"),
        until=20,
        source="https://github.com/eclipse-paho/paho.mqtt.python/issues/382",
    ),
    Bug(
        "mqtt",
        "unknown-pubrel",
        "The broker does not answer a repeated pubrel for an exchange that it has completed, so the sensor never gets "
        "the pubcomp.",
        invariant="all-complete",
        seed=0,
        script=("drop pubcomp broker > sensor",),
        source="https://github.com/vogler75/monster-mq/issues/180",
    ),
    Bug(
        "mqtt",
        "window-not-reset",
        "The sensor still counts the exchanges of a failed connection as in flight, so its window stays full and it "
        "publishes nothing on the new one.",
        invariant="all-complete",
        seed=0,
        script=("at 4.5s partition sensor | *", "at 12s heal"),
        source="https://github.com/eclipse-paho/paho.mqtt.python/issues/24",
    ),
    # The report's author suspects this race from a log, and has not confirmed it.
    Bug(
        "mqtt",
        "old-keep-alive",
        "The keep-alive timer of a replaced connection marks the subscriber as offline, so the broker forwards nothing "
        "on its new connection.",
        invariant="all-complete",
        seed=0,
        script=("at 5.5s crash subscriber", "at 6s restart subscriber"),
        source="https://github.com/dotnet/MQTTnet/issues/719",
    ),
    Bug(
        "percolator",
        "no-rollback-record",
        "A store does not record the rollback of a transaction whose lock it lacks, so a late prewrite of the primary "
        "succeeds, and the transaction commits after its other lock was rolled back.",
        invariant="atomicity",
        seed=0,
        script=("hold prewrite c2 > s2", "when rolled-back unhold"),
        until=20,
        source="https://github.com/tikv/tikv/issues/1649",
    ),
    Bug(
        "percolator",
        "aborts-on-timeout",
        "A client takes a timeout of the primary's commit for a failure, and rolls back the other account although "
        "the primary has committed.",
        invariant="atomicity",
        seed=0,
        script=("when committed partition s2 > c2", "at 7s heal"),
        until=20,
        source="https://github.com/pingcap/tidb/pull/3420",
    ),
    # In the report, the other transaction then fails to commit.
    Bug(
        "percolator",
        "unlocks-any",
        "A rollback removes the lock of another transaction, which then commits only its primary.",
        invariant="constant-total",
        seed=0,
        script=("hold prewrite c2 > *", "hold commit c1 > s1", "at 4.6s unhold prewrite c2 > *", "at 5s unhold"),
        until=20,
        source="https://github.com/feichai0017/NoKV/issues/40",
    ),
    Bug(
        "percolator",
        "waits-for-primary",
        "A reader never rolls back an expired lock whose primary was never prewritten, and retries its read forever.",
        invariant="all-transferred",
        seed=0,
        script=("drop prewrite c2 > s2", "at 4s crash c2", "at 5s restart c2"),
        source="https://github.com/tikv/client-rust/issues/543",
    ),
    # In the report, the wait ends when the lock expires.
    Bug(
        "percolator",
        "never-rolls-forward",
        "A reader does not commit a remaining lock whose primary has committed, and retries its read forever.",
        invariant="all-transferred",
        seed=0,
        script=("when committed crash c2", "at 5s restart c2"),
        source="https://github.com/feichai0017/NoKV/issues/52",
    ),
    Bug(
        "service-mesh",
        "serves-unsynced",
        "A restarted control plane serves proxies before it has read the store, and its empty configuration removes "
        "the cluster that they route to.",
        invariant="route-has-cluster",
        seed=0,
        script=("at 7s crash control", "at 7s partition store | *", "at 8s restart control", "at 15s heal"),
        until=20,
        source="https://github.com/istio/istio/issues/20295",
    ),
    Bug(
        "service-mesh",
        "route-overtakes",
        "If a release appears while an update is unacknowledged, the control plane sends the new route before the "
        "cluster that it names.",
        invariant="route-has-cluster",
        seed=0,
        script=("at 9s hold ack p1 > control", "at 20s unhold"),
        until=25,
        source="https://github.com/kgateway-dev/kgateway/pull/14719",
    ),
    Bug(
        "service-mesh",
        "version-restarts",
        "A restarted control plane counts its versions from 1 again, so it takes a proxy with an older configuration "
        "of the same version for up to date.",
        invariant="converged",
        seed=0,
        script=("at 7s crash control", "at 19s restart control"),
        source="https://github.com/agent-substrate/substrate/pull/699",
    ),
    Bug(
        "service-mesh",
        "ignores-held",
        "The control plane ignores the clusters that a proxy reports on a new connection, so it never removes them.",
        invariant="converged",
        seed=0,
        script=("at 7s partition p1 | *", "at 14s heal"),
        source="https://github.com/istio/istio/issues/41494",
    ),
    Bug(
        "service-mesh",
        "unknown-cluster",
        "The control plane does not answer a request for the endpoints of a cluster that a later release has replaced, "
        "so the proxy keeps warming it and takes no further update.",
        invariant="converged",
        seed=0,
        script=("at 9s drop get-endpoints p1 > control", "at 11s partition p1 | *", "at 20s heal"),
        source="https://github.com/envoyproxy/envoy/issues/9934",
    ),
)

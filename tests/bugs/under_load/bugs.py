"""The bugs of the protocol under load, each with a run that proves it. The descriptions are the answer key.

Each source is the public report on which a bug is modelled. A comment says where the report differs.
"""

from tests.bugs.textbook.bugs import Bug

BUGS = (
    # In the report, the device's name is derived from that of the pod, so both sandboxes share one device.
    Bug(
        "pod-network",
        "deletes-by-name",
        "The daemon finds the device to remove by the pod's name, so a late Delete for an old sandbox removes the "
        "device of the pod's new sandbox.",
        invariant="connected",
        seed=3,
        script=("at 16.03s drop delete kubelet2 > daemon2",),
        until=18,
        source="https://github.com/antrea-io/antrea/pull/827",
    ),
    Bug(
        "pod-network",
        "skips-uncached",
        "The daemon releases the address of a deleted sandbox only if the sandbox is in a cache that a restart erases, "
        "so the addresses of older sandboxes leak.",
        invariant="all-released",
        seed=6,
        script=("at 2s crash daemon1", "at 2.001s restart *"),
        source="https://github.com/antrea-io/antrea/issues/829",
    ),
    # In the report, the cooldown is a period of time.
    Bug(
        "pod-network",
        "no-cooldown",
        "The daemon does not put an address into its cooldown if it returns it to the cloud during a Delete, so stale "
        "metadata brings the address back into the pool.",
        invariant="routable",
        seed=18,
        script=("at 9.07s drop publish cloud > metadata",),
        until=14,
        source="https://github.com/aws/amazon-vpc-cni-k8s/pull/2588",
    ),
)

"""A registry of container images with garbage collection, in the style of Docker's registry and Harbor.

An image has a shared base layer and a layer of its own. A builder asks whether each layer exists, uploads the missing
ones in chunks, and then puts a manifest, which moves its tag to the image. If the registry reports a missing layer, the
builder starts that push again. A collector runs periodically. It makes the registry read-only while it lists the layers
that no tag uses, and deletes those that its previous run has listed too. Requests are retried until they are answered.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, dispatch_timer, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

CHUNKS = 2  # of each layer
TIMEOUT = 2  # seconds
Bugs = Literal["none", "stale-cache", "manifest-unlocked", "offset-lags", "restores-read-only", "repeats-chunk"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.05
    builders: Annotated[int, param("number of builders", low=1, high=9)] = 2
    images: Annotated[int, param("number of images of each builder", low=1, high=1000)] = 3
    bug: Annotated[Bugs, param("the bug")] = "none"


class HeadLayer(Message):
    layer: str


class LayerInfo(Message):
    exists: bool


class PutChunk(Message):
    layer: str
    offset: int
    data: str


class PutManifest(Message):
    image: int
    layers: tuple[str, ...]


class Response(Message):
    status: str  # "ok", "read-only", "wrong offset" or "missing layer"
    offset: int = 0  # of the next chunk


class BeginCollection(Message):
    run: int


class Unused(Message):
    layers: tuple[str, ...]
    was_read_only: bool


class DeleteLayers(Message):
    run: int
    layers: tuple[str, ...]


class EndCollection(Message):
    run: int
    read_only: bool


class Stored(Note):
    layer: str
    event_text = "{who} stored layer {layer}."


class Tagged(Note):
    tag: str
    image: int
    event_text = "{who} moved the tag {tag} to image {image}."


class Deleted(Note):
    layer: str
    event_text = "{who} deleted layer {layer}."


def chunk_of(layer, offset):
    return f"{layer}/{offset}"


class Registry(Agent):
    durable = ("layers", "uploads", "offsets", "tags", "read_only", "run", "listing")

    def __init__(self, params):
        self.bug = params.bug
        self.layers = {}  # the chunks of each complete layer
        self.uploads, self.offsets = {}, {}  # the chunks and the recorded offset, by builder and layer
        self.tags = {}  # the manifests, by builder name
        self.cache = []  # the layers that are known to exist
        self.read_only = False
        self.run, self.listing = 0, None  # the latest collection, and its listing until it ends

    def on_restart(self):
        if self.bug != "offset-lags":
            self.offsets = {upload: len(chunks) for upload, chunks in self.uploads.items()}

    def on_request(self, sender, message, request):
        handlers = {
            HeadLayer: self.head_layer,
            PutChunk: self.put_chunk,
            PutManifest: self.put_manifest,
            BeginCollection: self.begin_collection,
            DeleteLayers: self.delete_layers,
            EndCollection: self.end_collection,
        }
        self.ctx.reply(request, handlers[type(message)](self.ctx.name_of(sender), message))

    def has_layer(self, layer):
        if layer not in self.cache and layer in self.layers:
            self.cache.append(layer)
        return layer in self.cache

    def head_layer(self, builder, head):
        return LayerInfo(self.has_layer(head.layer))

    def put_chunk(self, builder, put):
        if self.read_only:
            return Response("read-only")
        if self.has_layer(put.layer):
            return Response("ok", CHUNKS)
        upload = f"{builder}:{put.layer}"
        offset = self.offsets.get(upload, 0)
        if put.offset != offset:
            return Response("wrong offset", offset)
        if offset + 1 < CHUNKS:
            self.uploads.setdefault(upload, []).append(put.data)
            self.ctx.crash_point("after-append")
            self.offsets[upload] = offset + 1
        else:
            self.layers[put.layer] = [*self.uploads.pop(upload), put.data]
            del self.offsets[upload]
            self.cache.append(put.layer)
            self.ctx.note(Stored(put.layer))
        return Response("ok", offset + 1)

    def put_manifest(self, builder, manifest):
        if self.read_only and self.bug != "manifest-unlocked":
            return Response("read-only")
        if not all(self.has_layer(layer) for layer in manifest.layers):
            return Response("missing layer")
        if builder not in self.tags or self.tags[builder].image < manifest.image:
            self.tags[builder] = manifest
            self.ctx.note(Tagged(builder, manifest.image))
        return Response("ok")

    def begin_collection(self, collector, begin):
        if begin.run > self.run:
            used = [layer for manifest in self.tags.values() for layer in manifest.layers]
            self.listing = Unused(tuple(layer for layer in self.layers if layer not in used), self.read_only)
            self.run, self.read_only = begin.run, True
        return self.listing or Unused((), self.read_only)

    def delete_layers(self, collector, delete):
        if delete.run == self.run and self.listing:
            for layer in delete.layers:
                if layer in self.cache and self.bug != "stale-cache":
                    self.cache.remove(layer)
                if self.layers.pop(layer, None):
                    self.ctx.note(Deleted(layer))
        return Response("ok")

    def end_collection(self, collector, end):
        if end.run == self.run:
            self.listing, self.read_only = None, end.read_only
        return Response("ok")


class RegistryClient(Agent):
    """Has one request at a time, and retries it until the registry answers."""

    on_timer = dispatch_timer

    def __init__(self, params):
        self.bug, self.timeout = params.bug, params.scaled(TIMEOUT)
        self.pending = None

    def call(self, message):
        self.pending = message
        self.retry()

    def retry(self):
        self.ctx.request(self.ctx.peers("registry")[0], self.pending, timeout=self.timeout, retries=0)

    def on_no_reply(self, correlation, to, message):
        self.retry()


class Builder(RegistryClient):
    durable = ("image",)

    def __init__(self, params):
        super().__init__(params)
        self.images, self.build_time, self.backoff = params.images, params.scaled(4), params.scaled(1)
        self.image = 1
        self.remaining = []  # the layers that this push has yet to check or upload

    def on_start(self):
        if self.image <= self.images:
            self.ctx.work("push", self.build_time + self.rng.below(self.build_time))

    def layers(self):
        return "base", f"{self.name}-{self.image}"

    def push(self):
        self.remaining = list(self.layers())
        self.next_layer()

    def next_layer(self):
        self.call(HeadLayer(self.remaining.pop(0)) if self.remaining else PutManifest(self.image, self.layers()))

    def upload(self, layer, offset):
        if offset < CHUNKS:
            self.call(PutChunk(layer, offset, chunk_of(layer, offset)))
        else:
            self.next_layer()

    def on_reply(self, correlation, sender, reply):
        if isinstance(reply, LayerInfo):
            self.upload(self.pending.layer, CHUNKS if reply.exists else 0)
        elif reply.status == "read-only" or (reply.status == "wrong offset" and self.bug == "repeats-chunk"):
            self.ctx.set_timer("retry", self.backoff)
        elif reply.status == "missing layer":
            self.push()
        elif isinstance(self.pending, PutChunk):
            self.upload(self.pending.layer, reply.offset)
        else:
            self.image += 1
            self.on_start()


class Collector(RegistryClient):
    durable = ("run", "listed")

    def __init__(self, params):
        super().__init__(params)
        self.interval, self.scan_time = params.scaled(6), params.scaled(2)
        self.run, self.listed = 0, ()  # the latest run, and the unused layers that it listed
        self.garbage, self.was_read_only = (), False

    def on_start(self):
        self.ctx.set_timer("collect", self.interval)

    def collect(self):
        self.run += 1
        self.call(BeginCollection(self.run))

    def sweep(self):
        self.call(DeleteLayers(self.run, self.garbage))

    def on_reply(self, correlation, sender, reply):
        if isinstance(reply, Unused):
            self.garbage = tuple(layer for layer in reply.layers if layer in self.listed)
            self.listed, self.was_read_only = reply.layers, reply.was_read_only
            self.ctx.work("sweep", self.scan_time)
        elif isinstance(self.pending, DeleteLayers):
            self.call(EndCollection(self.run, self.was_read_only and self.bug == "restores-read-only"))
        else:
            self.on_start()


class ImageRegistry(ScaledScenario):
    """Builders push images to a registry, while a collector deletes the layers that are no longer used."""

    name = "image-registry"
    title = "Image registry"
    goal = "every image is pushed"
    Params = Params
    roles = (Role("registry", Registry, 1), Role("collector", Collector, 1), Role("b{}", Builder, "builders"))
    unsafe = ("join", "leave")
    horizon = 300

    @safety(Tagged, Deleted)
    def pullable(self, sim, noted, memory):
        """Every layer of a tagged image is stored, with the content that was built."""
        registry = sim.agents[0]
        for tag, manifest in registry.tags.items():
            for layer in manifest.layers:
                if layer not in registry.layers:
                    return f"layer {layer} of the tag {tag} is missing"
                if registry.layers[layer] != [chunk_of(layer, offset) for offset in range(CHUNKS)]:
                    return f"layer {layer} of the tag {tag} is corrupt"
        return ""

    @liveness
    def all_pushed(self, sim):
        """Every builder eventually pushes all its images."""
        return ", ".join(
            f"image {builder.image} of {builder.name}" for builder in sim.agents[2:] if builder.image <= builder.images
        )

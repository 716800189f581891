"""The stdio relay and the HTTP proxy. Both pass each message through the scenario in `scenarios/real_programs/proxy`.

observer.py     decodes and redacts a message; pairing.py finds the request to which it belongs
callers.py      names the client that sent it; fingerprints.py recognizes the requests for the same work
outcomes.py     reads what a reply says about that work; blind_spots.py says what the proxy cannot see
gateway.py      submits it to the run, and reports when the simulation delivers it
relay.py        `watch mcp`; server.py runs its server, and pipes.py or threaded_pipes.py reads and writes its streams
reverse.py      `watch http`; exchange.py serves one request, and upstream.py maps addresses
event_stream.py passes on server-sent events; streams.py finds the call that a request resumes
bodies.py       reads HTTP bodies; parsing.py parses them and lines as JSON, and finds what strict JSON forbids
oauth/          lets clients log in through `watch http`
"""

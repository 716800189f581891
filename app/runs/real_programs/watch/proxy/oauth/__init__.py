"""Lets MCP clients log in through `watch http`.

A client asks for a token for the address that it connected to, which is the proxy's (RFC 9728, section 3.3; RFC 8707).
The upstream accepts only tokens for its own address. So the proxy also stands in for the authorization server, and
translates the `resource` parameter. It issues no tokens, and passes PKCE, `state` and client authentication unchanged.

servers.py     decides which authorization servers may be contacted, and reads their metadata
resource.py    rewrites the upstream's challenges and its protected resource metadata
issuer.py      presents one authorization server under the proxy's address
endpoints.py   serves the requests for that address
"""

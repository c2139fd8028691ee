// Package links is a network of breakable links between processes on one machine, in
// user space: no root, no kernel module, the same on every system.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
//
// Every address at which one node reaches another is a proxy that belongs to that
// ordered pair, so the proxy knows which node dialled, which the loopback device does
// not show. What flows from one node to the other is a directed link, whichever of
// the two dialled, and a link can be broken in one direction without affecting the
// opposite one.
//
// To TCP, a cut link behaves like a pulled cable: connections stay open and nothing
// arrives, neither bytes nor the information that the other side has closed or died.
// What was sent meanwhile is held, not discarded, because TCP would retransmit it:
// after Heal it arrives, late and in order. The amount held is limited; a sender that
// continues is stopped by back-pressure, as by a full send buffer.
//
// There are two differences from a real cable. A connection dialled across a cut link
// is accepted by the proxy and then receives nothing, while a real one would hang
// earlier, while connecting; either way it continues at Heal, unless the dialler gave
// up. And the acknowledgements of TCP itself are not cut with the link that they
// would use: bytes going the other way arrive, as they should, and their sender's
// buffer drains, which only the sender's kernel would notice.
//
// If a server's configuration has one address for all peers, the proxy asks the kernel who is
// connecting.
//
// Nodes with their own network namespaces need no proxies. They are plugged into the mesh, which
// then forwards their IP packets over the same links. There a cut also stops handshakes and
// acknowledgements. It loses datagrams, and holds TCP segments until Heal, so that a connection
// does not have to wait for its next retransmission.
//
// A mesh may also see only what one node sends, as beside a container. It is then told about the
// connections that are open already, with Track.
//
// Reset and Hold break the TCP connections on a link, whichever way they are carried.
package links

// Package bypass checks the use of the proxies between nodes that share the loopback address. It
// notices nodes that go around a proxy while their link is cut, and callers of a proxy that are no
// nodes. It works on Linux only.
//
// Traffic around a cut is found in two ways:
//
//   - The kernel counts the data on each TCP socket. The counts are read when the cut begins, at
//     intervals, when a socket ends, and when the cut ends. That shows the use of a connection which
//     was open at the beginning or at an interval, unless both ends abort it. Nothing is counted for
//     a connected UDP socket, or for any socket without sock_diag, so these are taken to be in use.
//   - Monitor.Dialled is told each address that a node dials, if its calls are filtered. That shows
//     short connections and datagrams.
//
// Unix sockets, shared files and traffic that another program relays are not seen.
package bypass

// Port is a port that a node was told to listen at.
type Port struct {
	Node   string
	Number uint16
	Name   string // of its placeholder; may be empty
}

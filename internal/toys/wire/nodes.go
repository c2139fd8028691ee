package wire

import (
	"net"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// number returns a node's number in answers, or -1 for no node.
func number(id node.ID) int32 {
	if n := id.Number(); n > 0 {
		return n
	}
	return -1
}

// Cluster is what all nodes of a cluster tell clients about it.
type Cluster struct {
	// ID is the cluster's id.
	ID string
	// Addresses are the host:port at which clients reach brokers and controllers. Kafka
	// calls them advertised listeners.
	Addresses map[node.ID]string
	// Quorum reports whether there is a metadata log, so that DescribeQuorum is supported.
	Quorum bool
}

// address returns the address at which clients reach a node. It is empty if unknown.
func (c *Cluster) address(id node.ID) (host string, port int32) {
	host, p, err := net.SplitHostPort(c.Addresses[id])
	if err != nil {
		return "", 0
	}
	n, err := strconv.ParseUint(p, 10, 16)
	if err != nil {
		return "", 0
	}
	return host, int32(n)
}

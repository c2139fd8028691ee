package helper

import (
	"encoding/binary"
	"math"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// The layouts of unix_diag_req and unix_diag_msg, from sock_diag(7).
const (
	unixRequestSize, statesOffset, showOffset = 24, 4, 12
	unixMessageSize, inodeOffset              = 16, 4
)

// listUnixPeers returns the other end of each connected Unix socket, by inodes. netlink.UnixSocketDiagInfo would not
// do: in version 1.3, it silently ends its list early on a host that runs PostgreSQL.
func listUnixPeers() (map[uint32]uint32, error) {
	query := make([]byte, unixRequestSize)
	query[0] = unix.AF_UNIX
	binary.NativeEndian.PutUint32(query[statesOffset:], math.MaxUint32)
	binary.NativeEndian.PutUint32(query[showOffset:], 1<<netlink.UNIX_DIAG_PEER)
	request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
	request.AddRawData(query)
	messages, err := request.Execute(unix.NETLINK_SOCK_DIAG, nl.SOCK_DIAG_BY_FAMILY)
	peers := map[uint32]uint32{}
	for _, message := range messages {
		attributes, _ := nl.ParseRouteAttrAsMap(message[unixMessageSize:]) // the kernel has written them
		if peer, isConnected := attributes[netlink.UNIX_DIAG_PEER]; isConnected {
			peers[binary.NativeEndian.Uint32(message[inodeOffset:])] = binary.NativeEndian.Uint32(peer.Value)
		}
	}
	return peers, err
}

package local

import (
	"context"
	"net"

	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
)

// TellsDiallers reports whether Dialler works on this system.
const TellsDiallers = true

var owners = sockets.NewOwners()

// Dialler returns which of some process groups, given by their ids with a name for
// each, has dialled a connection on this machine. A group includes the descendants of its
// processes. Calls at the same time share one search.
func Dialler(conn net.Conn, groups map[int]string) (string, error) {
	return owners.Dialler(context.Background(), conn, groups)
}

package systems

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Foreign is the common part of every Cluster that somebody else runs: it can be queried
// and used, but not broken. Methods that would break it return errors.ErrUnsupported,
// wrapped. The nodes are named by the addresses at which clients reach them.
type Foreign []string

var _ Hosts = Foreign(nil)

// Check returns what is wrong with the addresses.
func (f Foreign) Check() error {
	if len(f) == 0 {
		return errors.New("an existing cluster needs --addr host:port,…")
	}
	for i, addr := range f {
		if at := strings.LastIndex(addr, "@"); at >= 0 {
			return fmt.Errorf("--addr %q: expected host:port, without a login", secrets.Hidden+addr[at:])
		}
		if strings.Contains(addr, "=") {
			return errors.New("--addr: expected host:port, found a connection string")
		}
		if host, port, err := net.SplitHostPort(addr); err != nil || host == "" || port == "" {
			return fmt.Errorf("--addr %q: expected host:port", addr)
		}
		if slices.Contains(f[:i], addr) {
			return fmt.Errorf("--addr %s is given twice: expected each node once", addr)
		}
	}
	return nil
}

// Nodes lists the addresses in the given order.
func (f Foreign) Nodes() []string { return slices.Clone(f) }

// ClientAddr returns the node's name, which is its address; empty for an unknown
// name.
func (f Foreign) ClientAddr(node string) string {
	if !slices.Contains(f, node) {
		return ""
	}
	return node
}

// Kill is unsupported.
func (f Foreign) Kill(_ context.Context, node string) error { return unsupported("kill", node) }

// Terminate is unsupported.
func (f Foreign) Terminate(_ context.Context, node string) error {
	return fmt.Errorf("cannot send SIGTERM to %s: %w", node, errors.ErrUnsupported)
}

// Start is unsupported.
func (f Foreign) Start(_ context.Context, node string) error { return unsupported("start", node) }

// Pause is unsupported.
func (f Foreign) Pause(_ context.Context, node string) error { return unsupported("pause", node) }

// Resume is unsupported.
func (f Foreign) Resume(_ context.Context, node string) error { return unsupported("resume", node) }

// Links returns nil: the links of somebody else's nodes cannot be broken.
func (f Foreign) Links() Links { return nil }

// Machine returns nil: the disks and clocks of somebody else's nodes cannot be broken.
func (f Foreign) Machine(string) Machine { return nil }

// Died returns nil, since this cannot be found out.
func (f Foreign) Died() error { return nil }

// Close does nothing: nothing was started.
func (f Foreign) Close() error { return nil }

func unsupported(what, node string) error {
	return fmt.Errorf("cannot %s %s, which stalemate did not start; use --on local to inject faults: %w", what, node, errors.ErrUnsupported)
}

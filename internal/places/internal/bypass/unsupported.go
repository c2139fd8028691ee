//go:build !linux

package bypass

import (
	"errors"
	"net"
	"net/netip"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Supported reports whether a Monitor works on this system.
const Supported = false

// Monitor notices nothing on this system.
type Monitor struct{}

func New(func() map[int]string) *Monitor { return new(Monitor) }

func (*Monitor) Assign(Port)                              {}
func (*Monitor) Caller(net.Conn, uint16) (string, error)  { return "", errors.ErrUnsupported }
func (*Monitor) Refusals() []string                       { return nil }
func (*Monitor) Dialled(string, netip.AddrPort)           {}
func (*Monitor) WatchBypass([]systems.Link) func() string { return func() string { return "" } }
func (*Monitor) Close()                                   {}

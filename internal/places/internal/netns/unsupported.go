//go:build !linux

package netns

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
)

var errNotLinux = errors.New("only Linux has network namespaces")

// Find returns an error, as do the other functions.
func Find() error { return errNotLinux }

func Start(*exec.Cmd, netip.Prefix) (Wire, error) { return Wire{}, errNotLinux }

func AwaitExit(*os.Process) {}

type Dialer struct{}

func NewDialer(netip.Prefix) (*Dialer, Wire, error) { return nil, Wire{}, errNotLinux }

func (*Dialer) Dial(context.Context, string) (net.Conn, error) { return nil, errNotLinux }

func (*Dialer) Close() {}

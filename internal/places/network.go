package places

import (
	"context"
	"net"
	"net/netip"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/netns"
	"github.com/stalemate-io/stalemate/internal/places/links"
)

// Network is a group of processes that each have their own IP address, as on separate machines.
// They reach each other directly at any port, and every packet passes a link. Nothing else on this
// machine reaches them, so clients use Dial or Join.
type Network struct {
	*Group
	dialer  *netns.Dialer
	clients atomic.Uint32 // how many addresses they were given
}

// FindNetwork returns why this machine cannot have a Network, with the remedy, or nil if it can.
func FindNetwork() error { return netns.Find() }

// hostsPerBlock is the number of addresses that share their first three bytes.
const hostsPerBlock = 254

// hostAddress returns the address of the i-th host of a network. Every network has the same.
func hostAddress(i int) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, byte(i / hostsPerBlock), byte(i%hostsPerBlock + 1)}), 16)
}

// OpenNetwork gives every node its address, at which it has the ports of the layout. Each node then
// has to be installed.
func OpenNetwork(l Layout) (*Network, error) {
	n := &Network{Group: &Group{Members: map[string]*Node{}, place: Here(), names: l.Names, needs: l.Needs, routes: new(sync.Map), mesh: links.New(loopback, l.Names...), started: new(atomic.Bool)}}
	for i, name := range l.Names {
		dir, address := filepath.Join(l.Dir, name), hostAddress(i)
		n.Members[name] = &Node{
			Name: name, Dir: dir, Home: dir, Log: filepath.Join(dir, l.Log), place: n.place, ports: l.Ports, ip: address.Addr(),
			hardware: l.Needs.Hardware,
			// A node stays plugged in after it has ended, so that its peers learn of that as usual.
			starter: func(cmd *exec.Cmd) error {
				_, err := n.startAsHost(name, address, cmd)
				return err
			},
		}
	}
	address := hostAddress(len(l.Names))
	dialer, wire, err := netns.NewDialer(address)
	if err != nil {
		return nil, err
	}
	n.dialer = dialer
	n.mesh.Plug("", address.Addr(), wire)
	return n, nil
}

// startAsHost starts a command as a host of the network.
func (n *Network) startAsHost(node string, address netip.Prefix, cmd *exec.Cmd) (netns.Wire, error) {
	wire, err := netns.Start(cmd, address)
	if err == nil {
		n.mesh.Plug(node, address.Addr(), wire)
	}
	return wire, err
}

// clientCloseDelay is how long a client that has ended stays plugged in, to close its connections.
const clientCloseDelay = 200 * time.Millisecond

// Join starts a command as a client in the network. It is a local.Command.Starter.
func (n *Network) Join(cmd *exec.Cmd) error {
	for {
		first := len(n.names) + 1
		address := hostAddress(first + int(n.clients.Add(1))%(256*hostsPerBlock-first))
		if n.mesh.Plugged(address.Addr()) {
			continue
		}
		wire, err := n.startAsHost("", address, cmd)
		if err == nil {
			go func() {
				netns.AwaitExit(cmd.Process)
				time.AfterFunc(clientCloseDelay, func() { wire.Close() })
			}()
		}
		return err
	}
}

// Dial opens a TCP connection from this program to a node.
func (n *Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	return n.dialer.Dial(ctx, address)
}

// Close kills every node, and ends the network. It is safe to call twice.
func (n *Network) Close() error {
	defer n.dialer.Close()
	return n.Group.Close()
}

package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Host is what a node runs in: a network namespace with an address and a published
// port.
type Host struct {
	space *Space
	node  string
	id    string

	address netip.Addr
	port    int
	client  string // host:port on the loopback of the engine's machine

	helper *helper.Client
}

// Host starts the host of a node that listens on a port, which is published only on
// the loopback interface.
func (s *Space) Host(ctx context.Context, node string, port int) (*Host, error) {
	ctx, cancel := context.WithTimeout(ctx, actTimeout)
	defer cancel()
	h := &Host{space: s, node: node, port: port}
	if err := h.start(ctx); err != nil {
		return nil, fmt.Errorf("the host of %s: %w", node, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hosts[node] = h
	return h, nil
}

func (h *Host) start(ctx context.Context) error {
	exposed, err := network.ParsePort(fmt.Sprintf("%d/tcp", h.port))
	if err != nil {
		return err
	}
	e := h.space.engine
	o := h.options(exposed)
	allowShaping(o.HostConfig)
	h.helper, h.id, err = e.startHelper(ctx, o)
	if err != nil && h.id != "" && e.discard(ctx, h.id) == nil {
		// The engine may lack the device for that. Then only faults of links fail.
		h.helper, h.id, err = e.startHelper(ctx, h.options(exposed))
	}
	if err != nil {
		return err
	}
	if err := h.look(ctx, exposed); err != nil {
		return errors.Join(err, h.helper.Close())
	}
	return h.space.fleet.Set(fleet.Host{Name: h.node, Addresses: []netip.Addr{h.address}}, h.helper)
}

func (h *Host) options(exposed network.Port) client.ContainerCreateOptions {
	s := h.space
	labels := s.labels()
	labels[hostLabel] = h.node
	config := helperConfig(s.image, labels)
	config.Hostname, config.ExposedPorts = h.node, network.PortSet{exposed: {}}
	return client.ContainerCreateOptions{
		Name: s.name + "-" + h.node + "-host", Config: config,
		HostConfig: &container.HostConfig{
			NetworkMode:  container.NetworkMode(s.name),
			PortBindings: network.PortMap{exposed: {{HostIP: loopback}}},
			CapAdd:       []string{"KILL"}, UsernsMode: s.engine.userns,
		},
	}
}

// look finds the host's addresses.
func (h *Host) look(ctx context.Context, exposed network.Port) error {
	c, err := h.space.engine.api.ContainerInspect(ctx, h.id, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	endpoint := c.Container.NetworkSettings.Networks[h.space.name]
	if endpoint == nil || !endpoint.IPAddress.IsValid() {
		return errors.New("it has no address on the run's network")
	}
	h.address = endpoint.IPAddress
	bindings := c.Container.NetworkSettings.Ports[exposed]
	if len(bindings) == 0 {
		return fmt.Errorf("the engine has not published port %v", exposed)
	}
	h.client = net.JoinHostPort(loopback.String(), bindings[0].HostPort)
	return nil
}

// Address returns the host's IPv4 address on the network of the run.
func (h *Host) Address() string { return h.address.String() }

// ClientAddr returns the host:port at which clients on the engine's machine reach the
// node. This does not use any link.
func (h *Host) ClientAddr() string { return h.client }

// setPaused stops or continues the node's processes.
func (h *Host) setPaused(ctx context.Context, paused bool) error {
	if err := h.helper.SetPaused(ctx, paused); err != nil {
		return fmt.Errorf("%s: %w", h.node, err)
	}
	return nil
}

// hangUp ends the host's program.
func (h *Host) hangUp() { _ = h.helper.Close() }

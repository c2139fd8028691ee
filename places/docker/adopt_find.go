package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/systems"
)

const (
	// bootTime is for how long after its start a container may not serve yet, and graceTime how
	// long an older one is tried.
	bootTime  = 90 * time.Second
	graceTime = 5 * time.Second
	// probeTime limits one call of Choice.Serves, and lookEvery is the pause between two rounds.
	probeTime = 3 * time.Second
	lookEvery = 200 * time.Millisecond
)

func (e *Engine) inspect(ctx context.Context, id string) (container.InspectResponse, error) {
	c, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	return c.Container, err
}

// findContainers finds the containers that run.
func (a *Adopted) findContainers(ctx context.Context) error {
	if a.choice.Compose != "" {
		return a.findServices(ctx)
	}
	for _, name := range a.choice.Containers {
		c, err := a.engine.inspect(ctx, name)
		if errdefs.IsNotFound(err) {
			return fmt.Errorf("no container %q: docker ps lists their names", name)
		}
		if err != nil {
			return err
		}
		if !c.State.Running || c.State.Paused {
			return fmt.Errorf("the container %s is %s: expected it to run", name, c.State.Status)
		}
		if slices.ContainsFunc(slices.Collect(maps.Values(a.all)), func(other *adoptee) bool { return other.id == c.ID }) {
			return fmt.Errorf("the container %s is named twice: expected each once", name)
		}
		a.all[name] = &adoptee{name: name, id: c.ID, seen: c}
	}
	return nil
}

// candidates lists the containers that may be nodes.
func (a *Adopted) candidates() []string {
	switch {
	case a.choice.Compose == "":
		return a.choice.Containers
	case a.choice.Services != nil:
		return a.choice.Services
	}
	return slices.Sorted(maps.Keys(a.all))
}

// findNodes decides which containers are nodes, and at which port.
func (a *Adopted) findNodes(ctx context.Context) error {
	if a.choice.Serves != nil {
		if err := a.probeAll(ctx); err != nil {
			return err
		}
	}
	for _, name := range a.candidates() {
		c := a.all[name]
		if a.choice.Serves == nil {
			c.port = a.choice.Port
			if a.Published(name) == "" {
				return fmt.Errorf("%s does not publish its port %d, which clients need", name, c.port)
			}
		}
		if c.port == 0 {
			if a.choice.Compose == "" || a.choice.Services != nil {
				a.others = append(a.others, name)
			}
			continue
		}
		a.nodes = append(a.nodes, name)
		if !fixedPort(c.seen, c.port) {
			var err error
			if c.forward, err = forward(func() string { return a.Published(name) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// probeAll gives a port to each candidate that serves. It waits for those that are likely to.
func (a *Adopted) probeAll(ctx context.Context) error {
	began := time.Now()
	for {
		asked := a.worthAsking()
		errs := make([]error, len(asked))
		var wait sync.WaitGroup
		for i, c := range asked {
			wait.Go(func() { errs[i] = a.probe(ctx, c) })
		}
		wait.Wait()
		var patient bool
		var failed []error
		for i, c := range asked {
			if errs[i] == nil {
				patient = true // others may be like it
				continue
			}
			if errors.Is(errs[i], systems.ErrOtherRole) {
				continue
			}
			if err := a.follow(ctx, c); err != nil && a.hasUsualPort(c) {
				return err
			}
			started, _ := time.Parse(time.RFC3339Nano, c.seen.State.StartedAt)
			_, denied := errors.AsType[*systems.DeniedError](errs[i])
			if a.hasUsualPort(c) || !a.foundAny() {
				failed = append(failed, errs[i])
				if denied {
					return errs[i]
				}
			}
			patient = patient || (time.Since(started) < bootTime && time.Since(began) < bootTime) || time.Since(began) < graceTime
		}
		switch {
		case patient:
		case failed != nil:
			return fmt.Errorf("not every node serves clients; if these are no nodes, name those that are with --services or --containers:\n%w", errors.Join(failed...))
		case !a.foundAny():
			return fmt.Errorf("none of %s publishes a port for clients; the usual one is %d", strings.Join(a.candidates(), ", "), a.choice.Port)
		default:
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(lookEvery):
		}
	}
}

// follow looks again at a container that does not serve yet. While a project starts, the engine may
// restart a node until what it depends on is there. It returns an error if the container has ended
// for good.
func (a *Adopted) follow(ctx context.Context, c *adoptee) error {
	now, err := a.engine.inspect(ctx, c.id)
	switch {
	case err != nil || now.State.Restarting:
		return err
	case !now.State.Running:
		return a.died(c)
	}
	c.seen = now
	return nil
}

// worthAsking returns the candidates with published ports that have not served yet. In a Compose
// project, services that do not look like nodes are left alone as long as some do.
func (a *Adopted) worthAsking() (asked []*adoptee) {
	var likely []*adoptee
	for _, name := range a.candidates() {
		if c := a.all[name]; c.port != 0 || a.hasUsualPort(c) {
			likely = append(likely, c)
		}
	}
	named := a.choice.Compose == "" || a.choice.Services != nil
	for _, name := range a.candidates() {
		c := a.all[name]
		if c.port == 0 && (len(published(c.seen)) > 0 || a.hasUsualPort(c)) && (named || likely == nil || slices.ContainsFunc(likely, c.resembles)) {
			asked = append(asked, c)
		}
	}
	return asked
}

func (c *adoptee) resembles(other *adoptee) bool { return c.seen.Image == other.seen.Image }

func (a *Adopted) hasUsualPort(c *adoptee) bool {
	return published(c.seen)[a.choice.Port] != "" || exposes(c.seen, a.choice.Port)
}

func (a *Adopted) foundAny() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(a.all)), func(c *adoptee) bool { return c.port != 0 })
}

// probe tries the published ports of a container, the usual one first, and returns the first error
// if none serves.
func (a *Adopted) probe(ctx context.Context, c *adoptee) (failed error) {
	addresses := published(c.seen)
	if len(addresses) == 0 {
		return fmt.Errorf("%s is %s, and has no published port", c.name, c.seen.State.Status)
	}
	ports := slices.Sorted(maps.Keys(addresses))
	if i := slices.Index(ports, a.choice.Port); i > 0 {
		ports[0], ports[i] = ports[i], ports[0]
	}
	for _, port := range ports {
		ctx, cancel := context.WithTimeout(ctx, probeTime)
		err := a.choice.Serves(ctx, addresses[port])
		cancel()
		if err == nil {
			c.port = port
			return nil
		}
		failed = cmp.Or(failed, fmt.Errorf("%s at %s: %w", c.name, addresses[port], err))
	}
	return failed
}

// published returns the addresses on this machine of a container's TCP ports.
func published(c container.InspectResponse) map[int]string {
	all := map[int]string{}
	for port, bindings := range c.NetworkSettings.Ports {
		for _, b := range slices.Backward(bindings) { // the first counts
			if host := b.HostIP; port.Proto() == network.TCP && (all[int(port.Num())] == "" || !host.Is6()) {
				if !host.IsValid() || host.IsUnspecified() {
					host = loopback
				}
				all[int(port.Num())] = net.JoinHostPort(host.String(), b.HostPort)
			}
		}
	}
	return all
}

// fixedPort reports whether a port is published at the same one after each start.
func fixedPort(c container.InspectResponse, port int) bool {
	_, now, _ := net.SplitHostPort(published(c)[port])
	for exposed, bindings := range c.HostConfig.PortBindings {
		if int(exposed.Num()) == port && slices.ContainsFunc(bindings, func(b network.PortBinding) bool { return b.HostPort == now }) {
			return true
		}
	}
	return false
}

// addressesOf returns the IP addresses of a container on all its networks.
func addressesOf(c container.InspectResponse) (all []netip.Addr) {
	for _, n := range c.NetworkSettings.Networks {
		all = append(all, n.IPAddress, n.GlobalIPv6Address)
	}
	return slices.DeleteFunc(all, func(a netip.Addr) bool { return !a.IsValid() })
}

// hostNames returns all that other containers can dial to reach one.
func hostNames(c container.InspectResponse) []string {
	names := []string{strings.TrimPrefix(c.Name, "/"), c.Config.Hostname}
	for _, n := range c.NetworkSettings.Networks {
		names = append(names, n.Aliases...)
	}
	for _, address := range addressesOf(c) {
		names = append(names, address.String())
	}
	return names
}

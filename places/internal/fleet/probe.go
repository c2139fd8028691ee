package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// askAgain is the pause between two questions to a port that is not the usual one.
const askAgain = time.Second

// probe looks for the port at which a host serves.
func (s *search) probe(ctx context.Context, c *candidate) {
	var failures []error
	for _, ports := range s.portsToAsk(c.name) {
		if slices.ContainsFunc(ports, func(port int) bool { return port != s.Port && time.Since(c.asked[port]) < askAgain }) {
			return
		}
		errs := make([]error, len(ports))
		var wait sync.WaitGroup
		for i, port := range ports {
			c.asked[port] = time.Now()
			wait.Go(func() { errs[i] = s.ask(ctx, endpoint{c.name, port}) })
		}
		wait.Wait()
		if i := slices.Index(errs, nil); i >= 0 && slices.Contains(s.Candidates, c.name) {
			s.fleet.setPort(c.name, ports[i])
			return
		}
		failures = append(failures, errs...)
	}
	c.otherRole = errors.Is(errors.Join(failures...), systems.ErrOtherRole)
	if len(failures) > 0 {
		c.failure = failures[0]
	}
}

func (s *search) ask(ctx context.Context, at endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	address, err := s.fleet.reach(at)
	if err == nil {
		err = s.Serves(ctx, address)
	}
	if err == nil && s.Usable != nil {
		err = s.Usable(ctx, site{s.fleet, nil}, at.host, address)
	}
	if err != nil {
		return fmt.Errorf("%s, port %d: %w", at.host, at.port, err)
	}
	return nil
}

// portsToAsk returns the open ports of a host in groups, the likeliest first.
//
// A question in another protocol may disturb a server. So the user's other services are asked only at
// the usual ports, and the ports that nodes keep for each other only if nothing else is left.
func (s *search) portsToAsk(name string) [][]int {
	h := s.fleet.get(name)
	var usual, published, others []int
	for _, port := range h.openPorts() {
		switch {
		case port == s.Port || slices.Contains(s.OtherPorts, port):
			usual = append(usual, port)
		case h.Published[port] != "":
			published = append(published, port)
		default:
			others = append(others, port)
		}
	}
	switch {
	case !s.mayBeNode(name):
		return [][]int{usual}
	case len(usual) > 0 && s.Usable == nil:
		return [][]int{usual, published}
	}
	return [][]int{usual, published, others}
}

// openPorts lists the ports at which a host listens. Without a helper, those that are published have to do.
func (h host) openPorts() (ports []int) {
	if h.helper == nil {
		return slices.Sorted(maps.Keys(h.Published))
	}
	for _, at := range h.view.Listening {
		ports = append(ports, int(at.Port()))
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// mayBeNode reports whether a host looks like a node, or none does.
func (s *search) mayBeNode(name string) bool {
	if !slices.Contains(s.Candidates, name) {
		return false
	}
	if m, _ := s.listed(name); m.Node || (s.FixedRoster && s.roster != nil) {
		return m.Node
	}
	likely := slices.DeleteFunc(slices.Clone(s.Candidates), func(other string) bool {
		return s.fleet.Port(other) == 0 && !s.hasUsualPort(other)
	})
	return s.Named || len(likely) == 0 || s.resembles(name, likely)
}

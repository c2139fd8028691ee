package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	// unusualPortProbeInterval is the pause between two questions to a port that is not the usual one.
	unusualPortProbeInterval = time.Second
	// probeTrips is how many round trips a probe may take, with TLS, a login and the reason of a refusal.
	probeTrips = 20
	// slowFactor is how many times probeTimeout a server gets that may be short of processor time.
	slowFactor = 4
)

// portFailure is why a port does not serve.
type portFailure struct {
	port     int
	err      error
	timedOut bool
}

// findServingPort looks for the port at which a host serves.
func (s *search) findServingPort(ctx context.Context, c *candidate) {
	var failures []portFailure
	groups := s.portsToAsk(c.name)
	c.owed = c.owed && slices.Contains(slices.Concat(groups...), c.slowPort)
	for _, ports := range groups {
		if slices.ContainsFunc(ports, func(port int) bool { return port != s.Port && time.Since(c.asked[port]) < unusualPortProbeInterval }) {
			return
		}
		outcomes := s.askAll(ctx, c, ports)
		i := slices.IndexFunc(outcomes, func(f portFailure) bool { return f.err == nil })
		if i >= 0 && slices.Contains(s.Candidates, c.name) {
			s.fleet.setPort(c.name, ports[i])
			return
		}
		failures = append(failures, outcomes...)
	}
	c.otherRole = slices.ContainsFunc(failures, func(f portFailure) bool { return errors.Is(f.err, systems.ErrOtherRole) })
	if len(failures) == 0 {
		return
	}
	c.failure = s.clearestFailure(failures)
	if likeliest := failures[0]; likeliest.timedOut && likeliest.port != c.slowPort {
		c.slowPort = likeliest.port
		c.owed = true
	}
}

// askAll asks some ports of a host at the same time.
func (s *search) askAll(ctx context.Context, c *candidate, ports []int) []portFailure {
	outcomes := make([]portFailure, len(ports))
	var wait sync.WaitGroup
	for i, port := range ports {
		c.asked[port] = time.Now()
		c.owed = c.owed && port != c.slowPort
		limit := s.probeLimit(c, port)
		wait.Go(func() {
			began := time.Now()
			err := s.probePort(ctx, endpoint{c.name, port}, limit)
			took := time.Since(began)
			if err == nil {
				s.fleet.noteProbe(took)
			}
			outcomes[i] = portFailure{port: port, err: err, timedOut: err != nil && took >= limit}
		})
	}
	wait.Wait()
	return outcomes
}

// probeLimit returns how long a port may take to answer.
func (s *search) probeLimit(c *candidate, port int) time.Duration {
	if port == c.slowPort {
		return slowFactor*probeTimeout + probeTrips*c.roundTrip
	}
	return probeTimeout + probeTrips*c.roundTrip
}

// clearestFailure returns the failure that tells most of why a host does not serve. The likeliest port comes first.
func (s *search) clearestFailure(failures []portFailure) portFailure {
	rejected := slices.IndexFunc(failures, func(f portFailure) bool { return isDenial(f.err) && !errors.Is(f.err, systems.ErrOtherClients) })
	denied := slices.IndexFunc(failures, func(f portFailure) bool { return isDenial(f.err) })
	switch {
	case s.Usable != nil && rejected >= 0:
		return failures[rejected]
	case failures[0].port != s.Port && denied >= 0:
		return failures[denied]
	}
	return failures[0]
}

func (s *search) probePort(ctx context.Context, at endpoint, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	address, err := s.fleet.localAddressFor(at)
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

// openPorts lists the ports at which a host listens. Without a helper, the published ports have to do.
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
	if m, _ := s.rosterEntryOf(name); m.Node || (s.FixedRoster && s.roster != nil) {
		return m.Node
	}
	likely := slices.DeleteFunc(slices.Clone(s.Candidates), func(other string) bool {
		return s.fleet.Port(other) == 0 && !s.hasUsualPort(other)
	})
	return s.Named || len(likely) == 0 || s.runsSameSoftware(name, likely)
}

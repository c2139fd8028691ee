package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Search says how to find a cluster among the hosts.
type Search struct {
	// Adoption describes the system. Without Serves, every candidate is a node and listens at Port.
	systems.Adoption
	// Candidates are the hosts that may be nodes, and Named is true if the user has named them.
	Candidates []string
	Named      bool
	// Likely are the candidates that are configured like a node.
	Likely []string
	// Follow is called for a host that does not serve yet, and calls Set if that has restarted. It returns
	// ErrFinished or another error if the host has ended for good.
	Follow func(ctx context.Context, name string) error
	// DNSTimeout is for how long after their start the hosts may be unable to look each other up. They show no
	// sign of starting meanwhile.
	DNSTimeout time.Duration
	// Say is told why the search takes long.
	Say func(format string, args ...any)
}

// ErrFinished is returned by Search.Follow for a job that has ended well.
var ErrFinished = errors.New("it has ended")

// The times of a search. They are variables for tests.
var (
	// maxBootTime is for how long after its start a host may be busy with starting.
	maxBootTime = 2 * time.Minute
	// quietPeriod is how long a search goes on after the last sign of that, and gracePeriod how long it
	// lasts among older hosts.
	quietPeriod = 7 * time.Second
	gracePeriod = 3 * time.Second
	// probeTimeout limits one question to a port, and rosterTimeout one call of Adoption.Roster, if the hosts
	// are near and fast: see search.probeLimit and Fleet.rosterOf.
	probeTimeout  = 2 * time.Second
	rosterTimeout = 5 * time.Second
	pollInterval  = 200 * time.Millisecond
)

// search is a Search in progress.
type search struct {
	Search
	fleet *Fleet
	began time.Time
	hosts map[string]*candidate

	roster   []member
	unlisted error // why there is no roster

	stirred time.Time // the last sign that a host is starting
	looked  time.Time
	worked  map[string]time.Duration // by then
	said    bool
}

// candidate is what a search has learned about a host.
type candidate struct {
	name      string
	otherRole bool
	ended     error       // see Search.Follow
	failure   portFailure // of the port that tells most
	asked     map[int]time.Time
	stirs     bool      // it has just restarted, or opened or closed a port
	changed   time.Time // when it last did

	roundTrip time.Duration // the shortest to its helper
	// slowPort is its likeliest port, once that has not answered in time. owed is true until that was asked
	// with more patience.
	slowPort int
	owed     bool
}

// Find returns the cluster once all its nodes serve. If they do not, it gives up a few seconds after the
// last sign that one is still starting.
func (f *Fleet) Find(ctx context.Context, how Search) (Cluster, error) {
	if how.Serves == nil {
		return f.clusterFromHosts(how.Candidates, how.Port)
	}
	s := &search{Search: how, fleet: f, began: time.Now(), hosts: map[string]*candidate{}}
	for _, name := range f.hostNames() {
		s.hosts[name] = &candidate{name: name, asked: map[int]time.Time{}}
	}
	for {
		s.forEachUndecidedHost(func(c *candidate) { s.examineHost(ctx, c) })
		s.forEachUndecidedHost(func(c *candidate) { s.findServingPort(ctx, c) })
		listed := len(s.roster)
		s.readRoster(ctx)
		hasNewMembers := len(s.roster) > listed // they may not have been asked yet, however long this round took
		if err := errors.Join(context.Cause(ctx), s.permanentError()); err != nil {
			return Cluster{}, err
		}
		awaited := s.awaitedHosts()
		if s.isComplete(awaited) || (!s.isStillStarting(awaited) && !s.mayJustBeSlow(awaited) && !hasNewMembers) {
			if err := s.errIfStillBooting(); err != nil {
				return Cluster{}, err
			}
			return s.buildCluster(ctx)
		}
		sleep.For(ctx, pollInterval)
	}
}

// clusterFromHosts returns the cluster of some hosts that serve at a port.
func (f *Fleet) clusterFromHosts(names []string, port int) (Cluster, error) {
	for _, name := range names {
		if h := f.get(name); h.helper == nil && f.directAddress(h, port) == "" {
			return Cluster{}, fmt.Errorf("%s does not publish its port %d, which clients need", name, port)
		}
		if _, err := f.localAddressFor(endpoint{name, port}); err != nil {
			return Cluster{}, err
		}
		f.setPort(name, port)
	}
	return Cluster{Nodes: names}, nil
}

func (f *Fleet) setPort(name string, port int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hosts[name].port = port
}

// forEachUndecidedHost calls do for all hosts that neither serve nor have ended, at the same time.
func (s *search) forEachUndecidedHost(do func(*candidate)) {
	var wait sync.WaitGroup
	for name, c := range s.hosts {
		if s.fleet.Port(name) == 0 && c.ended == nil && !c.otherRole {
			wait.Go(func() { do(c) })
		}
	}
	wait.Wait()
}

func (s *search) examineHost(ctx context.Context, c *candidate) {
	before := s.fleet.get(c.name)
	c.ended = s.Follow(ctx, c.name)
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	began := time.Now()
	_, err := s.fleet.fetchView(ctx, c.name) // the next Follow shows if it has ended
	if took := time.Since(began); err == nil && (c.roundTrip == 0 || took < c.roundTrip) {
		c.roundTrip = took
	}
	now := s.fleet.get(c.name)
	c.stirs = !now.Started.Equal(before.Started) || !slices.Equal(now.view.Listening, before.view.Listening)
	if c.stirs {
		c.changed = time.Now()
	}
}

// servingHosts lists the hosts that serve clients, in the order of the candidates.
func (s *search) servingHosts() []string {
	return slices.DeleteFunc(slices.Clone(s.Candidates), func(name string) bool { return s.fleet.Port(name) == 0 })
}

// mustServe reports whether a host has to serve: the roster says so, or it has the usual port.
func (s *search) mustServe(name string) bool {
	if !slices.Contains(s.Candidates, name) {
		return false
	}
	if m, listed := s.rosterEntryOf(name); listed || (s.FixedRoster && s.roster != nil) {
		return m.Node
	}
	return s.hasUsualPort(name) && !s.hosts[name].otherRole
}

func (s *search) hasUsualPort(name string) bool {
	h := s.fleet.get(name)
	return h.listensAt(s.Port) || h.Published[s.Port] != "" || slices.Contains(h.Declared, s.Port)
}

// permanentError returns an error that waiting would not change.
func (s *search) permanentError() error {
	if isDenial(s.unlisted) {
		return s.unlisted
	}
	for _, name := range s.Candidates {
		c := s.hosts[name]
		if s.fleet.Port(name) != 0 {
			continue
		}
		required := s.mustServe(name)
		if isDenial(c.failure.err) && s.isFinal(c) && (required || s.allDeny()) {
			return c.failure.err
		}
		if required && c.ended != nil && !errors.Is(c.ended, ErrFinished) {
			return c.ended
		}
	}
	return nil
}

func isDenial(err error) bool {
	_, denied := errors.AsType[*systems.DeniedError](err)
	return denied
}

// allDeny reports whether every candidate that runs denies the clients.
func (s *search) allDeny() bool {
	return !slices.ContainsFunc(s.Candidates, func(name string) bool {
		c := s.hosts[name]
		return s.fleet.Port(name) != 0 || (c.ended == nil && !isDenial(c.failure.err))
	})
}

// isFinal reports whether a host's denial will last. A young node that serves at several ports may yet
// open one that accepts the clients. The ports that nodes keep for each other open long before that one.
func (s *search) isFinal(c *candidate) bool {
	age := time.Since(s.fleet.get(c.name).Started)
	switch {
	case s.settingUp(c.name) || c.owed:
		return false
	case s.Usable == nil || age > maxBootTime:
		return true
	}
	forPeers := c.failure.port != s.Port && errors.Is(c.failure.err, systems.ErrUnknownPort)
	return time.Since(c.changed) > gracePeriod && (!forPeers || age > maxBootTime/3)
}

// mayJustBeSlow reports whether a host that has to serve may just be slow.
func (s *search) mayJustBeSlow(awaited []string) bool {
	return slices.ContainsFunc(awaited, func(name string) bool {
		return s.hosts[name].owed && (s.mustServe(name) || s.runsSameSoftware(name, s.servingHosts()) || (len(s.servingHosts()) == 0 && s.Named))
	})
}

// settingUp reports whether a young host has the usual port open only to itself. Images of databases run
// their server like that while they create its users.
func (s *search) settingUp(name string) bool {
	h := s.fleet.get(name)
	return h.Shares == "" && h.bestListenAddress(s.Port).Addr().IsLoopback() && time.Since(h.Started) < maxBootTime
}

// awaitedHosts lists the hosts that may yet turn out to be members.
func (s *search) awaitedHosts() (names []string) {
	serving := s.servingHosts()
	for _, name := range s.fleet.hostNames() {
		c, h := s.hosts[name], s.fleet.get(name)
		if h.port != 0 || c.ended != nil || c.otherRole {
			continue
		}
		switch {
		case len(serving) == 0 || s.mustServe(name):
		case s.FixedRoster && s.roster != nil:
			continue
		// It may be listed in another role already, as a controller of Kafka is that is a broker too.
		case s.runsSameSoftware(name, serving) && slices.Contains(s.Candidates, name):
		case len(h.view.Listening) == 0 && time.Since(h.Started) < maxBootTime: // nothing shows yet what it is
		default:
			continue
		}
		names = append(names, name)
	}
	return names
}

func (s *search) runsSameSoftware(name string, others []string) bool {
	software := s.fleet.get(name).Software
	return slices.ContainsFunc(others, func(other string) bool { return s.fleet.get(other).Software == software })
}

// isComplete reports whether there is nothing to wait for.
func (s *search) isComplete(awaited []string) bool {
	if len(awaited) > 0 || len(s.servingHosts()) == 0 || (s.unlisted != nil && !errors.Is(s.unlisted, errors.ErrUnsupported)) {
		return false
	}
	// A node may serve a moment before the others list it.
	return s.FixedRoster || !slices.ContainsFunc(s.servingHosts(), s.isBystander)
}

// isStillStarting reports whether there was a recent sign that the cluster is still starting: a young host that
// is awaited has changed its ports, or keeps a processor busy. A young host that has yet to open its ports, or
// that may wait for DNS, needs no such sign.
func (s *search) isStillStarting(awaited []string) bool {
	var (
		work               time.Duration
		silent, unresolved []string
	)
	worked := map[string]time.Duration{}
	for _, name := range s.fleet.hostNames() {
		h := s.fleet.get(name)
		if time.Since(h.Started) > maxBootTime || time.Since(s.began) > maxBootTime {
			continue
		}
		if s.stirred.IsZero() {
			s.stirred = s.began
		}
		if !slices.Contains(awaited, name) {
			continue
		}
		worked[name] = h.view.Worked
		if before, known := s.worked[name]; known {
			work += max(0, h.view.Worked-before)
		}
		if s.hosts[name].stirs {
			s.stirred = time.Now()
		}
		if s.hasYetToOpenPorts(name) {
			silent = append(silent, name)
		}
		if time.Since(h.Started) < s.DNSTimeout && s.mustServe(name) {
			unresolved = append(unresolved, name)
		}
	}
	if elapsed := time.Since(s.looked); elapsed >= time.Second { // shorter times are too coarse
		if work > elapsed/8 {
			s.stirred = time.Now()
		}
		s.looked, s.worked = time.Now(), worked
	}
	if time.Since(s.began) < gracePeriod || time.Since(s.stirred) < quietPeriod {
		return true
	}
	if len(silent) > 0 && !s.said { // its start script may wait for something
		s.Say("%s: no port for clients is open yet; waiting for at most %v", strings.Join(silent, ", "), maxBootTime)
		s.said = true
	}
	if len(unresolved) > 0 && !s.said {
		s.Say("%s: not serving yet, perhaps since their names are not in DNS; waiting for at most %v", strings.Join(unresolved, ", "), s.DNSTimeout)
		s.said = true
	}
	return len(silent)+len(unresolved) > 0
}

// hasYetToOpenPorts reports whether a host that may be a node has not got as far as opening its ports. It may use next
// to no processor time meanwhile, since its start script sleeps, or since the machine is busy.
func (s *search) hasYetToOpenPorts(name string) bool {
	if !slices.Contains(s.Candidates, name) {
		return false
	}
	h := s.fleet.get(name)
	isExpected := s.Named || slices.Contains(s.Likely, name) || s.mustServe(name)
	noneServes := len(s.servingHosts()) == 0
	if len(h.view.Listening) == 0 {
		return isExpected || noneServes // then nothing tells yet which hosts are the nodes
	}
	// A JVM opens its JMX port long before its port for clients.
	isClosed := func(port int) bool { return !h.listensAt(port) }
	return isExpected && noneServes && slices.ContainsFunc(h.Declared, isClosed)
}

// errIfStillBooting returns an error if no host serves, and some that look like nodes run without any open port. That
// says nothing about whether they belong to the system.
func (s *search) errIfStillBooting() error {
	booting := slices.DeleteFunc(slices.Clone(s.Likely), func(name string) bool {
		h := s.fleet.get(name)
		return s.hosts[name].ended != nil || h.helper == nil || len(h.view.Listening) > 0
	})
	if len(booting) == 0 || len(s.servingHosts()) > 0 {
		return nil
	}
	return fmt.Errorf("%s opened no port within %v of starting; look at the logs, and if the start is only slow, start the containers first and run stalemate once they serve",
		strings.Join(booting, ", "), maxBootTime)
}

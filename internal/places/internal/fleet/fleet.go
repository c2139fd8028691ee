package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

// Host is what a place knows about a container that runs.
type Host struct {
	Name string
	// Aliases and Addresses are what other containers can dial to reach it.
	Aliases   []string
	Addresses []netip.Addr
	// Ports, if not nil, limits its links to the connections at these ports of its own, and at those of its peers.
	Ports []int
	// Stems are aliases that any domain may follow, as cluster.local follows zk-1.zk.default.svc.
	Stems []string
	// Balanced are addresses that lead to it or to another host, such as the address of a Service.
	Balanced []netip.Addr
	// Group has the names that it shares with other hosts, and with nothing else. It is nil if it has none.
	Group *Host
	// Gateways are the addresses at which it reaches the machine that it runs on.
	Gateways []netip.Addr
	// Published has the host:port at which that machine publishes a port, by that port.
	Published map[int]string
	// Fixed are the ports that are published at the same address after each start, and Declared all
	// that its description names.
	Fixed, Declared []int
	// Shares says whose network it uses, such as "network_mode: host". It is empty if it has its own.
	Shares string
	// Software is the same for containers that run the same programs.
	Software string
	Started  time.Time
	// Untouched is set for a server that never has a helper. A cut stops only what is sent to it.
	Untouched bool
}

// Helper is the program beside a host: see helper.Client.
type Helper interface {
	Look(ctx context.Context, ownPorts bool) (helper.View, error)
	Dial(ctx context.Context, address string) (helper.Conn, error)
	ReadFile(ctx context.Context, path string) ([]byte, error)
	ReadClock(ctx context.Context) (clock.Moment, error)
	Shape(ctx context.Context, peers map[string]helper.Peer) error
	Reset(ctx context.Context, peer string) (int, error)
	Hold(ctx context.Context, peer string, m *helper.Message) error
	Release(ctx context.Context, peer string) error
	Count(ctx context.Context) (map[string]helper.Counts, error)
	Ended() bool
	Close() error
}

// requestTimeout limits one request to a helper.
const requestTimeout = 30 * time.Second

// Fleet is a set of hosts. Its methods may be called at the same time.
type Fleet struct {
	// Noun is what messages call a host.
	Noun string
	// Resolve, if not nil, returns the addresses of a name that is no alias of a host.
	Resolve func(name string) []netip.Addr
	// Remote is true if published ports are on another machine.
	Remote bool
	// Unattended is true if a host may run while it has no helper, so that its cuts are not in force.
	Unattended bool
	// Revive, if not nil, is called when a helper does not answer. It should call Set for the hosts
	// that somebody else has restarted.
	Revive func(context.Context) error
	// MayExit names the hosts that may end by themselves, together with their helpers. Whoever starts
	// one again must call Set.
	MayExit []string

	shaping sync.Mutex // held while helpers are replaced, or told about links

	mu         sync.Mutex
	hosts      map[string]*host
	forwarders map[endpoint]*forwarder // the entry for the zero endpoint is the proxy
	published  map[endpoint]string     // see tryPublished
	machine    map[string]bool         // see isMachine
	resolved   map[string][]netip.Addr // see Resolve
	links      *Links                  // nil until they are opened

	slowestProbe time.Duration // see noteProbe
}

// host is guarded by Fleet.mu.
type host struct {
	Host
	helper  Helper // nil if it has none
	down    bool   // on purpose
	leaving bool   // it was told to shut down, and may end at any moment
	outside bool   // of the cluster
	view    helper.View
	port    int // for clients; 0 unless it serves them
}

// New returns a fleet without hosts.
func New() *Fleet {
	return &Fleet{
		Noun:  "container",
		hosts: map[string]*host{}, forwarders: map[endpoint]*forwarder{}, published: map[endpoint]string{},
		machine: map[string]bool{}, resolved: map[string][]netip.Addr{},
	}
}

// Set adds a host, or describes it again after a restart. It ends the host's earlier helper, and puts
// the faults of its links in force. with may be nil.
func (f *Fleet) Set(h Host, with Helper) error {
	f.shaping.Lock()
	defer f.shaping.Unlock()
	f.stopHelper(h.Name)
	f.mu.Lock()
	if f.hosts[h.Name] == nil {
		f.hosts[h.Name] = new(host)
	}
	known := f.hosts[h.Name]
	known.Host = h
	known.helper = with
	known.down = false
	known.leaving = false
	links := f.links
	f.mu.Unlock()
	return links.updateHelpers()
}

// Stop calls kill, which ends a host together with its helper. Nobody asks that helper meanwhile.
func (f *Fleet) Stop(name string, kill func() error) error {
	f.shaping.Lock()
	defer f.shaping.Unlock()
	f.mu.Lock()
	f.hosts[name].down = true
	links := f.links
	f.mu.Unlock()
	links.refreshCounts(name) // for the last time
	defer f.stopHelper(name)
	return kill() // its cuts last until it has ended
}

// ShutDown calls stop, which returns when a host has shut down. That may take long, so unlike in Stop, clients
// reach the host and links can be changed meanwhile.
func (f *Fleet) ShutDown(name string, stop func() error) error {
	f.shaping.Lock()
	f.mu.Lock()
	f.hosts[name].leaving = true
	links := f.links
	f.mu.Unlock()
	links.refreshCounts(name) // its helper will end with it
	f.shaping.Unlock()
	defer f.Drop(name)
	return stop()
}

// Drop is like Stop for a host that has ended already.
func (f *Fleet) Drop(name string) { _ = f.Stop(name, func() error { return nil }) }

// hasExited reports whether a helper has ended with a host that may exit.
func (f *Fleet) hasExited(name string, with Helper) bool {
	return (slices.Contains(f.MayExit, name) || f.get(name).leaving) && with.Ended()
}

// stopHelper ends the helper of a host, if it has one. shaping must be locked.
func (f *Fleet) stopHelper(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	h := f.hosts[name]
	if h == nil || h.helper == nil {
		return
	}
	_ = h.helper.Close() // it may have ended already
	h.helper = nil
	f.links.forgetHelper(name)
}

// Keep makes some hosts the only members, and ends the helpers of the others.
func (f *Fleet) Keep(names []string) {
	f.shaping.Lock()
	defer f.shaping.Unlock()
	for _, name := range f.hostNames() {
		if slices.Contains(names, name) {
			continue
		}
		f.stopHelper(name)
		f.mu.Lock()
		f.hosts[name].outside = true
		f.mu.Unlock()
	}
}

// memberNames lists the hosts that belong to the cluster, which all do until Keep.
func (f *Fleet) memberNames() []string {
	return slices.DeleteFunc(f.hostNames(), func(name string) bool { return f.get(name).outside })
}

// ReadClock returns what the clocks of the hosts show, by asking the first helper that responds. The hosts must be on
// one machine.
func (f *Fleet) ReadClock(ctx context.Context) (reading clock.Moment, err error) {
	err = errors.New("no container has a helper")
	for _, name := range f.hostNames() {
		if with := f.get(name).helper; with != nil {
			if reading, err = with.ReadClock(ctx); err == nil {
				break
			}
		}
	}
	return reading, err
}

// Close ends all helpers, which heals all links, and all connections of clients.
func (f *Fleet) Close() {
	f.Keep(nil)
	f.mu.Lock()
	forwarders := slices.Collect(maps.Values(f.forwarders))
	f.mu.Unlock()
	for _, w := range forwarders {
		w.close()
	}
}

// hostNames lists the hosts in alphabetical order.
func (f *Fleet) hostNames() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.hosts))
}

// get returns a copy of a host, which is zero if there is none.
func (f *Fleet) get(name string) host {
	f.mu.Lock()
	defer f.mu.Unlock()
	if h := f.hosts[name]; h != nil {
		return *h
	}
	return host{}
}

// errNoHelper is the error of a request for a host that has no helper.
var errNoHelper = errors.New("it does not run")

// fetchView asks the helper of a host what it does now.
func (f *Fleet) fetchView(ctx context.Context, name string) (helper.View, error) {
	h := f.get(name)
	if h.helper == nil {
		return helper.View{}, errNoHelper
	}
	view, err := h.helper.Look(ctx, h.Shares != "")
	if err != nil {
		return view, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hosts[name].view = view
	return view, nil
}

// ReadFile returns a small file of a host that runs.
func (f *Fleet) ReadFile(ctx context.Context, name, path string) ([]byte, error) {
	h := f.get(name)
	if h.helper == nil {
		return nil, fmt.Errorf("%s: %w", name, errNoHelper)
	}
	return h.helper.ReadFile(ctx, path)
}

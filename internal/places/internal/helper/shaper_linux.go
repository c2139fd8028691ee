package helper

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"

	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// self is the container in its mesh. No container can have this name.
const self = "(self)"

// shaper has the links from a container to its peers. The packets to a peer pass the mesh from the
// first fault on that link.
type shaper struct {
	// onHost limits the links to the ports of their Peer.
	onHost bool

	mu     sync.Mutex
	mesh   *links.Mesh // nil until the peers are known
	detour *detour
	peers  map[string]*peer
}

type peer struct {
	Peer
	diverted bool
	// caught and release belong to the latest hold, and are nil before the first.
	caught  func() int
	release func()
}

func (s *shaper) serve(r request) (a response, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch r.Do {
	case doShape:
		return a, s.applyLinkFaults(r.Peers)
	case doCount:
		return response{Counts: s.trafficCounts()}, nil
	}
	p := s.peers[r.Name]
	if p == nil {
		return a, fmt.Errorf("%s: no peer %q", r.Do, r.Name)
	}
	switch r.Do {
	case doReset:
		if err = s.trackPeer(r.Name); err == nil {
			a.Reset, err = s.mesh.Reset(self, r.Name)
		}
	case doHold:
		err = s.holdTraffic(r.Name, r.Message)
	case doRelease:
		if p.release != nil {
			p.release()
		}
	default:
		err = fmt.Errorf("no request %q", r.Do)
	}
	return a, err
}

// createMesh makes the mesh, and plugs the container in.
func (s *shaper) createMesh(peers map[string]Peer) error {
	own, err := ownAddresses()
	if err != nil {
		return err
	}
	if s.detour, err = openDetour(); err != nil {
		return err
	}
	if s.onHost {
		s.detour.table = detourTable
		if err := addPortRules(peers); err != nil {
			return errors.Join(err, s.detour.tun.Close(), removePortRules())
		}
	}
	names := slices.Collect(maps.Keys(peers))
	s.mesh = links.New("", append(names, self)...)
	s.mesh.PlugAll(self, own, containerWire{s.detour})
	s.peers = map[string]*peer{}
	for _, name := range names {
		s.peers[name] = new(peer)
	}
	return nil
}

func ownAddresses() (all []netip.Addr, err error) {
	addresses, err := net.InterfaceAddrs()
	for _, a := range addresses {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			all = append(all, prefix.Addr())
		}
	}
	return all, err
}

func (s *shaper) applyLinkFaults(wanted map[string]Peer) error {
	if s.mesh == nil {
		if err := s.createMesh(wanted); err != nil {
			return err
		}
	}
	if len(wanted) != len(s.peers) {
		return errors.New("a peer was added after the first fault")
	}
	for name, p := range s.peers {
		want := wanted[name]
		p.diverted = p.diverted || want.Cut || want.Delay > 0
		if !slices.Equal(p.Addresses, want.Addresses) {
			s.mesh.PlugAll(name, want.Addresses, newOutward(s.detour))
		}
		p.Peer = want
	}
	return s.mesh.Together(func() error {
		errs := []error{s.updateRoutes()}
		for name, want := range wanted {
			change := s.mesh.Heal
			if want.Cut {
				change = s.mesh.Cut
			}
			errs = append(errs, change(self, name), s.mesh.Delay(self, name, want.Delay))
		}
		return errors.Join(errs...)
	})
}

// updateRoutes makes the routes agree with the peers.
func (s *shaper) updateRoutes() error {
	var addresses []netip.Addr
	for _, p := range s.peers {
		if p.diverted {
			addresses = append(addresses, p.Addresses...)
		}
	}
	return s.detour.divertAddresses(addresses)
}

// trackPeer makes the packets to a peer pass the mesh, and tells that about the connections with it.
func (s *shaper) trackPeer(name string) error {
	p := s.peers[name]
	p.diverted = true
	if err := s.updateRoutes(); err != nil {
		return err
	}
	sockets, err := listSockets()
	for _, socket := range sockets {
		if socket.state == netlink.TCP_ESTABLISHED && p.carries(socket.near, socket.far) {
			s.mesh.Track(self, name, socket.near, socket.far)
		}
	}
	return err
}

func (s *shaper) holdTraffic(name string, m *Message) error {
	if err := s.trackPeer(name); err != nil {
		return err
	}
	hold := s.mesh.Hold
	if m != nil {
		hold = func(from, to string) (func() int, func(), error) {
			if m.Delay == 0 {
				return s.mesh.CatchMessages(from, to, systems.Catch{Pattern: m.Pattern, Drop: m.Drop})
			}
			return s.mesh.HoldMessage(from, to, m.Pattern, m.Delay)
		}
	}
	caught, release, err := hold(self, name)
	if err == nil {
		s.peers[name].caught, s.peers[name].release = caught, release
	}
	return err
}

func (s *shaper) trafficCounts() map[string]Counts {
	all := map[string]Counts{}
	for name, p := range s.peers {
		counts := Counts{Held: s.mesh.Held(self, name)}
		if p.caught != nil {
			counts.Caught = p.caught()
		}
		all[name] = counts
	}
	return all
}

// close heals all links, and forgets the peers.
func (s *shaper) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mesh == nil {
		return nil
	}
	err := errors.Join(s.mesh.Close(), s.detour.close())
	if s.onHost {
		err = errors.Join(err, removePortRules())
	}
	s.mesh = nil
	s.peers = nil
	return err
}

package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/text/secrets"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

const (
	// runLabel is the label of everything that belongs to a run, with the run's name on
	// the engine.
	runLabel = "io.stalemate.run"
	// hostLabel is the label of hosts, with the node's name.
	hostLabel = "io.stalemate.host"
	// imageLabel is the label of images that contain this program.
	imageLabel = "io.stalemate.image"
)

// Space is what one run has on an engine: a network, the hosts on it, and the
// containers of the nodes.
type Space struct {
	engine *Engine
	name   string
	image  string // the image of this program
	own    bool   // the engine is closed with the space
	fleet  *fleet.Fleet
	links  *fleet.Links

	mu      sync.Mutex
	hosts   map[string]*Host
	members []*Member
}

// OpenSpace creates a space on the engine that the environment names. If it fails,
// nothing is left.
// hide is as in systems.Needs.
func OpenSpace(ctx context.Context, hide secrets.Hider) (*Space, error) {
	e, err := Connect(ctx)
	if err != nil {
		return nil, err
	}
	e.hideSecrets = hide
	s, err := e.Open(ctx)
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	s.own = true
	return s, nil
}

// Open creates a space with an empty network. If it fails, nothing is left.
func (e *Engine) Open(ctx context.Context) (*Space, error) {
	s := &Space{engine: e, name: "stalemate-" + strings.ToLower(rand.Text()[:8]), hosts: map[string]*Host{}, fleet: fleet.New()}
	s.links = s.fleet.OpenLinks(nil)
	var err error
	if s.image, err = e.OwnImage(ctx); err != nil {
		return nil, err
	}
	_, err = e.api.NetworkCreate(ctx, s.name, client.NetworkCreateOptions{Driver: "bridge", Labels: s.labels()})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("making a network for the run: %w", err), s.Close())
	}
	return s, nil
}

// Engine returns the engine of the space.
func (s *Space) Engine() *Engine { return s.engine }

// Name returns the value of the label of everything that belongs to the space.
func (s *Space) Name() string { return s.name }

// OwnImage returns the image that contains this program.
func (s *Space) OwnImage() string { return s.image }

func (s *Space) labels() map[string]string { return map[string]string{runLabel: s.name} }

// host finds a host by its node's name.
func (s *Space) host(node string) (*Host, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h, ok := s.hosts[node]; ok {
		return h, nil
	}
	return nil, fmt.Errorf("no node %q", node)
}

// Links returns the directed links between the hosts of the space. No host can be added after their
// first fault.
func (s *Space) Links() systems.Links { return s.links }

// ReadClock returns what the clocks of the space's containers show. The space must have a host.
func (s *Space) ReadClock(ctx context.Context) (clock.Moment, error) { return s.fleet.ReadClock(ctx) }

// Close removes everything that has the space's label. It is safe to call twice.
func (s *Space) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), actTimeout)
	defer cancel()
	s.mu.Lock()
	for _, m := range s.members {
		m.abandon()
	}
	for _, h := range s.hosts {
		h.hangUp()
	}
	s.mu.Unlock()
	err := s.engine.remove(ctx, s.name)
	if s.own {
		err = errors.Join(err, s.engine.Close())
	}
	return err
}

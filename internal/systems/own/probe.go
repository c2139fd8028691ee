package own

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	// A node that passes a write on to a leader that has failed may never answer it, so a probe is
	// given up after probeTimeout, and a node has up to maxProbesInFlight in flight. A program has to be
	// restarted for that, so there is only one for each node.
	probeTimeout      = 150 * time.Millisecond
	maxProbesInFlight = 8
)

// OpenAt implements systems.DataAbilities.OpenAt. The first operation starts the client's program; what the node
// answers does not matter.
func (r *registers) OpenAt(ctx context.Context, node, path string) (systems.Client, error) {
	r.programs.noteSeat(clientPurpose{node: node, path: path, spare: true})
	c, err := r.newClient(node, path)
	if err != nil {
		return nil, err
	}
	if c.scout, err = r.proberFor(ctx, path); err != nil {
		return nil, err
	}
	c.stays = true
	first, cancel := context.WithTimeout(ctx, beginTime)
	defer cancel()
	began := time.Now()
	_, broke := c.ask(first, c.first())
	c.noteStart(began, broke)
	if ctx.Err() != nil {
		return nil, errors.Join(context.Cause(ctx), c.Close())
	}
	return c, nil
}

// Accepts implements systems.DataAbilities.Accepts with a write that is not recorded.
func (r *registers) Accepts(ctx context.Context, node string) bool {
	idle, err := r.probes.Get(node, func() (chan *client, error) { return r.newProbes(node) })
	if err != nil {
		return false
	}
	var c *client
	select {
	case c = <-idle:
		defer func() { idle <- c }()
	default:
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout+r.startup)
	defer cancel()
	c.Identity()
	if r, ok := c.conn.(*redis); ok {
		r.stays = true // a node that redirects a write does not accept it
	}
	a, err := c.tryLeaderOperation(ctx)
	if errors.Is(err, errSilent) {
		_ = c.Close() // the next operation starts it again
	}
	if s := r.writeScout.Load(); s != nil && (a.served || a.refused) {
		s.recordAttempt(a)
	}
	return a.served
}

func (r *registers) newProbes(node string) (chan *client, error) {
	count := maxProbesInFlight
	if r.runsPrograms() {
		count = 1
	}
	idle := make(chan *client, count)
	for range count {
		c, err := r.newClient(node, "")
		if err != nil {
			return nil, err
		}
		idle <- c
	}
	return idle, nil
}

// closeProbes ends the clients of Accepts, of which none may be in use.
func (r *registers) closeProbes() (err error) {
	for _, idle := range r.probes.Take() {
		for range len(idle) {
			err = errors.Join(err, (<-idle).Close())
		}
	}
	return err
}

package own

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/crash"
	"github.com/stalemate-io/stalemate/systems"
)

// Try is TryWith with the default preflight.
func (s *System) Try(ctx context.Context, place systems.Place, workload string, w io.Writer) error {
	return s.TryWith(ctx, place, workload, Preflight{}, w)
}

// TryWith starts the nodes and does the preflight. Then it does a write, and a read along each path of
// each node, prints their requests and answers, and ends the nodes. It records nothing. A read that
// returns nothing yet is repeated for a while, since the write may still be on its way to the node.
func (s *System) TryWith(ctx context.Context, place systems.Place, workload string, o Preflight, w io.Writer) (err error) {
	defer func() {
		if err != nil { // it may quote the log of a node
			err = hiddenError{err, s.Masker()(err.Error())}
		}
	}()
	if err := s.Check(place); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "stalemate-try-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	running, err := s.Start(ctx, place, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, running.Close()) }()
	model := ""
	for _, offer := range s.Describe().Workloads {
		if offer.Name == workload {
			model = offer.Model
		}
	}
	run := "try"
	if s.foreign || s.contained() { // they may have the keys of an earlier try
		run += strconv.FormatInt(time.Now().UnixNano(), 36)
	}
	r := running.(*cluster).Registers(run, model).(*registers)
	defer func() { err = errors.Join(err, r.Close()) }()
	return crash.Interrupt(ctx, running.Died, func(ctx context.Context) error {
		if err := r.Preflight(ctx, o); err != nil {
			return err
		}
		return (&preflight{registers: r, options: o}).tour(ctx, w)
	})
}

// tour prints a write, and a read along each path of each node.
func (p *preflight) tour(ctx context.Context, w io.Writer) error {
	const key = "k0"
	if err := p.begin(ctx, p.writers()[0]); err != nil {
		return err
	}
	if err := systems.Patiently(ctx, func() error { return p.do(ctx, p.first, p.writing(sample).on(key)).Err }); err != nil {
		return err
	}
	p.created(key)
	p.first.show(w, p.write)
	for _, node := range p.readers() {
		for _, path := range p.reads {
			c, err := p.open(ctx, node, path.Name)
			if err != nil {
				return err
			}
			arrived := p.arrives(ctx, c, key)
			p.idle.put(c)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			c.show(w, p.read+" by "+path.Name)
			if !arrived {
				fmt.Fprintf(w, "  No read through %s returned the write within %v. Does the node receive the writes of other nodes, and does the client return what it read?\n", node, arriveTime)
			}
		}
	}
	return nil
}

// arrives repeats a read until it returns something, and reports whether it did. A queue may have
// been emptied through another node.
func (p *preflight) arrives(ctx context.Context, c *client, key string) bool {
	for deadline := time.Now().Add(arriveTime); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		e := p.do(ctx, c, p.reading(key, c.path))
		if e.Type == histories.OK && (p.model == "queue" || p.content(e.Value) != p.nothing()) {
			return true
		}
	}
	return false
}

// show prints the last operation of a client.
func (c *client) show(w io.Writer, what string) {
	asked, answered := c.last()
	fmt.Fprintf(w, "%s, %s\n  asked     %s\n  answered  %s\n", c.node, what, asked, answered)
}

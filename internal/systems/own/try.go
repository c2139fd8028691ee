package own

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/machine/nodefiles"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// TryWith starts the nodes and does the preflight. Then it does a write, and a read along each path of
// each node, prints their requests and answers, and ends the nodes. It records nothing. A read that
// returns nothing yet is repeated for a while, since the write may still be on its way to the node.
// After a failure it keeps the temporary folder with the logs, and the error names it.
func (s *System) TryWith(ctx context.Context, place systems.Place, workload string, o Preflight, w io.Writer) (err error) {
	defer func() { err = s.mask().hideInError(err) }() // it may quote the log of a node
	if err := s.Check(place); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "stalemate-try-")
	if err != nil {
		return err
	}
	defer func() {
		switch {
		case err == nil || errors.Is(ctx.Err(), context.Canceled):
			err = errors.Join(err, os.RemoveAll(dir))
		case os.Remove(dir) != nil: // it is not empty
			err = fmt.Errorf("%w\nThe logs are kept in %s", err, dir)
		}
	}()
	var mayWrite secrets.Mask
	if !s.foreign && !s.usesUsersHosts() {
		mayWrite = s.Secrets()
	}
	nodes, err := nodefiles.Open(dir, mayWrite)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(secrets.HideInError(err, nodes.WithFinalPaths), nodes.Close()) }()
	running, err := s.Start(ctx, place, nodes.Path, systems.Needs{Hide: s.mask().Hide})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, running.Close()) }()
	if s.isElection() {
		running.(*cluster).showElection(w)
		return nil
	}
	model := ""
	for _, offer := range s.Describe().Workloads {
		if offer.Name == workload {
			model = offer.Model
		}
	}
	run := "try"
	if s.foreign || s.usesUsersHosts() { // they may have the keys of an earlier try
		run += strconv.FormatInt(time.Now().UnixNano(), 36)
	}
	r := running.(*cluster).Registers(run, model).(*registers)
	defer func() { err = errors.Join(err, r.Close()) }()
	return crash.Interrupt(ctx, running.Died, func(ctx context.Context) error {
		if err := r.Preflight(ctx, o); err != nil {
			return err
		}
		return r.tour(ctx, w, o)
	})
}

// tour prints a write, a read along each path of each node, and the roles.
func (r *registers) tour(ctx context.Context, w io.Writer, o Preflight) error {
	const key = "k0"
	if err := r.begin(ctx, r.writeNodes()[0]); err != nil {
		return err
	}
	checks := r.preflightChecks(o)
	write := func() error { return checks.Do(ctx, checks.Writer, r.Writing(key, preflight.Sample)).Err }
	if err := systems.Patiently(ctx, write); err != nil {
		return err
	}
	r.created(key)
	r.first.show(w, r.Write)
	for _, node := range r.readNodes() {
		for _, path := range r.reads {
			c, err := r.open(ctx, node, path.Name)
			if err != nil {
				return err
			}
			arrived := arrives(ctx, checks, c, key)
			r.idle.put(c)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			c.show(w, r.Read+" by "+path.Name)
			if !arrived {
				fmt.Fprintf(w, "  No read through %s returned the write within %v. Does the node receive the writes of other nodes, and does the client return what it read?\n", node, arrivalTimeout)
			}
		}
	}
	if r.role != nil {
		fmt.Fprint(w, r.showRoles(r.currentRoles(ctx, key)))
	}
	return nil
}

// arrives repeats a read until it returns something, and reports whether it did. A queue may have
// been emptied through another node.
func arrives(ctx context.Context, checks *preflight.Checks[exchange], c *client, key string) bool {
	for deadline := time.Now().Add(arrivalTimeout); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		e := checks.Do(ctx, c.invoke, checks.Reading(key, c.path))
		if e.Type == histories.OK && (checks.Model == "queue" || checks.Content(e.Value) != checks.Nothing()) {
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

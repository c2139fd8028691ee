package virtual

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// memberChangeTimeout limits one call of the user's function, and memberChangeInterval is between two rounds of calls.
	memberChangeTimeout  = 5 * time.Second
	memberChangeInterval = 200 * time.Millisecond
	// maxMessageTroubleTime is for how long late and lost messages may hinder a change.
	maxMessageTroubleTime = 10 * time.Second
)

func (c *cluster) removeMember(ctx context.Context, name string) error {
	if p := c.nodes[name].runningProcess(); p != nil {
		p.mayEnd.Store(true)
	}
	if err := c.changeMembers(ctx, func(ctx context.Context, s *Server) error { return s.RemoveMember(ctx, name) }); err != nil {
		return fmt.Errorf("RemoveMember of %s has failed at each node:\n%w", name, err)
	}
	return nil
}

// addMember brings a node back as a new member, without its data.
func (c *cluster) addMember(ctx context.Context, name string) error {
	n := c.nodes[name]
	if err := errors.Join(n.kill(), n.disk.Wipe()); err != nil {
		return err
	}
	n.joined.Store(true)
	if err := c.changeMembers(ctx, func(ctx context.Context, s *Server) error { return s.AddMember(ctx, name) }); err != nil {
		return fmt.Errorf("AddMember of %s has failed at each node:\n%w", name, err)
	}
	c.setTroubled(false) // a server may give up if its first request to the others is late
	time.Sleep(c.deployment.Conditions.LateBy)
	return n.start(ctx)
}

// changeMembers asks one node after another, until one succeeds or ctx is over.
func (c *cluster) changeMembers(ctx context.Context, change func(context.Context, *Server) error) (failures error) {
	defer time.AfterFunc(maxMessageTroubleTime, func() { c.setTroubled(false) }).Stop()
	lastErrors := map[string]error{}
	for ; ctx.Err() == nil; time.Sleep(memberChangeInterval) {
		for _, name := range c.leaderFirst() {
			err := c.nodes[name].callWithin(context.WithoutCancel(ctx), memberChangeTimeout, change)
			if err == nil {
				return nil
			}
			lastErrors[name] = err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(lastErrors)) {
		failures = errors.Join(failures, fmt.Errorf("%s: %w", name, lastErrors[name]))
	}
	return errors.Join(failures, ctx.Err())
}

func (c *cluster) leaderFirst() []string {
	names := c.Nodes()
	first := max(0, slices.Index(names, c.writer.currentNode()))
	return slices.Concat(names[first:], names[:first])
}

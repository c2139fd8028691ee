package systems

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// Member is one node of a cluster as its deployment runs it: a process, a container.
type Member interface {
	Start() error
	Kill(context.Context) error
	Pause() error
	Resume() error
	// Died returns how the node ended by itself, or nil if it did not.
	Died() error
}

// Members are the nodes of a cluster by name. They are the part of a Cluster that
// finds a node by its name and passes calls on to it.
type Members[K ~string, M Member] map[K]M

func (m Members[K, M]) withMember(name string, do func(M) error) error {
	member, ok := m[K(name)]
	if !ok {
		return fmt.Errorf("no node %q: expected one of %v", name, slices.Sorted(maps.Keys(m)))
	}
	return do(member)
}

// Start runs a node again without waiting until it serves, which is up to the
// cluster. It fails if the node is running.
func (m Members[K, M]) Start(_ context.Context, name string) error {
	return m.withMember(name, M.Start)
}

// Kill ends a node as kill -9 does. It fails if the node is not running.
func (m Members[K, M]) Kill(ctx context.Context, name string) error {
	return m.withMember(name, func(member M) error { return member.Kill(ctx) })
}

// Pause stops a node's execution until Resume; its connections stay open.
func (m Members[K, M]) Pause(_ context.Context, name string) error {
	return m.withMember(name, M.Pause)
}

// Resume continues a paused node. Resuming a node that is not paused is no error.
func (m Members[K, M]) Resume(_ context.Context, name string) error {
	return m.withMember(name, M.Resume)
}

// Died reports which nodes ended by themselves, or nil if none did.
func (m Members[K, M]) Died() error { return Each(m, M.Died) }

// Each calls do for all members at once, and joins the errors in the order of the
// names.
func Each[K ~string, M any](m map[K]M, do func(M) error) error {
	names := slices.Sorted(maps.Keys(m))
	errs := background.Map(names, func(name K) error { return do(m[name]) })
	return errors.Join(errs...)
}

// awaitEvery is the pause between two checks of Await.
const awaitEvery = 50 * time.Millisecond

// Await checks cond until it returns no error, or a DeniedError. If ctx is over first, or a node
// has died, the error says so, together with the last error of cond that ctx did not cut short.
func Await(ctx context.Context, c interface{ Died() error }, what string, cond func() error) error {
	var cause error
	for {
		err := cond()
		if denied := (*DeniedError)(nil); err == nil || errors.As(err, &denied) {
			return err
		}
		if died := c.Died(); died != nil {
			return died
		}
		if cause == nil || ctx.Err() == nil {
			cause = err
		}
		if !sleep.For(ctx, awaitEvery) {
			return fmt.Errorf("timed out waiting for %s: %w (%w)", what, context.Cause(ctx), cause)
		}
	}
}

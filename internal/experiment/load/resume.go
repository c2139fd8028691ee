package load

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/workloads"
)

// Resumer goes on with the data of an earlier run, after a crash. Its methods take the place of Work.Setup and Work.Load.
type Resumer interface {
	// Resume is told what the earlier run has recorded. No node runs yet.
	Resume(earlier []histories.Event)
	// Probe returns once some nodes, which are all that run, have acknowledged a write. Before that, it reads what
	// the write may replace. If writes replace data, it reads all data at the node suspect, which may be "".
	Probe(ctx context.Context, running []string, suspect string) error
	// Reconnect prepares Settle and Final, once all nodes run.
	Reconnect(context.Context) error
}

// ResumerOf returns the Resumer of a workload that CanResume.
func ResumerOf(w Work) Resumer {
	if keys, ok := w.(*onKeys); ok {
		return keys.workloadPhases.(Resumer)
	}
	return w.(Resumer)
}

// CanResume reports whether another run can go on with the data of a workload. Sessions and elections cannot, since their
// clients would have to outlive the first run.
func CanResume(w systems.Workload) bool {
	return !w.NeedsOwnClients && w.Name != systems.ElectionWorkload && w.Name != coordinationName
}

// IsNeededToResume reports whether a run that resumes the work needs an earlier event in its history.
//
// It needs no reads, and would be blamed for those that were stale. But a poll may be the only proof that a log has
// delivered a message which it has since deleted.
func (k Kind) IsNeededToResume(e *histories.Event) bool {
	return e.Process.IsClient() && (k.Subject == Logs || functions.Named(e.F).Changes())
}

func (c *brokerWorkload) Resume(earlier []histories.Event) {
	c.lastValue.Store(workloads.NextNumber(earlier))
}

// Probe lets the usual clients work, since they find the brokers that run.
func (c *brokerWorkload) Probe(ctx context.Context, _ []string, _ string) error {
	working, stop := context.WithCancel(ctx)
	defer stop()
	done := make(chan error)
	go func() { done <- c.Load(working, time.Hour) }()
	c.AwaitWrite(ctx)
	written := ctx.Err() == nil
	stop()
	if err := <-done; err != nil || written {
		return err
	}
	return errors.New("no write was acknowledged")
}

func (c *brokerWorkload) Reconnect(context.Context) error { return nil }

// Package coordination is the workload that uses a system as Kafka uses ZooKeeper. Members create
// and delete znodes in short sessions, and elect a leader whose changes are fenced by its epoch.
// Observers watch folders while they move between servers. In the end every server's tree is read.
//
// A znode is an entry of the tree. A Node is a server, as in all other packages.
package coordination

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/settle"
	"github.com/stalemate-io/stalemate/internal/driving/tree"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// minMembersPerClient is the minimum number of members, for each client requested: an election needs rivals.
const minMembersPerClient = 3

// Workload is one run on one tree. Its methods are the phases of a run: Setup, Load, Settle,
// Final, Close.
type Workload struct {
	tree    tree.Tree
	options workloads.Options
	load    workloads.Load
	tally   workloads.Tally
	folders []string // the last is the election's folder

	clients   []*client
	auditors  []*client // one for each server; they read only after the load
	agreement settle.Agreement
}

// New returns a workload that records into rec.
func New(t tree.Tree, rec *histories.Recorder, o workloads.Options) (*Workload, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	w := &Workload{tree: t, options: o}
	w.agreement = settle.Agreement{Look: w.commonState}
	w.load = workloads.Load{
		Recorder: rec, Rate: o.Rate, Seed: o.Seed, Timeout: o.Timeout, Tally: &w.tally, Answered: true,
		Values: func(op systems.Op) histories.Value { return op.Value },
	}
	for i := range o.Keys {
		w.folders = append(w.folders, workloads.KeyName(i))
	}
	w.folders = append(w.folders, tree.Election)
	return w, nil
}

// Counts returns the progress of the run.
func (w *Workload) Counts() workloads.Counts { return w.tally.Counts() }

// Setup creates the folders. Clients open their sessions when they need them.
func (w *Workload) Setup(ctx context.Context) error {
	o := w.options
	nodes := w.tree.Nodes()
	for _, a := range o.WritingAgents(max(len(nodes), minMembersPerClient)*o.Clients, nodes, func(int) func(*rand.Rand) systems.Op { return undrawnOperation }) {
		w.clients = append(w.clients, w.newClient(a, tree.Member))
	}
	for _, a := range o.ReadingAgents(nodes, func(string) func(*rand.Rand) systems.Op { return undrawnOperation }) {
		w.clients = append(w.clients, w.newClient(a, tree.Observer))
	}
	for _, node := range nodes {
		w.auditors = append(w.auditors, w.newClient(workloads.Agent{Node: node}, tree.Auditor))
	}
	return systems.Patiently(ctx, func() error { return w.tree.Create(ctx, w.folders) })
}

// undrawnOperation returns an operation that the client chooses when it is due, in Prepare.
func undrawnOperation(*rand.Rand) systems.Op { return systems.Op{Conditional: true} }

// Load sends operations until stop is closed. When ctx is done it abandons the operations in progress.
func (w *Workload) Load(ctx context.Context, stop <-chan struct{}) {
	agents := xslices.ConvertAll(w.clients, func(c *client) workloads.Agent { return c.Agent })
	w.load.Run(ctx, stop, agents)
}

// Settle closes the members' sessions. It then waits until all servers have the same znodes and no
// ephemeral ones, or returns what is wrong when the time is up.
func (w *Workload) Settle(ctx context.Context) error {
	for _, c := range w.clients {
		if c.role == tree.Member && c.id != "" {
			c.Sender.Send(ctx, c.closeOperation(true))
		}
	}
	w.agreement.Limit = w.options.Settle + w.tree.Expiry()
	return w.agreement.Await(ctx)
}

// commonState lists each folder on each server. It returns the zxids of the folders as text, or an error that describes the
// first difference or ephemeral znode.
func (w *Workload) commonState(ctx context.Context) (string, error) {
	var agreed []int64
	for _, folder := range w.folders {
		var first tree.Listing
		for i, c := range w.auditors {
			l, err := c.listUnrecorded(ctx, folder)
			if err != nil {
				return "", fmt.Errorf("%s on %s: %w", folder, c.Node, err)
			}
			if n := slices.IndexFunc(l.Children, func(name string) bool { return !strings.HasPrefix(name, persistent) }); n >= 0 {
				return "", fmt.Errorf("%s has the ephemeral node %s/%s, whose session was closed", c.Node, folder, l.Children[n])
			}
			slices.Sort(l.Children)
			if i == 0 {
				first = l
			}
			if l.Zxid != first.Zxid || !slices.Equal(l.Children, first.Children) {
				return "", fmt.Errorf("%s has %d nodes at zxid %#x on %s, and %d at %#x on %s",
					folder, len(first.Children), first.Zxid, w.auditors[0].Node, len(l.Children), l.Zxid, c.Node)
			}
		}
		agreed = append(agreed, first.Zxid)
	}
	return fmt.Sprint(agreed), nil
}

// Final lets observers look at their watches once more, and reads the whole tree on every server.
// settled reports whether Settle succeeded.
func (w *Workload) Final(ctx context.Context, settled bool) {
	w.agreement.ReadFinally(ctx, settled, w.Settle, func(settled bool, fields ...histories.Field) { w.readFinally(ctx, settled, fields) })
}

func (w *Workload) readFinally(ctx context.Context, settled bool, fields []histories.Field) {
	// Each new leader gives all sessions their full time again. Unless one leader has lasted that
	// long, a znode that is still there proves nothing.
	expired := settled || slices.ContainsFunc(w.auditors, func(c *client) bool { return c.session != nil && c.session.Uptime() >= w.tree.Expiry() })
	w.readAll(ctx, slices.DeleteFunc(slices.Clone(w.clients), func(c *client) bool { return c.role != tree.Observer }))
	// A server that is behind shows only against what another has answered before.
	w.readAll(ctx, w.auditors)
	note := workloads.FinalReads(settled)
	note.Extra = append(note.Extra, histories.Field{Name: "expired", Value: histories.Bool(expired)})
	note.Extra = append(note.Extra, fields...)
	w.load.Recorder.Note(note)
	for _, c := range w.auditors {
		c.inspects = true
	}
	w.readAll(ctx, w.auditors, workloads.Final)
}

// finalTries is how often a last read is tried before its client gives up.
const finalTries = 3

func (w *Workload) readAll(ctx context.Context, clients []*client, marks ...histories.Field) {
	var wait sync.WaitGroup
	for _, c := range clients {
		wait.Go(func() {
			for i, failed := 0, 0; i < len(w.folders) && failed < finalTries; {
				if c.Sender.Send(ctx, c.readOperation(w.folders[i]), marks...).Type == histories.OK {
					i++
					failed = 0
				} else {
					failed++
				}
			}
		})
	}
	wait.Wait()
}

// Close ends every session.
func (w *Workload) Close() (err error) {
	for _, c := range slices.Concat(w.clients, w.auditors) {
		err = errors.Join(err, c.Close())
	}
	return err
}

// Package virtual describes the planted stores for tests in virtual time. Its tests hunt them, also for
// make hunt-bench.
package virtual

import (
	"context"
	"errors"
	"net/http"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/isrstore"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/paxos"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/raft"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// Raft returns the Raft store with a bug. Like zoo.yaml, it does not say who leads.
func Raft(bug planted.Bug) inprocess.Cluster[host.Store] {
	c := inprocess.Cluster[host.Store]{Workload: "cas", Do: do, Start: starter(bug, raft.Start), Invariant: raft.Invariant}
	if bug == planted.EmptyIdentity { // which shows only while the cluster forms
		c.Settings = map[string]string{"fail-on-first-start": "true"}
	}
	return c
}

// Paxos returns the Multi-Paxos store with a bug.
func Paxos(bug planted.Bug) inprocess.Cluster[*paxos.Store] {
	c := paxos.Cluster(bug)
	c.Invariant = paxos.Invariant
	return c
}

// ISR returns the store of Kafka's design with a bug.
func ISR(bug planted.Bug) inprocess.Cluster[host.Store] {
	start := func(h *host.Host) (host.Store, host.Methods) {
		if h.Name == isrstore.Controller {
			return nil, isrstore.StartController(h)
		}
		return isrstore.StartBroker(h)
	}
	return inprocess.Cluster[host.Store]{
		Nodes: []string{"b1", "b2", "b3"}, Controllers: []string{isrstore.Controller}, Workload: "cas", Do: do, Start: starter(bug, start),
	}
}

func starter(bug planted.Bug, start func(*host.Host) (host.Store, host.Methods)) func(context.Context, *inprocess.Node) (host.Store, error) {
	return func(ctx context.Context, n *inprocess.Node) (host.Store, error) {
		store, methods := start(&host.Host{
			Context: ctx, Name: n.Name, Peers: n.Peers, Dial: n.Dial, Files: n.Files, Log: n.Log, Bug: bug, Trace: func(string) {},
		})
		go func() { _ = host.Serve(n.Listener, methods, nil) }() // until the node crashes
		return store, nil
	}
}

func do(ctx context.Context, s host.Store, op inprocess.Op) (string, error) {
	var pending <-chan host.Answer
	switch op.F {
	case "read":
		pending = s.Get(op.Key)
	case "cas":
		pending = s.Put(op.Key, op.Value, &op.Expected)
	default:
		pending = s.Put(op.Key, op.Value, nil)
	}
	switch a := host.Await(ctx, pending); a.Status {
	case http.StatusOK:
		return a.Body, nil
	case host.Absent.Status:
		return "", nil
	case host.Mismatch.Status:
		return "", inprocess.ErrConflict
	case host.Unknown.Status:
		return "", errors.New(a.Body)
	}
	return "", inprocess.ErrRefused
}

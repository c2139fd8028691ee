package workloads

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/settle"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Options defines the size of a workload on keys.
type Options struct {
	// Keys is the number of keys.
	Keys int
	// Clients is the number of clients of each kind on each node: this many
	// writers, and this many readers for each path.
	Clients int
	// Paths are the read paths' names.
	Paths []string
	// Writers are the nodes through which clients write; nil means all. WritePath is the
	// name of the path on which writing transactions read, if it has one.
	Writers   []string
	WritePath string
	// Rate is how many operations per second are due, over all clients; Writes is the
	// fraction of them that are writes.
	Rate   float64
	Writes float64
	Seed   uint64
	// Timeout is how long a client waits for an outcome, Settle how long the
	// nodes may take to agree once everything is healed.
	Timeout time.Duration
	Settle  time.Duration
}

// Check returns an error if the options are invalid.
func (o Options) Check() error {
	switch {
	case o.Keys < 1:
		return fmt.Errorf("%d keys: expected at least 1", o.Keys)
	case o.Clients < 1:
		return fmt.Errorf("%d clients: expected at least 1", o.Clients)
	case len(o.Paths) == 0:
		return fmt.Errorf("no read path: expected at least one")
	case !(o.Rate > 0 && o.Rate <= 1e6):
		return fmt.Errorf("rate %v: expected operations per second, more than 0 and at most a million", o.Rate)
	case !(o.Writes > 0 && o.Writes < 1):
		return fmt.Errorf("share of writes %v: expected a number between 0 and 1", o.Writes)
	case o.Timeout <= 0:
		return fmt.Errorf("operation timeout %v: expected a positive duration", o.Timeout)
	case o.Settle <= 0:
		return fmt.Errorf("settle time %v: expected a positive duration", o.Settle)
	}
	return nil
}

// KeyName returns the name of the i-th key.
func KeyName(i int) string { return "k" + strconv.Itoa(i) }

// KeyNumber is the inverse of KeyName. It returns -1 for any other key.
func KeyNumber(key histories.Value) int {
	name, _ := key.AsString()
	n, err := strconv.Atoi(strings.TrimPrefix(name, "k"))
	if err != nil {
		return -1
	}
	return n
}

// WritingNodes returns the nodes, out of all, that writers connect to.
func (o Options) WritingNodes(all []string) []string {
	if len(o.Writers) > 0 {
		return o.Writers
	}
	return all
}

// WritingAgents returns count writers that are not connected yet.
func (o Options) WritingAgents(count int, nodes []string, next func(i int) func(*rand.Rand) systems.Op) []Agent {
	agents := make([]Agent, count)
	for i := range agents {
		node := nodes[i%len(nodes)]
		agents[i] = Agent{Name: fmt.Sprintf("writer %s %d", node, i/len(nodes)), Node: node, Weight: o.Writes / float64(count), Next: next(i)}
	}
	return agents
}

// ReadingAgents lists the clients that read under load.
func (o Options) ReadingAgents(nodes []string, next func(path string) func(*rand.Rand) systems.Op) (agents []Agent) {
	for _, node := range nodes {
		for _, path := range o.Paths {
			for i := range o.Clients {
				agents = append(agents, Agent{
					Name: fmt.Sprintf("%s reader %s %d", path, node, i), Node: node, Path: path,
					Weight: (1 - o.Writes) / float64(len(nodes)*len(o.Paths)*o.Clients), Next: next(path),
				})
			}
		}
	}
	return agents
}

// AwaitAgreement calls agree until it finds no difference between the nodes, or returns
// the last difference when the time is up.
func (o Options) AwaitAgreement(ctx context.Context, agree func(context.Context) error) error {
	return settle.FirstAgreement(ctx, o.Settle, agree)
}

// Final marks the operations after FinalReads.
var Final = histories.Field{Name: "final", Value: histories.Bool(true)}

// FinalReads returns the event that precedes the last reads of a run. settled reports
// whether the nodes agreed by then.
func FinalReads(settled bool) histories.Event {
	return histories.Event{
		Process: histories.Nemesis, Type: histories.Info, F: "final-reads",
		Extra: []histories.Field{{Name: "settled", Value: histories.Bool(settled)}},
	}
}

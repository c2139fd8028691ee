package troubles

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A trouble is a failure scenario for Kafka, whose faults must hit at a certain moment. Real
// clusters and the simulator use different faults for the same scenario. So this file reduces
// faults to their effects, which is all that the search for the moment (Trouble.Confirm) needs to
// know.

// Effect is what a fault does to a node, as far as it matters for a trouble.
type Effect int

// The effects. An update is a change of the metadata on its way from the controller to a broker.
const (
	Killed       Effect = iota + 1
	CutOff              // the node can reach no other node
	CannotCommit        // the node can reach neither ZooKeeper nor a majority of the controllers
	UpdatesLost         // updates for this broker are dropped
	UpdatesHeld         // updates for this broker are delayed until the fault ends
)

// Fault is one effect on one node.
type Fault struct {
	Effect Effect
	Node   string
	// From and To are the times between which the effect was certainly in force.
	From, To time.Duration
	// AtPartitionLeader is true if the node was chosen because it led partitions.
	AtPartitionLeader bool
}

// effectsOfActions maps the actions of package nemesis, which injects faults, to their effects.
// Other actions play no part in any trouble.
var effectsOfActions = map[string][]Effect{
	"kill":                 {Killed},
	"isolate":              {CutOff, CannotCommit},
	"lose-store":           {CannotCommit},
	"lose-controllers":     {CannotCommit},
	nemesis.DropUpdates:    {UpdatesLost},
	nemesis.DropAllUpdates: {UpdatesLost},
	nemesis.ReorderUpdates: {UpdatesHeld},
}

// Spans returns the faults that the nemesis recorded among the events, each with its start and end.
func Spans(events []histories.Event) []histories.FaultSpan {
	return histories.FaultSpans(xslices.Filter(events, func(e histories.Event) bool { return e.Process == histories.Nemesis }))
}

// FaultsIn returns the effects of the recorded faults, one for each effect and target. It skips
// faults that are not in the nemesis's catalog, or that are known to have changed nothing.
func FaultsIn(events []histories.Event) (faults []Fault) {
	catalog := nemesis.Catalog(nemesis.Settings{})
	for _, span := range Spans(events) {
		i := slices.IndexFunc(catalog, func(f nemesis.Fault) bool { return f.Name() == span.Name })
		if i < 0 || span.NoEffect != "" {
			continue
		}
		// A span includes the time to inject and to heal the fault, in which its effect is uncertain.
		from := time.Duration(span.From + span.Beginning)
		to := time.Duration(span.To - span.Healing)
		atPartitionLeader := catalog[i].Target() == nemesis.AtKeyLeader
		for _, effect := range effectsOfActions[catalog[i].Action()] {
			for _, node := range span.Targets {
				faults = append(faults, Fault{Effect: effect, Node: node, From: from, To: to, AtPartitionLeader: atPartitionLeader})
			}
		}
	}
	return faults
}

package troubles

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Effect is what a fault contributes to a trouble.
type Effect int

// The effects.
const (
	Killed       Effect = iota + 1
	CutOff              // from all other nodes
	CannotCommit        // it reaches neither ZooKeeper nor a majority of the controllers
	UpdatesLost         // the node is a broker
	UpdatesHeld         // until the fault ends
)

// Fault is one effect on one node.
type Fault struct {
	Effect Effect
	Node   string
	// From and To bound the time in which it was surely in force.
	From, To time.Duration
}

// effectsOfActions has the actions of package nemesis that can bring a trouble about.
var effectsOfActions = map[string][]Effect{
	"kill":                 {Killed},
	"isolate":              {CutOff, CannotCommit},
	"lose-store":           {CannotCommit},
	"lose-controllers":     {CannotCommit},
	nemesis.DropUpdates:    {UpdatesLost},
	nemesis.DropAllUpdates: {UpdatesLost},
	nemesis.ReorderUpdates: {UpdatesHeld},
}

// Spans returns the faults in a history.
func Spans(events []histories.Event) []histories.FaultSpan {
	var nemesisEvents []histories.Event
	for i := range events {
		if events[i].Process == histories.Nemesis {
			nemesisEvents = append(nemesisEvents, events[i])
		}
	}
	return histories.FaultSpans(nemesisEvents)
}

// FaultsIn returns the effects that the faults of package nemesis had in a history.
func FaultsIn(events []histories.Event) (faults []Fault) {
	catalog := nemesis.Catalog(nemesis.Settings{})
	for _, span := range Spans(events) {
		i := slices.IndexFunc(catalog, func(f nemesis.Fault) bool { return f.Name() == span.Name })
		if i < 0 || span.NoEffect != "" {
			continue
		}
		for _, effect := range effectsOfActions[catalog[i].Action()] {
			for _, node := range span.Targets {
				faults = append(faults, Fault{effect, node, time.Duration(span.From + span.Beginning), time.Duration(span.To - span.Healing)})
			}
		}
	}
	return faults
}

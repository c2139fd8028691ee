package runcheck

import (
	"fmt"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file finds operations that a node completed while a fault had supposedly paused or killed
// it. For example, n1 is paused from 2 s to 6 s, but acknowledges a write that was sent at 3 s and
// returned at 4 s. Either the fault missed some of n1's processes, or the history names the wrong
// node. In both cases the fault has not tested what it claims.
//
// stoppedNodeDoubts applies this check to our own runs, and doubtWritesAtStoppedNodes to the user's
// history files. Both use findActivityWhileStopped.

// stopGracePeriod is how long a node may take to stop after its fault is in force, including the
// time for its last output to arrive.
const stopGracePeriod = int64(250 * time.Millisecond)

// modelsWithUnreliableNode lists the models whose built-in clients may move to another node, or
// complete an operation by themselves when a session ends. A completed operation then does not
// prove that the recorded node was running.
var modelsWithUnreliableNode = []string{"leadership", "log", "coordination"}

// stoppedNodeDoubts returns a doubt, which keeps the run from passing, for the first fault whose
// target kept working. It also marks every such fault in t as having had no effect.
func stoppedNodeDoubts(info *runs.Info, h *histories.History, t *verdicts.Tested) (doubts []verdicts.Note) {
	switch {
	case info.Deployment == string(systems.Simulator), info.Deployment == string(systems.InProcess):
		return nil
	case isBuiltIn(info.System) && slices.Contains(modelsWithUnreliableNode, info.Model):
		return nil
	}
	// Count only operations that must have reached the node. A read that is not promised to be
	// linearizable may have come from a cache in the client.
	needsNode := func(op *histories.Operation) bool {
		readPath := h.Paths[op.Path] // the way of reading, or "" for a write
		return readPath == "" || info.Promises[readPath] == string(verdicts.Linearizable)
	}
	// Kills count too if stalemate started the nodes, or if they are the user's containers. They do
	// not count in the user's pods, since Kubernetes may restart a killed pod at any time.
	traits := histories.Pauses
	if info.Deployment != string(systems.Connected) || isInContainers(info) {
		traits |= histories.Kills
	}
	for i, why := range findActivityWhileStopped(h, stoppedPeriodInRun(traits), needsNode) {
		if why == "" {
			continue
		}
		t.Faults[i].TookEffect = false
		t.Faults[i].Why = why
		doubts = append(doubts, notStoppedNote(t.Faults[i].Name, why))
	}
	return doubts[:min(1, len(doubts))]
}

func isInContainers(info *runs.Info) bool {
	return info.Settings["compose"] != "" || info.Settings["containers"] != ""
}

// doubtWritesAtStoppedNodes adds a doubt to v if a paused or dead node acknowledged writes. It is for a history
// that does not come from a run. Without a run's settings, we do not know which reads may come from
// a cache, so only writes count.
func doubtWritesAtStoppedNodes(h *histories.History, v *verdicts.Verdict) {
	if slices.Contains(modelsWithUnreliableNode, v.Model) {
		return
	}
	named := xslices.ConvertAll(h.Functions, functions.Named)
	isWrite := func(op *histories.Operation) bool { return named[op.F].Writes() }
	found := findActivityWhileStopped(h, stoppedPeriodInLog, isWrite)
	if i := slices.IndexFunc(found, func(why string) bool { return why != "" }); i >= 0 {
		note := notStoppedNote(h.FaultSpans()[i].Name, found[i])
		v.Doubt(note.Code, note.Text)
	}
}

// A stoppedPeriod returns the times between which the targets of a fault must have been stopped. ok is false if the
// fault stops no node, or if it is not known when.
type stoppedPeriod func(f *histories.FaultSpan) (from, to int64, ok bool)

// stoppedPeriodInRun is the stoppedPeriod of the faults that declare one of the given traits.
func stoppedPeriodInRun(traits histories.Traits) stoppedPeriod {
	return func(f *histories.FaultSpan) (from, to int64, ok bool) {
		isOurs := f.Declared && builtInFaultNames()[f.Name] // we do not know what a user's own command did
		// Leave out the time that it took to inject the fault (Beginning) and to undo it (Healing).
		return f.From + f.Beginning + stopGracePeriod, f.To - f.Healing, isOurs && f.Traits.Any(traits) && isPlainStop(f)
	}
}

// stoppedPeriodInLog is the stoppedPeriod of a history that does not come from a run. A script may record a kill long
// before the process is gone, and its end long after the restart. So unless a fault is a declared pause, only the middle
// half of its time counts. A fault without a recorded end does not count then, since a supervisor may have ended it.
func stoppedPeriodInLog(f *histories.FaultSpan) (from, to int64, ok bool) {
	from, to, isDeclaredPause := stoppedPeriodInRun(histories.Pauses)(f)
	if isDeclaredPause {
		return from, to, true
	}
	margin := (to - from) / 4
	// A name such as kill-compaction has the same guessed traits, and need not stop the node.
	hasKnownName := builtInFaultNames()[f.Name] || f.Name == "kill" || f.Name == "pause"
	stopsNodes := hasKnownName && f.Traits.Any(histories.Pauses|histories.Kills) && isPlainStop(f)
	return from + margin, to - margin, stopsNodes && f.To != histories.OpenTime
}

func notStoppedNote(fault, why string) verdicts.Note {
	return newNote(verdicts.CodeFaultLeaked, fault+" did not stop its node: "+why+
		". Its server may run outside the node's own processes. If a client went to another node, it has to name that in the field node")
}

// findActivityWhileStopped returns one text for each fault in h.FaultSpans. The text says how many
// operations a target of the fault completed while it should have been stopped. It is empty if
// there were none. isEvidence selects the operations that count.
func findActivityWhileStopped(h *histories.History, period stoppedPeriod, isEvidence func(*histories.Operation) bool) []string {
	faults := h.FaultSpans()
	work := h.Work()
	found := make([]string, len(faults))
	for i, f := range faults {
		from, to, ok := period(&f)
		if !ok {
			continue
		}
		state := "dead"
		if f.Traits.Any(histories.Pauses) {
			state = "paused"
		}
		for _, node := range f.Targets {
			numCompleted := countAnswersBetween(h, node, from, to, isEvidence) + countWorkBetween(work, node, from, to)
			if numCompleted > 0 && !mayHaveRevived(faults, i, node) {
				found[i] = fmt.Sprintf("%s was %s from %s on, but completed %s in that time", node, state, timetext.Time(time.Duration(f.From+f.Beginning)), english.Count(numCompleted, "operation"))
			}
		}
	}
	return found
}

// isPlainStop reports whether a fault began at a known time, and left its targets in the cluster.
func isPlainStop(f *histories.FaultSpan) bool {
	return !f.Traits.Any(histories.Removes) && !f.Failed && f.From != histories.UnknownTime
}

var builtInFaultNames = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	for _, f := range nemesis.Catalog(nemesis.Settings{}) {
		names[f.Name()] = true
	}
	return names
})

// mayHaveRevived reports whether another fault may have restarted or resumed node while
// faults[during] was in force, as a liveness probe does.
func mayHaveRevived(faults []histories.FaultSpan, during int, node string) bool {
	f := faults[during]
	return slices.ContainsFunc(faults, func(other histories.FaultSpan) bool {
		overlaps := other.Start != f.Start && other.Start < f.Stop && other.Stop > f.Start
		return overlaps && slices.Contains(other.Targets, node) && other.Traits.Any(histories.Restarts|histories.Kills|histories.Pauses)
	})
}

// countAnswersBetween counts the successful operations at node that began and ended between two
// times, and that isEvidence accepts.
func countAnswersBetween(h *histories.History, node string, from, to int64, isEvidence func(*histories.Operation) bool) (answers int) {
	ops := h.Operations
	for i := sort.Search(len(ops), func(i int) bool { return ops[i].Call > from }); i < len(ops) && ops[i].Call < to; i++ {
		op := &ops[i]
		succeededInTime := op.Outcome == histories.Happened && op.Return < to
		if succeededInTime && h.Nodes[op.Node] == node && isEvidence(op) {
			answers++
		}
	}
	return answers
}

// countWorkBetween is like countAnswersBetween for a test of an application's leader election. Such
// a history has "works" events, each of which says that a node did a piece of the leader's work. An
// event counts only if both bounds on its time lie between from and to.
func countWorkBetween(work []histories.Work, node string, from, to int64) (pieces int) {
	for i := sort.Search(len(work), func(i int) bool { return work[i].At.Latest > from }); i < len(work) && work[i].At.Latest < to; i++ {
		if work[i].Node == node && work[i].At.Earliest > from {
			pieces++
		}
	}
	return pieces
}

package leaders

import (
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// If a history does not declare what a fault does, we guess it from the fault's name. But a fault
// named "kill-token" may revoke a token, and kill no process. A kill ends a leader's role, so a wrong
// guess would hide all that the node does next. The node's own answers therefore outrank the guess.
//
// Suppose that "kill-token" hits n1 from 2 s to 9 s, and a read at n1 succeeds at 5 s. Then n1 was
// not killed. But if an earlier read at n1 failed at 3 s, the guess stands, since a supervisor may
// have restarted n1.

// faultsOf returns the faults of a history. A guessed kill that its target has disproved stays in the
// list, but as a fault about which nothing is known.
func faultsOf(h *histories.History, reports []histories.RoleReport) faultList {
	faults := recorded.Faults(h)
	work := sync.OnceValue(h.Work)
	for i := range faults {
		f := &faults[i]
		isGuessedKill := !f.Declared && f.Traits == histories.Restarts|histories.Kills
		// If the restart is not recorded, any answer may come from a new process.
		hasKnownSpan := f.From != histories.UnknownTime && f.Stop != histories.Open
		if isGuessedKill && hasKnownSpan && isDisproved(f, h, reports, work()) {
			f.Traits = 0
		}
	}
	return faults
}

// isDisproved reports whether a target of a kill showed a sign of life while it should have been
// dead, and before any sign of its death. Signs of life are a report about its role, a successful
// operation, and a leader's recorded work.
func isDisproved(kill *recorded.Fault, h *histories.History, reports []histories.RoleReport, work []histories.Work) bool {
	// A real kill may take effect a little after its event, and the restart a little before its
	// event. So the target is surely dead only from maxNoticeDelay after the kill was complete,
	// until maxNoticeDelay before the restart began. kill.Beginning is how long it took to inject
	// the kill.
	deadFrom := kill.From + kill.Beginning + maxNoticeDelay + int64(h.ClockError)
	isWhileDead := func(from, to int64) bool { return from > deadFrom && to < healingFrom(kill)-maxNoticeDelay }

	// First, the reports about roles. These also set restartedBy, the position in the history from
	// which a sign of life may come from a new process. That is the end of the fault, or else an
	// earlier election or exit of a target.
	restartedBy := kill.Stop
	showedRole := false
	firstReport := sort.Search(len(reports), func(i int) bool { return reports[i].At.Position > kill.Start })
	for _, r := range reports[firstReport:] {
		if r.At.Position > restartedBy {
			break
		}
		// A claim always comes from a living node, and a resignation usually does. The exception is
		// Jepsen's fault "kill", which is known to end a process. A resignation during that fault
		// only says that the recorder found the node dead.
		cameFromNode := r.Kind == histories.ClaimReport || kill.Name != "kill"
		switch {
		case !kill.Hits(r.Node): // the report is about another node
		case r.Kind == histories.ElectionReport || r.Exited:
			restartedBy = r.At.Position
		case cameFromNode && isWhileDead(r.At.Earliest, r.At.Latest):
			showedRole = true
		}
	}

	// Second, the operations. A failed read at a target is a sign of its death, so later reads that
	// succeed may come from a restarted process, and do not count. The same goes for each other
	// function, such as write.
	var failedFuncs []histories.Func
	ops := h.Operations[sort.Search(len(h.Operations), func(i int) bool { return h.Operations[i].Invoked > kill.Start }):]
	for i := 0; i < len(ops) && ops[i].Invoked < restartedBy; i++ {
		switch op := &ops[i]; {
		case !kill.Hits(h.Nodes[op.Node]) || slices.Contains(failedFuncs, op.F):
			// The operation went to another node, or its function has already failed.
		case op.Outcome != histories.Happened:
			failedFuncs = append(failedFuncs, op.F)
		case isWhileDead(op.Call, op.Return):
			return true
		}
	}

	// Third, the work.
	firstWork := sort.Search(len(work), func(i int) bool { return work[i].At.Position > kill.Start })
	for _, w := range work[firstWork:] {
		if w.At.Position > restartedBy {
			break
		}
		if kill.Hits(w.Node) && isWhileDead(w.At.Earliest, w.At.Latest) {
			return true
		}
	}
	// A failed operation is a sign that the target did die, and it outweighs a report about the role.
	return showedRole && len(failedFuncs) == 0
}

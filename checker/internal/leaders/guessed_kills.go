package leaders

import (
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// Unless a history declares what a fault does, that is guessed from the fault's name. But a fault
// named "kill-token" may revoke a token, and kill no process. A kill ends a leader's role, so a wrong
// guess would hide all that the node does next. The node's own answers therefore outrank the guess:
//
//	2 s start-kill-token a; 5 s read at a; 9 s stop-kill-token                          a was not killed
//	2 s start-kill-token a; 3 s a read at a fails; 5 s read at a; 9 s stop-kill-token   a supervisor restarted a

// faultsOf returns the faults of a history. A guessed kill that its target has disproved stays in the
// list, but as a fault about which nothing is known.
func faultsOf(h *histories.History, reports []histories.RoleReport) faultList {
	faults := recorded.Faults(h)
	work := sync.OnceValue(h.Work)
	for i := range faults {
		f := &faults[i]
		isGuessedKill := !f.Declared && f.Traits == histories.Restarts|histories.Kills
		// If the restart is not recorded, any answer may come from a new process.
		if isGuessedKill && f.From != histories.UnknownTime && f.Stop != histories.Open && isDisproved(f, h, reports, work()) {
			f.Traits = 0
		}
	}
	return faults
}

// isDisproved reports whether a target of a kill showed a sign of life while it should have been
// dead, and before any sign of its death. Signs of life are a report about its role, a successful
// operation, and work.
func isDisproved(kill *recorded.Fault, h *histories.History, reports []histories.RoleReport, work []histories.Work) bool {
	// The kill may take effect a little after its event, and the restart a little before.
	deadFrom := kill.From + kill.Beginning + maxNoticeDelay + int64(h.ClockError)
	isWhileDead := func(from, to int64) bool { return from > deadFrom && to < healingFrom(kill)-maxNoticeDelay }

	// An election or an exit shows that the process was replaced, so later signs of life do not count.
	restartedBy := kill.Stop
	showedRole := false
	for _, r := range reports[sort.Search(len(reports), func(i int) bool { return reports[i].At.Position > kill.Start }):] {
		if r.At.Position > restartedBy {
			break
		}
		// Jepsen's "kill" is known to end a process, so a resignation then only says that the
		// recorder found it dead.
		isOwnWord := r.Kind == histories.ClaimReport || kill.Name != "kill"
		switch {
		case !kill.Hits(r.Node):
		case r.Kind == histories.ElectionReport || r.Exited:
			restartedBy = r.At.Position
		case isOwnWord && isWhileDead(r.At.Earliest, r.At.Latest):
			showedRole = true
		}
	}

	// After a failure, a success of the same function may come from a restarted process.
	var failed []histories.Func
	ops := h.Operations[sort.Search(len(h.Operations), func(i int) bool { return h.Operations[i].Invoked > kill.Start }):]
	for i := 0; i < len(ops) && ops[i].Invoked < restartedBy; i++ {
		switch op := &ops[i]; {
		case !kill.Hits(h.Nodes[op.Node]) || slices.Contains(failed, op.F):
		case op.Outcome != histories.Happened:
			failed = append(failed, op.F)
		case isWhileDead(op.Call, op.Return):
			return true
		}
	}

	for _, w := range work[sort.Search(len(work), func(i int) bool { return work[i].At.Position > kill.Start }):] {
		if w.At.Position > restartedBy {
			break
		}
		if kill.Hits(w.Node) && isWhileDead(w.At.Earliest, w.At.Latest) {
			return true
		}
	}
	return showedRole && len(failed) == 0
}

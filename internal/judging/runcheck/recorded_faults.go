package runcheck

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// DoubtRecordedFaults adds a doubt to v if the history shows that its own faults did not do what they were meant
// to. It is for a history that does not come from a run, and has the same rules as a run as far as they need no
// settings.
func DoubtRecordedFaults(h *histories.History, v *verdicts.Verdict) {
	doubtWritesAtStoppedNodes(h, v)
	doubtFaultsWithoutFailover(h, v)
}

// doubtFaultsWithoutFailover adds a doubt if faults were aimed at the leader, and the history names leaders but no
// change of leader. Such a test was written to show what a failover does, and none happened.
func doubtFaultsWithoutFailover(h *histories.History, v *verdicts.Verdict) {
	faults := h.FaultSpans()
	aimed := slices.IndexFunc(faults, isAimedAtLeader)
	// The verdict of an election is undecided already if the lead never moved.
	if aimed < 0 || v.Election != nil {
		return
	}
	model, _ := checker.ParseModel(v.Model) // a user's own model finds leaders as the zero Model does
	tested := checker.NewTested(h, model)
	namesLeaders := tested.Faults[aimed].LeaderChanged != nil
	changedLeader := func(f verdicts.TestedFault) bool { return f.LeaderChanged != nil && *f.LeaderChanged }
	if namesLeaders && !slices.ContainsFunc(tested.Faults[aimed:], changedLeader) {
		v.Doubt(verdicts.CodeLeaderUnchanged, "the leader never changed under "+faults[aimed].Name+
			", so no failover was tested; let the fault last until another node leads, and record that node")
	}
}

// isAimedAtLeader reports whether a fault was meant to depose the leader. A history can declare that. Otherwise the
// fault must stop or cut off its targets, and have a name such as isolate-leader.
func isAimedAtLeader(f histories.FaultSpan) bool {
	if f.Deposes || f.Declared {
		return f.Deposes
	}
	takesNodeAway := f.Traits.Any(histories.Kills | histories.Pauses | histories.Cuts)
	return takesNodeAway && (strings.HasSuffix(f.Name, "-leader") || strings.HasSuffix(f.Name, "-primary"))
}

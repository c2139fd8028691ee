package runcheck

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds faults at the leader that missed their aim. A fault that kills the leader aims at an election. One
// that cuts it off or pauses it also aims at reads from the old leader, after its successor has written.

// missedAimNotes returns at most one note, about the first step of a failover that the faults did not reach.
func missedAimNotes(info *runs.Info, h *histories.History, v *verdicts.Verdict) []verdicts.Note {
	if notes := singleBrokerWarnings(h); notes != nil {
		return notes
	}
	if hasOnlyFaultsOfTrouble(info) {
		return nil
	}
	if notes := leaderUnchangedDoubts(info, v.Tested); notes != nil {
		return notes
	}
	return oldLeaderUnaskedDoubts(info, h, v)
}

// faultsAimedAtLeader returns the faults that were meant to depose a leader and took effect. It returns none if the
// history names no leaders, in which case LeaderChanged is nil.
func faultsAimedAtLeader(t *verdicts.Tested) []verdicts.TestedFault {
	return xslices.Filter(t.Faults, func(f verdicts.TestedFault) bool { return f.AimedAtLeader && f.TookEffect && f.LeaderChanged != nil })
}

// hasOnlyFaultsOfTrouble reports whether a trouble has chosen the faults. They then aim at its race, which
// addTroubleResult judges, or at nothing in particular, as in the trouble storm.
func hasOnlyFaultsOfTrouble(info *runs.Info) bool {
	hasTrouble := info.Trouble != nil || info.Deployment == string(systems.Simulator)
	faults := info.Settings["faults"]
	return hasTrouble && (faults == "" || faults == "none")
}

// isRequestedByName reports whether --faults names the fault itself, and not only its group.
func isRequestedByName(info *runs.Info, name string) bool {
	return slices.ContainsFunc(strings.Split(info.Settings["faults"], ","), func(item string) bool {
		word, _, _ := strings.Cut(strings.TrimSpace(item), " ") // an argument may follow
		return word == name
	})
}

// leaderUnchangedDoubts returns a doubt if faults did not depose the leader in time. A living leader must be replaced
// while the fault is still in force. Only then can clients read from an old leader that has not heard of its successor.
// After a kill, the election may also follow the restart.
//
// A fault that was requested by name has to succeed once. Of the faults of a group or a schedule, any one is enough.
func leaderUnchangedDoubts(info *runs.Info, t *verdicts.Tested) []verdicts.Note {
	aimed := faultsAimedAtLeader(t)
	hits := xslices.Filter(aimed, func(f verdicts.TestedFault) bool {
		return *f.LeaderChanged && (f.Traits.Any(histories.Kills) || !wasReplacedAfterFault(f, t.LeaderChanges))
	})
	var missed []string
	what := "the leader never changed under "
	for _, f := range aimed {
		standsForFault := func(hit verdicts.TestedFault) bool { return hit.Name == f.Name || !isRequestedByName(info, f.Name) }
		if slices.ContainsFunc(hits, standsForFault) {
			continue
		}
		if *f.LeaderChanged {
			what = "the leader changed only after the end of "
		}
		missed = xslices.AppendNew(missed, f.Name)
	}
	if len(missed) == 0 {
		return nil
	}
	text := what + strings.Join(missed, " and ") + ", so no failover was tested"
	if len(hits) > 0 {
		text += " that way"
	}
	advice := info.AdviseLongerFaults()
	if advice != "" {
		advice = "if the system elects leaders, " + advice + "; if not, choose faults at any node, such as isolate-node"
	}
	return []verdicts.Note{newNoteWithAdvice(info, verdicts.CodeLeaderUnchanged, text, advice)}
}

// wasReplacedAfterFault reports whether the leader was replaced only after the fault f had been
// healed.
//
// A run notices a new leader with some delay. If a fault lasts from 2 s to 6 s, a change that is
// recorded at 6.1 s may have happened during the fault. So the writes must also show that there was
// no working leader: they were unavailable for nearly the whole fault, which is taken to mean 90 %.
func wasReplacedAfterFault(f verdicts.TestedFault, changes []verdicts.LeaderChange) bool {
	if f.FromMS == nil || f.ToMS == nil || f.WritesUnavailableMS < 0.9*(*f.ToMS-*f.FromMS) {
		return false
	}
	during := func(at *float64) bool { return at != nil && *f.FromMS <= *at && *at <= *f.ToMS }
	// A change may have happened during the fault if its time is unknown, or if the takeover or the
	// new leader's first write falls within the fault.
	mayBeDuringFault := func(c verdicts.LeaderChange) bool {
		return c.AtMS == nil || during(c.AtMS) || during(c.FirstWriteMS)
	}
	return !slices.ContainsFunc(changes, mayBeDuringFault)
}

// oldLeaderUnaskedDoubts returns a doubt if a living leader was replaced, but the run could not have shown that it
// still acts.
func oldLeaderUnaskedDoubts(info *runs.Info, h *histories.History, v *verdicts.Verdict) []verdicts.Note {
	aimed := faultsAimedAtLeader(v.Tested)
	i := slices.IndexFunc(aimed, func(f verdicts.TestedFault) bool { return f.Traits.Any(leavesNodeRunning) })
	if i < 0 {
		return nil
	}
	why := whyOldLeaderUntested(h, v, func(f histories.FaultSpan) bool { return f.Deposes })
	if why == "" {
		return nil
	}
	text := aimed[i].Name + " did not test the old leader: " + why
	return []verdicts.Note{newNoteWithAdvice(info, verdicts.CodeOldLeaderUnasked, text, info.AdviseMoreFaults())}
}

package runcheck

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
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
	if advice := adviceToRunLonger(info, limitsOfFault(info), "make these faults longer in the schedule"); advice != "" {
		text += "; if the system elects leaders, " + advice + "; if not, choose faults at any node, such as isolate-node"
	}
	return []verdicts.Note{newNote(verdicts.CodeLeaderUnchanged, text)}
}

// limitsOfFault names the flags that limited the length of the run's faults at the leader.
func limitsOfFault(info *runs.Info) string {
	if limit := info.Settings["depose-within"]; limit != "" && limit != "0s" {
		return "--depose-within and --time"
	}
	return "--fault-for or --time"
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
// still acts. Transactions and messages are left out, since their checks have no rule for reads at an old leader.
func oldLeaderUnaskedDoubts(info *runs.Info, h *histories.History, v *verdicts.Verdict) []verdicts.Note {
	aimed := faultsAimedAtLeader(v.Tested)
	i := slices.IndexFunc(aimed, func(f verdicts.TestedFault) bool { return f.Traits.Any(histories.Cuts | histories.Pauses) })
	if i < 0 || !checksOldLeaders(h, v) {
		return nil
	}
	why := cmp.Or(v.WhyUntested(), whySyncWasUntested(info, h, v))
	if why == "" {
		return nil
	}
	text := aimed[i].Name + " did not test the old leader: " + why
	if advice := adviceToRunLonger(info, "--time, which gives more failovers", "run the schedule again"); advice != "" {
		text += "; " + advice
	}
	return []verdicts.Note{newNote(verdicts.CodeOldLeaderUnasked, text)}
}

// checksOldLeaders reports whether the run's clients and its check are of a kind that can catch an old leader.
func checksOldLeaders(h *histories.History, v *verdicts.Verdict) bool {
	if v.Election != nil {
		return true
	}
	model, _ := checker.ParseModel(v.Model) // an unknown model is taken for one of objects
	return model.Subject() == verdicts.OfObjects && readsAtLeaders(h, model)
}

// brokerPaths are the paths on which Kafka's clients ask a broker who leads. A controller that is also a broker
// answers there as any other broker does.
var brokerPaths = []string{string(protocol.ReadBroker), string(protocol.ReadRole)}

// readsAtLeaders reports whether a client read from a leader during a fault that was to depose it, or in the pause
// before. None does if the run reads only from replicas, or if leaders serve no clients, as KRaft's controllers do not.
func readsAtLeaders(h *histories.History, model checker.Model) bool {
	asksLeader := func(op *histories.Operation, leaders []string) bool {
		asksBroker := model == checker.Leadership && slices.Contains(brokerPaths, h.Paths[op.Path])
		return op.F == histories.Read && !asksBroker && slices.Contains(leaders, h.Nodes[op.Node])
	}
	rest := h.Operations // in the order of their invocations
	for _, f := range h.FaultSpans() {
		if !f.Deposes {
			continue
		}
		for ; len(rest) > 0 && rest[0].Invoked < f.Stop; rest = rest[1:] {
			if asksLeader(&rest[0], f.Targets) {
				return true
			}
		}
	}
	return false
}

// whySyncWasUntested returns a reason if a run of ZooKeeper read on the path sync, but no old leader answered after its
// successor's first write. That window lasts about a tick, and on a busy machine the election often takes longer. Such
// a run would show sync as linearizable, which it is known not to be.
func whySyncWasUntested(info *runs.Info, h *histories.History, v *verdicts.Verdict) string {
	readsSync := info.System == "zookeeper" && slices.Contains(h.Paths, "sync")
	if !readsSync || len(v.Facts.DeposedLeaders) > 0 {
		return ""
	}
	terms := histories.Terms(h.Faults)
	for _, change := range v.Tested.LeaderChanges {
		if change.FirstWriteEvent == nil {
			continue
		}
		firstWrite := int32(*change.FirstWriteEvent)
		if answeredLocalReadBetween(h, change.Old, firstWrite, resignationPosition(terms, change.Old, firstWrite)) {
			return ""
		}
	}
	return "each old leader had stopped answering before its successor's first write, as happens with a short tickTime or on a busy machine"
}

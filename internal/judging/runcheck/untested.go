package runcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/stored/former"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// This file finds runs that did not test what they were meant to: writes never resumed, no fault
// took effect, or no leader was deposed. The functions return doubts, which turn a pass into
// undecided, or warnings, which only inform the user.

// If writes were still failing when a run ended, the system may be stuck, or the run may only have
// cut an ordinary recovery short. These thresholds, which are a judgement, tell the two apart.
// Writes count as never resumed if the last minStalledAttempts or more all failed, and one of these
// holds:
//
//   - They kept failing for recoveryMS while no fault was in force.
//   - They kept failing for shortRecoveryMS while no fault was in force, and the last successful
//     write was in the first half of the run.
const (
	minStalledAttempts = 3
	recoveryMS         = 5000
	shortRecoveryMS    = 2000
)

// writesNeverResumed applies these thresholds to a stall, which lasts from the last successful
// write (FromMS) to the last attempt (ToMS). HealthyMS is the part of the stall in which no fault
// was in force.
func writesNeverResumed(s *checker.Stall) bool {
	if s.Attempts < minStalledAttempts {
		return false
	}
	coversMostOfRun := s.FromMS < s.ToMS/2
	return s.HealthyMS >= recoveryMS || (coversMostOfRun && s.HealthyMS >= shortRecoveryMS)
}

// noRecoveryWarnings returns a warning if writes were failing at the end, but not for long enough
// to say that they never resumed.
func noRecoveryWarnings(info *runs.Info, t *checker.Tested) []checker.Note {
	s := t.Stalled
	if s == nil || s.Attempts < minStalledAttempts || s.HealthyMS < shortRecoveryMS || writesNeverResumed(s) {
		return nil
	}
	text := fmt.Sprintf("none of the last %d writes succeeded, from %s to %s, so the run does not show that the system recovers", s.Attempts, timetext.Time(timetext.FromMS(s.FromMS)), timetext.Time(timetext.FromMS(s.ToMS)))
	if advice := adviceToRunLonger(info, "--time or --fault-rest", "use a longer --time"); advice != "" {
		text += "; " + advice
	}
	return []checker.Note{newNote(checker.CodeNoRecoverySeen, text)}
}

// adviceToRunLonger returns the advice to raise the named flags. If the run had a schedule of
// faults, it returns adviceForSchedule instead, since not all of these flags apply then. It returns
// "" for a run that ended early, because more time would not have helped.
func adviceToRunLonger(info *runs.Info, flags, adviceForSchedule string) string {
	switch {
	case info.Outcome != runs.Finished || hasNote(info, checker.CodeStoppedEarly):
		return ""
	case info.Settings["schedule"] != "":
		return adviceForSchedule
	}
	return "use a longer " + flags
}

// hasNote reports whether run.json has a warning with this code.
func hasNote(info *runs.Info, code checker.Code) bool {
	return slices.ContainsFunc(former.Notes(info.Warnings, info.Notes), func(n checker.Note) bool { return n.Code == code })
}

// untestedDoubts returns the reasons why a run could not have shown what it was asked to test, each
// with its remedy. recorded has the warnings in run.json.
func untestedDoubts(info *runs.Info, recorded []checker.Note, t *checker.Tested) (doubts []checker.Note) {
	if s := t.Stalled; s != nil && writesNeverResumed(s) {
		doubts = append(doubts, newNote(checker.CodeNeverResumed, fmt.Sprintf("writes never resumed: none of %d succeeded from %s to %s, although no fault was in force for %s of that time; "+
			"look in the nodes' logs for why they did not recover", s.Attempts, timetext.Time(timetext.FromMS(s.FromMS)), timetext.Time(timetext.FromMS(s.ToMS)), timetext.Length(timetext.FromMS(s.HealthyMS)))))
	}
	for _, n := range recorded {
		if n.Code == checker.CodeScheduleUnplayed { // a part of the schedule of faults was not carried out
			doubts = append(doubts, n)
		}
	}
	// A partition has leaked if the nodes that it should have separated still reached each other.
	if i := slices.IndexFunc(t.Faults, func(f checker.TestedFault) bool { return f.Leaked }); i >= 0 {
		text := t.Faults[i].Name + " did not separate the nodes: " + t.Faults[i].Why
		if info.Deployment == string(systems.Processes) && !isBuiltIn(info.System) { // containers name their own remedies
			text += "; give each node its own address with ${ip} (docs/reference/experiment-files.md)"
		}
		return append(doubts, newNote(checker.CodeFaultLeaked, text))
	}
	return append(doubts, noFaultDoubts(info, t)...)
}

// noFaultDoubts returns a doubt if the user asked for faults, but none took effect. A run that
// failed before its first fault gets none here, since its failure is already a doubt.
func noFaultDoubts(info *runs.Info, t *checker.Tested) (doubts []checker.Note) {
	// Find out what the user asked for.
	setting := "faults" // the flag with which the user asked for faults
	if info.Settings["schedule"] != "" {
		setting = "schedule"
	}
	if info.Deployment == string(systems.Simulator) && info.Settings["faults"] == "" {
		setting = "trouble"
	}
	requested := info.Settings[setting]
	tookEffect := func(f checker.TestedFault) bool { return f.TookEffect }
	if requested == "" || requested == "none" || slices.ContainsFunc(t.Faults, tookEffect) {
		return nil
	}
	switch {
	// If faults were injected, say why the first had no effect. Otherwise say why none was
	// injected.
	case len(t.Faults) > 0:
		doubts = append(doubts, newNote(checker.CodeNoFault, "no fault took effect: "+t.Faults[0].Why+"; choose other faults, or make the nodes use only the addresses and folders that stalemate gives them"))
	case hasNote(info, checker.CodeStoppedEarly):
		doubts = append(doubts, newNote(checker.CodeNoFault, "the run was stopped before its first fault"))
	case info.Outcome == runs.Finished:
		doubts = append(doubts, newNote(checker.CodeNoFault, fmt.Sprintf("no fault was injected, although --%s %s was requested; use a longer --time", setting, requested)))
	case info.Outcome != runs.Broken:
		doubts = append(doubts, newNote(checker.CodeNoFault, "the run was stopped before its first fault; let it run for longer"))
	}
	return doubts
}

// noDeposedLeaderWarnings returns a warning if the cluster was too small to depose a leader, or if
// the run tried to depose one and failed.
func noDeposedLeaderWarnings(info *runs.Info, h *histories.History, t *checker.Tested) []checker.Note {
	if warnings := singleBrokerWarnings(h); warnings != nil {
		return warnings
	}
	return leaderUnchangedWarnings(info, t)
}

// leaderUnchangedWarnings returns a warning if faults were aimed at the leader, but none of them
// deposed it in time. The leader must be replaced while the fault is still in force. Only then can
// clients read from an old leader that has not heard of its successor.
func leaderUnchangedWarnings(info *runs.Info, t *checker.Tested) []checker.Note {
	var faultNames []string
	what := "the leader never changed under "
	for _, f := range t.Faults {
		if !f.AimedAtLeader || !f.TookEffect || f.LeaderChanged == nil { // nil if the history names no leaders
			continue
		}
		// One fault that deposed the leader in time is enough.
		if *f.LeaderChanged && !wasReplacedAfterFault(f, t.LeaderChanges) {
			return nil
		}
		if *f.LeaderChanged {
			what = "the leader changed only after the end of "
		}
		faultNames = xslices.AppendNew(faultNames, f.Name)
	}
	if len(faultNames) == 0 {
		return nil
	}
	text := what + strings.Join(faultNames, " and ") + ", so no deposed leader was tested"
	if advice := adviceToRunLonger(info, "--fault-for or --time", "make these faults longer in the schedule"); advice != "" {
		text += "; if the system elects leaders, " + advice
	}
	return []checker.Note{newNote(checker.CodeLeaderUnchanged, text)}
}

// wasReplacedAfterFault reports whether the leader was replaced only after the fault f had been
// healed.
//
// A run notices a new leader with some delay. If a fault lasts from 2 s to 6 s, a change that is
// recorded at 6.1 s may have happened during the fault. So the writes must also show that there was
// no working leader: they were unavailable for nearly the whole fault, which is taken to mean 90 %.
func wasReplacedAfterFault(f checker.TestedFault, changes []checker.LeaderChange) bool {
	if f.FromMS == nil || f.ToMS == nil || f.WritesUnavailableMS < 0.9*(*f.ToMS-*f.FromMS) {
		return false
	}
	during := func(at *float64) bool { return at != nil && *f.FromMS <= *at && *at <= *f.ToMS }
	// A change may have happened during the fault if its time is unknown, or if the takeover or the
	// new leader's first write falls within the fault.
	mayBeDuringFault := func(c checker.LeaderChange) bool {
		return c.AtMS == nil || during(c.AtMS) || during(c.FirstWriteMS)
	}
	return !slices.ContainsFunc(changes, mayBeDuringFault)
}

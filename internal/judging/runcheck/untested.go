package runcheck

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds runs that did not test what they were meant to: writes never resumed, or a fault
// took no effect. The functions return doubts, which turn a pass into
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
func writesNeverResumed(s *verdicts.Stall) bool {
	if s.Attempts < minStalledAttempts {
		return false
	}
	coversMostOfRun := s.FromMS < s.ToMS/2
	return s.HealthyMS >= recoveryMS || (coversMostOfRun && s.HealthyMS >= shortRecoveryMS)
}

// noRecoveryWarnings returns a warning if writes were failing at the end, but not for long enough
// to say that they never resumed.
func noRecoveryWarnings(info *runs.Info, t *verdicts.Tested) []verdicts.Note {
	s := t.Stalled
	isStalled := s != nil && s.Attempts >= minStalledAttempts && s.HealthyMS >= shortRecoveryMS
	if !isStalled || writesNeverResumed(s) {
		return nil
	}
	text := fmt.Sprintf("none of the last %d writes succeeded, from %s to %s, so the run does not show that the system recovers", s.Attempts, timetext.Time(timetext.FromMS(s.FromMS)), timetext.Time(timetext.FromMS(s.ToMS)))
	return []verdicts.Note{newNoteWithAdvice(info, verdicts.CodeNoRecoverySeen, text, info.AdviseRaising(runs.FlagTime, runs.FlagFaultRest))}
}

// newNoteWithAdvice returns a note that ends with advice on how to test more. A run that ended early gets no such advice,
// since it did not use the time that it had.
func newNoteWithAdvice(info *runs.Info, code verdicts.Code, text, advice string) verdicts.Note {
	if info.Outcome != runs.Finished || info.EndedAtViolation() {
		return newNote(code, text)
	}
	return newNote(code, runs.WithAdvice(text, advice))
}

// neverResumedDoubts returns a doubt if writes did not resume after the faults.
func neverResumedDoubts(t *verdicts.Tested) (doubts []verdicts.Note) {
	if s := t.Stalled; s != nil && writesNeverResumed(s) {
		doubts = append(doubts, newNote(verdicts.CodeNeverResumed, fmt.Sprintf("writes never resumed: none of %d succeeded from %s to %s, although no fault was in force for %s of that time; "+
			"look in the nodes' logs for why they did not recover", s.Attempts, timetext.Time(timetext.FromMS(s.FromMS)), timetext.Time(timetext.FromMS(s.ToMS)), timetext.Length(timetext.FromMS(s.HealthyMS)))))
	}
	return doubts
}

// ineffectiveFaultDoubts returns the doubts about faults that leaked, took no effect or were not injected, each with
// its remedy.
func ineffectiveFaultDoubts(info *runs.Info, t *verdicts.Tested) []verdicts.Note {
	// A partition has leaked if the nodes that it should have separated still reached each other.
	if i := slices.IndexFunc(t.Faults, func(f verdicts.TestedFault) bool { return f.Leaked }); i >= 0 {
		text := t.Faults[i].Name + " did not separate the nodes: " + t.Faults[i].Why
		if info.Deployment == string(systems.Processes) && !isBuiltIn(info.System) { // containers name their own remedies
			text += "; give each node its own address with ${ip} (docs/reference/experiment-files.md)"
		}
		return []verdicts.Note{newNote(verdicts.CodeFaultLeaked, text)}
	}
	return noFaultDoubts(info, t)
}

// noFaultDoubts returns a doubt if the user asked for faults that took no effect. A run that
// failed before its first fault gets none here, since its failure is already a doubt.
func noFaultDoubts(info *runs.Info, t *verdicts.Tested) (doubts []verdicts.Note) {
	// Find out what the user asked for.
	setting := "faults" // the flag with which the user asked for faults
	if info.Settings["schedule"] != "" {
		setting = "schedule"
	}
	if info.Deployment == string(systems.Simulator) && info.Settings["faults"] == "" {
		setting = "trouble"
	}
	requested := info.Settings[setting]
	tookEffect := func(f verdicts.TestedFault) bool { return f.TookEffect }
	if requested == "" || requested == "none" {
		return nil
	}
	if slices.ContainsFunc(t.Faults, tookEffect) {
		return idleFaultDoubts(info, t)
	}
	switch {
	// If faults were injected, say why the first had no effect. Otherwise say why none was
	// injected.
	case len(t.Faults) > 0:
		doubts = append(doubts, newNote(verdicts.CodeNoFault, "no fault took effect: "+t.Faults[0].Why+"; choose other faults, or make the nodes use only the addresses and folders that stalemate gives them"))
	case info.HasNote(verdicts.CodeStoppedEarly):
		doubts = append(doubts, newNote(verdicts.CodeNoFault, "the run was stopped before its first fault"))
	case info.Outcome == runs.Finished:
		text := fmt.Sprintf("no fault was injected, although --%s %s was requested", setting, requested)
		doubts = append(doubts, newNoteWithAdvice(info, verdicts.CodeNoFault, text, info.AdviseRaising(runs.FlagTime)))
	case info.Outcome != runs.Broken:
		doubts = append(doubts, newNote(verdicts.CodeNoFault, "the run was stopped before its first fault; let it run for longer"))
	}
	return doubts
}

// idleFaultDoubts returns a doubt for each fault that was requested by name and injected, but never took effect.
func idleFaultDoubts(info *runs.Info, t *verdicts.Tested) (doubts []verdicts.Note) {
	var seen []string
	for _, f := range t.Faults {
		if slices.Contains(seen, f.Name) {
			continue
		}
		seen = append(seen, f.Name)
		tookEffect := slices.ContainsFunc(t.Faults, func(other verdicts.TestedFault) bool { return other.Name == f.Name && other.TookEffect })
		if !tookEffect && isRequestedByName(info, f.Name) {
			text := "the fault " + f.Name + " never took effect: " + f.Why
			doubts = append(doubts, newNoteWithAdvice(info, verdicts.CodeNoFault, text, info.AdviseMoreFaults()))
		}
	}
	return doubts
}

package runcheck

import (
	"cmp"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file describes runs that did not go as planned. A doubt is a reason why a run shows less
// than it seems to, and turns a pass into undecided. A warning only informs the user.

// newNote returns a note, which can serve as a warning or as a doubt.
func newNote(code verdicts.Code, text string) verdicts.Note {
	return verdicts.Note{Code: code, Text: text}
}

// earlyEndDoubts returns a doubt if the run was interrupted, was killed or failed.
func earlyEndDoubts(info *runs.Info, h *histories.History) []verdicts.Note {
	if u := unfinishedProgress(info, h); u != nil {
		return []verdicts.Note{newNote(verdicts.CodeUnfinished, u.String())}
	}
	if info.Outcome != runs.Broken {
		return nil
	}
	if info.BrokenInvariant != "" {
		return []verdicts.Note{newNote(verdicts.CodeRunFailed, "the run ended at the broken invariant")}
	}
	reason := info.Error // keep only its first part, since an excerpt from a log may follow
	if end := strings.IndexAny(reason, ";\n"); end > 0 {
		reason = reason[:end]
	}
	return []verdicts.Note{newNote(verdicts.CodeRunFailed, "the run failed: "+reason)}
}

// EndedEarly reports whether a run has failed, or was interrupted or killed before its planned end.
func EndedEarly(info *runs.Info) bool {
	_, wasStopped := plannedTimeIfStopped(info)
	return wasStopped || info.Outcome == runs.Broken
}

// plannedTimeIfStopped returns the planned length of a run that was interrupted or killed. A run whose stored outcome
// is still Running was killed. The runs that "stalemate watch" writes have no planned length, so they never count.
func plannedTimeIfStopped(info *runs.Info) (planned time.Duration, wasStopped bool) {
	planned, err := time.ParseDuration(info.Settings["time"])
	return planned, err == nil && (info.Outcome == runs.Interrupted || info.Outcome == runs.Running)
}

// unfinishedProgress returns how far an interrupted or killed run got, and nil for any other run.
func unfinishedProgress(info *runs.Info, h *histories.History) *verdicts.Unfinished {
	planned, wasStopped := plannedTimeIfStopped(info)
	if !wasStopped {
		return nil
	}
	var ran time.Duration
	if n := len(h.Operations); n > 0 { // measure up to the start of the last operation
		began := cmp.Or(info.LoadBegan, time.Duration(h.Operations[0].Call))
		ran = max(0, min(planned, time.Duration(h.Operations[n-1].Call)-began))
	} else if h.Instances() != nil {
		// A test of a leader election has no operations. All its events are in h.Faults.
		ran = min(planned, time.Duration(h.Faults[len(h.Faults)-1].Time))
	}
	return &verdicts.Unfinished{Killed: info.Outcome == runs.Running, RanMS: float64(ran.Milliseconds()), PlannedMS: float64(planned.Milliseconds())}
}

// guardsOffWarnings returns a warning if the run had guards switched off. A guard is a protection
// in one of our models of Kafka, which users can disable to see what it prevents.
func guardsOffWarnings(info *runs.Info) []verdicts.Note {
	off := info.GuardsOff
	switch len(off) {
	case 0:
		return nil
	case 1:
		return []verdicts.Note{newNote(verdicts.CodeGuardsOff, "the guard "+off[0]+" was switched off")}
	}
	return []verdicts.Note{newNote(verdicts.CodeGuardsOff, "the guards "+english.List(off)+" were switched off")}
}

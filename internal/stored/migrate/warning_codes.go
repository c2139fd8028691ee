package migrate

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The first releases stored warnings without codes. This file gives them their codes, and is the only code that acts on
// the wording of a warning.

// wording is one way in which a release worded a warning. A * in it stands for any text.
type wording struct {
	text string
	code histories.Code
}

// doubts and warnings have the wordings of b33a7ff, 148db75 and 49b386f. They do not follow later
// changes of a text, since later releases store the codes.
var doubts = []wording{
	{"the run failed: *", "run-failed"},
	{"the system had not settled before the final reads", "unsettled"},
	{"no node answered the final reads", "no-final-answer"},
	{"writes never resumed: *", "never-resumed"},
	{"the schedule was not carried out in full: *", "schedule-unplayed"},
	{"no fault took effect: *", "no-fault"},
	{"no fault was injected, *", "no-fault"},
	{"the run was stopped before its first fault*", "no-fault"},
	{"* answered none of the final reads over the path *", "no-final-answer"},
	{"* did not restart after *", "not-restarted"},
}

var warnings = []wording{
	{"the text ends before the *", "cut-off"},
	{"the last event is cut off*", "cut-off"},
	{"the compressed file is cut off*", "cut-off"},
	{"there is no closing line*", "cut-off"},
	{"the last line has no line end*", "cut-off"},
	{"the closing line *", "miscounted"},
	{"no event names a process*", "no-process"},
	{"every value looks like [key value]*", "looks-keyed"},
	{"time runs backwards *", "time-backwards"},
	{"a process goes on after an unknown outcome *", "process-reused"},
	{"an ok has another value than what was invoked *", "other-answer"},
	{"a process reports info with nothing invoked *", "stray-info"},

	{"some * are not shown: internal error*", "internal-error"},
	{"staleness not measured *", "staleness-not-measured"},
	{"the bound on staleness is not decided: *", "bound-undecided"},
	{"the history * no write, *", "no-write"},
	{"no two operations overlapped in time*", "no-overlap"},
	{"the model * does not check versions", "versions-unused"},
	{"the versions in steps are not checked*", "versions-unused"},
	{"the model * has no Start*", "initial-unused"},
	{"values were read that were never written*", "try-initial"},
	{"if every key held 0 at first*", "try-initial"},
	{"to see which elements were lost *", "try-model"},
	{"only the order in which elements were dequeued is wrong*", "try-model"},
	{"without final reads, *", "no-final-reads"},
	{"a final read missed a write; *", "maybe-lost"},
	{"the first lost write is that of *", "rolled-back"},
	{"lost writes count as failed: *", "lost-as-failed"},
	{"the system's own log cannot be read; *", "last-lists"},

	{"the client returned versions, *", "versions-unused"},
	{"a leader counts from when a client was first told of it*", "leaders-as-seen"},
	{"what the system committed is not known, *", "leaders-as-seen"},
	{"the run ended before its history was complete; *", "recovered"},
	{"the causes of anomalies are *", "causes-unchecked"},
	{"alarm of stalemate watch: *", "alarm"},
	{"the fault * was never injected: *", "fault-missed"},
	{"the rate of * was not reached*", "rate-missed"},
	{"the run was stopped after *", "stopped-early"},
	{"the leader never changed under *", "leader-unchanged"},
	{"none of the last * writes succeeded, *", "no-recovery-seen"},
	{"the verdict is about a topic with *", "system-remark"},
	{"* operations were not sent, *", "unsent"},
	{"* could not be removed: *", "leftovers"},
	{"* returned the value of a write of unknown outcome, *", "late-write"},
	{"*; the real lags and numbers of versions may be higher", "order-open"},
	{"*; each lag and number of versions is the least it can have been", "order-open"},
}

// notesOf returns a note for each of some warnings. It is taken from notes if one of them has the
// warning's text. Otherwise the code follows from the wording.
func notesOf(texts []string, notes []histories.Note) (all []histories.Note) {
	for _, text := range texts {
		if i := slices.IndexFunc(notes, func(n histories.Note) bool { return n.Text == text }); i >= 0 {
			all = append(all, notes[i])
		} else {
			all = append(all, histories.Note{Code: codeOf(text), Text: text})
		}
	}
	return all
}

// wasDoubt reports whether a warning with this code kept a run of those releases from passing.
func wasDoubt(code histories.Code) bool {
	return slices.ContainsFunc(doubts, func(w wording) bool { return w.code == code })
}

func codeOf(text string) histories.Code {
	code := verdicts.CodeOther
	for _, w := range slices.Concat(doubts, warnings) {
		switch {
		case !w.matches(text):
		case w.text[0] != '*':
			return w.code
		case code == verdicts.CodeOther: // unless a wording with a fixed beginning quotes it
			code = w.code
		}
	}
	return code
}

func (w wording) matches(text string) bool {
	parts := strings.Split(w.text, "*")
	rest, ok := strings.CutPrefix(text, parts[0])
	if len(parts) == 1 {
		return ok && rest == ""
	}
	for _, part := range parts[1 : len(parts)-1] {
		if ok {
			_, rest, ok = strings.Cut(rest, part)
		}
	}
	return ok && strings.HasSuffix(rest, parts[len(parts)-1])
}

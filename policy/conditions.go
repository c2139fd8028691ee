package policy

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
	"github.com/stalemate-io/stalemate/internal/suggest"
)

// Condition is an entry of fail-on: something that fails a history, whatever was promised or is allowed.
type Condition struct {
	// About is one of Conditions.
	About checker.About
	// System may be Every.
	System string
	// Line of the file.
	Line int
}

// Conditions returns what fail-on takes.
func Conditions() []checker.About {
	return []checker.About{checker.AboutStaleLeader, checker.AboutDivergence, checker.AboutLostWrites, checker.AboutUntested}
}

// ParseCondition returns the one of Conditions with a name.
func ParseCondition(name string) (checker.About, error) {
	if about := checker.About(name); slices.Contains(Conditions(), about) {
		return about, nil
	}
	return "", fmt.Errorf("unknown condition %q; %s", name, suggest.Among(name, Conditions()))
}

// condition is all that differs between the requirements on a whole history. Each check answers Holds only if the
// record would have shown the opposite.
type condition struct {
	// text says what is required, and electionText replaces it for an election. A limit may follow.
	text, electionText string
	// ofData checks the reads and writes of a history, and so does not apply to an election. If it is nil, the condition
	// is about leaders, and Verdict.JudgeLeaders checks it for both.
	ofData func(*checker.Verdict) (_ checker.Answer, why string)
	// concerns reports whether an episode of a store is about the condition.
	concerns func(*checker.Episode, checker.Answer) bool
	// overlapBreaks reports whether an overlap in an election breaks it.
	overlapBreaks func(t checker.Takeover, limit time.Duration) bool
	// logsBreak reports whether a finding in servers' logs breaks it. ofLogs gives the answer if none does. Both are nil if
	// logs say nothing about it.
	logsBreak func(found forensics.Finding, limit time.Duration) bool
	ofLogs    func(*forensics.Report) (_ checker.Answer, why string)
}

var conditions = map[checker.About]condition{
	checker.AboutStaleLeader: {
		text:          "no stale-leader reads",
		electionText:  "no overlap of leaders",
		concerns:      isOfOldLeader,
		overlapBreaks: func(t checker.Takeover, _ time.Duration) bool { return t.Overlapped },
		logsBreak: func(found forensics.Finding, _ time.Duration) bool {
			return found.Kind == forensics.Deposed || found.Kind == forensics.StaleLeader
		},
		ofLogs: leftOpen("these files do not show that a node still led after another had taken over, and they contain no reads that could rule it out"),
	},
	checker.AboutOverlap: {
		text:          "overlap at most ",
		concerns:      isOfOldLeader,
		overlapBreaks: func(t checker.Takeover, limit time.Duration) bool { return exceeds(&t.OverlapMS, limit) },
		logsBreak: func(found forensics.Finding, limit time.Duration) bool {
			return found.DeposedLeader != nil && exceeds(found.DeposedLeader.OverlapMS, limit)
		},
		ofLogs: leftOpen("these files show no longer overlap, but not every overlap leaves a trace in them"),
	},
	checker.AboutOneLeader: {
		text:          "one leader at a time",
		concerns:      func(*checker.Episode, checker.Answer) bool { return true },
		overlapBreaks: func(t checker.Takeover, _ time.Duration) bool { return t.IsUnsafe() },
	},
	checker.AboutUntested: {
		text:         "a test of stale-leader reads",
		electionText: "a living leader replaced",
	},
	checker.AboutDivergence: {
		text:      "no divergence",
		ofData:    nothingDiverges,
		concerns:  isMoreThanLag,
		logsBreak: func(found forensics.Finding, _ time.Duration) bool { return found.Kind.Divergence() },
		ofLogs:    noDivergenceInLogs,
	},
	checker.AboutMetadata: {
		text:   "metadata that agrees",
		ofData: metadataAgrees,
	},
	checker.AboutLostWrites: {
		text:      "no lost writes",
		ofData:    noLostWrites,
		concerns:  isMoreThanLag,
		logsBreak: func(found forensics.Finding, _ time.Duration) bool { return found.Kind == forensics.LostRecords },
		ofLogs:    leftOpen("these files show no loss of committed records, but do not say which writes were acknowledged"),
	},
}

func isOfOldLeader(e *checker.Episode, answer checker.Answer) bool {
	return e.DeposedLeader || (e.Open != nil && answer == checker.Undecided)
}

func isMoreThanLag(e *checker.Episode, _ checker.Answer) bool {
	return e.Diverges() || e.Kind == checker.EpisodeRolledBack
}

func exceeds(ms *float64, limit time.Duration) bool { return ms != nil && *ms > float64(limit)/1e6 }

func leftOpen(why string) func(*forensics.Report) (checker.Answer, string) {
	return func(*forensics.Report) (checker.Answer, string) { return checker.Undecided, why }
}

// measureCondition answers a finding about one of the conditions.
func (f *Finding) measureCondition(byWork bool) {
	switch c := conditions[f.About]; {
	case c.ofData != nil:
		f.conclude(c.ofData(f.Verdict))
	case f.Verdict.Election != nil:
		f.measureElection(byWork)
	case f.About == checker.AboutUntested && missedTrouble(f.Verdict) != "":
		f.conclude(checker.Violated, missedTrouble(f.Verdict))
	default:
		f.Answer, f.Why, f.Assumes = f.Verdict.JudgeLeaders(f.About, f.Limit)
	}
	f.heedDoubts()
}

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

// conditionRules is all that differs between the requirements on a whole history. Each check answers Holds only if the
// record would have shown the opposite.
type conditionRules struct {
	// text says what is required, and electionText replaces it for an election. A limit may follow.
	text, electionText string
	// checkData checks the reads and writes of a history, and so does not apply to an election. If it is nil, the condition
	// is about leaders, and Verdict.JudgeLeaders checks it for both.
	checkData func(*checker.Verdict) (_ checker.Answer, why string)
	// concernsEpisode reports whether an episode of a store is about the condition.
	concernsEpisode func(*checker.Episode, checker.Answer) bool
	// isBrokenByOverlap reports whether an overlap in an election breaks it.
	isBrokenByOverlap func(t checker.Takeover, limit time.Duration) bool
	// isBrokenByLogFinding reports whether a finding in servers' logs breaks it. ofLogs gives the answer if none does. Both are nil if
	// logs say nothing about it.
	isBrokenByLogFinding func(found forensics.Finding, limit time.Duration) bool
	defaultForLogs       func(*forensics.Report) (_ checker.Answer, why string)
}

var conditions = map[checker.About]conditionRules{
	checker.AboutStaleLeader: {
		text:              "no stale-leader reads",
		electionText:      "no overlap of leaders",
		concernsEpisode:   involvesDeposedLeader,
		isBrokenByOverlap: func(t checker.Takeover, _ time.Duration) bool { return t.Overlapped },
		isBrokenByLogFinding: func(found forensics.Finding, _ time.Duration) bool {
			return found.Kind == forensics.Deposed || found.Kind == forensics.StaleLeader
		},
		defaultForLogs: undecidedBecause("these files do not show that a node still led after another had taken over, and they contain no reads that could rule it out"),
	},
	checker.AboutOverlap: {
		text:              "overlap at most ",
		concernsEpisode:   involvesDeposedLeader,
		isBrokenByOverlap: func(t checker.Takeover, limit time.Duration) bool { return exceeds(&t.OverlapMS, limit) },
		isBrokenByLogFinding: func(found forensics.Finding, limit time.Duration) bool {
			return found.DeposedLeader != nil && exceeds(found.DeposedLeader.OverlapMS, limit)
		},
		defaultForLogs: undecidedBecause("these files show no longer overlap, but not every overlap leaves a trace in them"),
	},
	checker.AboutOneLeader: {
		text:              "one leader at a time",
		concernsEpisode:   func(*checker.Episode, checker.Answer) bool { return true },
		isBrokenByOverlap: func(t checker.Takeover, _ time.Duration) bool { return t.IsUnsafe() },
	},
	checker.AboutUntested: {
		text:         "a test of stale-leader reads",
		electionText: "a living leader replaced",
	},
	checker.AboutDivergence: {
		text:                 "no divergence",
		checkData:            checkNoDivergence,
		concernsEpisode:      isMoreThanLag,
		isBrokenByLogFinding: func(found forensics.Finding, _ time.Duration) bool { return found.Kind.Divergence() },
		defaultForLogs:       noDivergenceInLogs,
	},
	checker.AboutMetadata: {
		text:      "metadata that agrees",
		checkData: checkMetadataAgrees,
	},
	checker.AboutLostWrites: {
		text:                 "no lost writes",
		checkData:            checkNoLostWrites,
		concernsEpisode:      isMoreThanLag,
		isBrokenByLogFinding: func(found forensics.Finding, _ time.Duration) bool { return found.Kind == forensics.LostRecords },
		defaultForLogs:       undecidedBecause("these files show no loss of committed records, but do not say which writes were acknowledged"),
	},
}

func involvesDeposedLeader(e *checker.Episode, answer checker.Answer) bool {
	return e.DeposedLeader || (e.Open != nil && answer == checker.Undecided)
}

func isMoreThanLag(e *checker.Episode, _ checker.Answer) bool {
	return e.Diverges() || e.Kind == checker.EpisodeRolledBack
}

func exceeds(ms *float64, limit time.Duration) bool { return ms != nil && *ms > float64(limit)/1e6 }

func undecidedBecause(why string) func(*forensics.Report) (checker.Answer, string) {
	return func(*forensics.Report) (checker.Answer, string) { return checker.Undecided, why }
}

// checkCondition answers a finding about one of the conditions.
func (f *Finding) checkCondition(byWork bool) {
	switch c := conditions[f.About]; {
	case c.checkData != nil:
		f.setAnswer(c.checkData(f.Verdict))
	case f.Verdict.Election != nil:
		f.checkElection(byWork)
	case f.About == checker.AboutUntested && missedTrouble(f.Verdict) != "":
		f.setAnswer(checker.Violated, missedTrouble(f.Verdict))
	default:
		f.Answer, f.Why, f.Assumes = f.Verdict.JudgeLeaders(f.About, f.Limit)
	}
	f.downgradeIfRunInDoubt()
}

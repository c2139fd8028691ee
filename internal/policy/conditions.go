package policy

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file defines the conditions: requirements on a whole history that are not consistency
// levels, such as "no lost writes". Users select most of them with fail-on. A condition can be
// checked on three kinds of input: the reads and writes of a store, a test of an application's
// leader election, and servers' log files. The table conditions has the rules for all three.
//
// A deposed leader is a node that still acts as the leader after another has taken over. An overlap
// is the time in which both act. A Finding is one requirement together with its answer.

// Condition is one entry under fail-on in a policy. It fails a history regardless of what the
// system promised and of what the policy allows.
type Condition struct {
	// About is one of Conditions.
	About verdicts.About
	// System is the system that the entry applies to, or Every.
	System string
	// Line is the entry's line in the policy file.
	Line int
}

// Conditions returns the values that fail-on accepts.
func Conditions() []verdicts.About {
	return []verdicts.About{verdicts.AboutStaleLeader, verdicts.AboutDivergence, verdicts.AboutLostWrites, verdicts.AboutUntested}
}

// ParseCondition returns the element of Conditions with the given name.
func ParseCondition(name string) (verdicts.About, error) {
	if about := verdicts.About(name); slices.Contains(Conditions(), about) {
		return about, nil
	}
	return "", fmt.Errorf("unknown condition %q; %s", name, suggest.Among(name, Conditions()))
}

// conditionRules says how one condition is described and checked. A check answers Holds only if the
// input would have shown a violation, had there been one. Otherwise it answers Undecided.
type conditionRules struct {
	// text describes the requirement, and may be followed by a limit. electionText, if set,
	// replaces it for an election.
	text, electionText string
	// checkData checks a condition about reads and writes, which therefore does not apply to an
	// election. It is nil for a condition about leaders, which Verdict.JudgeLeaders checks.
	checkData func(*verdicts.Verdict) (_ verdicts.Answer, why string)
	// concernsEpisode reports whether an episode (a period in which a node returned wrong values)
	// is relevant to the condition, given the condition's answer. Reports use it to choose what to
	// show.
	concernsEpisode func(*verdicts.Episode, verdicts.Answer) bool
	// isBrokenByOverlap reports whether a change of leader in an election violates the condition.
	isBrokenByOverlap func(t verdicts.Takeover, limit time.Duration) bool
	// isBrokenByLogFinding reports whether something found in servers' logs violates the condition.
	// defaultForLogs gives the answer if nothing does. Both are nil if logs cannot show the
	// condition.
	isBrokenByLogFinding func(found forensics.Finding, limit time.Duration) bool
	defaultForLogs       func(*forensics.Report) (_ verdicts.Answer, why string)
}

// conditions has the rules for each value of Conditions. It also has four requirements that are
// checked in the same way, but selected otherwise: the limit on overlaps, and the defaults of one
// leader at a time, of metadata that agrees, and of lag that ends.
var conditions = map[verdicts.About]conditionRules{
	verdicts.AboutStaleLeader: {
		text:              "no stale-leader reads",
		electionText:      "no overlap of leaders",
		concernsEpisode:   involvesDeposedLeader,
		isBrokenByOverlap: func(t verdicts.Takeover, _ time.Duration) bool { return t.Overlapped },
		isBrokenByLogFinding: func(found forensics.Finding, _ time.Duration) bool {
			return found.Kind == forensics.Deposed || found.Kind == forensics.StaleLeader
		},
		defaultForLogs: undecidedBecause("these files do not show that a node still led after another had taken over, and they contain no reads that could rule it out"),
	},
	verdicts.AboutOverlap: {
		text:              "overlap at most ",
		concernsEpisode:   involvesDeposedLeader,
		isBrokenByOverlap: func(t verdicts.Takeover, limit time.Duration) bool { return exceeds(&t.OverlapMS, limit) },
		isBrokenByLogFinding: func(found forensics.Finding, limit time.Duration) bool {
			return found.DeposedLeader != nil && exceeds(found.DeposedLeader.OverlapMS, limit)
		},
		defaultForLogs: undecidedBecause("these files show no longer overlap, but not every overlap leaves a trace in them"),
	},
	verdicts.AboutOneLeader: {
		text:              "one leader at a time",
		concernsEpisode:   func(*verdicts.Episode, verdicts.Answer) bool { return true },
		isBrokenByOverlap: func(t verdicts.Takeover, _ time.Duration) bool { return t.IsUnsafe() },
	},
	verdicts.AboutUntested: {
		text:         "a test of stale-leader reads",
		electionText: "a living leader replaced",
	},
	verdicts.AboutDivergence: {
		text:                 "no divergence",
		checkData:            checkNoDivergence,
		concernsEpisode:      isMoreThanLag,
		isBrokenByLogFinding: func(found forensics.Finding, _ time.Duration) bool { return found.Kind.Divergence() },
		defaultForLogs:       noDivergenceInLogs,
	},
	verdicts.AboutMetadata: {
		text:      "metadata that agrees",
		checkData: checkMetadataAgrees,
	},
	verdicts.AboutLastingLag: {
		text:      "lag that ends",
		checkData: checkLagEnds,
	},
	verdicts.AboutLostWrites: {
		text:                 "no lost writes",
		checkData:            checkNoLostWrites,
		concernsEpisode:      isMoreThanLag,
		isBrokenByLogFinding: func(found forensics.Finding, _ time.Duration) bool { return found.Kind == forensics.LostRecords },
		defaultForLogs:       undecidedBecause("these files show no loss of committed records, but do not say which writes were acknowledged"),
	},
}

// involvesDeposedLeader reports whether an episode's node was a deposed leader. If the answer is
// undecided, it also accepts an episode in which that question is open.
func involvesDeposedLeader(e *verdicts.Episode, answer verdicts.Answer) bool {
	return e.DeposedLeader || (e.Open != nil && answer == verdicts.Undecided)
}

// isMoreThanLag reports whether an episode shows a divergence or a rolled-back write, and not just
// old values.
func isMoreThanLag(e *verdicts.Episode, _ verdicts.Answer) bool {
	return e.Diverges() || e.Kind == verdicts.EpisodeRolledBack
}

// exceeds reports whether a duration in milliseconds is known and longer than limit.
func exceeds(ms *float64, limit time.Duration) bool {
	return ms != nil && *ms > float64(limit)/float64(time.Millisecond)
}

// undecidedBecause returns a defaultForLogs function for a condition that logs can violate but
// never prove.
func undecidedBecause(why string) func(*forensics.Report) (verdicts.Answer, string) {
	return func(*forensics.Report) (verdicts.Answer, string) { return verdicts.Undecided, why }
}

// checkCondition checks the condition f.About on f.Verdict, and stores the answer in f. If byWork is
// set, an overlap in an election counts only for the time in which both leaders did work.
func (f *Finding) checkCondition(byWork bool) {
	switch c := conditions[f.About]; {
	case c.checkData != nil:
		f.setAnswer(c.checkData(f.Verdict))
	case f.Verdict.Election != nil:
		f.checkElection(byWork)
	case f.About == verdicts.AboutUntested && missedTrouble(f.Verdict) != "":
		// The run was meant to produce a certain failure scenario, and did not.
		f.setAnswer(verdicts.Violated, missedTrouble(f.Verdict))
	default:
		f.Answer, f.Why, f.Assumes = f.Verdict.JudgeLeaders(f.About, f.Limit)
	}
}

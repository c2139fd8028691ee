package verdicts

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the result for one read path, which is a way to read, such as a local or a quorum read. Each path is
// checked separately, since a system may promise a different consistency level for each.

// Together is the key in HistoryResult.Paths of the result for the reads of several paths as one history.
const Together = "together"

// PathName returns the key of a path in HistoryResult.Paths. That is "unnamed" for the reads without a path.
func PathName(path string) string {
	return cmp.Or(path, "unnamed")
}

// PathResult is the result for the reads of one read path, which is a way to read, such as a local or a quorum read. A
// result of the same form sums up all paths of a history.
type PathResult struct {
	// Class sums up in one word what the clients saw. With several read paths, it is the worst of them.
	Class Class `json:"verdict"`
	// Reason explains the verdict in one sentence.
	Reason string `json:"reason,omitempty"`
	// ReasonBesidesLoss is set if Reason begins with the count of lost writes, and is the rest of it.
	ReasonBesidesLoss string `json:"reason_besides_loss,omitempty"`
	Promise           Level  `json:"promise"` // The level that the history was required to keep.
	// Kept says whether the promise held for what the clients saw. For a whole history, it never says Holds in JSON unless
	// the final answer does too. In Go, HistoryResult.Answer also considers the system's own log and all doubts.
	Kept          Answer           `json:"holds"`
	Levels        map[Level]Answer `json:"levels"`         // The answer for every level that was checked.
	StrongestHeld []Level          `json:"strongest_held"` // The strongest levels that hold.
	WeakestBroken []Level          `json:"weakest_broken"` // The weakest levels that are violated.
	// OnlyExpected is a level that users expect of this path, although its system does not promise it. In Go, the checks add none.
	OnlyExpected Level `json:"only_expected,omitempty"`
	// Model is the sequential specification that was checked.
	Model string `json:"model"`
	// ReadPaths names the paths whose reads this result judges as one history. It is left out if the reads have no
	// paths, and for a single path that is listed under its own name in Paths.
	ReadPaths []string `json:"read_paths,omitempty"`
	// Operations counts the operations that happened or may have happened. Reads counts the reads among
	// them that returned, and Unknown the writes of unknown outcome.
	Operations int `json:"operations"`
	Reads      int `json:"reads"`
	Unknown    int `json:"unknown"`
	Staleness
	// Lost counts acknowledged writes that are lost. It is nil if that cannot be known, and for a single path.
	Lost *Lost `json:"lost,omitempty"`
	// LostAtLeast is set if more writes may be lost than Lost counts.
	LostAtLeast bool `json:"lost_at_least,omitempty"`
	// Engine is what decided linearizability. It is empty if nothing did, as in an election. ConfirmedBy is what
	// confirmed every witness of a violation.
	Engine      Engine `json:"engine"`
	ConfirmedBy Engine `json:"confirmed_by,omitempty"`
	// Anomalies shows a few of each kind; AnomalyCounts says how many there are.
	Anomalies     []Anomaly    `json:"anomalies"`
	AnomalyCounts map[Kind]int `json:"anomaly_counts,omitempty"`
	// MayHide is set if the anomalies that were found may hide other kinds. In Go, see checker.Options.Allowed.
	MayHide bool `json:"may_hide,omitempty"`
	// Notes has the warnings, each with its code.
	Notes []Note `json:"notes,omitempty"`
	// UndecidedCode is the code for Reason, if the checks left the promise undecided for a particular reason.
	UndecidedCode Code `json:"undecided_code,omitempty"`
	// Advice says what to do about the broken promises of a known system, the most serious first.
	// In Go, the checks add none.
	Advice []string `json:"advice,omitempty"`
}

// SummarizeLevels sets StrongestHeld and WeakestBroken from Levels.
func (v *PathResult) SummarizeLevels() {
	v.StrongestHeld, v.WeakestBroken = boundaryLevels(v.Levels)
}

// boundaryLevels returns the two boundaries of what a history satisfied: the strongest levels that
// hold (none stronger holds) and the weakest that are broken (none weaker is broken).
func boundaryLevels(answers map[Level]Answer) (strongest, weakest []Level) {
	strongest, weakest = []Level{}, []Level{}
	all := Levels()
	if isOfTransactions := answers[StrictSerializable] != ""; isOfTransactions {
		// For transactions, linearizable means the same as strict serializable, and sequential the same
		// as strong session serializable. Name each only once, by the latter name.
		all = slices.DeleteFunc(all, func(l Level) bool { return l == Linearizable || l == Sequential })
	}
	for _, l := range all {
		isStrongerAndHolds := func(m Level) bool { return m != l && answers[m] == Holds && m.Implies(l) }
		isWeakerAndBroken := func(m Level) bool { return m != l && answers[m] == Violated && l.Implies(m) }
		if answers[l] == Holds && !slices.ContainsFunc(all, isStrongerAndHolds) {
			strongest = append(strongest, l)
		}
		if answers[l] == Violated && !slices.ContainsFunc(all, isWeakerAndBroken) {
			weakest = append(weakest, l)
		}
	}
	return strongest, weakest
}

// Warn adds a warning.
func (v *PathResult) Warn(code Code, text string) {
	// Clip before appending, because the result of a path may share the slice with the result for all reads.
	v.Notes = append(slices.Clip(v.Notes), Note{Code: code, Text: text})
}

// Warnings returns the texts of the warnings. The result is never nil.
func (v *PathResult) Warnings() []string { return append([]string{}, histories.Texts(v.Notes)...) }

// Unwarn removes the warnings with a code, such as a hint that the caller knows to be wrong.
func (v *PathResult) Unwarn(code Code) {
	v.Notes = slices.DeleteFunc(slices.Clone(v.Notes), func(n Note) bool { return n.Code == code })
}

// Warns reports whether v has a warning with this code. The warnings of single paths do not count for the
// result for all reads.
func (v *PathResult) Warns(code Code) bool {
	return slices.ContainsFunc(v.Notes, func(n Note) bool { return n.Code == code })
}

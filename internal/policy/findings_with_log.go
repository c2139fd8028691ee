package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Some systems keep a log of their own, which reveals the outcomes that clients never learned. Requirements are then
// checked twice: on what the clients saw, and on the history as completed by that log. Each check gives Findings, which
// are requirements with their answers. This file merges the two lists.

// mergeLogFindings merges the findings on what clients saw with the findings that also use the
// system's log. The result has at most one finding for each requirement. Neither source may hide a
// violation that the other shows. The result reuses the memory of fromClients.
func mergeLogFindings(fromClients, fromLog []Finding) []Finding {
	merged := slices.DeleteFunc(fromClients, func(f Finding) bool { return isSettledByLog(f, fromLog) })
	for _, f := range fromLog {
		f.Why = byLogPrefix + f.Why
		f.byLog = true
		// If the clients have no finding on this requirement, add only a violation. Otherwise keep
		// whichever finding says more.
		i := indexOfRequirement(merged, f)
		if i < 0 && f.Answer == verdicts.Violated {
			merged = append(merged, f)
		} else if i >= 0 && logSaysMore(&f, &merged[i]) {
			merged[i] = f
		}
	}
	return merged
}

// indexOfRequirement returns the index of the finding on the same requirement as f, or -1. A requirement is identified by
// its text and by where it comes from.
func indexOfRequirement(all []Finding, f Finding) int {
	return slices.IndexFunc(all, func(g Finding) bool { return g.Asked == f.Asked && g.From == f.From })
}

// isSettledByLog reports whether a limit on staleness is undecided for the clients, and kept with the log. The log then
// has no finding for it, because checkOwnLimit gives none for a limit that is kept.
func isSettledByLog(ofClients Finding, fromLog []Finding) bool {
	isLimit := ofClients.Level == "" // a set of reads has only levels and limits
	return isLimit && ofClients.Answer == verdicts.Undecided && indexOfRequirement(fromLog, ofClients) < 0
}

// logSaysMore reports whether the finding that uses the system's log should replace the clients'
// finding on the same requirement.
func logSaysMore(fromLog, fromClients *Finding) bool {
	showsNewViolation := fromLog.Counts() == verdicts.Violated && fromClients.Counts() != verdicts.Violated
	settlesUndecided := fromLog.Counts() == verdicts.Holds && fromClients.Answer == verdicts.Undecided
	// Suppose that the clients saw nothing wrong, and the log shows an anomaly that the policy
	// allows. Both findings count as Holds, but the report must still mention the anomaly. If the
	// clients' finding is excused too, the log adds nothing.
	bothExcused := fromClients.Excused != "" && fromLog.Excused != ""
	addsAnomalies := len(fromLog.Kinds) > 0 && fromClients.Counts() == verdicts.Holds && !bothExcused
	return showsNewViolation || settlesUndecided || addsAnomalies
}

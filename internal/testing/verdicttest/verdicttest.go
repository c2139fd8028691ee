// Package verdicttest makes verdicts for tests that need one without a check.
package verdicttest

import "github.com/stalemate-io/stalemate/internal/verdicts"

// OfReads returns the verdict on a history that has only the result for its reads.
func OfReads(result verdicts.PathResult) *verdicts.Verdict {
	return OfHistory(verdicts.HistoryResult{PathResult: result})
}

// OfHistory returns a verdict that has only the result of a history.
func OfHistory(result verdicts.HistoryResult) *verdicts.Verdict {
	return &verdicts.Verdict{HistoryResult: result}
}

package verdicts

// Some systems keep a log of the writes that they committed, such as the transaction log of ZooKeeper. That log can show
// whether a write that timed out took effect, which the clients cannot know. This file has the result of using it.

// WithLog is the result of checking the history a second time, with the outcomes from the system's own log. The log may
// be wrong, so it never replaces what the clients saw, and a violation in either result counts. If the first result is
// undecided, this one decides. In Go, HistoryResult.Answer combines the two.
type WithLog struct {
	// Complete reports whether the log reached past the end of the history.
	Complete bool `json:"complete"`
	// Writes is the number of writes in the log. The other three count the history's writes of unknown outcome: Happened
	// those that are in the log, Never those that are not, and Open those for which the log does not decide.
	Writes   int `json:"writes"`
	Happened int `json:"happened"`
	Never    int `json:"never"`
	Open     int `json:"open"`
	// Class is the class of the history if the log is trusted, and Reason explains it.
	Class  Class  `json:"verdict"`
	Reason string `json:"reason,omitempty"`
	// Kept says whether the promise holds if the log is trusted. It is also violated if log and clients contradict each other.
	Kept Answer `json:"holds"`
	// Anomalies shows a few contradictions of each kind; AnomalyCounts has their total
	// numbers.
	Anomalies     []Anomaly    `json:"anomalies"`
	AnomalyCounts map[Kind]int `json:"anomaly_counts,omitempty"`
	// Judgement is the whole result for the history as completed by the log. It is nil if the
	// log revealed no outcome, so that the result stays the same.
	Judgement *HistoryResult `json:"judgement,omitempty"`
}

// CompletedByLog returns the result for the history in which the system's own log has resolved
// unknown outcomes. It returns v itself if there is no log, or if the log resolved nothing.
func (v *HistoryResult) CompletedByLog() *HistoryResult {
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		return v.WithLog.Judgement
	}
	return v
}

// Answer reports whether the promise held, and whether that can be trusted. It does not hold in a history with a doubt,
// or with a promise for a path on which no read succeeded.
func (v *HistoryResult) Answer() Answer {
	switch {
	case v.DoubtsViolations():
		return Undecided
	case v.IsInDoubt(), len(v.Facts.UntestedPromises) > 0:
		return Worse(v.keptWithLog(), Undecided)
	}
	return v.keptWithLog()
}

// keptWithLog reports whether the promise held. A violation counts whether it was found with or without the system's own
// log. A promise that is undecided without the log may be decided with it.
func (v *HistoryResult) keptWithLog() Answer {
	switch {
	case v.WithLog == nil || v.Kept == Violated:
		return v.Kept
	case v.WithLog.Kept == Violated || v.Kept == Undecided:
		return v.WithLog.Kept
	}
	return v.Kept
}

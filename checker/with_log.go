package checker

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/histories"
)

// WithLog is what the system's own log adds to a verdict. The log may be wrong, so it
// never replaces what the clients saw: both are reported, and Verdict.Answer uses the
// worse.
type WithLog struct {
	// Complete reports whether the log reached past the end of the history.
	Complete bool `json:"complete"`
	// Writes is the number of writes in the log. Of the history's writes of unknown
	// outcome, Happened are in it and Never are not; for Open ones it does not decide.
	Writes   int `json:"writes"`
	Happened int `json:"happened"`
	Never    int `json:"never"`
	Open     int `json:"open"`
	// Verdict is the class of the history if the log is trusted, and Reason explains it;
	// Kept is also violated if log and clients contradict each other.
	Verdict Class  `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Kept    Answer `json:"holds"`
	// Anomalies shows a few contradictions of each kind; AnomalyCounts has their total
	// numbers.
	Anomalies     []Anomaly    `json:"anomalies"`
	AnomalyCounts map[Kind]int `json:"anomaly_counts,omitempty"`
	// Judgement is the whole verdict on the history as completed by the log; nil if the
	// log revealed no outcome, so that the verdict stays the same.
	Judgement *Verdict `json:"judgement,omitempty"`
	// Holds is a copy of Kept.
	//
	// Deprecated: Use Kept.
	Holds Answer `json:"-"`
}

// CheckWithLog is like CheckContext, but judges the history a second time with the
// outcomes found in the system's own log, by the rules in docs/reference/histories.md. The verdict
// returned is the one without the log; its WithLog holds the other. For both, reads are
// judged by the writes that were not lost. The log may be nil.
func CheckWithLog(ctx context.Context, h *histories.History, log *histories.Log, o Options) (*Verdict, error) {
	if log == nil {
		return CheckContext(ctx, h, o)
	}
	ctx, cancel := o.withTimeLimit(ctx)
	defer cancel()
	h = WithInferredTerms(h, o).Fork() // so that all steps share its labels
	return checkWithLog(ctx, h, log, o, newCheckState(h))
}

// checkWithLog does the work of CheckWithLog. h is a fork of the caller's history, and ctx has the
// time limit.
func checkWithLog(ctx context.Context, h *histories.History, log *histories.Log, o Options, state checkState) (*Verdict, error) {
	state.hasLog = true
	state.losses.ByLog = true
	v, err := checkSeen(ctx, h, o, state)
	if err != nil {
		return nil, err
	}
	log = withKeyTypesOf(h, log)
	r := resolve(h, log)
	if lost, acknowledged := findLost(h, log); log.Complete && acknowledged > 0 {
		for _, i := range lost {
			state.lostInvocations = append(state.lostInvocations, h.Operations[i].Invoked)
		}
		if len(lost) > 0 {
			if v, err = besidesLost(ctx, v, h, lost, o, state); err != nil {
				return nil, err
			}
			r.lose(lost)
			state.losses.Writes = lost
		}
		v.concludeLoss(Lost{len(lost), acknowledged})
	}
	v.WithLog = &WithLog{
		Complete: log.Complete, Writes: len(log.Writes), Happened: r.Happened, Never: r.Never, Open: r.Open,
		Anomalies: []Anomaly{},
	}
	if r.changed() {
		j, err := checkSeen(ctx, r.History, o, state)
		switch {
		case errors.Is(err, ErrNothingChecked): // every write was lost, or never happened
		case err != nil:
			return nil, err
		default:
			v.WithLog.Judgement = j
		}
	}
	v.WithLog.contradict(h, r)
	v.concludeLog()
	v.reviewWholeHistory(ctx, h, log, o, state)
	v.setHolds()
	return v, nil
}

// besidesLost judges what clients read using only the writes that were not lost, each
// path separately: lost writes contradict everything after them, and would make every
// path look divergent. The result is never better than seen, the verdict with them.
func besidesLost(ctx context.Context, seen *Verdict, h *histories.History, lost []int32, o Options, state checkState) (*Verdict, error) {
	v, err := checkSeen(ctx, without(h, lost), o, state)
	if errors.Is(err, ErrNothingChecked) {
		return seen, nil
	}
	if err != nil {
		return nil, err
	}
	if len(v.Paths) == 0 {
		path := *v
		path.Episodes, path.MoreEpisodes, path.Leaders = nil, 0, nil
		v.ReadPaths = nil
		v.Paths, v.Anomalies, v.AnomalyCounts = map[string]*Verdict{onlyPath(h): &path}, []Anomaly{}, map[Kind]int{}
	}
	v.Warn(CodeLostAsFailed, "lost writes count as failed: a read that returned one returned a value that was never committed")
	v.concludeBesidesLost(seen)
	return v, nil
}

// onlyPath returns the name of the path of a history that has just one.
func onlyPath(h *histories.History) string {
	for _, path := range h.Paths {
		if path != "" {
			return path
		}
	}
	return "all"
}

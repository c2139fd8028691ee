package checker

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// WithLog is the result of checking the history a second time, with the outcomes from the system's own log. The log may
// be wrong, so it never replaces what the clients saw, and a violation in either result counts. If the first result is
// undecided, this one decides. In Go, Verdict.Answer combines the two.
type WithLog struct {
	// Complete reports whether the log reached past the end of the history.
	Complete bool `json:"complete"`
	// Writes is the number of writes in the log. Of the history's writes of unknown
	// outcome, Happened are in it and Never are not; for Open ones it does not decide.
	Writes   int `json:"writes"`
	Happened int `json:"happened"`
	Never    int `json:"never"`
	Open     int `json:"open"`
	// Verdict is the class of the history if the log is trusted, and Reason explains it.
	Verdict Class  `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	// Kept says whether the promise holds if the log is trusted. It is also violated if log and clients contradict each other.
	Kept Answer `json:"holds"`
	// Anomalies shows a few contradictions of each kind; AnomalyCounts has their total
	// numbers.
	Anomalies     []Anomaly    `json:"anomalies"`
	AnomalyCounts map[Kind]int `json:"anomaly_counts,omitempty"`
	// Judgement is the whole verdict on the history as completed by the log. It is nil if the
	// log revealed no outcome, so that the verdict stays the same.
	Judgement *Verdict `json:"judgement,omitempty"`
	// Holds is a copy of Kept.
	//
	// Deprecated: Use Kept.
	Holds Answer `json:"-"`
}

// CheckWithLog is like CheckContext, but judges the history a second time with the
// outcomes found in the system's own log, which never changes an outcome that a client knows. The verdict
// returned is the one without the log; its WithLog holds the other. For both, reads are
// judged by the writes that were not lost. The log may be nil.
func CheckWithLog(ctx context.Context, h *histories.History, log *histories.Log, o Options) (*Verdict, error) {
	if log == nil {
		return CheckContext(ctx, h, o)
	}
	return checkInSteps(ctx, h, log, o)
}

// checkAgainstLog adds what the system's own log shows to seen, the verdict on what the clients saw. It also returns
// the acknowledged writes that the log lacks, as indexes into History.Operations.
func checkAgainstLog(ctx context.Context, seen *Verdict, h *histories.History, log *histories.Log, o Options, state prepare.State) (v *Verdict, lost []int32, err error) {
	v = seen
	r := ownlog.Resolve(h, log)
	if lacking, acknowledged := ownlog.FindLost(h, log); log.Complete && acknowledged > 0 {
		lost = lacking
		for _, i := range lost {
			state.LostInvocations = append(state.LostInvocations, h.Operations[i].Invoked)
		}
		if len(lost) > 0 {
			if v, err = besidesLost(ctx, seen, h, lost, o, state); err != nil {
				return nil, nil, err
			}
			v.Operations = seen.Operations // the lost writes were checked too
			r.Lose(lost)
		}
		v.concludeLoss(Lost{len(lost), acknowledged})
	}
	contradictions, counts := r.Contradictions(h)
	v.WithLog = &WithLog{
		Complete: log.Complete, Writes: len(log.Writes), Happened: r.Happened, Never: r.Never, Open: r.Open,
		Anomalies: append([]Anomaly{}, xslices.ConvertAll(contradictions, anomalyOf)...), AnomalyCounts: countsOf(counts),
	}
	if r.Changed() {
		j, err := checkSeen(ctx, r.History, o, state)
		switch {
		case errors.Is(err, ErrNothingChecked): // every write was lost, or never happened
		case err != nil:
			return nil, nil, err
		default:
			v.WithLog.Judgement = j
		}
	}
	v.concludeLog()
	return v, lost, nil
}

// besidesLost judges what clients read using only the writes that were not lost, each
// path separately: lost writes contradict everything after them, and would make every
// path look divergent. The result is never better than seen, the verdict with them.
func besidesLost(ctx context.Context, seen *Verdict, h *histories.History, lost []int32, o Options, state prepare.State) (*Verdict, error) {
	v, err := checkSeen(ctx, recorded.Without(h, lost), o, state)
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
	// A deposed leader's read stays stale if the write that it missed was lost afterwards.
	v.omittedEpisodes = slices.Concat(v.omittedEpisodes, seen.Episodes, seen.omittedEpisodes)
	v.concludeBesidesLost(seen)
	return v, nil
}

// onlyPath returns the name of the path of a history that has just one.
func onlyPath(h *histories.History) string {
	name := cmp.Or(h.Paths...)
	return cmp.Or(name, "all")
}

// LastLists returns a substitute for the log of a system whose log cannot be read: the
// lists that all nodes returned at the end of a history of transactions that append to
// lists. Nothing overwrites an element, so an appended element that is in none of them is
// lost.
//
// Elements about which these lists say nothing are in the log as uncertain: some node did
// not return their list, or they may have been appended after it did. LastLists returns nil
// if the history does not record when the system had settled, or if no list was returned by
// every node after that.
func LastLists(h *histories.History) *histories.Log { return ownlog.LastLists(h) }

package checker

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// CheckWithLog is like Check, but judges the history a second time with the
// outcomes found in the system's own log, which never changes an outcome that a client knows. The verdict
// returned is the one without the log; its WithLog holds the other. For both, reads are
// judged by the writes that were not lost. The log may be nil. Take the result from the
// method Answer, since the field Kept considers neither the log nor any doubt.
func CheckWithLog(ctx context.Context, h *histories.History, log *histories.Log, o Options) (*Verdict, error) {
	if log == nil {
		return checkWithoutLog(ctx, h, o)
	}
	return checkUsable(ctx, h, log, o)
}

// checkAgainstLog adds what the system's own log shows to seen, the verdict on what the clients saw. It also returns
// the acknowledged writes that the log lacks, as indexes into History.Operations.
func checkAgainstLog(ctx context.Context, seen *draft, h *histories.History, log *histories.Log, o Options, state prepare.State) (v *draft, lost []int32, err error) {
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
		v.SetLost(verdicts.Lost{Writes: len(lost), Acknowledged: acknowledged})
	}
	contradictions, counts := r.Contradictions(h)
	v.WithLog = &verdicts.WithLog{
		Complete: log.Complete, Writes: len(log.Writes), Happened: r.Happened, Never: r.Never, Open: r.Open,
		Anomalies: append([]Anomaly{}, contradictions...), AnomalyCounts: counts,
	}
	if r.Changed() {
		j, _, err := checkSeen(ctx, r.History, o, state)
		switch {
		case errors.Is(err, ErrNothingChecked): // every write was lost, or never happened
		case err != nil:
			return nil, nil, err
		default:
			v.setLogged(j)
		}
	}
	v.concludeLog()
	return v, lost, nil
}

// besidesLost judges what clients read using only the writes that were not lost, each
// path separately: lost writes contradict everything after them, and would make every
// path look divergent. The result is never better than seen, the verdict with them.
func besidesLost(ctx context.Context, seen *draft, h *histories.History, lost []int32, o Options, state prepare.State) (*draft, error) {
	v, _, err := checkSeen(ctx, recorded.Without(h, lost), o, state)
	if errors.Is(err, ErrNothingChecked) {
		return seen, nil
	}
	if err != nil {
		return nil, err
	}
	if len(v.paths) == 0 {
		v.setPaths(map[string]*draft{onlyPath(h): newDraft(v.PathResult)})
		v.ReadPaths = nil
		v.Anomalies = []Anomaly{}
		v.AnomalyCounts = map[Kind]int{}
	}
	v.Warn(verdicts.CodeLostAsFailed, "lost writes count as failed: a read that returned one returned a value that was never committed")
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

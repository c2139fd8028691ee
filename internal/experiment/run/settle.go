package run

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A final read that is stale makes a history divergent. But after a short wait a node may only be slow,
// or still waiting for an election. So the nodes get overtime if Settle is less than the system's
// default. If they agree then, the final reads are fresh, and the run is undecided since it did not settle in
// time. A node that is stuck is still stale.
const (
	maxOvertime          = 10 * time.Second
	overtimePollInterval = 50 * time.Millisecond
)

// awaitAgreement waits until the final reads may begin, and reports whether the nodes agreed within Settle.
func (r *activeRun) awaitAgreement(ctx context.Context, w load.Work) (inTime bool, _ error) {
	r.watch.printProgress("waiting until all nodes agree, for at most %s", r.Settle)
	began := time.Now()
	difference := w.Settle(ctx)
	if difference == nil || ctx.Err() != nil {
		return difference == nil, nil
	}
	r.watch.printProgress("%v", difference)
	overtime := min(maxOvertime, r.Site.System.Describe().Usual.Settle-r.Settle)
	if overtime <= 0 {
		return false, nil
	}
	r.watch.printProgress("waiting for at most %s more, to tell a slow node from a stuck one", overtime)
	if !settlesWithin(ctx, w, overtime) {
		return false, nil
	}
	text := fmt.Sprintf("the nodes agreed only after %s, and not within %s", timetext.Length(time.Since(began)), r.Settle)
	text = runs.WithAdvice(text, r.run.Info.AdviseRaising(runs.FlagSettle))
	return false, folder.Warn(r.run, folder.Notes(verdicts.CodeSettledLate, text))
}

func settlesWithin(ctx context.Context, w load.Work, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for w.Settle(ctx) != nil {
		if ctx.Err() != nil {
			return false
		}
		time.Sleep(overtimePollInterval)
	}
	return true
}

package experiment

import (
	"errors"
	"io/fs"
	"os"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/serverlog"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
)

// addQuotes adds the lines of the servers' logs that explain a run's worst finding.
func addQuotes(run *runs.Run, v *checker.Verdict) {
	focus, ok := worstFocus(v)
	if !ok {
		return
	}
	quotes, err := serverlog.In(os.DirFS(run.Dir), run.Dir).Quotes([]serverlog.Focus{focus})
	switch {
	case err == nil:
		v.Quotes = quotes[0]
	case !errors.Is(err, fs.ErrNotExist):
		v.Warn(checker.CodeCausesUnchecked, "no line of the servers' logs is quoted: "+err.Error())
	}
}

// worstFocus returns the worst episode of a deposed leader, else the worst episode. If a promise was
// broken without one, as by a lost write, it returns the proof.
func worstFocus(v *checker.Verdict) (serverlog.Focus, bool) {
	episodes := reports.Episodes(v)
	for _, e := range episodes {
		if e.DeposedLeader {
			return serverlog.FocusOn(e)
		}
	}
	if len(episodes) > 0 {
		return serverlog.FocusOn(episodes[0])
	}
	if v.Answer() != checker.Violated || len(v.Anomalies) == 0 {
		return serverlog.Focus{}, false
	}
	return serverlog.FocusOnProof(v.Anomalies[0])
}

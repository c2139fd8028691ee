package run

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xerrors"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/nemesis"
)

// notRestarted returns the nodes that did not come back after a fault. broken is the error of the
// nemesis, and died is the error of the cluster. It returns nil unless these nodes explain both.
func notRestarted(broken, died error) (found []runs.NotRestarted) {
	var restarts []*nemesis.RestartError
	for _, err := range xerrors.Unjoin(broken) {
		failed, ok := errors.AsType[*nemesis.RestartError](err)
		if !ok {
			return nil
		}
		restarts = append(restarts, failed)
	}
	// If two faults waited for one node, the later one started the process that ended.
	slices.SortStableFunc(restarts, func(a, b *nemesis.RestartError) int { return cmp.Compare(a.Waited, b.Waited) })
	var silent []runs.NotRestarted
	for _, failed := range restarts {
		for _, node := range failed.Nodes {
			silent = append(silent, runs.NotRestarted{Node: node, Fault: failed.Fault, Why: fmt.Sprintf("it did not serve within %v; --restart-within allows more", failed.Waited.Round(time.Second))})
		}
	}
	if died == nil {
		return silent
	}
	for _, err := range xerrors.Unjoin(died) {
		dead, ok := errors.AsType[*local.DiedError](err)
		i := slices.IndexFunc(silent, func(n runs.NotRestarted) bool { return ok && n.Node == dead.Node })
		if i < 0 || errors.Is(err, local.ErrPortTaken) {
			return nil
		}
		silent[i].Why = fmt.Sprintf("it ended by itself (%s)", exitOf(dead))
		silent[i].Ended = true
		found = append(found, silent[i])
	}
	return found
}

func exitOf(dead *local.DiedError) string {
	return cmp.Or(dead.Exit, errors.New("exit status 0")).Error()
}

// crashedNodes returns the nodes that an error says have ended by themselves, each once. A port that was
// taken is no doing of its node.
func crashedNodes(err error, down []runs.NotRestarted) (all []runs.Crash) {
	for _, dead := range diedErrors(err) {
		if errors.Is(dead, local.ErrPortTaken) || slices.ContainsFunc(all, func(c runs.Crash) bool { return c.Node == dead.Node }) {
			continue
		}
		c := runs.Crash{Node: dead.Node, Exit: exitOf(dead), Line: dead.Line}
		c.Fault = xslices.Find(down, func(n runs.NotRestarted) bool { return n.Node == dead.Node }).Fault
		all = append(all, c)
	}
	return all
}

// diedErrors returns every DiedError that err wraps.
func diedErrors(err error) (all []*local.DiedError) {
	for _, part := range xerrors.Unjoin(err) {
		if dead, ok := part.(*local.DiedError); ok {
			all = append(all, dead)
		} else {
			all = append(all, diedErrors(errors.Unwrap(part))...)
		}
	}
	return all
}

// oneLog is an error that shows the log of a dead node once, however many parts of a run met it.
type oneLog struct{ error }

func (e oneLog) Unwrap() error { return e.error }

func (e oneLog) Error() string {
	text := e.error.Error()
	for _, err := range xerrors.Unjoin(e.error) {
		dead, ok := errors.AsType[*local.DiedError](err)
		if !ok {
			continue
		}
		if before, after, found := strings.Cut(text, dead.Error()); found {
			after = strings.ReplaceAll(after, "\n"+dead.Error(), "")
			text = before + dead.Error() + strings.ReplaceAll(after, dead.Error(), "node "+dead.Node+" ended by itself")
		}
	}
	return text
}

package runcheck

import (
	"context"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// BuiltIn is what a check needs to know about the systems that come with stalemate.
type BuiltIn struct {
	Systems func() []systems.System
	// CompleteHistory writes the history of a run that ended before it did so itself, and reports whether
	// that was needed.
	CompleteHistory func(context.Context, *runs.Run) (bool, error)
	// ExplainAnomalies gives anomalies the causes that the traces of the run's nodes show.
	ExplainAnomalies func(context.Context, *runs.Run, *checker.Verdict) error
	// CauseOfDivergence returns such a cause without its details, or "" if it cannot make nodes diverge.
	CauseOfDivergence func(*checker.Anomaly) string
	// HasFixedWriters reports whether the experiment file of a run names the nodes that get writes.
	HasFixedWriters func(*runs.Run) bool
}

// builtIn knows no system until Register is called.
var builtIn = BuiltIn{
	Systems:           func() []systems.System { return nil },
	CompleteHistory:   func(context.Context, *runs.Run) (bool, error) { return false, nil },
	ExplainAnomalies:  func(context.Context, *runs.Run, *checker.Verdict) error { return nil },
	CauseOfDivergence: func(*checker.Anomaly) string { return "" },
	HasFixedWriters:   func(*runs.Run) bool { return false },
}

// Register is called when package experiment is initialized, as a driver registers with database/sql. A
// program without that package cannot run these systems. If it checks one of their runs, the verdict lacks
// their advice.
func Register(b BuiltIn) { builtIn = b }

// Systems returns every built-in system, each with its default settings.
func Systems() []systems.System { return builtIn.Systems() }

// Named returns the built-in system with a name, or nil if there is none.
func Named(name string) systems.System {
	for _, s := range Systems() {
		if s.Describe().Name == name {
			return s
		}
	}
	return nil
}

// CauseOfDivergence is that of BuiltIn.
func CauseOfDivergence(a *checker.Anomaly) string { return builtIn.CauseOfDivergence(a) }

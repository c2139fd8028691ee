package runcheck

import (
	"context"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// BuiltInPaths has the read paths of each system that comes with stalemate. Answers depend on them, so they
// are known whatever a program imports. A test in package experiment compares them with the systems.
var BuiltInPaths = map[string][]string{
	"zookeeper":   {"get", "sync", "write", "check", "watch"},
	"postgres":    {"primary", "standby", "any"},
	"etcd":        {"linearizable", "serializable", "any", "watch", "events"},
	"redis":       {"master", "replica", "any"},
	"nats":        {"get", "leader", "watch"},
	"push":        {"broker", "leader", "fetch"},
	"kraft":       {"broker", "leader", "quorum", "fetch"},
	"kafka-zk":    {"broker", "role", "fetch", "poll"},
	"kafka-kraft": {"broker", "role", "fetch", "poll"},
	"kafka":       {"poll", "broker", "role", "fetch"},
}

func isBuiltIn(system string) bool { return BuiltInPaths[system] != nil }

func recorderOf(info *runs.Info) checker.Recorder {
	switch {
	case info.Deployment == string(systems.InProcess):
		return checker.RecorderOfGoTest
	case isBuiltIn(info.System):
		return checker.RecorderOfBuiltInSystem
	}
	return checker.RecorderOfExperimentFile
}

// BuiltIn is what only the code of those systems can do: give advice and causes, and read the disks of nodes.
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

// Named returns the built-in system with a name, or nil if there is none.
func Named(name string) systems.System {
	for _, s := range builtIn.Systems() {
		if s.Describe().Name == name {
			return s
		}
	}
	return nil
}

// CauseOfDivergence is that of BuiltIn.
func CauseOfDivergence(a *checker.Anomaly) string { return builtIn.CauseOfDivergence(a) }

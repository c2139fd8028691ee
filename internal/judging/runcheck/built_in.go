package runcheck

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file gives the package access to the systems that come with stalemate, such as ZooKeeper and
// Kafka, without importing them. Importing them would link their client libraries into every
// program that only checks histories. Instead, package experiment registers them at startup.

// BuiltInPaths lists the read paths (ways to read) of each built-in system. It is a fixed table,
// and not registered, because results depend on it and must be the same whatever a program imports.
// A test in package experiment compares it with the systems.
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

// recorderOf returns what kind of code recorded a run's history.
func recorderOf(info *runs.Info) verdicts.Recorder {
	switch {
	case info.Deployment == string(systems.InProcess):
		return verdicts.RecorderOfGoTest
	case isBuiltIn(info.System):
		return verdicts.RecorderOfBuiltInSystem
	}
	return verdicts.RecorderOfExperimentFile
}

// BuiltIn has the functions that need the code of the built-in systems.
type BuiltIn struct {
	Systems func() []systems.System
	// CompleteHistory writes the history of a run that ended before it could do so, using the
	// nodes' disks. It reports whether that was needed.
	CompleteHistory func(context.Context, *runs.Run) (bool, error)
	// ExplainAnomalies sets the cause of each anomaly that the traces of the run's nodes explain.
	ExplainAnomalies func(context.Context, *runs.Run, *verdicts.Verdict) error
	// CauseOfDivergence returns an anomaly's cause without its details, or "" if that cause cannot
	// make nodes diverge.
	CauseOfDivergence func(*verdicts.Anomaly) string
	// HasFixedWriters reports whether the experiment file of a run names the nodes that get writes.
	HasFixedWriters func(*runs.Run) bool
}

// builtIn does nothing and knows no system until Register is called.
var builtIn = BuiltIn{
	Systems:           func() []systems.System { return nil },
	CompleteHistory:   func(context.Context, *runs.Run) (bool, error) { return false, nil },
	ExplainAnomalies:  func(context.Context, *runs.Run, *verdicts.Verdict) error { return nil },
	CauseOfDivergence: func(*verdicts.Anomaly) string { return "" },
	HasFixedWriters:   func(*runs.Run) bool { return false },
}

// Register is called when package experiment is initialized, as a driver registers with
// database/sql. A program without that package can still check a stored run of a built-in system,
// but the verdict then lacks the system's advice and the causes of anomalies. Nor can such a program
// recover the history of a run that was killed before it wrote one.
func Register(b BuiltIn) { builtIn = b }

// Named returns the built-in system with the given name, or nil if there is none.
func Named(name string) systems.System {
	return xslices.Find(builtIn.Systems(), func(s systems.System) bool { return s.Describe().Name == name })
}

// CauseOfDivergence calls the registered BuiltIn.CauseOfDivergence.
func CauseOfDivergence(a *verdicts.Anomaly) string { return builtIn.CauseOfDivergence(a) }

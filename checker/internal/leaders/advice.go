package leaders

// Missing is what a history lacks to decide whether an operation was a deposed leader's.
type Missing = string

// checker.OpenRead explains the exported values. The others only select a remedy.
const (
	MissingRole      Missing = "role"
	MissingTakeover  Missing = "takeover"
	MissingEpoch     Missing = "epoch"
	MissingLeader    Missing = "leader"
	MissingShard     Missing = "shard"
	MissingNode      Missing = "node"
	MissingWrite     Missing = "write"
	MissingStaleness Missing = "staleness"

	missingTimes Missing = "times"
	missingNames Missing = "names"
)

// Recorder says who recorded a history, and so what the user can do to get a better one.
type Recorder string

// Package checker explains these.
const (
	UsersRecorder  Recorder = ""
	ExperimentFile Recorder = "experiment-file"
	GoTest         Recorder = "go-test"
	BuiltInSystem  Recorder = "built-in"
)

// Each remedy names earliest together with its event. A poller's events without it would pass for exact.
const (
	recordResignations = "record when nodes resign (the event resigns, with the field earliest for when the node last said that it leads)"
	recordLeaders      = "record every leader, also the first (the event leads, with the field earliest for when it may have taken over), " +
		"and list the nodes in the event members"
	// A resignation that is recorded while its node is dead does not count.
	afterRestart      = ", once the restarted node says that it follows"
	declareLeaderOnly = "read on a path that only leaders serve, and list it in the event leader-only"
)

var remediesForRecorders = map[Missing]string{
	MissingRole:      recordResignations,
	MissingTakeover:  recordLeaders,
	MissingLeader:    recordLeaders,
	MissingEpoch:     "record the epoch of each leader",
	MissingShard:     "give each operation the field shard",
	MissingNode:      "give each operation the field node",
	MissingWrite:     "let clients write after each takeover",
	MissingStaleness: "test registers, and write each value only once",
	missingTimes:     "give each event the field time",
	missingNames:     "give each operation the field node, spelt as in the event leads; also " + recordResignations,
}

// Remedy says how to get what is missing.
func Remedy(missing Missing, recorder Recorder) string {
	switch {
	case recorder == UsersRecorder:
		return remediesForRecorders[missing]
	case missing == MissingStaleness:
		return "test the workload register"
	case missing == MissingWrite:
		return "run for longer, so that a write succeeds after each takeover"
	case recorder == ExperimentFile:
		return "let each node tell its own role with role in the experiment file (role: client ${key} if keys have leaders), " +
			"and list the paths that only leaders serve under leader-only"
	case recorder == GoTest:
		return "let each node tell its own role with the function Leads, or read on a path that followers refuse"
	}
	// The run has asked all that the nodes can tell.
	return "run again with a fault that cuts the leader off, so that it can be asked for its role while it is replaced"
}

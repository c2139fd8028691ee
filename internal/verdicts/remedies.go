package verdicts

// A history may not show whether an operation was served by a deposed leader, which is a node that still acts as leader
// after another has taken over. This file says what the user can do about that. The advice depends on what is missing, and
// on who recorded the history: users can add events to their own recorder, but can only configure one of ours.

// Missing is what a history lacks to decide whether an operation was a deposed leader's.
type Missing = string

// What a history may lack. MissingCompared appears only in LeaderBasis.Unmeasured. MissingTimes and MissingNames never
// appear in a verdict, and only select a remedy.
const (
	MissingRole      Missing = "role"      // whether the node still took itself for the leader
	MissingTakeover  Missing = "takeover"  // when the successor took over
	MissingEpoch     Missing = "epoch"     // which of two leaders was elected last
	MissingLeader    Missing = "leader"    // a whole term of some leader
	MissingShard     Missing = "shard"     // which leader's data the operation used
	MissingNode      Missing = "node"      // to which node the operation was sent
	MissingWrite     Missing = "write"     // a write under a later leader, to measure from
	MissingStaleness Missing = "staleness" // whether the read was stale

	MissingCompared Missing = "compared" // the value that a declined compare-and-set found
	MissingTimes    Missing = "times"    // the times of events
	MissingNames    Missing = "names"    // names of nodes that match between operations and events
)

// Recorder says who recorded a history, and so what the user can do to get a better one.
type Recorder string

const (
	RecorderOfUser           Recorder = ""                // a program of the user's own
	RecorderOfExperimentFile Recorder = "experiment-file" // a run of an experiment file
	RecorderOfGoTest         Recorder = "go-test"         // a run from a Go test
	RecorderOfBuiltInSystem  Recorder = "built-in"        // a run of a built-in system, such as ZooKeeper
)

// The remedies about the events "leads" and "resigns" also ask for their field "earliest". A recorder that polls notices a
// change of role late. Without that field, the time of the poll would be taken for the exact time of the change.
const (
	RemedyRecordResignations = "record when nodes resign (the event resigns, with the field earliest for when the node last said that it leads)"
	RemedyRecordLeaders      = "record every leader, also the first (the event leads, with the field earliest for when it may have taken over), " +
		"and list the nodes in the event members"
	// RemedyAfterRestart is added for a killed node, since a resignation does not count while the node is
	// dead.
	RemedyAfterRestart      = ", once the restarted node says that it follows"
	RemedyDeclareLeaderOnly = "read on a path that only leaders serve, and list it in the event leader-only"
)

// remediesForRecorders has the advice for users who write their own recorder.
var remediesForRecorders = map[Missing]string{
	MissingRole:      RemedyRecordResignations,
	MissingTakeover:  RemedyRecordLeaders,
	MissingLeader:    RemedyRecordLeaders,
	MissingEpoch:     "record the epoch of each leader",
	MissingShard:     "give each operation the field shard",
	MissingNode:      "give each operation the field node",
	MissingWrite:     "let clients write after each takeover",
	MissingStaleness: "test registers, and write each value only once",
	MissingCompared:  "record the value that a declined compare-and-set found, as a read",
	MissingTimes:     "give each event the field time",
	MissingNames:     "give each operation the field node, spelt as in the event leads; also " + RemedyRecordResignations,
}

// Remedy returns a clause that tells the user how to get what is missing into the history.
//
// Users with their own recorder can add exactly what is missing. In a run, stalemate records the history. Unknown staleness
// or a missing write then takes another workload or a longer run, whatever the kind of run. For anything else, the advice
// is to let the run learn the roles of the nodes.
func Remedy(missing Missing, recorder Recorder) string {
	switch {
	case recorder == RecorderOfUser:
		return remediesForRecorders[missing]
	case missing == MissingStaleness:
		return "test the workload register"
	case missing == MissingWrite:
		return "run for longer, so that a write succeeds after each takeover"
	case recorder == RecorderOfExperimentFile:
		return "let each node tell its own role with role in the experiment file (role: client ${key} if keys have leaders), " +
			"and list the paths that only leaders serve under leader-only"
	case recorder == RecorderOfGoTest:
		return "let each node tell its own role with the function Leads, or read on a path that followers refuse"
	}
	// A built-in system already records all that its nodes can tell, so only another run can help.
	return "run again with a fault that cuts the leader off, so that it can be asked for its role while it is replaced"
}

package systems

// Signs are regular expressions for the lines in which servers log what they do, by the name of
// the event. Runs count these events, and faults can wait for them.
type Signs map[string]string

// The events that servers log, each at the server that is named here.
const (
	Snapshot         = "snapshot"          // it writes its state to disk
	SnapshotTransfer = "snapshot-transfer" // it receives the state of another
	Truncation       = "truncation"        // it drops the end of its log, which the leader lacks
	Compaction       = "compaction"        // it drops the beginning of its log
	CatchUp          = "catch-up"          // it has found a leader, and asks for what it missed
)

// Phrases are regular expressions for the lines that a report quotes about a deposed leader. If one has
// a group, that captures the partition which is led. Each should begin with a literal, which is fast to
// search for: they are tried on every line during a run.
type Phrases struct {
	// StepDown is logged by a leader that gives up its role, and TakeOver by one that gets it.
	StepDown, TakeOver []string
	// Probes are logged only because stalemate polls the servers, and its clients connect again. They are
	// never quoted, and their repeats are folded.
	Probes []string
}

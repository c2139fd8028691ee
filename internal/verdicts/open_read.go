package verdicts

// A deposed leader is a node that still acts as leader after another node has taken over. A stale read at a former
// leader does not prove that, since the node may have stepped down and answered as a lagging follower. With the types in
// this file, a verdict says how it told the two apart, or why it could not.

// Evidence is what shows that a deposed leader still acted as leader when it served a read.
type Evidence string

// The kinds of evidence.
const (
	// EvidenceClaimed means that the node claimed to lead after the read, or resigned only after
	// it.
	EvidenceClaimed Evidence = "claimed"
	// EvidenceLeaderOnly means that the node served something that only leaders serve, then or
	// afterwards.
	EvidenceLeaderOnly Evidence = "leader-only"
	// EvidenceCutOff means that the node was cut off while it led, and has served requests ever since.
	// It counts only on a read path on which no follower is seen to answer.
	EvidenceCutOff Evidence = "cut-off"
	// EvidencePaused means that the node had been paused since it led.
	EvidencePaused Evidence = "paused"
)

// OpenRead is an operation that a deposed leader may have served. The history neither proves that
// nor rules it out.
type OpenRead struct {
	Node string `json:"node,omitempty"` // The node that served the operation.
	Path string `json:"path,omitempty"` // The read path over which it was served.
	// Event is the position at which the operation returned, and AtMS is the time.
	Event int      `json:"event"`
	AtMS  *float64 `json:"at_ms,omitempty"`
	// OverlapMS is the longest overlap of two leaders that the operation would imply. AtMS and
	// OverlapMS are absent if the history has no times.
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	// Missing names what the history would have to show to decide the question:
	//
	//	"role"        the node's role
	//	"takeover"    the time of the takeover
	//	"epoch"       an epoch
	//	"leader"      a whole term of some leader
	//	"write"       a write under a later leader
	//	"shard"       the shard of the read
	//	"node"        the node that served the read
	//	"staleness"   whether the read was stale
	//	"compared"    the value that a declined compare-and-set found
	Missing string `json:"missing"`
	// Why says in a clause what is missing, and Remedy says what to do about it.
	Why    string `json:"why"`
	Remedy string `json:"remedy"`
	// IsWrite is set if the operation is a write. A write matters only for overlaps, not for stale
	// reads.
	IsWrite bool `json:"is_write,omitempty"`
}

package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
)

// Evidence is what shows that a deposed leader still acted as leader when it served a read.
type Evidence string

// The kinds of evidence.
const (
	// EvidenceClaimed is a node that said so afterwards, or resigned only afterwards.
	EvidenceClaimed = Evidence(leaders.Claimed)
	// EvidenceLeaderOnly is a node that served, then or afterwards, something that only leaders serve.
	EvidenceLeaderOnly = Evidence(leaders.LeaderOnly)
	// EvidenceCutOff is a node that was cut off since it led and never stopped serving, on a path on which no follower
	// is seen to answer.
	EvidenceCutOff = Evidence(leaders.CutOff)
	// EvidencePaused is a node that was paused since it led.
	EvidencePaused = Evidence(leaders.Paused)
)

// OpenRead is an operation that may have been a deposed leader's. The history neither shows that nor rules it out.
type OpenRead struct {
	Node string `json:"node,omitempty"`
	Path string `json:"path,omitempty"`
	// Event is the position at which it returned, and AtMS the time.
	Event int      `json:"event"`
	AtMS  *float64 `json:"at_ms,omitempty"`
	// OverlapMS is the longest overlap that it would make. Both are absent without times.
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	// Missing is what the history lacks: the node's "role", the time of the "takeover", an "epoch", a whole term of a
	// "leader", a "write" under a later leader, or the read's "shard", "node" or "staleness".
	Missing string `json:"missing"`
	// Why says the same in a clause, and Remedy says what to do.
	Why    string `json:"why"`
	Remedy string `json:"remedy"`
	// IsWrite is set if it is no read. A write counts only for overlaps.
	IsWrite bool `json:"is_write,omitempty"`
}

// addsBlame reports whether an episode says more about deposed leaders than some others do.
func (e *Episode) addsBlame(others []Episode) bool {
	saysAsMuch := func(other Episode) bool { return other.DeposedLeader || (other.Open != nil && !e.DeposedLeader) }
	return (e.DeposedLeader || e.Open != nil) && !slices.ContainsFunc(others, saysAsMuch)
}

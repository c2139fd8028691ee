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
// docs/verdict.md lists its fields.
type OpenRead = leaders.OpenRead

// addsBlame reports whether an episode says more about deposed leaders than some others do.
func (e *Episode) addsBlame(others []Episode) bool {
	saysAsMuch := func(other Episode) bool { return other.DeposedLeader || (other.Open != nil && !e.DeposedLeader) }
	return (e.DeposedLeader || e.Open != nil) && !slices.ContainsFunc(others, saysAsMuch)
}

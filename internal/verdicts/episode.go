package verdicts

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has Episode, which groups the wrong reads of one node, as in "n1 served stale reads from 8 s to 10 s, after
// it was cut off". A path is a way to read, such as a local or a quorum read. episode_story.go puts episodes into words.

// EpisodeKind says why the reads of an episode were wrong.
type EpisodeKind string

// The kinds of episodes.
const (
	// EpisodeDeposedLeader is a leader that still answers after another has taken over.
	EpisodeDeposedLeader EpisodeKind = "deposed-leader"
	// EpisodeContradiction is any other node whose answers no single order explains.
	EpisodeContradiction EpisodeKind = "contradiction"
	// EpisodeRolledBack is a leader that showed writes which its successor never got. The stale
	// reads are at the other nodes, which lack these writes.
	EpisodeRolledBack EpisodeKind = "rolled-back"
	// EpisodeFormerLeader is a broker that names a partition's former leader.
	EpisodeFormerLeader EpisodeKind = "former-leader"
	// EpisodeLag is any other node that is behind.
	EpisodeLag EpisodeKind = "lag"
	// EpisodeTwoLeaders is an instance of an election that still acts as leader while a later
	// leader does too. It has no reads.
	EpisodeTwoLeaders EpisodeKind = "two-leaders"
)

// MaxEpisodes is how many episodes a verdict lists for one path.
const MaxEpisodes = 200

// Episode is a period in which one node served stale or contradictory reads over one path. Episodes
// explain a verdict and never change it.
//
// Node is the node to blame, which is usually the node that served the reads. There are two
// exceptions, in which other nodes may have served them:
//
//   - For EpisodeRolledBack, Node is the leader whose writes the other nodes never got.
//   - After a split brain, Node is the node that was cut off.
type Episode struct {
	Node string      `json:"node"` // The node to blame, which is usually the one that served the reads.
	Path string      `json:"path"` // The read path over which the reads were served.
	Kind EpisodeKind `json:"kind"`
	// DeposedLeader is true if Kind is EpisodeDeposedLeader or EpisodeTwoLeaders.
	DeposedLeader bool `json:"deposed_leader"`
	// ClientCache is true if a cache in the client served the reads. Node then only fed that cache, and may have been up to date.
	ClientCache bool `json:"client_cache,omitempty"`
	// Evidence is set for a deposed leader. It says what shows that the node still acted as leader.
	Evidence Evidence `json:"evidence,omitempty"`
	// Open is set if the history does not show whether the node was a deposed leader. It describes
	// the last read of the episode for which that question is undecided.
	Open *OpenRead `json:"open,omitempty"`
	// Key is the key or partition that a deposed leader had led. It is empty if it had led the cluster.
	Key string `json:"key,omitempty"`
	// KeyName is set if texts have another name for Key, such as "partition 11".
	KeyName string `json:"key_name,omitempty"`
	// StaleReads and ContradictoryReads count the reads that were stale, and those that no single order explains. One may be both.
	StaleReads         int `json:"stale_reads"`
	ContradictoryReads int `json:"contradictory_reads"`
	// FromMS and ToMS are when the first and the last of the reads returned,
	// and StalenessMS how old the oldest answer was. They are absent without times.
	FromMS         *float64 `json:"from_ms,omitempty"`
	ToMS           *float64 `json:"to_ms,omitempty"`
	StalenessMS    *float64 `json:"staleness_ms,omitempty"`
	VersionsBehind int      `json:"versions_behind"` // How many writes the oldest answer missed.
	// AnsweredAfterMS is the longest time from a missed write to the response of a stale read. It
	// is set only if that time is much longer than StalenessMS, as when a read waits at a paused
	// node.
	AnsweredAfterMS *float64 `json:"answered_after_ms,omitempty"`
	// LowerBounds is set if the true staleness may be greater than StalenessMS and VersionsBehind, because
	// the order of some writes is not known.
	LowerBounds bool `json:"lower_bounds,omitempty"`
	// FirstEvent and LastEvent are FromMS and ToMS as positions in the history.
	FirstEvent int `json:"first_event"`
	LastEvent  int `json:"last_event"`
	// Fault is the only fault that can have caused the episode. A fault can be the cause if it hit
	// the node or its leader between the last right answer and the first wrong one. If there are
	// several such faults, Fault is nil, and Candidates lists them.
	Fault *Fault `json:"fault"`
	// Candidates lists the possible causes if there are several. In Go, it is a pointer so that episodes
	// stay comparable. The method Faults is easier to use.
	Candidates *[]Fault `json:"candidates,omitempty"`
	// Successor is the leader that had taken over from a deposed leader. If Takeover has Takeover.NewWasCutOff
	// set, Successor is the rightful leader instead.
	Successor *Term `json:"successor,omitempty"`
	// Takeover is set for EpisodeTwoLeaders, and repeats the election's entry about the two leaders.
	Takeover *Takeover `json:"takeover,omitempty"`
	// Proof is an anomaly that consists of the episode's reads. If Divergence explains what went wrong, it consists
	// of the operations of that story instead. Only these have a proof: the worst episode of each path, the worst
	// deposed leader of each path, and each entry of HistoryResult.OtherDivergences.
	Proof *Anomaly `json:"proof,omitempty"`
	// Divergence is the story of the episode: a step-by-step explanation of how the nodes came to
	// disagree. An episode with contradictory reads has one if its data is of a kind that stories cover. Only the 50 worst
	// episodes and the worst of each path are analysed, unless there was a split brain. The rest have the kind "other".
	Divergence *divergence.Story `json:"divergence,omitempty"`
	// Copies is a table of what each node held meanwhile. Only an episode with a proof has one,
	// and only if that episode is a divergence or is about who leads a partition.
	Copies *divergence.Copies `json:"copies,omitempty"`
	// Steps tell what happened, in the order of time. There are at most five. In Go, it is a pointer so
	// that episodes stay comparable. The method Story is easier to use.
	Steps *[]Step `json:"steps,omitempty"`
	// Text is the steps as one paragraph.
	Text string `json:"text"`
	// Assumes lists the assumptions behind saying that the node was, or was not, a deposed leader.
	Assumes Assumptions `json:"assumes,omitempty"`

	// known has every step that is known, from which Steps were chosen. It is nil in a stored verdict.
	known *words.Story
}

// Diverges reports whether the episode shows more than lag.
func (e *Episode) Diverges() bool { return e.ContradictoryReads > 0 || e.Divergence != nil }

// IsOnlyStory reports whether the episode exists only to carry a story in its field Divergence. Some
// divergences, such as a lost write, belong to no period of wrong reads. HistoryResult.OtherDivergences
// lists each of them as an episode without contradictory reads, whose times refer to a single
// operation.
func (e *Episode) IsOnlyStory() bool { return e.Divergence != nil && e.ContradictoryReads == 0 }

// Faults returns the faults that may have caused the episode, in the order in which they began.
func (e *Episode) Faults() []Fault {
	switch {
	case e.Candidates != nil:
		return *e.Candidates
	case e.Fault != nil:
		return []Fault{*e.Fault}
	}
	return nil
}

// Fault is a fault as a verdict names it.
type Fault struct {
	Name    string   `json:"name"`              // The name of the fault, as in the history.
	Targets []string `json:"targets,omitempty"` // The nodes that it hit.
	// FromMS and ToMS are when the fault began and ended. They are absent if the history has no times, ToMS also if the
	// fault never ended.
	FromMS *float64 `json:"from_ms,omitempty"`
	ToMS   *float64 `json:"to_ms,omitempty"`
}

// Label returns the name of the fault and its targets.
func (f *Fault) Label() string {
	return strings.Join(append([]string{f.Name}, f.Targets...), " ")
}

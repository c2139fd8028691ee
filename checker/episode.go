package checker

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// A failing history may have thousands of wrong reads, too many to list. A read is wrong if it is
// stale (it missed an acknowledged write) or contradictory (no single order of the writes explains
// it). So a verdict lists episodes, such as "n2 served 40 stale reads between 5 s and 8 s".
//
// Package incident groups the wrong reads into values of the type incident.Period. setEpisodes
// converts these to the public type Episode, for one read path (one way to read, such as a local
// read). gatherEpisodes then merges the episodes of all paths into one list.

// EpisodeKind says why the reads of an episode were wrong.
type EpisodeKind string

// The kinds of episodes.
const (
	// EpisodeDeposedLeader is a leader that still answers after another has taken over.
	EpisodeDeposedLeader = EpisodeKind(incident.DeposedLeader)
	// EpisodeContradiction is any other node whose answers no single order explains.
	EpisodeContradiction = EpisodeKind(incident.Contradiction)
	// EpisodeRolledBack is a leader that showed writes which its successor never got. The stale
	// reads are at the other nodes, which lack these writes.
	EpisodeRolledBack = EpisodeKind(incident.RolledBack)
	// EpisodeFormerLeader is a broker that names a partition's former leader.
	EpisodeFormerLeader = EpisodeKind(incident.FormerLeader)
	// EpisodeLag is any other node that is behind.
	EpisodeLag = EpisodeKind(incident.Lag)
	// EpisodeTwoLeaders is an instance of an election that still acts as leader while a later
	// leader does too. It has no reads.
	EpisodeTwoLeaders EpisodeKind = "two-leaders"
)

// Episode is a period in which one node served stale or contradictory reads over one path. Episodes
// explain a verdict and never change it.
//
// Node is the node to blame, which is usually the node that served the reads. There are two
// exceptions, in which other nodes may have served them:
//
//   - For EpisodeRolledBack, Node is the leader whose writes the other nodes never got.
//   - After a split brain, Node is the node that was cut off.
type Episode struct {
	Node string      `json:"node"`
	Path string      `json:"path"`
	Kind EpisodeKind `json:"kind"`
	// DeposedLeader is true if Kind is EpisodeDeposedLeader or EpisodeTwoLeaders.
	DeposedLeader bool `json:"deposed_leader"`
	// Evidence is set for a deposed leader. It says what shows that the node still acted as leader.
	Evidence Evidence `json:"evidence,omitempty"`
	// Open is set if the history does not show whether the node was a deposed leader. It describes
	// the last read of the episode for which that question is undecided.
	Open *OpenRead `json:"open,omitempty"`
	// Key is the key or partition that a deposed leader had led. It is empty if it had led the cluster.
	Key string `json:"key,omitempty"`
	// KeyName is set if texts have another name for Key, such as "partition 11".
	KeyName string `json:"key_name,omitempty"`
	// A read may count both as stale and as contradictory.
	StaleReads         int `json:"stale_reads"`
	ContradictoryReads int `json:"contradictory_reads"`
	// FromMS and ToMS are when the first and the last of the reads returned,
	// and StalenessMS how old the oldest answer was. They are absent without times.
	FromMS         *float64 `json:"from_ms,omitempty"`
	ToMS           *float64 `json:"to_ms,omitempty"`
	StalenessMS    *float64 `json:"staleness_ms,omitempty"`
	VersionsBehind int      `json:"versions_behind"`
	// AnsweredAfterMS is the longest time from a missed write to the response of a stale read. It
	// is set only if that time is much longer than StalenessMS, as when a read waits at a paused
	// node.
	AnsweredAfterMS *float64 `json:"answered_after_ms,omitempty"`
	// LowerBounds is set if the true staleness may be greater than these numbers. See
	// Verdict.LowerBounds.
	LowerBounds bool `json:"lower_bounds,omitempty"`
	// FirstEvent and LastEvent are FromMS and ToMS as positions in the history.
	FirstEvent int `json:"first_event"`
	LastEvent  int `json:"last_event"`
	// Fault is the only fault that can have caused the episode. A fault can be the cause if it hit
	// the node or its leader between the last right answer and the first wrong one. If there are
	// several such faults, Fault is nil, and Candidates lists them.
	Fault *Fault `json:"fault"`
	// Candidates lists the possible causes if there are several. It is a pointer so that episodes
	// stay comparable. The method Faults is easier to use.
	Candidates *[]Fault `json:"candidates,omitempty"`
	// Successor is the leader that had taken over from a deposed leader. If Takeover.NewWasCutOff is
	// set, Successor is the rightful leader instead.
	Successor *Term `json:"successor,omitempty"`
	// Takeover is set for EpisodeTwoLeaders.
	Takeover *Takeover `json:"takeover,omitempty"`
	// Proof is an anomaly that consists of the episode's reads. Only the worst episode of each path
	// has one.
	Proof *Anomaly `json:"proof,omitempty"`
	// Divergence is the story of the episode: a step-by-step explanation of how the nodes came to
	// disagree. Verdicts of earlier releases have none.
	Divergence *divergence.Story `json:"divergence,omitempty"`
	// Copies is a table of what each node held meanwhile. Only the worst episode of a path has one,
	// and only if that episode is a divergence or is about who leads a partition.
	Copies *divergence.Copies `json:"copies,omitempty"`
	// Text describes the episode in a few sentences.
	Text string `json:"text"`
	// Assumes lists the assumptions behind saying that the node was, or was not, a deposed leader.
	Assumes Assumptions `json:"assumes,omitempty"`
}

// Diverges reports whether the episode shows more than lag.
func (e *Episode) Diverges() bool { return e.ContradictoryReads > 0 || e.Divergence != nil }

// IsOnlyStory reports whether the episode exists only to carry a story in its field Divergence. Some
// divergences, such as a lost write, belong to no period of wrong reads. Verdict.OtherDivergences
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

// maxEpisodes is how many episodes a verdict lists for one path.
const maxEpisodes = 200

// cluster returns what package incident needs to describe wrong reads.
func (c *check) cluster() *incident.Cluster {
	return &incident.Cluster{
		History: c.h, Index: c.index(), Faults: c.faults, Timeline: c.timeline, Roles: Model{c.model}.rolesIn(c.h), ValuesAreLeaders: c.model.valuesAreLeaders,
		OfRegisters: c.spec.Model != nil && c.spec.Model.Register, HasVersions: c.versions, KeyNames: c.options.Names.Keys,
	}
}

// setEpisodes sets the episodes of a verdict on one read path. It gets the wrong reads from x.wrong,
// which must not be nil, and the proofs from x.proofOf. A panic only adds a warning, since a bug in
// an explanation must not cost the verdict.
func (c *check) setEpisodes(v *Verdict, x *explainer) {
	failed := safely(func() {
		cluster := c.cluster()
		periods := cluster.Periods(x.wrong())
		v.MoreEpisodes = max(0, len(periods)-maxEpisodes)
		// The conclusion that a node was not a deposed leader may need an assumption, such as "a
		// killed leader comes back as a follower". The verdict must name these assumptions, even for
		// the periods beyond maxEpisodes.
		for _, p := range periods {
			if p.Kind != incident.DeposedLeader {
				v.addClearingAssumptions(p.Assumes)
			}
		}
		for _, p := range periods[len(periods)-v.MoreEpisodes:] {
			if p.Kind == incident.DeposedLeader || p.Open != nil {
				v.omittedEpisodes = append(v.omittedEpisodes, episodeOf(p, incident.Description{}))
			}
		}
		// Periods come worst first, and only the first of each path gets a proof.
		hasProof := map[string]bool{}
		for _, p := range periods[:len(periods)-v.MoreEpisodes] {
			// If staleness was not measured exactly, the true numbers may be higher.
			p.LowerBounds = (v.LowerBounds || !v.Measured) && p.StaleReads > 0
			description := cluster.Describe(p)
			e := episodeOf(p, description)
			e.KeyName = cluster.KeyNames[e.Key]
			if len(p.Contradictory) > 0 {
				// Contradictory reads are a divergence, so the episode needs a story. Start with a
				// placeholder, which divergences.go replaces if it can explain the reads.
				e.Divergence = placeholderStory(c.h, &c.h.Operations[p.Contradictory[0]])
				e.Divergence.Before = description.Before
				e.Divergence.After = description.After
			}
			if !hasProof[p.Path] {
				e.Proof = x.proofOf(p, v)
			}
			hasProof[p.Path] = true
			v.Episodes = append(v.Episodes, e)
		}
	})
	if failed != "" {
		v.reportInternalError("some episodes are not shown: " + failed)
	}
}

// episodeOf converts a period and its description to an Episode, without a proof or a story.
func episodeOf(p *incident.Period, description incident.Description) Episode {
	e := Episode{
		Node: p.Node, Path: p.Path, Kind: EpisodeKind(p.Kind), DeposedLeader: p.Kind == incident.DeposedLeader, Key: p.Key,
		StaleReads: p.StaleReads, ContradictoryReads: p.ContradictoryReads, VersionsBehind: p.VersionsBehind,
		FromMS: p.FromMS, ToMS: p.ToMS, StalenessMS: p.StalenessMS, AnsweredAfterMS: p.AnsweredAfterMS, LowerBounds: p.LowerBounds,
		FirstEvent: p.FirstEvent, LastEvent: p.LastEvent, Text: description.Text, Evidence: Evidence(p.Evidence), Open: (*OpenRead)(p.Open), Assumes: p.Assumes,
	}
	if description.Successor != nil {
		e.Successor = new(newTerm(description.Successor))
	}
	e.setCause(description.Candidates)
	return e
}

// setCause sets Fault if there is one candidate, and Candidates if there are several.
func (e *Episode) setCause(candidates []*recorded.Fault) {
	var faults []Fault
	for _, f := range candidates {
		faults = append(faults, faultOf(&f.FaultSpan))
	}
	if len(faults) == 1 {
		e.Fault = &faults[0]
	} else if len(faults) > 1 {
		e.Candidates = &faults
	}
}

// toIncidentEpisode converts e to the type that package incident sorts and describes. That type has
// no story and no proof.
func (e *Episode) toIncidentEpisode() *incident.Episode {
	return &incident.Episode{
		Node: e.Node, Path: e.Path, Kind: incident.Kind(e.Kind), Key: e.Key, StaleReads: e.StaleReads, ContradictoryReads: e.ContradictoryReads,
		FromMS: e.FromMS, ToMS: e.ToMS, StalenessMS: e.StalenessMS, LowerBounds: e.LowerBounds, FirstEvent: e.FirstEvent, LastEvent: e.LastEvent,
		Open: (*leaders.OpenRead)(e.Open),
	}
}

// describeWorstStaleEpisode returns a clause about the worst episode whose own node served stale
// reads, which excludes EpisodeRolledBack. The clause also counts the stale reads of all other
// episodes. It is "" if there is no such episode.
func describeWorstStaleEpisode(v *Verdict) string {
	i := slices.IndexFunc(v.Episodes, func(e Episode) bool { return e.StaleReads > 0 && e.Kind != EpisodeRolledBack })
	if i < 0 {
		return ""
	}
	e := &v.Episodes[i]
	text := words.Node(e.Node)
	if e.DeposedLeader {
		text += ", a deposed leader,"
	} else if e.Open != nil {
		text += ", which may have been a deposed leader,"
	}
	text += " served " + english.Count(e.StaleReads, "stale read") + " " + e.toIncidentEpisode().When() + e.toIncidentEpisode().Age()
	if more := v.StaleReads - e.StaleReads; more > 0 {
		text += fmt.Sprintf(", and other episodes have %d more", more)
	}
	return text
}

// contradictoryReads returns the reads of registers that lag cannot explain, as indexes into
// History.Operations. These are the last read of each proof that no single order exists, and each
// read that was still stale after the system had settled.
func (j *judgement) contradictoryReads() (reads []int32) {
	if j.order == nil {
		return nil
	}
	for i := range j.order.Flaws {
		reads = append(reads, incident.LastRead(j.h, j.order.Flaws[i].Ops)...)
	}
	for _, s := range j.stuck {
		reads = append(reads, s.Op)
	}
	return reads
}

// gatherEpisodes moves the episodes of all paths up to v, sorts them with the worst first, and sets
// v.Leaders.
//
// v.Paths[Together] is the check of all paths together, which mostly finds the same reads again. So
// an episode of that check is kept only in three cases:
//
//   - No single path has any episode.
//   - The episode has contradictory reads, and no single path has any.
//   - The episode is the best evidence of a deposed leader so far (addsBlame). Either it proves a
//     deposed leader and no other episode does, or it shows a possible one and no other episode shows
//     any.
func gatherEpisodes(h *histories.History, v *Verdict) {
	v.Leaders = clusterTerms(h)
	if v.Episodes == nil {
		v.Episodes = []Episode{}
	}
	var together []Episode
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		p := v.Paths[name]
		if name == Together {
			together = p.Episodes
		} else {
			v.Episodes = append(v.Episodes, p.Episodes...)
			v.MoreEpisodes += p.MoreEpisodes
		}
		v.omittedEpisodes = append(v.omittedEpisodes, p.omittedEpisodes...)
		// Also move up the assumptions under which the path's nodes were cleared of being deposed
		// leaders.
		v.addClearingAssumptions(p.leaderBasis().Cleared)
		p.LeaderBasis = nil
		p.Episodes = nil
		p.omittedEpisodes = nil
		p.MoreEpisodes = 0
	}
	contradicts := func(e Episode) bool { return e.ContradictoryReads > 0 }
	pathsHaveEpisodes := len(v.Episodes) > 0
	pathsHaveContradiction := slices.ContainsFunc(v.Episodes, contradicts)
	for _, e := range together {
		e.Path = Together
		addsContradiction := !pathsHaveContradiction && contradicts(e)
		if !pathsHaveEpisodes || addsContradiction || e.addsBlame(v.Episodes) {
			v.Episodes = append(v.Episodes, e)
		}
	}
	slices.SortStableFunc(v.Episodes, func(a, b Episode) int { return incident.WorseFirst(a.toIncidentEpisode(), b.toIncidentEpisode()) })
}

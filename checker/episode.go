package checker

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/words"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// A failing history may have thousands of wrong reads, too many to list. A read is wrong if it is
// stale (it missed an acknowledged write) or contradictory (no single order of the writes explains
// it). So a verdict lists episodes, such as "n2 served 40 stale reads between 5 s and 8 s".
//
// Package incident groups the wrong reads into values of the type incident.Period, for one read path
// (one way to read, such as a local read). episodeOf converts these to the public type Episode, and
// gatherEpisodes merges the episodes of all paths into one list.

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
	Node string      `json:"node"` // The node to blame, which is usually the one that served the reads.
	Path string      `json:"path"` // The read path over which the reads were served.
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
	// Proof is an anomaly that consists of the episode's reads, or of the operations of its divergence if
	// that is told. Only the worst episode and the worst deposed leader of each path have one, and each entry of
	// Verdict.OtherDivergences.
	Proof *Anomaly `json:"proof,omitempty"`
	// Divergence is the story of the episode: a step-by-step explanation of how the nodes came to
	// disagree. An episode with contradictory reads has one, except in verdicts of earlier releases. Beyond the worst
	// episode of each path, only the first 50 stories get another kind than "other".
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

// Step is one line of an episode's story.
type Step struct {
	// When is the time as a label: "2.5 s", "2.5 s to 3.9 s", "by 2.5 s", or without times "event 12" or "events 11-12".
	When string `json:"when"`
	// AtMS is the first time in When. It is absent if the history has no times.
	AtMS  *float64 `json:"at_ms,omitempty"`
	Event int      `json:"event"` // The position of that time in the history.
	Text  string   `json:"text"`  // What happened, in one sentence.
}

// Story returns the steps of an episode, which may be nil. An episode from a server's log or from an
// earlier release has only a text, which then is the only step, and has no When.
func (e *Episode) Story() []Step {
	switch {
	case e == nil || e.Text == "":
		return nil
	case e.Steps == nil:
		return []Step{{AtMS: e.FromMS, Event: e.FirstEvent, Text: e.Text}}
	}
	return *e.Steps
}

// AddStep adds what a history cannot show, such as an event in a node's trace, to the story of an
// episode. A less important step may give way to it. The step gets the position of a neighbouring step.
// AddStep does nothing if the episode was read from a stored verdict.
func (e *Episode) AddStep(at time.Duration, subject, predicate string) {
	if e.known == nil {
		return
	}
	instant := words.Instant{Time: int64(at)}
	for i, line := range e.known.Lines() {
		if i == 0 || line.At.Time <= instant.Time {
			instant.Position = line.At.Position
		}
	}
	story := *e.known
	story.Steps = slices.Clone(story.Steps)
	if e.Candidates != nil { // the step says more than a guess among several faults
		story.Steps = slices.DeleteFunc(story.Steps, func(step words.Step) bool { return step.Rank == words.Fault })
	}
	story.Steps = append(story.Steps, words.NewStep(words.Behaviour, instant, subject, predicate))
	e.tell(story)
}

// tell sets the steps and the text of an episode.
func (e *Episode) tell(story words.Story) {
	var steps []Step
	var sentences []string
	for _, line := range story.Lines() {
		sentences = append(sentences, line.Sentence)
		steps = append(steps, Step{When: line.When, AtMS: words.KnownMS(line.At.Time), Event: int(line.At.Position), Text: line.Text})
	}
	e.known = &story
	e.Steps = &steps
	e.Text = strings.Join(sentences, " ")
	if e.Divergence != nil {
		told := *e.Divergence
		e.fillSentences(&told, story)
		e.Divergence = &told
	}
}

// fillSentences sets the sentences of a story, for programs that read those and not the steps of its episode.
func (e *Episode) fillSentences(told *divergence.Story, story words.Story) {
	isContext := func(step words.Step) bool { return step.Rank == words.Fault || step.Rank == words.Takeover }
	context := story
	context.Steps = slices.DeleteFunc(slices.Clone(story.Steps), func(step words.Step) bool { return !isContext(step) })
	story.Steps = slices.DeleteFunc(slices.Clone(story.Steps), isContext)
	told.Before = strings.Join(context.Sentences(), " ")
	if told.IsTold() {
		told.Sentences = story.Sentences()
	}
	if e.ContradictoryReads > 0 {
		told.After = "The episode has " + english.Count(e.ContradictoryReads, "contradictory read") + "."
	}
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

// episodeOf converts a period and its description to an Episode, without a proof or a story.
func episodeOf(p *incident.Period, description incident.Description) Episode {
	e := Episode{
		Node: p.Node, Path: p.Path, Kind: EpisodeKind(p.Kind), DeposedLeader: p.Kind == incident.DeposedLeader, Key: p.Key,
		StaleReads: p.StaleReads, ContradictoryReads: p.ContradictoryReads, VersionsBehind: p.VersionsBehind,
		FromMS: p.FromMS, ToMS: p.ToMS, StalenessMS: p.StalenessMS, AnsweredAfterMS: p.AnsweredAfterMS, LowerBounds: p.LowerBounds,
		FirstEvent: p.FirstEvent, LastEvent: p.LastEvent, Evidence: Evidence(p.Evidence), Open: (*OpenRead)(p.Open), Assumes: p.Assumes,
	}
	if description.Successor != nil {
		e.Successor = new(newTerm(description.Successor))
	}
	e.setCause(description.Candidates)
	e.tell(words.Story{Steps: description.Steps})
	return e
}

// setCause sets Fault if there is one candidate, and Candidates if there are several.
func (e *Episode) setCause(candidates []*recorded.Fault) {
	faults := xslices.ConvertAll(candidates, func(f *recorded.Fault) Fault { return faultOf(&f.FaultSpan) })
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
		e.moveToTogether()
		addsContradiction := !pathsHaveContradiction && contradicts(e)
		if !pathsHaveEpisodes || addsContradiction || e.addsBlame(v.Episodes) {
			v.Episodes = append(v.Episodes, e)
		}
	}
	slices.SortStableFunc(v.Episodes, func(a, b Episode) int { return incident.WorseFirst(a.toIncidentEpisode(), b.toIncidentEpisode()) })
}

// moveToTogether marks an episode of the check of all paths together. Its reads may not be stale on their own path.
func (e *Episode) moveToTogether() {
	e.Path = Together
	story := *e.known
	story.Steps = slices.Clone(story.Steps)
	for i := range story.Steps {
		if story.Steps[i].Rank == words.Behaviour {
			story.Steps[i].Clause += ", if all paths are judged together"
		}
	}
	e.tell(story)
}

// addsBlame reports whether the episode e is stronger evidence of a deposed leader than any of the
// other episodes. A proven deposed leader is the strongest evidence, followed by a possible one
// (Open).
func (e *Episode) addsBlame(others []Episode) bool {
	saysAsMuch := func(other Episode) bool { return other.DeposedLeader || (other.Open != nil && !e.DeposedLeader) }
	return (e.DeposedLeader || e.Open != nil) && !slices.ContainsFunc(others, saysAsMuch)
}

// A deposed leader is a node that still acts as leader after another node has taken over. A stale
// read at a former leader does not prove that, since the node may have stepped down and answered as
// a lagging follower. With the following types, a verdict says how it told the two apart, or why it
// could not.

// Evidence is what shows that a deposed leader still acted as leader when it served a read.
type Evidence string

// The kinds of evidence.
const (
	// EvidenceClaimed means that the node claimed to lead after the read, or resigned only after
	// it.
	EvidenceClaimed = Evidence(leaders.Claimed)
	// EvidenceLeaderOnly means that the node served something that only leaders serve, then or
	// afterwards.
	EvidenceLeaderOnly = Evidence(leaders.LeaderOnly)
	// EvidenceCutOff means that the node was cut off while it led, and has served requests ever since.
	// It counts only on a read path on which no follower is seen to answer.
	EvidenceCutOff = Evidence(leaders.CutOff)
	// EvidencePaused means that the node had been paused since it led.
	EvidencePaused = Evidence(leaders.Paused)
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
	Missing string `json:"missing"`
	// Why says in a clause what is missing, and Remedy says what to do about it.
	Why    string `json:"why"`
	Remedy string `json:"remedy"`
	// IsWrite is set if the operation is a write. A write matters only for overlaps, not for stale
	// reads.
	IsWrite bool `json:"is_write,omitempty"`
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

func faultOf(f *histories.FaultSpan) Fault {
	return Fault{f.Name, f.Targets, words.KnownMS(f.From), words.KnownMS(f.To)}
}

package verdicts

import (
	"cmp"
	"maps"
	"slices"
)

// This file has the result for a whole history. It embeds the PathResult for all reads, and adds one for each read path,
// which is a way to read, such as a local or a quorum read. The other fields explain the result, or measure the leaders,
// the outages and the lost writes. An episode is a period in which one node served stale or contradictory reads.

// HistoryResult is all that the checks find in one history.
type HistoryResult struct {
	// The embedded result is about the reads of all paths. If the history has several, it is the worst of them.
	PathResult
	// Paths has the result of each read path by its name, if the history has several. It may also have one under
	// "together" for the reads of all paths as one history.
	Paths map[string]*PathResult `json:"paths,omitempty"`
	// SilentPaths names the paths on which reads were tried, and none succeeded. They have no verdict.
	SilentPaths []string `json:"silent_paths,omitempty"`
	// Within says, for each node that answered over several read paths, how far one path was behind another.
	Within []Within `json:"within,omitempty"`

	// Incident is the episode that reports begin with, or nil if there is none.
	Incident *Incident `json:"incident,omitempty"`
	// Episodes says when which node served stale or contradictory reads, the worst first and at most 200 for each path.
	// MoreEpisodes counts the milder ones that are left out.
	Episodes     []Episode `json:"episodes,omitzero"`
	MoreEpisodes int       `json:"more_episodes,omitempty"`
	// OtherDivergences describes the divergences that belong to no episode, such as those of sets and messages, or a lost write
	// that nobody read. Each has the form of an episode without counts, and may be the incident.
	OtherDivergences []Episode `json:"other_divergences,omitempty"`
	// RecordsBehind is set if answers about leaders have offsets in a metadata log, as with KRaft.
	RecordsBehind []RecordsBehind `json:"records_behind,omitempty"`
	// KeyNames has the names that stories use in place of some keys, such as "partition 11".
	KeyNames map[string]string `json:"key_names,omitempty"`
	// MessageKeys are the keys that stand for the messages of a partition. A write then sends a message, a read returns
	// the last one, and a version is an offset. The keys are sorted.
	MessageKeys []string `json:"message_keys,omitempty"`

	// Leaders says who led the cluster when, if the history records it.
	Leaders []Term `json:"leaders,omitempty"`
	// KeysHaveLeaders is set if the history names the leader of some key. Leaders has only those of the cluster.
	KeysHaveLeaders bool `json:"keys_have_leaders,omitempty"`
	// MissingLeader says which leader a history leaves out, such as the first one. It is empty if none is known to be missing.
	MissingLeader string `json:"missing_leader,omitempty"`
	// Failovers has each change of leader once for each read path, if the history has times.
	Failovers []Failover `json:"failovers,omitempty"`
	// Election is set if the history is that of an application's election. It then has no model, no level but None, and no
	// failovers. Kept says whether the lead moved, and there was one leader at a time.
	Election *Election `json:"election,omitempty"`
	// LateAnswer is an operation that a deposed leader may have served, although no takeover from its node is recorded.
	// It may be part of an overlap that Failovers lacks.
	LateAnswer *OpenRead `json:"late_answer,omitempty"`
	// LeaderBasis lets stalemate answer any condition about leaders from a stored verdict. Scripts rarely need it.
	LeaderBasis *LeaderBasis `json:"leader_basis,omitempty"`

	// Outages are the periods in which no write, or no read, succeeded, in the order in which they began.
	// It is nil if they were not measured.
	Outages []Outage `json:"outages,omitzero"`
	// LongestOutage is set if outages were measured.
	LongestOutage *LongestOutage `json:"longest_outage,omitempty"`
	// Tested says what a run put to the test. Only the result of a run has it.
	Tested *Tested `json:"tested,omitempty"`
	// LookStuck names the nodes whose last read had been stale for 5 s or more with no fault in force, if no final read
	// shows that they caught up. It does not depend on the promise.
	LookStuck []string `json:"look_stuck,omitempty"`
	// LossOpen is set if some paths lack a write, and the linearizable ones did not read its key after that.
	LossOpen bool `json:"loss_open,omitempty"`
	// LossDecision says whether any acknowledged write was lost. It is nil if no search for lost writes was made, as in a
	// history without real time. In Go, read it through JudgeLoss.
	LossDecision *LossDecision `json:"loss_decision,omitempty"`
	// Facts has further findings from which the conditions of a policy are decided.
	Facts Facts `json:"facts,omitzero"`
	// Doubts has the reasons why the history shows less than it seems to. It then passes under no policy.
	Doubts []Note `json:"withheld_by,omitempty"`
	// WithLog is what the system's own log adds, if that log is available.
	WithLog *WithLog `json:"with_log,omitempty"`

	// roleAdvice tells the user how to record which node led, in the format of the user's file. AdviseOnRoles sets it.
	roleAdvice string
}

// OfPath returns the result for the reads of one path. That is the result for all reads if the path has none of its own.
func (v *HistoryResult) OfPath(path string) *PathResult {
	return cmp.Or(v.Paths[PathName(path)], &v.PathResult)
}

// HasPath reports whether the result of some path matches.
func (v *HistoryResult) HasPath(matches func(*PathResult) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(v.Paths)), matches)
}

// Parts returns the result for all reads, followed by those in Paths in the order of their names.
func (v *HistoryResult) Parts() []*PathResult {
	parts := []*PathResult{&v.PathResult}
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		parts = append(parts, v.Paths[name])
	}
	return parts
}

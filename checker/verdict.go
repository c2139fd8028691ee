package checker

import (
	"encoding/json"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// Format is the version of the format of verdict.json.
const Format = 1

// Verdict is the result of checking a history. Most scripts need only the answer in Final. The same history and options
// give the same bytes, unless a search ran out of time. In Go, Check returns it. Its JSON form is verdict.json, and
// docs/reference/verdict.schema.json is generated from these comments: see cmd/stalemate/schemas_comments_test.go.
type Verdict struct {
	// Format is 1. It increases when a field is removed or changes its meaning.
	Format int `json:"format"`
	// Verdict sums up in one word what the clients saw. With several read paths, it is the worst of them.
	Verdict Class `json:"verdict"`
	// Reason explains the verdict in one sentence.
	Reason string `json:"reason,omitempty"`
	// ReasonBesidesLoss is set if Reason begins with the count of lost writes, and is the rest of it.
	ReasonBesidesLoss string `json:"reason_besides_loss,omitempty"`
	// Final is the answer that counts. Unlike Verdict and Kept, it also considers the policy, the system's own log and all
	// limits. In a run's folder, it is the answer that the run gave. In Go, the checks leave it nil, and
	// policy.Ruling.Final gives it for any verdict.
	Final *Final `json:"final,omitempty"`
	// Incident is the episode that reports begin with, or nil if there is none.
	Incident *Incident `json:"incident,omitempty"`
	Promise  Level     `json:"promise"` // The level that the history was required to keep.
	// Kept says whether the promise held for what the clients saw. In Go, Answer also considers the system's own log.
	Kept          Answer           `json:"holds"`
	Levels        map[Level]Answer `json:"levels"`         // The answer for every level that was checked.
	StrongestHeld []Level          `json:"strongest_held"` // The strongest levels that hold.
	WeakestBroken []Level          `json:"weakest_broken"` // The weakest levels that are violated.
	// OnlyExpected is a level that users expect of this path, although its system does not promise it. In Go, the checks add none.
	OnlyExpected Level `json:"only_expected,omitempty"`
	// Model is the sequential specification that was checked.
	Model string `json:"model"`
	// Operations counts the operations that happened or may have, Reads the reads among
	// them that returned, Unknown the writes of unknown outcome.
	Operations int `json:"operations"`
	Reads      int `json:"reads"`
	Unknown    int `json:"unknown"`
	// Measured reports whether staleness could be measured for every key. If the order of writes is not
	// known for some keys, the numbers about stale reads cover only the other keys.
	Measured       bool   `json:"measured"`
	StaleReads     int    `json:"stale_reads"`     // The number of reads that missed a write.
	StalenessMS    Spread `json:"staleness_ms"`    // For how long a newer value had been known when a stale read began.
	VersionsBehind Spread `json:"versions_behind"` // How many writes a stale read missed.
	// Untimed counts the stale reads whose staleness is unknown, as they have no times.
	Untimed int `json:"untimed,omitempty"`
	// LowerBounds is set if there are stale reads, and the real numbers may be higher because the
	// order of some writes is not known.
	LowerBounds bool `json:"lower_bounds,omitempty"`
	// StalenessMostMS is set if StalenessMS has only lower bounds, as the order of some
	// writes is open: it is the most that the staleness is in the order that was found.
	StalenessMostMS *Spread `json:"staleness_most_ms,omitempty"`
	// StalenessBounds is what a limit on staleness is decided from. It is left out if the fields above say the same. With
	// several paths, it is about their reads as one history. In Go, read it through JudgeStaleness.
	StalenessBounds *StalenessBounds `json:"staleness_bounds,omitempty"`
	// Nodes counts the reads and the stale reads of each node. Keys does so for the keys that had stale
	// reads, worst first, and for at most 32 of them.
	Nodes       []Share       `json:"nodes,omitempty"`
	Keys        []Share       `json:"keys,omitempty"`
	Convergence []Convergence `json:"convergence,omitempty"` // For each healed fault, how long reads stayed stale afterwards.
	Elements    *Elements     `json:"elements,omitempty"`    // For a set, what became of the elements that were added.
	// Episodes says when which node served stale or contradictory reads, the worst first and at most 200 for each path.
	// MoreEpisodes counts the milder ones that are left out. The verdicts in Paths have neither.
	Episodes     []Episode `json:"episodes,omitzero"`
	MoreEpisodes int       `json:"more_episodes,omitempty"`
	// Leaders says who led the cluster when, if the history records it. The verdicts in Paths have none.
	Leaders []Term `json:"leaders,omitempty"`
	// OtherDivergences tells the divergences that no episode has, such as those of sets and messages, or a lost write
	// that nobody read. Each has the form of an episode without counts, and may be the incident.
	OtherDivergences []Episode `json:"other_divergences,omitempty"`
	// RecordsBehind is set if answers about leaders have offsets in a metadata log, as with KRaft.
	RecordsBehind []RecordsBehind `json:"records_behind,omitempty"`
	// KeyNames has the names that stories use in place of some keys, such as "partition 11".
	KeyNames map[string]string `json:"key_names,omitempty"`
	// KeysHaveLeaders is set if the history names the leader of some key. Leaders has only those of the cluster.
	KeysHaveLeaders bool `json:"keys_have_leaders,omitempty"`
	// MissingLeader says which leader a history leaves out, such as the first one. It is empty if none is known to be missing.
	MissingLeader string `json:"missing_leader,omitempty"`
	// Failovers has each change of leader once for each read path, if the history has times.
	Failovers []Failover `json:"failovers,omitempty"`
	// Election is set if the history is that of an application's election. It then has no model, no level but None, and no
	// failovers. Kept says whether the lead moved, and there was one leader at a time.
	Election *Election `json:"election,omitempty"`
	// LateAnswer is an open read that had to wait, and may be part of an overlap that Failovers lacks.
	LateAnswer *OpenRead `json:"late_answer,omitempty"`
	// LeaderBasis lets stalemate answer any condition about leaders from a stored verdict. Scripts rarely need it.
	LeaderBasis *LeaderBasis `json:"leader_basis,omitempty"`
	// OverlapBound names the setting that bounds the overlap of a failover, for known systems. In Go, the checks
	// add nothing.
	OverlapBound string `json:"overlap_bound,omitempty"`
	// Quotes are the lines of the servers' logs that explain the worst finding of a run: those around the incident, or
	// else around the first proof. In Go, the checks add none.
	Quotes []Quote `json:"quotes,omitempty"`
	// Outages are the periods in which no write, or no read, succeeded, in the order in which they began.
	// It is nil if they were not measured. The verdicts in Paths have none.
	Outages []Outage `json:"outages,omitzero"`
	// LongestOutage is set if outages were measured.
	LongestOutage *LongestOutage `json:"longest_outage,omitempty"`
	// OutageLimit is set if --max-outage limits outages. It counts for Final, but not for Kept. In Go, it counts for Answer.
	OutageLimit *OutageLimit `json:"outage_limit,omitempty"`
	// Tested says what a run put to the test. Only the verdict of a run has it.
	Tested *Tested `json:"tested,omitempty"`
	// Metadata is set in the verdict of a run that compared all of Kafka's metadata at its end. A difference that lasts makes
	// the class in Final divergent. It does not count for Verdict and Kept, which are about the history.
	Metadata *kafkameta.Settled `json:"metadata,omitempty"`
	// Unfinished is set in the verdict of a run that was interrupted or killed.
	Unfinished *Unfinished `json:"unfinished,omitempty"`
	// Engine is what decided linearizability. It is empty if nothing did, as in an election. ConfirmedBy is what
	// confirmed every witness of a violation.
	Engine      Engine `json:"engine"`
	ConfirmedBy Engine `json:"confirmed_by,omitempty"`
	// Anomalies shows a few of each kind; AnomalyCounts says how many there are.
	Anomalies     []Anomaly    `json:"anomalies"`
	AnomalyCounts map[Kind]int `json:"anomaly_counts,omitempty"`
	Warnings      []string     `json:"warnings"` // What to know before you use the numbers.
	// Notes has each warning again, with its code.
	Notes []Note `json:"notes,omitempty"`
	// Doubts says why the promise is undecided although no violation was found.
	Doubts []Note `json:"doubts,omitempty"`
	// Input says what was detected about the files of the history. In Go, the checks add nothing.
	Input []string `json:"input,omitempty"`
	// RoutineInput repeats the entries of Input that only say how the files were understood. Brief reports leave them out.
	RoutineInput []string `json:"routine_input,omitempty"`
	// MayHide is set if the anomalies that were found may hide other kinds. In Go, see
	// Options.Allowed.
	MayHide bool `json:"may_hide,omitempty"`
	// LossOpen is set if some paths lack a write, and the linearizable ones did not read its key after that.
	LossOpen bool `json:"loss_open,omitempty"`
	// BoundUndecided is set if it is not known whether the limit on staleness was kept. In Go, that is Options.MaxStaleness.
	BoundUndecided bool `json:"bound_undecided,omitempty"`
	// LookStuck names the nodes whose last read had been stale for 5 s or more with no fault in force, if no final read
	// shows that they caught up. It does not depend on the promise.
	LookStuck []string `json:"look_stuck,omitempty"`
	// Advice says what to do about the broken promises of a known system, the most serious first.
	// In Go, the checks add none.
	Advice []string `json:"advice,omitempty"`
	// Facts is what conditions are decided from. Only the whole verdict has it. In Go, read it through KnownFacts.
	Facts *Facts `json:"facts,omitempty"`
	// LossDecision says whether any acknowledged write was lost. The verdicts in Paths and the verdicts of earlier releases have
	// none. In Go, read it through JudgeLoss.
	LossDecision *LossDecision `json:"loss_decision,omitempty"`
	// Lost counts acknowledged writes that are lost. It is nil if that cannot be known.
	Lost *Lost `json:"lost,omitempty"`
	// LostAtLeast is set if more writes may be lost than Lost counts.
	LostAtLeast bool `json:"lost_at_least,omitempty"`
	// WithLog is what the system's own log adds, if that log is available. In Go, CheckWithLog sets it.
	WithLog *WithLog `json:"with_log,omitempty"`
	// Paths holds a verdict for each read path by its name, if the history has several. It may also have one under
	// "together" for the reads of all paths as one history. The outer Verdict is the worst of them.
	Paths map[string]*Verdict `json:"paths,omitempty"`
	// ReadPaths names the paths whose reads this verdict judges as one history, unless that is
	// the one path under which it stands in Paths, or the reads have no paths.
	ReadPaths []string `json:"read_paths,omitempty"`
	// SilentPaths names the paths on which none of ten or more reads succeeded. They have no verdict.
	SilentPaths []string `json:"silent_paths,omitempty"`
	// HardlyTriedPaths is like SilentPaths for paths with fewer reads.
	HardlyTriedPaths []string `json:"hardly_tried_paths,omitempty"`
	// Within compares the paths of each node that answered over several.
	Within []Within `json:"within,omitempty"`
	// Holds is a copy of Kept.
	//
	// Deprecated: Use Kept, or Answer, which also considers the system's own log.
	Holds Answer `json:"-"`

	roleAdvice string // see AdviseOnRoles
	// allPaths is the verdict on the reads of all paths as one history, if Paths has only a smaller group.
	allPaths *Verdict
	// These are for Facts. omittedEpisodes has those beyond MaxEpisodes whose node was or may have been a deposed leader.
	omittedEpisodes  []Episode
	hasInternalError bool
	// checked is set only while the history is being checked.
	checked checkedReads
}

// ParseVerdict parses the content of a verdict.json; errors begin with name.
func ParseVerdict(text []byte, name string) (*Verdict, error) {
	v := &Verdict{}
	if err := json.Unmarshal(text, v); err != nil {
		return nil, fmt.Errorf("%s: expected the JSON of a verdict, found %w", name, err)
	}
	if v.Format == 0 {
		return nil, fmt.Errorf("%s: expected the JSON of a verdict, found other JSON", name)
	}
	if v.Format > Format {
		return nil, fmt.Errorf("%s: expected a verdict of format %d or lower, found %d", name, Format, v.Format)
	}
	v.addCodes(nil)
	v.addReasonBesidesLoss()
	v.setHolds()
	return v, nil
}

package checker

import (
	"encoding/json"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// Answer is the result of one check.
type Answer string

// The answers. There is no default: a check that did not run has no answer.
const (
	Holds     Answer = Answer(level.Holds)
	Violated  Answer = Answer(level.Violated)
	Undecided Answer = Answer(level.Undecided)
)

// Class is the one-word summary of a verdict.
type Class string

// The classes, from best to worst; ClassUndecided if none could be shown.
const (
	ClassLinearizable Class = Class(level.ClassLinearizable)
	ClassOrderedLag   Class = Class(level.ClassOrderedLag)
	ClassDivergent    Class = Class(level.ClassDivergent)
	ClassUndecided    Class = Class(level.ClassUndecided)
)

// The classes of an election. Two leaders may be harmless: see Fencing.
const (
	ClassOneLeader  Class = "one-leader"
	ClassTwoLeaders Class = "two-leaders"
)

// Format is the version of the format of verdict.json.
const Format = 1

// Verdict is the result of Check; its JSON form is verdict.json, whose fields are stable
// within a Format version and documented in docs/reference/verdict-json.md. The same history and options
// give the same bytes.
type Verdict struct {
	Format  int   `json:"format"`
	Verdict Class `json:"verdict"`
	// Reason explains the verdict in one sentence.
	Reason string `json:"reason,omitempty"`
	// ReasonBesidesLoss is set if Reason begins with the count of lost writes, and is the rest of it.
	ReasonBesidesLoss string `json:"reason_besides_loss,omitempty"`
	// Final is the answer that counts. It is set in the verdict of a run, and by the command. The checks
	// leave it nil: policy.Ruling.Final gives it for any verdict.
	Final *Final `json:"final,omitempty"`
	// Incident is the episode that reports begin with, or nil if there is none.
	Incident *Incident `json:"incident,omitempty"`
	// Promise is the level that the history was checked against, and Kept whether it held
	// for what the clients saw; Answer also considers the system's own log. Levels has
	// the answer for every level, followed by the strongest that hold and the weakest
	// that are broken.
	Promise       Level            `json:"promise"`
	Kept          Answer           `json:"holds"`
	Levels        map[Level]Answer `json:"levels"`
	StrongestHeld []Level          `json:"strongest_held"`
	WeakestBroken []Level          `json:"weakest_broken"`
	// OnlyExpected is a level that users expect of this path, although its system does not promise it. The checks add none.
	OnlyExpected Level `json:"only_expected,omitempty"`
	// Model is the sequential specification that was checked.
	Model string `json:"model"`
	// Operations counts the operations that happened or may have, Reads the reads among
	// them that returned, Unknown the writes of unknown outcome.
	Operations int `json:"operations"`
	Reads      int `json:"reads"`
	Unknown    int `json:"unknown"`
	// Measured reports whether staleness could be measured: if the order of writes is not
	// known for some keys, the numbers below cover only the other keys.
	Measured       bool   `json:"measured"`
	StaleReads     int    `json:"stale_reads"`
	StalenessMS    Spread `json:"staleness_ms"`
	VersionsBehind Spread `json:"versions_behind"`
	// Untimed counts the stale reads whose staleness is unknown, as they have no times.
	Untimed int `json:"untimed,omitempty"`
	// LowerBounds is set if there are stale reads, and the real numbers may be higher because the
	// order of some writes is not known.
	LowerBounds bool `json:"lower_bounds,omitempty"`
	// StalenessMostMS is set if StalenessMS has only lower bounds, as the order of some
	// writes is open: it is the staleness in the order that was found.
	StalenessMostMS *Spread `json:"staleness_most_ms,omitempty"`
	// Nodes and Keys give the same numbers for each node, and for the keys that had stale
	// reads, worst first, at most maxShares of them.
	Nodes       []Share       `json:"nodes,omitempty"`
	Keys        []Share       `json:"keys,omitempty"`
	Convergence []Convergence `json:"convergence,omitempty"`
	Elements    *Elements     `json:"elements,omitempty"`
	// Episodes says when which node served stale or contradictory reads, the worst first, and
	// MoreEpisodes how many milder ones are left out. Leaders says who led when, if the
	// history records it. The verdicts in Paths have none of these.
	Episodes     []Episode `json:"episodes,omitzero"`
	MoreEpisodes int       `json:"more_episodes,omitempty"`
	Leaders      []Term    `json:"leaders,omitempty"`
	// OtherDivergences tells the divergences that no episode has, such as those of sets and messages, or a lost write
	// that nobody read. Each has the form of an episode without counts, and may be the incident.
	OtherDivergences []Episode `json:"other_divergences,omitempty"`
	// RecordsBehind is set if answers about leaders have offsets in a metadata log, as with KRaft.
	RecordsBehind []RecordsBehind `json:"records_behind,omitempty"`
	// KeyNames has the names that stories use in place of some keys.
	KeyNames map[string]string `json:"key_names,omitempty"`
	// KeysHaveLeaders is set if the history names the leader of some key. Leaders has only those of the cluster.
	KeysHaveLeaders bool `json:"keys_have_leaders,omitempty"`
	// MissingLeader says which leader a history leaves out, such as the first one. It is empty if none is known to be missing.
	MissingLeader string `json:"missing_leader,omitempty"`
	// Failovers has each change of leader once for each read path, if the history has times.
	Failovers []Failover `json:"failovers,omitempty"`
	// Election is set if the history is that of an application's election. It then has no model, no levels and no
	// failovers. Kept says whether the lead moved, and there was one leader at a time.
	Election *Election `json:"election,omitempty"`
	// LateAnswer is an open read that had to wait, and may be part of an overlap that Failovers lacks.
	LateAnswer *OpenRead `json:"late_answer,omitempty"`
	// LeaderBasis is what JudgeLeaders needs besides episodes and failovers.
	LeaderBasis *LeaderBasis `json:"leader_basis,omitempty"`
	// OverlapBound names the setting that bounds the overlap of a failover, for known systems. The checks
	// add nothing.
	OverlapBound string `json:"overlap_bound,omitempty"`
	// Quotes are the lines of the servers' logs that explain the worst finding of a run. The checks add none.
	Quotes []Quote `json:"quotes,omitempty"`
	// Outages are the periods in which no write, or no read, succeeded, in the order in which they began.
	// It is nil if they were not measured. The verdicts in Paths have none.
	Outages []Outage `json:"outages,omitzero"`
	// LongestOutage is set if outages were measured.
	LongestOutage *LongestOutage `json:"longest_outage,omitempty"`
	// OutageLimit is set by a caller that limits outages. It counts for Answer, but not for Kept.
	OutageLimit *OutageLimit `json:"outage_limit,omitempty"`
	// Tested is set in the verdict of a run.
	Tested *Tested `json:"tested,omitempty"`
	// Metadata is set in the verdict of a run that compared all of Kafka's metadata at its end. It counts for Final, but
	// not for Verdict and Kept, which are about the history.
	Metadata *kafkameta.Settled `json:"metadata,omitempty"`
	// Unfinished is set in the verdict of a run that was interrupted or killed.
	Unfinished *Unfinished `json:"unfinished,omitempty"`
	// Engine is what decided linearizability, ConfirmedBy what confirmed every witness of
	// a violation.
	Engine      Engine `json:"engine"`
	ConfirmedBy Engine `json:"confirmed_by,omitempty"`
	// Anomalies shows a few of each kind; AnomalyCounts says how many there are.
	Anomalies     []Anomaly    `json:"anomalies"`
	AnomalyCounts map[Kind]int `json:"anomaly_counts,omitempty"`
	Warnings      []string     `json:"warnings"`
	// Notes has each warning again, with its code.
	Notes []Note `json:"notes,omitempty"`
	// Doubts says why the promise is undecided.
	Doubts []Note `json:"doubts,omitempty"`
	// Input says what was detected about the files of the history. The checks add nothing.
	Input []string `json:"input,omitempty"`
	// RoutineInput repeats the entries of Input that only say how the files were understood. Brief reports leave them out.
	RoutineInput []string `json:"routine_input,omitempty"`
	// MayHide is set if the anomalies that were found may hide other kinds; see
	// Options.Allowed.
	MayHide bool `json:"may_hide,omitempty"`
	// LossOpen is set if some paths lack a write, and the linearizable ones did not read its key after that.
	LossOpen bool `json:"loss_open,omitempty"`
	// BoundUndecided is set if it is not known whether Options.MaxStaleness was kept.
	BoundUndecided bool `json:"bound_undecided,omitempty"`
	// LookStuck names the nodes whose last read had been stale for seconds with no fault in force, if no final read shows
	// that they caught up. It does not depend on the promise.
	LookStuck []string `json:"look_stuck,omitempty"`
	// Advice suggests what to do about broken promises, written by people who know the
	// system. The checks add none.
	Advice []string `json:"advice,omitempty"`
	// Facts is what conditions are decided from. Only the whole verdict has it, so read it through KnownFacts.
	Facts *Facts `json:"facts,omitempty"`
	// LossDecision says whether any acknowledged write was lost. The verdicts in Paths and the verdicts of earlier releases have
	// none, so read it through JudgeLoss.
	LossDecision *LossDecision `json:"loss_decision,omitempty"`
	// Lost counts acknowledged writes that are lost; nil if that cannot be known.
	Lost *Lost `json:"lost,omitempty"`
	// LostAtLeast is set if more writes may be lost than Lost counts.
	LostAtLeast bool `json:"lost_at_least,omitempty"`
	// WithLog is what the system's own log adds; CheckWithLog sets it.
	WithLog *WithLog `json:"with_log,omitempty"`
	// Paths holds a verdict for each read path, if the history has several. The verdict
	// above is then the worst of them.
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
	// These are for Facts. omittedEpisodes has those beyond MaxEpisodes whose node was or may have been a deposed leader.
	omittedEpisodes  []Episode
	hasInternalError bool
}

// Spread summarizes a distribution over the stale reads, by nearest rank.
type Spread struct {
	P50 float64 `json:"p50"`
	P99 float64 `json:"p99"`
	Max float64 `json:"max"`
}

// Share describes the stale reads of one node or key.
type Share struct {
	Name           string `json:"name"`
	Reads          int    `json:"reads"`
	StaleReads     int    `json:"stale_reads"`
	StalenessMS    Spread `json:"staleness_ms"`
	VersionsBehind Spread `json:"versions_behind"`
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

// Convergence is how long reads stayed stale after a fault ended: from the end of the
// fault to the invocation of the last stale read before the next fault began or the
// history ended.
type Convergence struct {
	Fault    string  `json:"fault"`
	HealedMS float64 `json:"healed_ms"`
	// ConvergedMS is 0 if no read was stale after the heal.
	ConvergedMS float64 `json:"converged_ms"`
}

// Elements reports what became of the elements added to a set, as Jepsen's set-full does.
// An element is known once its add was acknowledged or a read that saw it completed. It
// is stable if the latest read to begin saw it, lost if it was known before the latest
// read that missed it began and no later read saw it, and never read if no read saw it or
// could be expected to. It was stale if it became stable only after a read had missed it
// while it was known.
type Elements struct {
	Attempted int `json:"attempted"`
	Stable    int `json:"stable"`
	Lost      int `json:"lost"`
	NeverRead int `json:"never_read"`
	Stale     int `json:"stale"`
	// StableMS is how long it took until every read saw the stale elements.
	StableMS Spread `json:"stable_ms"`
}

// Within compares two read paths of one node, which are two places where it keeps the
// same data: how far one was behind the other. Since each answer is compared with earlier
// ones of the same node, differences between nodes do not matter, nor does the system's
// own order.
type Within struct {
	Node string `json:"node"`
	// Behind is the path whose answers were older than what the node had already answered
	// over the path Ahead.
	Behind string `json:"behind"`
	Ahead  string `json:"ahead"`
	// Reads counts the reads over Behind, OlderReads those of them that were older.
	Reads      int `json:"reads"`
	OlderReads int `json:"older_reads"`
	// LagMS is how long ago the node had first answered with newer data.
	LagMS Spread `json:"lag_ms"`
}

// RecordsBehind says how far one node lagged behind a metadata log, such as Kafka's, on one read
// path. It is measured in records of that log, and so needs responses that include their offset in
// it.
type RecordsBehind struct {
	Node string `json:"node"`
	Path string `json:"path"`
	// Max is the largest number of records that one response lacked. It counts only records that
	// other responses or writes had shown to exist, so it is a lower bound.
	Max int64 `json:"max"`
}

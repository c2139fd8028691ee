package verdicts

import (
	"cmp"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// This file has the result of checking the leader election of an application, as verdicts store it. The
// processes of the application are called instances. They record when they take and give up the leader's
// role. They may also record work, which is anything that only the leader should do. One piece of work
// is a job, and may carry a fencing token. leaders.MeasureElection fills in these types, and ElectionFindings
// decides from them whether requirements such as "one leader at a time" are met.
//
// An overlap is a time in which two instances both act as leader. Events are noticed late, so an overlap
// has a lower and an upper bound. "The store" is the service in which the instances elect their leader.

// Election says when the instances of an application acted as leader. Its times are milliseconds
// since the start of the run.
type Election struct {
	Instances []string `json:"instances"` // The names of the instances.
	// OfLocks is set if the instances hold locks. A lock's holder then counts as its leader.
	OfLocks bool `json:"of_locks,omitempty"`
	// Keys counts the locks or shards that have a name. Each has its own leader.
	Keys int `json:"keys,omitempty"`
	// Tokens and Terms count the grants with a fencing token, and with a term.
	Tokens int `json:"tokens,omitempty"`
	Terms  int `json:"terms,omitempty"`
	// Setbacks has the first grants whose token or term did not rise, and MoreSetbacks counts the others.
	Setbacks     []Setback `json:"setbacks,omitempty"`
	MoreSetbacks int       `json:"more_setbacks,omitempty"`
	// LateReleases counts the releases that came after the lease had run out and another instance had got the lock.
	LateReleases int `json:"late_releases,omitempty"`
	// Changes counts how often the lead went to another instance, and Work the events "works".
	Changes int `json:"changes"`
	Work    int `json:"work"`
	// Tests counts the changes that replaced a living leader, since only these can show an overlap.
	// TestsUnknown is set if they were not counted.
	Tests        int  `json:"tests"`
	TestsUnknown bool `json:"tests_unknown,omitempty"`
	// Tenures says when each instance surely acted as leader, in the order of the elections.
	Tenures []Tenure `json:"tenures"`
	// Takeovers has each change of leader, and any other two tenures that may have overlapped.
	Takeovers []Takeover  `json:"takeovers"`
	Assumes   Assumptions `json:"assumes,omitempty"` // The assumptions on which these measurements rest.
}

// Tenure is a time in which an instance surely took itself for the leader. A pause ends it, and
// waking begins another.
type Tenure struct {
	Node   string  `json:"node"`          // The instance.
	Key    string  `json:"key,omitempty"` // The lock or the shard, if the history names it.
	FromMS float64 `json:"from_ms"`       // When the tenure began.
	ToMS   float64 `json:"to_ms"`         // When it ended.
}

// Takeover compares the tenure of a new leader with the tenure of an earlier leader.
type Takeover struct {
	Old string `json:"old"` // The instance that led before.
	New string `json:"new"` // The instance that took over.
	// Key names the lock or the shard, if the history does. OfLock is set if it is a lock.
	Key    string `json:"key,omitempty"`
	OfLock bool   `json:"of_lock,omitempty"`
	// EarlyGrant is set if New got a lock during the lease of Old, and Old did not release it before that ran out.
	EarlyGrant *EarlyGrant `json:"early_grant,omitempty"`
	// WorkedUnlocked names Old or New, if the overlap is only that it worked without the lock.
	WorkedUnlocked string `json:"worked_unlocked,omitempty"`
	// AtMS is when New was seen to lead.
	AtMS float64 `json:"at_ms"`
	// Fault names the likely cause of the takeover. That is the fault that had hit Old, or else the
	// fault that had cut off New or hit the store. Fault is empty unless there is exactly one such
	// fault. FailoverMS is the time from the start of the fault to AtMS.
	Fault      string   `json:"fault,omitempty"`
	FailoverMS *float64 `json:"failover_ms,omitempty"`
	// Overlapped is set if Old and New surely both acted as leader at some moment. OverlapMS is the
	// lower bound on the length of that overlap, in which other instances may have taken part.
	// MostOverlapMS is the upper bound, counted to the end of the history at most. It can be positive
	// without Overlapped, if an overlap is possible but not proven.
	Overlapped    bool    `json:"overlapped"`
	OverlapMS     float64 `json:"overlap_ms"`
	MostOverlapMS float64 `json:"most_overlap_ms"`
	// MarginMS is set if Old surely gave up before New took over, and is the least time between the
	// two.
	MarginMS *float64 `json:"margin_ms,omitempty"`
	// CutShort is set if the test ended the overlap, for example by healing a partition. The overlap
	// could otherwise have gone on beyond MostOverlapMS. CutBy says what ended it.
	CutShort bool `json:"cut_short,omitempty"`
	CutBy    Cut  `json:"cut_by,omitempty"`
	// FaultAgeMS and NextJobMS tell how long a fault has to last so that the overlap is not cut
	// short. They are set only with CutShort.
	//
	// FaultAgeMS is the time from the start of the fault to the start of the overlap. If that is 6 s,
	// testing a limit of 2 s takes a fault of over 8 s. It is nil if a longer fault would not help.
	//
	// NextJobMS is set if an instance worked without having the role. Such an instance is known to
	// have stopped only once its next job is overdue. NextJobMS is the time from the start of the
	// fault until then.
	FaultAgeMS *float64 `json:"fault_age_ms,omitempty"`
	NextJobMS  float64  `json:"next_job_ms,omitempty"`
	// NewWasCutOff is set if New took the lead while it was cut off, and no fault had hit Old. Old
	// was then the rightful leader.
	NewWasCutOff bool `json:"new_was_cut_off,omitempty"`
	// AfterPause is set if the overlap began when Old woke from a pause.
	AfterPause bool   `json:"after_pause,omitempty"`
	Crowd      *Crowd `json:"crowd,omitempty"`
	// DoubleWork is nil unless the two may have overlapped, and both worked at some time of their
	// tenures.
	DoubleWork *DoubleWork `json:"double_work,omitempty"`
	// Work counts the pieces of work that Old surely did while New led.
	Work int `json:"work,omitempty"`
	// Fencing says whether the tokens would let a resource refuse the work of Old. It is empty unless
	// the two may have overlapped, and have tokens or terms. OldToken is the highest token of Old's work
	// up to the end of New's tenure. NewToken is the lowest token of New's work.
	Fencing  Fencing `json:"fencing,omitempty"`
	OldToken *int64  `json:"old_token,omitempty"`
	NewToken *int64  `json:"new_token,omitempty"`
}

// Crowd describes an overlap in which more than two instances took part.
type Crowd struct {
	// Nodes names up to eight of the instances, and AtOnce is how many acted as leader at the worst
	// moment.
	Nodes  []string `json:"nodes"`
	AtOnce int      `json:"at_once"`
}

// DoubleWork is the part of an overlap in which the old leader still did a leader's jobs. It ends with its last job.
type DoubleWork struct {
	// Seen is set if the old leader surely worked while the new one led, or after the new one had
	// worked.
	Seen bool `json:"seen"`
	// LengthMS and MostMS are the lower and the upper bound on the length of the double work. CutShort is set if the test
	// ended it, so that it could otherwise have gone on beyond MostMS.
	LengthMS float64 `json:"length_ms"`
	MostMS   float64 `json:"most_ms"`
	CutShort bool    `json:"cut_short,omitempty"`
	// NextJobMS is set with CutShort if the history shows how often a leader works. It says how
	// long the fault would have had to last for the old leader's next job to be overdue.
	NextJobMS float64 `json:"next_job_ms,omitempty"`
}

// IsDoubleWork reports whether the old leader surely worked on after it had been replaced, and the new one worked too.
func (t Takeover) IsDoubleWork() bool { return t.DoubleWork != nil && t.DoubleWork.Seen }

// IsKeptRole reports whether the old leader only kept the role: there was an overlap, but the old
// leader, which had worked before, surely did no work in it.
func (t Takeover) IsKeptRole() bool {
	surelyDidNoWork := t.DoubleWork != nil && !t.DoubleWork.Seen && t.DoubleWork.MostMS == 0
	return t.Overlapped && surelyDidNoWork
}

// ByWork returns a copy in which the fields about the overlap describe the double work instead.
//
// If DoubleWork is nil, one of the leaders may have worked without recording it. The copy then has
// the lower bound 0, and keeps the upper bound of the whole overlap.
func (t Takeover) ByWork() Takeover {
	t.Overlapped = t.IsDoubleWork()
	t.OverlapMS = 0
	if d := t.DoubleWork; d != nil {
		t.OverlapMS = d.LengthMS
		t.MostOverlapMS = d.MostMS
		t.CutShort = d.CutShort
		t.NextJobMS = d.NextJobMS
	}
	return t
}

// Fencing says whether a resource could have refused the old leader's work by its tokens.
type Fencing string

const (
	// Fenced means that all the old leader's work had a lower token than the new leader's.
	Fenced Fencing = "fenced"
	// Unfenced means that some work had no token, or that the old leader's token was not lower.
	Unfenced Fencing = "unfenced"
	// MaybeFenced means that the history does not decide it.
	MaybeFenced Fencing = "unknown"
	// LowerTerm means that the old leader had a lower term, and only kept its role. Raft allows that, but a lease does not.
	LowerTerm Fencing = "lower-term"
)

// IsUnsafe reports whether two leaders surely acted at once, and either there were no fencing tokens,
// or the tokens did not fence the old leader off.
func (t Takeover) IsUnsafe() bool { return t.Overlapped && (t.Fencing == "" || t.Fencing == Unfenced) }

// LongerOverlapFirst compares takeovers for sorting by the proven length of their overlaps. Among equals, a sure
// overlap comes first, then one with double work, and then the one that may have been longest.
func LongerOverlapFirst(a, b Takeover) int {
	return cmp.Or(
		cmp.Compare(b.OverlapMS, a.OverlapMS),
		xslices.TrueFirst(a.Overlapped, b.Overlapped),
		xslices.TrueFirst(a.IsDoubleWork(), b.IsDoubleWork()),
		cmp.Compare(b.MostOverlapMS, a.MostOverlapMS),
	)
}

// LongestElection is how many nanoseconds an election may take. A fault that was healed up to this long
// before a takeover may still have caused it.
const LongestElection = int64(time.Second)

// Reaction is about how many nanoseconds nodes take to notice that a fault has begun or ended. The
// checks use it as their tolerance when they relate an operation to a fault or to a takeover.
const Reaction = int64(100 * time.Millisecond)

// MinPlausibleElection is the length below which an election's times are probably not in
// nanoseconds, as they are assumed to be.
const MinPlausibleElection = int64(10 * time.Millisecond)

// TimeUnitAdvice is the advice to the user about an election that is shorter than MinPlausibleElection.
const TimeUnitAdvice = "if its times are not nanoseconds, give their unit with --time-unit"

// UncheckedWorkText explains Facts.HasUncheckedWork.
const UncheckedWorkText = "the events works were not checked, since a history with operations is no election; check it once more without its operations"

package verdicts

import "time"

// Final is the overall result for a history or a run. It takes into account the promised levels or
// the policy, the system's own log, the limit on outages, and all doubts. Every report shows it.
// In Go, package policy computes it.
type Final struct {
	Answer Answer `json:"answer"` // The answer that scripts should read.
	// ExitCode is the exit code of the command: 0 if the answer is Holds, 1 if Violated, 2 if Undecided, and 3 if the run failed.
	ExitCode int `json:"exit_code"`
	// Class is the verdict in one word. Unlike the field PathResult.Class, it includes what the system's own
	// log and the comparison of Kafka's metadata show.
	Class Class `json:"class"`
	// Reason explains the answer in one sentence.
	Reason string `json:"reason"`
	// Requirement names the requirement that was broken or is undecided, such as "sync:
	// linearizable". It is empty for a pass.
	Requirement string `json:"requirement,omitempty"`
	// Policy is the name of the policy file, if there was one.
	Policy string `json:"policy,omitempty"`
	// Requirements lists everything that the flags, the policy and the promises require, each with
	// its status.
	Requirements []Requirement `json:"requirements"`
	// Assumptions lists what was assumed about leaders, either to judge the requirements or to
	// blame a deposed leader for the incident.
	Assumptions []Assumption `json:"assumptions,omitempty"`
}

// Requirement is one thing that a flag, a policy or a promised level demands of a history, together
// with its result. In Go, package policy fills it in, and [Final] lists all requirements.
type Requirement struct {
	// System is set if the requirement is about another system. Path is set if it is about one read path.
	System string `json:"system,omitempty"`
	Path   string `json:"path,omitempty"`
	// Asked is the demand in words: a level, or a phrase such as "staleness at most 500ms".
	Asked string `json:"asked"`
	About About  `json:"about"` // The kind of the requirement. It is empty for the built-in checks of Kafka's logs.
	// Limit is the time that the requirement allows, if it limits a duration.
	Limit time.Duration `json:"limit_ns,omitempty"`
	// ByWork is for an application's leader election. If it is set, two leaders overlap only for as
	// long as the old one still does a leader's work. In Go, see HistoryResult.JudgeWork.
	ByWork bool `json:"by_work,omitempty"`
	// From says where the requirement came from: the file and line of a policy, a flag,
	// "promise", or "default" for what is required of every history.
	From   string `json:"from"`
	Status Status `json:"status"`
	// Answer is what the requirement contributes to the final answer. It is Holds for a broken
	// requirement that is allowed, and empty for a requirement that does not apply to this
	// history.
	Answer Answer `json:"answer,omitempty"`
	// Why explains the status.
	Why string `json:"why"`
	// Assumes is what the answer takes for granted about leaders. The final answer explains each assumption.
	Assumes Assumptions `json:"assumes,omitempty"`
}

// Name returns the requirement with its system and path: "sync: linearizable".
func (r *Requirement) Name() string {
	name := r.Asked
	for _, owner := range []string{r.Path, r.System} {
		if owner != "" {
			name = owner + ": " + name
		}
	}
	return name
}

// Status says whether a requirement was met.
type Status string

// The statuses.
const (
	StatusMet         Status = "met"          // The history meets the requirement.
	StatusBroken      Status = "broken"       // The history breaks the requirement.
	StatusNotChecked  Status = "not-checked"  // The requirement was not checked, or the check could not decide it.
	StatusOtherSystem Status = "other-system" // The requirement is about another system.
)

// About is the kind of a requirement.
type About string

// The kinds of requirements.
const (
	AboutLevel        About = "level"         // A consistency level must hold.
	AboutStaleness    About = "max-staleness" // No read may be staler than the limit.
	AboutP99Staleness About = "p99-staleness" // The 99th percentile of staleness must be within the limit.
	AboutOutages      About = "max-outage"    // No outage may be longer than the limit.
	AboutOverlap      About = "max-overlap"   // No overlap of two leaders may be longer than the limit.

	// These are the conditions of --fail-on.
	AboutStaleLeader About = "stale-leader" // No deposed leader may serve stale reads.
	AboutDivergence  About = "divergence"   // The history must not be divergent.
	AboutLostWrites  About = "lost-writes"  // No acknowledged write may be lost.
	AboutUntested    About = "untested"     // Stale-leader reads must have been tested.

	// AboutOneLeader requires that no two instances of an election act as leader at once, unless the old one is Fenced.
	AboutOneLeader About = "one-leader"
	// AboutMetadata requires that the copies of Kafka's metadata agree at the end of a run.
	AboutMetadata About = "metadata"
	// AboutLastingLag requires that no node has been behind, or deposed, for 45 s when the record ends.
	AboutLastingLag About = "lasting-lag"
	// AboutLog requires that the system's own log agrees with the clients.
	AboutLog About = "log"
	// AboutRun requires a complete run, and a history without doubts.
	AboutRun About = "run"
	// AboutInvariant requires that the nodes of a test in virtual time keep its invariants.
	AboutInvariant About = "invariant"
	// AboutReads requires that reads succeeded on a path.
	AboutReads About = "reads"
	// AboutEntry reports an entry of a policy that seems to be meant for this history, but does not
	// match its names.
	AboutEntry About = "entry"
)

// IsStaleness reports whether the kind limits staleness.
func (a About) IsStaleness() bool { return a == AboutStaleness || a == AboutP99Staleness }

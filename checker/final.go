package checker

// Final is the overall result for a history or a run. It takes into account the promised levels or
// the policy, the system's own log, the limit on outages, and all doubts. Package policy computes
// it, and every report shows it.
type Final struct {
	Answer Answer `json:"answer"`
	// ExitCode is the exit code of the command stalemate for this result.
	ExitCode int `json:"exit_code"`
	// Class is the verdict in one word. Unlike Verdict.Verdict, it includes what the system's own
	// log shows.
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

// ExitCode returns the exit code of the command stalemate for an answer: 0 for Holds, 1 for
// Violated and 2 for anything else.
func (a Answer) ExitCode() int {
	switch a {
	case Holds:
		return 0
	case Violated:
		return 1
	case Undecided:
	}
	return 2
}

package checker

// Final is the one answer about a history or a run. It considers the promises or the policy, the
// system's own log, the limit on outages and all doubts. Package policy works it out, and every
// report shows it.
type Final struct {
	Answer Answer `json:"answer"`
	// ExitCode is that of the command stalemate for this result.
	ExitCode int `json:"exit_code"`
	// Class is the verdict in one word. Unlike Verdict.Verdict, it includes what the log shows.
	Class Class `json:"class"`
	// Reason explains the answer in one sentence.
	Reason string `json:"reason"`
	// Requirement is the one that was broken or is undecided, such as "sync: linearizable". It is empty
	// for a pass.
	Requirement string `json:"requirement,omitempty"`
	// Policy is the name of the policy file, if there was one.
	Policy string `json:"policy,omitempty"`
	// Requirements are all that the flags, the policy and the promises ask.
	Requirements []Requirement `json:"requirements"`
	// Assumptions are those about leaders on which the requirements rest, or the incident of a deposed leader.
	Assumptions []Assumption `json:"assumptions,omitempty"`
}

// ExitCode returns the exit code of the command stalemate for an answer.
func (a Answer) ExitCode() int {
	switch a {
	case Holds:
	case Violated:
		return 1
	case Undecided:
		return 2
	}
	return 0
}

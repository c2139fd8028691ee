package runs

import "time"

// Required is what flags and a policy required of a run, besides its promises. Every later check and report
// of the run applies it, together with its own flags.
type Required struct {
	// Each of these is the flag of the same name of stalemate check.
	Require      string        `json:"require,omitempty"`
	MaxStaleness time.Duration `json:"max_staleness_ns,omitempty"`
	MaxOutage    time.Duration `json:"max_outage_ns,omitempty"`
	MaxOverlap   time.Duration `json:"max_overlap_ns,omitempty"`
	FailOn       []string      `json:"fail_on,omitempty"`
	Allow        []string      `json:"allow,omitempty"`
	ByWork       bool          `json:"by_work,omitempty"`
	// Policy is the name of the policy file, and PolicyText its content. The name is "none" if a policy
	// was declined.
	Policy     string `json:"policy,omitempty"`
	PolicyText string `json:"policy_text,omitempty"`
	// At is the time that decides which allowances of the policy have expired.
	At time.Time `json:"at,omitzero"`
	// Trial is set for a run of a hunt. The condition untested applies to the whole hunt, and not to this run.
	Trial bool `json:"trial,omitempty"`
	// Incomplete is set if more may have been required than these fields say. The run's answer then cannot be computed
	// again, and only its stored verdict has it.
	Incomplete bool `json:"incomplete,omitempty"`
}

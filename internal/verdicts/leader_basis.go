package verdicts

// A deposed leader is a node that still acts as leader after another has taken over. Its overlap is the time for which it
// still answers after its successor's first write. A history rarely shows exactly who led when, so an answer about either
// may rest on Assumptions, such as "a leader that was down comes back as a follower".

// LeaderBasis is what a verdict keeps so that --fail-on stale-leader and --max-overlap can be answered later, without the
// history. The failovers and the episodes show what deposed leaders did. This adds what those answers take for granted,
// and what may have been missed.
type LeaderBasis struct {
	// Recorder says who recorded the history. It decides which advice an undecided answer gives.
	Recorder Recorder `json:"recorder,omitempty"`

	// Cleared has the assumptions that were needed to conclude that stale reads came from a node
	// other than a deposed leader. A pass of --fail-on stale-leader names them.
	Cleared Assumptions `json:"cleared,omitempty"`

	// Reached and Excluded say which assumptions an answer to --max-overlap must name. The limit is not known when the
	// verdict is made, so they have an entry for each set of assumptions that matters at some limit. Only the entries
	// above the limit apply. Take the entry {A, 300 ms}, where A is a set of assumptions, and a limit of 200 ms:
	//
	//   - In Reached, the entry says that an overlap of 300 ms is proven if A is true. The limit is
	//     violated, assuming A.
	//   - In Excluded, the entry says that an overlap of 300 ms is possible if A is false. The limit can
	//     hold only by assuming A.
	Reached  []OverlapBound `json:"reached,omitempty"`
	Excluded []OverlapBound `json:"excluded,omitempty"`

	// Unmeasured is a read that may be both stale and a deposed leader's, although the checks found
	// no episode with it. It keeps --fail-on stale-leader from passing.
	Unmeasured *OpenRead `json:"unmeasured,omitempty"`
	// UnaskedMS is set if a deposed leader still claimed to lead after the clients had stopped sending it requests. It is
	// the time from the successor's first write to that claim. The node might have answered for that long, so a shorter
	// limit on overlaps is undecided.
	UnaskedMS float64 `json:"unasked_ms,omitempty"`
	// UnknownNodes is set if the history names leaders, but no operation went to a node that an event names. Then no
	// response can be related to a leader, and both requirements are undecided after a failover.
	UnknownNodes bool `json:"unknown_nodes,omitempty"`
}

// OverlapBound is the length of an overlap that depends on some assumptions.
type OverlapBound struct {
	Assumes Assumptions `json:"assumes"` // The assumptions.
	// OverlapMS is the longest overlap that is proven if they are true (in Reached), or possible if they are false (in Excluded).
	OverlapMS float64 `json:"overlap_ms"`
}

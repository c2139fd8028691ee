package verdicts

// LeaderBasis is what a verdict keeps for the conditions, besides its failovers and its episodes (groups of
// related wrong reads).
type LeaderBasis struct {
	Recorder Recorder `json:"recorder,omitempty"`
	// Cleared has the assumptions that were needed to conclude that stale reads came from a node
	// other than a deposed leader. A pass of --fail-on stale-leader names them.
	Cleared Assumptions `json:"cleared,omitempty"`
	// Reached and Excluded say which assumptions an answer about overlaps must name. That depends on the user's
	// limit, which is not known when the verdict is made. Take the entry {A, 300 ms}, where A is a set
	// of assumptions, and a limit of 200 ms:
	//
	//   - In Reached, the entry says that an overlap of 300 ms is proven if A is true. The limit is
	//     violated, assuming A.
	//   - In Excluded, the entry says that an overlap of 300 ms is possible if A is false. The limit can
	//     hold only by assuming A.
	Reached  []OverlapBound `json:"reached,omitempty"`
	Excluded []OverlapBound `json:"excluded,omitempty"`
	// Unmeasured is a read that may be both stale and a deposed leader's, although the checks found
	// no episode with it.
	Unmeasured *OpenRead `json:"unmeasured,omitempty"`
	// UnaskedMS is the longest time after a first write for which an old leader that had answered as deposed leader
	// kept its role, although it got no more requests. A shorter limit on overlaps is undecided.
	UnaskedMS float64 `json:"unasked_ms,omitempty"`
	// UnknownNodes is set if no operation names a node that the events name.
	UnknownNodes bool `json:"unknown_nodes,omitempty"`
}

// OverlapBound is the longest overlap that some assumptions prove, or rule out.
type OverlapBound struct {
	Assumes   Assumptions `json:"assumes"`    // The assumptions.
	OverlapMS float64     `json:"overlap_ms"` // The longest overlap that they prove, or rule out.
}

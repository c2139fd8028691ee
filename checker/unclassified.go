package checker

import "slices"

// Unclassify weakens v for a file that can be interpreted in two plausible ways. One interpretation
// gave v, whose class is ordered lag: reads were only old. The other gave the argument divergent,
// in which reads contradict each other.
//
// Afterwards v claims only what both interpretations support. A level that holds only in v becomes
// undecided, and so does the class. What is violated stays violated, so a failure remains a
// failure. why becomes part of the reason, and should say what the class depends on.
func (v *Verdict) Unclassify(divergent *Verdict, why string) {
	for level, answer := range v.Levels {
		if answer == Holds && divergent.Levels[level] != Holds {
			v.Levels[level] = Undecided
		}
	}
	v.concludeUnclassified(why)
	// An episode is a period in which one node served wrong reads. An episode of lag would claim
	// that the node was only behind, so remove it. Keep the episodes of proven or possible (Open)
	// deposed leaders, since requirements such as --fail-on stale-leader depend on them.
	v.Episodes = slices.DeleteFunc(v.Episodes, func(e Episode) bool { return !e.DeposedLeader && e.Open == nil })
	v.MoreEpisodes = 0
	v.Incident = nil
	for name, path := range v.Paths {
		if other := divergent.Paths[name]; other != nil && other.Verdict != path.Verdict {
			path.Unclassify(other, why)
		}
	}
}

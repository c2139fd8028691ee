package checker

import "slices"

// Unclassify withdraws from a verdict of ordered lag all that a divergent verdict about the same operations
// contradicts. That is for files which can be read in both ways. What is violated stays violated, so a failure
// remains one. The class becomes undecided, and why says what it depends on.
func (v *Verdict) Unclassify(divergent *Verdict, why string) {
	for level, answer := range v.Levels {
		if answer == Holds && divergent.Levels[level] != Holds {
			v.Levels[level] = Undecided
		}
	}
	v.concludeUnclassified(why)
	// An episode tells that a node was behind, and then caught up. Those of deposed leaders decide conditions.
	v.Episodes = slices.DeleteFunc(v.Episodes, func(e Episode) bool { return !e.DeposedLeader && e.Open == nil })
	v.MoreEpisodes = 0
	v.Incident = nil
	for name, path := range v.Paths {
		if other := divergent.Paths[name]; other != nil && other.Verdict != path.Verdict {
			path.Unclassify(other, why)
		}
	}
}

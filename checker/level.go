package checker

import "slices"

// edges returns the two boundaries of what a history satisfied: the strongest levels that
// hold (none stronger holds) and the weakest that are broken (none weaker is broken). For
// transactions they include strict serializability, not linearizability, which means the
// same there. Likewise, sequential means strong session serializable.
func edges(answers map[Level]Answer) (strongest, weakest []Level) {
	strongest, weakest = []Level{}, []Level{}
	all := Levels()
	if answers[StrictSerializable] != "" {
		all = slices.DeleteFunc(all, func(l Level) bool { return l == Linearizable || l == Sequential })
	}
	for _, l := range all {
		covers := func(m Level) bool { return m != l && answers[m] == Holds && m.Implies(l) }
		under := func(m Level) bool { return m != l && answers[m] == Violated && l.Implies(m) }
		if answers[l] == Holds && !slices.ContainsFunc(all, covers) {
			strongest = append(strongest, l)
		}
		if answers[l] == Violated && !slices.ContainsFunc(all, under) {
			weakest = append(weakest, l)
		}
	}
	return strongest, weakest
}

package mapping

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// BestNameForRole returns the best name that has a role, or "".
func (m Mapping) BestNameForRole(role string, names []string) string {
	return cmp.Or(m.FindAll(role, names)...)
}

// FindAll returns the names that have a role, the best first.
func (m Mapping) FindAll(role string, names []string) (all []string) {
	if patterns, given := m.PatternsForRole(role); given {
		for _, pattern := range patterns {
			all = append(all, vocab.FilterNames(names, func(name string) bool { return RelationOf(pattern, name) == Same })...)
		}
		return all
	}
	var ranks []int
	for _, name := range names {
		rank := rankAsUsualName(role, name)
		if rank < 0 || m.AssignsRoleTo(name) || HasRelation(m.Ignore, name, Same|Within) {
			continue
		}
		at, _ := slices.BinarySearch(ranks, rank+1)
		if name == role { // it comes before its other spellings
			at, _ = slices.BinarySearch(ranks, rank)
		}
		ranks = slices.Insert(ranks, at, rank)
		all = slices.Insert(all, at, name)
	}
	return all
}

// rankAsUsualName returns the index of a name among the usual ones for a role, or -1. The name of a time may end in its unit.
func rankAsUsualName(role, name string) int {
	var buffer [32]byte
	folded := lexicon.AppendFolded(buffer[:0], vocab.LastPart(name))
	isTime := role == "time" || role == "call" || role == "return" || role == "duration"
	return slices.IndexFunc(vocab.Roles[role], func(usual string) bool {
		if len(folded) < len(usual) || string(folded[:len(usual)]) != usual {
			return false
		}
		unit := folded[len(usual):]
		return len(unit) == 0 || (isTime && lexicon.Units[string(unit)] != 0)
	})
}

// PatternsForRole returns the fields that the mapping gives a role.
func (m Mapping) PatternsForRole(role string) (patterns []string, given bool) {
	text, given := m.Fields[role]
	if !given || text == vocab.None {
		return nil, given
	}
	for pattern := range strings.SplitSeq(text, "|") {
		patterns = append(patterns, strings.TrimSpace(pattern))
	}
	return patterns, true
}

// IsRoleGiven reports whether the mapping says which field has a role.
func (m *Mapping) IsRoleGiven(role string) bool {
	_, given := m.Fields[role]
	return given
}

// AssignsRoleTo reports whether the mapping gives a field its role.
func (m Mapping) AssignsRoleTo(name string) bool {
	for role := range m.Fields {
		if patterns, _ := m.PatternsForRole(role); HasRelation(patterns, name, Same) {
			return true
		}
	}
	return false
}

// relation is how a field stands to the one that a pattern names.
type relation uint8

const (
	Same relation = 1 << iota
	Within
	Around
)

// RelationOf returns how a field stands to a pattern such as input.*, or 0 if they are unrelated.
func RelationOf(pattern, name string) relation {
	for {
		p, patterns, deeper := strings.Cut(pattern, ".")
		n, names, nested := strings.Cut(name, ".")
		switch {
		case p != "*" && !strings.EqualFold(p, strings.TrimSpace(n)):
			return 0
		case deeper && nested:
			pattern = patterns
			name = names
		case deeper:
			return Around
		case nested:
			return Within
		default:
			return Same
		}
	}
}

// HasRelation reports whether a field stands in one of some relations to any of the patterns.
func HasRelation(patterns []string, name string, how relation) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return p != "" && RelationOf(p, name)&how != 0 })
}

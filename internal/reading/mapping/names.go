package mapping

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// MayHaveRole reports whether a field has a role by the mapping, or else has a standard name for it.
func (m Mapping) MayHaveRole(role vocab.Role, name string) bool {
	if patterns, isGiven := m.PatternsForRole(role.String()); isGiven {
		return HasRelation(patterns, name, Same)
	}
	return vocab.HasStandardName(name, role)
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

package layout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// isAboutLeaders reports whether a field role is one of the roles that this file reads.
func isAboutLeaders(role string) bool { return slices.Contains(RoleNames[StateRole:], role) }

// findRoleFields finds the fields with which an answer tells the role of its node.
func (l *Layout) findRoleFields(s *Sample) error {
	if l.Untimed || len(l.Of["node"]) == 0 {
		return nil
	}
	kind := l.FirstField("type")
	answers := slices.DeleteFunc(s.operationRecords(l), func(rec split.Record) bool { return !l.Intervals && l.MeaningOf(rec.Get(kind)) == vocab.Called })
	nodes := map[string]bool{}
	for _, v := range s.ValuesOf(l.FirstField("node")) {
		nodes[cell.Word(v)] = true
	}
	namesNode := func(v histories.Value) bool { return nodes[cell.Word(v)] }
	find := func(role string, fits func(name string, values []histories.Value) bool) {
		l.assignRole(role, cmp.Or(vocab.FilterNames(l.FindAll(role, s.Names), func(name string) bool { return l.isFree(name) && fits(name, split.ValuesIn(answers, name)) })...))
	}
	find("role", func(name string, values []histories.Value) bool {
		if vocab.IsCalled(name, vocab.StateNames...) {
			return slices.ContainsFunc(values, cell.IsRoleWord)
		}
		// With the nodes 0 and 1, leader=1 may be a flag or a name.
		return cell.AreFlags(values) && (strings.HasPrefix(vocab.Fold(vocab.LastPart(name)), "is") || !slices.ContainsFunc(values, namesNode))
	})
	find("follower", func(_ string, values []histories.Value) bool { return cell.AreFlags(values) })
	find("leader", func(name string, values []histories.Value) bool {
		return slices.ContainsFunc(values, namesNode) && (!cell.AreFlags(values) || !vocab.IsCalled(name, vocab.Roles["role"]...))
	})
	if !l.TellsRoles() {
		return nil
	}
	l.Changed = true
	find("epoch", func(_ string, values []histories.Value) bool {
		const firstUnixTime = 1e9 // which shell scripts call "epoch" too
		return len(values) > 0 && !slices.ContainsFunc(values, func(v histories.Value) bool {
			n, isInt := v.AsInt()
			return cell.IsFilled(v) && (!isInt || n >= firstUnixTime)
		})
	})
	return l.checkRoleWords(s)
}

// TellsRoles reports whether answers say if their node leads.
func (l *Layout) TellsRoles() bool {
	return len(l.Of["role"])+len(l.Of["follower"])+len(l.Of["leader"]) > 0
}

// checkRoleWords returns an error if the mapping names a field for the role in which no value is one.
func (l *Layout) checkRoleWords(s *Sample) error {
	name := l.BestNameForRole("role", s.Names)
	values := s.ValuesOf(name)
	if !l.IsRoleGiven("role") || len(values) == 0 || slices.ContainsFunc(values, func(v histories.Value) bool { return cell.IsFlag(v) || cell.StateOfWord(v) != histories.UnknownRole }) {
		return nil
	}
	return fmt.Errorf("expected true, false or a word such as leader or follower in the field %s, found %.40q; if the field names the leader, set %s",
		name, cell.Word(values[0]), mapping.FieldFlag("leader", name))
}

package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// The notes of this file account for the fields and the records that do not count.

// idleNames returns the fields without a role, except the remarks of our own format.
func (r *reading) idleNames() (names []string) {
	for _, idle := range r.Idle {
		if !idle.IsEntry && !idle.HasWords && !r.IsRemark(idle.Name) {
			names = append(names, idle.Name)
		}
	}
	return names
}

func (r *reading) hasIdleFields() bool { return len(r.Idle) > 0 }

func (r *reading) noteIdleFields() {
	if text := r.idleFieldsNote(); text != "" {
		r.addNote("%s", text)
	}
}

func (r *reading) idleFieldsNote() string {
	const maxListed = 100
	names := r.idleNames()
	if len(names) == 0 {
		return ""
	}
	list := strings.Join(names[:min(len(names), maxListed)], ", ")
	if len(names) > maxListed {
		list += fmt.Sprintf(" and %d more", len(names)-maxListed)
	}
	return "ignored fields: " + list + "; --field gives one a role"
}

// noteIdleEntries lists what the mapping says about functions, words and fields that the files do not have.
func (r *reading) noteIdleEntries() {
	idle := r.With(mapping.Mapping{})
	idle.Fields = nil
	idle.TimeUnit = ""
	idle.DurationUnit = ""
	idle.LeaderPer = ""
	idle.OffsetReset = ""
	isInFiles := func(pattern string) bool {
		return slices.ContainsFunc(r.names, func(name string) bool { return mapping.RelationOf(pattern, name) != 0 })
	}
	maps.DeleteFunc(idle.Functions, func(name, _ string) bool { return r.usedFunctions[name] })
	maps.DeleteFunc(idle.Words, func(key, _ string) bool { return r.usedWords[key] })
	maps.DeleteFunc(idle.Returns, func(name, _ string) bool {
		return r.usedFunctions[name] || r.usedFunctions[vocab.SynonymOf(vocab.Fold(name))] || (name == "add" && r.HasSteps())
	})
	idle.Ignore = slices.DeleteFunc(idle.Ignore, isInFiles)
	idle.Skip = slices.DeleteFunc(idle.Skip, isInFiles)
	if idle.IsSet() {
		r.addNote("nothing in the input matches %s", idle.FormatFlags())
	}
}

// An outcomeReason is the value of a field for which an operation did not simply succeed.
type outcomeReason struct {
	meaning vocab.Meaning
	field   string
	value   histories.Value
	varies  bool // there are more values
	// isLeftOut is set for a read of unknown outcome, which says nothing about the system.
	isLeftOut bool
}

// endings counts the operations for each reason.
type endings []reasonCount

type reasonCount struct {
	outcomeReason
	n int
}

func (all *endings) countReason(function string, r outcomeReason) {
	const maxValues = 3 // of one field, with one meaning
	r.isLeftOut = r.meaning == vocab.Uncertain && function == "read"
	alike := 0
	for i := range *all {
		c := &(*all)[i]
		if c.meaning != r.meaning || c.field != r.field || c.isLeftOut != r.isLeftOut {
			continue
		}
		alike++
		if c.value == r.value || alike == maxValues {
			c.n++
			c.varies = c.varies || c.value != r.value
			return
		}
	}
	*all = append(*all, reasonCount{r, 1})
}

func (c reasonCount) String() string {
	text := cell.DescribeValue(c.field, c.value)
	if c.varies {
		text += " or the like"
	}
	return fmt.Sprintf("%d where %s", c.n, text)
}

// omissions counts the records that the mapping leaves out, by the reason.
type omissions []omission

type omission struct {
	why string
	n   int
}

func (all *omissions) countReason(why string) {
	i := slices.IndexFunc(*all, func(o omission) bool { return o.why == why })
	if i < 0 {
		i = len(*all)
		*all = append(*all, omission{why: why})
	}
	(*all)[i].n++
}

// noteEndings says how many operations count for less than the others, and why.
func (r *reading) noteEndings() {
	for _, kind := range []struct {
		meaning   vocab.Meaning
		isLeftOut bool
		text      string
	}{
		{vocab.Refused, false, "operations that did not happen"},
		{vocab.Uncertain, false, "operations of unknown outcome"},
		{vocab.Uncertain, true, "reads that are left out, because they have no result"},
	} {
		var reasons []string
		for _, c := range r.endings {
			if c.meaning == kind.meaning && c.isLeftOut == kind.isLeftOut {
				reasons = append(reasons, c.String())
			}
		}
		if len(reasons) > 0 {
			r.addNote("%s: %s", kind.text, strings.Join(reasons, ", "))
		}
	}
	if r.remarkCount > 0 {
		r.addNote("lines that are skipped because they are no requests: %d, first in line %d", r.remarkCount, r.firstRemark)
	}
	var reasons []string
	for _, o := range r.omitted {
		reasons = append(reasons, fmt.Sprintf("%d %s", o.n, o.why))
	}
	if len(reasons) > 0 {
		r.addNote("operations that are left out: %s", strings.Join(reasons, ", "))
	}
}

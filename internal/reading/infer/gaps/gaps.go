// Package gaps lists the facts that a reader supplies by itself if no field has them. For example, an increment without
// an amount adds 1.
//
// One rule applies to all of them. If a reader supplies a fact while the file has an unused field of a fitting type, the
// history is checked with the default and with that field. If the answers differ, the user is asked. The name of the
// field does not matter, and only its values can rule it out.
package gaps

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A Fact is something that a check needs to know, and that a file may leave out.
type Fact struct {
	// Name is what messages call the fact, as in "the amount".
	Name string
	// Role is the role of a field that has the fact, as --field takes it.
	Role string
	fits func(histories.Value) bool
}

// The facts, each with its default. An outcome is a further one, for which package suspects also offers the meaning of
// each value.
var (
	// Order is by default the order of the lines.
	Order = Fact{"the time", "time", isTime}
	// Duration is by default unknown, so a failure that depends on it is undecided.
	Duration = Fact{"the duration", "duration", isDuration}
	// Amount is by default 1.
	Amount = Fact{"the amount", "value", cell.IsNumber}
	// Node is by default unknown, so that each answer may come from another node.
	Node = Fact{"the node that answered", "node", isName}
	// NodeRole is by default unknown.
	NodeRole = Fact{"the role of the node", "role", isText}
	// Term is by default concluded from the order in which nodes answer as leader.
	Term = Fact{"the term", "epoch", isCount}
	// Token is by default greater than all earlier tokens of its lock.
	Token = Fact{"the fencing token", "token", isCount}
	// Lease by default never runs out.
	Lease = Fact{"the lease", "lease", isDurationOrTime}
)

// Fits reports whether a field has some values, and all are of the fact's type.
func (f Fact) Fits(values []histories.Value) bool {
	return len(values) > 0 && !slices.ContainsFunc(values, func(v histories.Value) bool { return !f.fits(v) })
}

// Choice returns the interpretation in which a field has the fact.
func (f Fact) Choice(field string) mapping.Choice {
	return mapping.WithRole("it is "+f.Name, f.Role, field)
}

func isTime(v histories.Value) bool {
	at, err := cell.ParseStamp(v, 0)
	return err == nil && at.Known
}

func isDuration(v histories.Value) bool {
	length, err := cell.ParseDuration(v)
	return err == nil && length.Known
}

func isDurationOrTime(v histories.Value) bool { return isDuration(v) || isTime(v) }

func isCount(v histories.Value) bool {
	n, isInt := v.AsInt()
	return isInt && n >= 0
}

func isName(v histories.Value) bool {
	return cell.IsNumber(v) || (isText(v) && !cell.IsFlag(v) && !cell.IsRoleWord(v))
}

func isText(v histories.Value) bool {
	_, ok := v.Name()
	return ok
}

// FindClocks returns the fields in which most records have a date or a Unix time, whatever they are called.
func FindClocks(records []split.Record) []string {
	return vocab.FilterNames(split.FieldNames(records), func(name string) bool {
		values := split.ValuesIn(records, name)
		return 2*len(values) > len(records) && AreDates(values) && len(slices.Compact(values)) > 1
	})
}

// AreDates reports whether some values are all dates, or all Unix times in one unit.
func AreDates(values []histories.Value) bool {
	var numbers []int64
	for _, v := range values {
		at, err := cell.ParseStamp(v, 0)
		if err != nil {
			return false
		}
		if !at.Date {
			numbers = append(numbers, at.Whole)
		}
	}
	return len(numbers) == 0 || vocab.UnixUnit(numbers) != 0
}

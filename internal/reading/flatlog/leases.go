package flatlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file finds the field with the lease, and converts its values. The checker decides when a lease has run out.

// maxLease is the longest lease that is plausible, in a unit that a file does not give.
const maxLease = 24 * time.Hour

// A leaseField says how to read the values of a field as leases.
type leaseField struct {
	name string
	// isEnd is set if the values are the times at which leases end, and not their lengths.
	isEnd bool
	// unit applies to the field's numbers, and timeUnit to the times of the lines.
	unit, timeUnit time.Duration
	// otherUnits has the further units that the numbers may have, if the file gives none.
	otherUnits []time.Duration
	parsed     *cell.Memo[histories.Value, cell.Stamp]
}

func nanoseconds(s cell.Stamp, unit time.Duration) int64 {
	n, _ := s.ToNanoseconds(cmp.Or(time.Duration(s.Unit), unit))
	return n
}

// parseLease reads a length or a time. The result is not known for 0, -1 and the like, which stand for no lease.
func parseLease(v histories.Value) cell.Stamp {
	s, err := cell.ParseDuration(v)
	if err != nil {
		s, _ = cell.ParseStamp(v, 0)
	}
	s.Known = s.Known && (s.Whole > 0 || s.Part > 0)
	return s
}

// lengthIn returns for how long the lease in a line lasts from that line on. ok is false if the line has none.
func (f leaseField) lengthIn(line *Line) (length int64, ok bool) {
	s := f.parsed.Get(line.Get(f.name), parseLease)
	length = nanoseconds(s, f.unit)
	if f.isEnd {
		length -= nanoseconds(line.at, f.timeUnit)
	}
	return length, s.Known
}

// timeUnit returns the unit of the times of the lines. isKnown is false if it is only the default.
func (g *flatLog) timeUnit() (unit time.Duration, isKnown bool) {
	first, _ := cell.ParseStamp(g.lines[0].Get(g.times[0]), 0)
	last, _ := cell.ParseStamp(g.lines[len(g.lines)-1].Get(g.times[0]), 0)
	unixUnit := vocab.UnixUnit([]int64{first.Whole})
	if last.Whole-first.Whole > first.Whole/10 { // nanoseconds since the start may begin like Unix seconds
		unixUnit = 0
	}
	unit = cmp.Or(lexicon.Units[g.TimeUnit], vocab.UnitOfField(g.times[0], vocab.Roles["time"]), time.Duration(first.Unit), unixUnit)
	if unit == 0 && (first.Part != 0 || slices.ContainsFunc(g.lines, func(line *Line) bool { return line.at.Part != 0 })) {
		unit = time.Second
	}
	return cmp.Or(unit, time.Nanosecond), unit != 0
}

// readAsLease returns how to read a field as the lease, and the lengths in the first grants. It returns no lengths if the
// field has no lengths or times.
func (g *flatLog) readAsLease(name string, changes []lockChange) (f leaseField, lengths []int64) {
	const maxSample = 200
	var grants []*Line
	for i := 0; i < len(changes) && len(grants) < maxSample; i++ {
		if c := changes[i]; c.event == vocab.TakesLead && parseLease(c.Get(name)).Known {
			grants = append(grants, c.Line)
		}
	}
	f = leaseField{name: name, unit: vocab.UnitOfField(name, vocab.Roles["lease"]), parsed: new(cell.Memo[histories.Value, cell.Stamp])}
	if len(grants) == 0 {
		return f, nil
	}
	f.timeUnit, _ = g.timeUnit()
	first := parseLease(grants[0].Get(name))
	asEnd := f
	asEnd.isEnd = true
	asEnd.unit = cmp.Or(f.unit, vocab.UnixUnit([]int64{first.Whole}), f.timeUnit)
	switch {
	case first.Date || vocab.NamesEnd(name) || asEnd.followsClock(grants):
		f = asEnd
	case f.unit == 0 && first.Unit == 0 && g.DurationUnit != "":
		f.unit = lexicon.Units[g.DurationUnit]
	case f.unit == 0 && first.Unit == 0:
		f.guessUnit(first, changes)
	}
	for _, line := range grants {
		length, _ := f.lengthIn(line)
		lengths = append(lengths, length)
	}
	return f, lengths
}

// followsClock reports whether the values stay a little ahead of the times of their lines.
func (f leaseField) followsClock(grants []*Line) bool {
	first, _ := f.lengthIn(grants[0])
	last, _ := f.lengthIn(grants[len(grants)-1])
	start := nanoseconds(grants[0].at, f.timeUnit)
	elapsed := nanoseconds(grants[len(grants)-1].at, f.timeUnit) - start
	isUnixTime := start > int64(365*maxLease)
	isAhead := min(first, last) > 0 && max(first, last) < int64(maxLease)
	return isAhead && (isUnixTime || 2*(first-last) < elapsed)
}

// guessUnit sets the units in which a number is a plausible lease. Those in which holders usually outlast it come last.
func (f *leaseField) guessUnit(number cell.Stamp, changes []lockChange) {
	var fitting, tooShort []time.Duration
	for _, f.unit = range []time.Duration{time.Nanosecond, time.Millisecond, time.Second} {
		length := time.Duration(nanoseconds(number, f.unit))
		switch {
		case length < time.Millisecond || length > maxLease:
		case f.isUsuallyOutlasted(changes, 0):
			tooShort = append(tooShort, f.unit)
		default:
			fitting = append(fitting, f.unit)
		}
	}
	units := slices.Concat(fitting, tooShort)
	if len(units) > 0 {
		f.unit = units[0]
		f.otherUnits = units[1:]
	}
}

// isUsuallyOutlasted reports whether most holdings without a renewal, and more than a few, are released only after twice
// the length of their lease.
func (f leaseField) isUsuallyOutlasted(changes []lockChange, few int) bool {
	ends := map[holder]int64{}
	late := 0
	released := 0
	for _, c := range changes[:min(len(changes), 1000)] {
		at := nanoseconds(c.at, f.timeUnit)
		length, hasLease := f.lengthIn(c.Line)
		end, isLeased := ends[c.holder]
		delete(ends, c.holder)
		switch {
		case c.event == vocab.TakesLead && hasLease:
			ends[c.holder] = at + 2*length
		case c.event == vocab.GivesUpLead && isLeased:
			released++
			if at > end {
				late++
			}
		}
	}
	return late > few && 4*late > 3*released
}

// mayBeLease reports whether the values allow that a field without a usual name has the lease. A number without a unit
// must be constant or round, as settings are, and as pids and counters are not.
func (g *flatLog) mayBeLease(name string, trace lockTrace) bool {
	changes := trace.changes
	f, lengths := g.readAsLease(name, changes)
	typical := time.Duration(median.Of(lengths))
	mayBeRenewed := slices.ContainsFunc(slices.Collect(maps.Keys(trace.unknownWords)), vocab.MayBeHeartbeat)
	if typical < time.Millisecond || typical > maxLease || (!mayBeRenewed && f.isUsuallyOutlasted(changes, 1)) {
		return false
	}
	i := slices.IndexFunc(changes, func(c lockChange) bool { return parseLease(c.Get(name)).Known })
	hasUnit := f.isEnd || lexicon.Unit(name) != 0 || parseLease(changes[i].Get(name)).Unit != 0
	isOdd := func(length int64) bool { return length%int64(5*f.unit) != 0 }
	return hasUnit || slices.Min(lengths) == slices.Max(lengths) || !slices.ContainsFunc(lengths, isOdd)
}

// findUsualLease returns the first field with a usual name for the lease. The field lease may also have its id or name.
func (g *flatLog) findUsualLease() string {
	return cmp.Or(vocab.FilterNames(g.names, func(name string) bool {
		if !g.isFree(name) || !vocab.NamesLease(name) {
			return false
		}
		first := slices.IndexFunc(g.lines, func(line *Line) bool { return cell.IsFilled(line.Get(name)) })
		isID := func(line *Line) bool {
			const maxNumber = 1e8
			v := line.Get(name)
			s := parseLease(v)
			isSetting := s.Known && s.Whole < maxNumber && (s.Whole%5 == 0 || v == g.lines[first].Get(name))
			return cell.IsFilled(v) && s.Unit == 0 && !isSetting
		}
		hasIDs := vocab.IsCalled(name, "lease") && slices.ContainsFunc(g.lines, isID)
		return first >= 0 && !hasIDs
	})...)
}

// askAboutLeases asks about all that is open about the lease. That matters only if a lock was taken from its holder.
func (g *flatLog) askAboutLeases(trace lockTrace) error {
	name := g.fieldOf("lease")
	if trace.unreleased == 0 {
		return nil
	}
	if err := errIfLeaseIsUnreadable(name, trace.changes); err != nil {
		return err
	}
	if !g.IsRoleGiven("lease") {
		for _, name := range g.names {
			if g.isFree(name) && g.mayBeLease(name, trace) {
				g.askAboutFact(gaps.Lease, name, trace, mapping.Supported)
			}
		}
	}
	f, lengths := g.readAsLease(name, trace.changes)
	if len(lengths) == 0 {
		return nil
	}
	example := trace.changes[0]
	if typical := median.Of(lengths); f.isEnd && (typical <= 0 || typical > int64(30*maxLease)) {
		return example.errorf("expected the leases in %s to end soon after their lines, found a difference of %v; "+
			"log both times with one clock and zone, or set --ignore %[1]s", name, time.Duration(typical))
	}
	ask := func(id, text string, choices []mapping.Choice) {
		g.Questions.Add(&mapping.Question{ID: id, Field: name, Text: text, Example: example.example(), Choices: choices})
	}
	if len(f.otherUnits) > 0 {
		ask("lease unit", "it is not clear which unit "+name+" has", f.unitChoices(trace.changes))
	}
	if _, isKnown := g.timeUnit(); !isKnown && !f.isEnd {
		var choices []mapping.Choice
		for _, unit := range []time.Duration{time.Nanosecond, time.Microsecond, time.Millisecond, time.Second} {
			choices = append(choices, mapping.Choice{Text: "it is in " + vocab.UnitNames[unit], MayNotFit: true, Mapping: mapping.Mapping{TimeUnit: vocab.UnitSymbols[unit]}})
		}
		ask("time unit", "it is not clear which unit "+g.times[0]+" has", choices)
	}
	// Libraries for elections renew in the background, and an old leader that goes on is just what they must prevent.
	hasRenewals := slices.ContainsFunc(trace.changes, func(c lockChange) bool { return c.event == vocab.Renews })
	if !trace.isOfLocks() && !hasRenewals && !g.given.IsRoleGiven("lease") && trace.overtakenReleases > 0 {
		ask("renewals", fmt.Sprintf("the log has no renewals of the lease in %s", name), []mapping.Choice{
			{Text: "a leader stops when its first lease ends", Mapping: withFields("lease", name)},
			{Text: "it renews the lease without logging that", Mapping: mapping.Mapping{Ignore: []string{name}}},
		})
	}
	return nil
}

// errIfLeaseIsUnreadable refuses a lease such as "10,000", since the holder would otherwise seem to have none.
func errIfLeaseIsUnreadable(name string, changes []lockChange) error {
	for _, c := range changes {
		v := c.Get(name)
		if _, err := cell.ParseDuration(v); err != nil && c.event == vocab.TakesLead && !parseLease(v).Known {
			return c.errorf("expected a lease such as 10s, 10000 or 2025-01-02T10:00:00Z in the field %s, found %.40q; "+
				"if it is no lease, set --ignore %[1]s", name, cell.Word(v))
		}
	}
	return nil
}

func (f leaseField) unitChoices(changes []lockChange) (choices []mapping.Choice) {
	hasFittingUnit := !f.isUsuallyOutlasted(changes, 0)
	for _, f.unit = range slices.Concat([]time.Duration{f.unit}, f.otherUnits) {
		c := mapping.Choice{Text: "it is in " + vocab.UnitNames[f.unit], Mapping: mapping.Mapping{DurationUnit: vocab.UnitSymbols[f.unit]}}
		if hasFittingUnit && f.isUsuallyOutlasted(changes, 1) {
			c.Support = mapping.Unsupported
		}
		choices = append(choices, c)
	}
	return choices
}

package infer

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// The lengths that a lease may plausibly have.
const (
	minLease = time.Millisecond
	maxLease = 24 * time.Hour
)

// decideLease finds whether the field of the lease has lengths or ends, and in which unit. What is open about that
// matters only if a lock was taken from its holder. The checker decides when a lease has run out.
func decideLease(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	field := p.Fields[vocab.Lease]
	if len(field) == 0 {
		return nil
	}
	grants, unreadable := grantsWithLeases(p)
	takeovers := findTakeovers(p.Locks)
	if unreadable != nil && takeovers.exist {
		return p.Table.Errorf(unreadable.Last(), "expected a lease such as 10s, 10000 or 2025-01-02T10:00:00Z in the field %s, found %.40q; "+
			"if it is no lease, set --ignore %[1]s", field, cell.Word(unreadable.In(field)))
	}
	if len(grants) == 0 {
		return nil
	}
	lease, units := readAsLease(p, grants, given)
	p.Locks.Lease = lease
	if !takeovers.exist {
		return nil
	}
	ask := func(id, text string, choices ...mapping.Choice) {
		a.Ask(&mapping.Question{ID: id, Field: field.String(), Text: text, Row: grants[0].Last(), Choices: choices})
	}
	if len(units) > 1 {
		ask("lease unit", "it is not clear which unit "+field.String()+" has",
			leaseUnitChoices(units, func(unit string) mapping.Mapping { return mapping.Mapping{DurationUnit: unit} })...)
	}
	if !p.Clock.IsUnitKnown && !lease.IsEnd {
		all := []time.Duration{time.Nanosecond, time.Microsecond, time.Millisecond, time.Second}
		others := slices.DeleteFunc(all, func(unit time.Duration) bool { return unit == p.Clock.Unit })
		ask("time unit", "it is not clear which unit the times have",
			leaseUnitChoices(slices.Insert(others, 0, p.Clock.Unit), func(unit string) mapping.Mapping { return mapping.Mapping{TimeUnit: unit} })...)
	}
	// Libraries for elections renew in the background, and an old leader that goes on is just what they must prevent.
	mayRenewSilently := p.Locks.IsElection && !takeovers.hasRenewals && !given.IsRoleGiven(vocab.Lease.String())
	if mayRenewSilently && takeovers.precedeRelease {
		ask("renewals", "the log has no renewals of the lease in "+field.String(),
			mapping.Choice{Text: "a leader stops when its first lease ends", Mapping: mapping.WithRole(vocab.Lease.String(), field.String())},
			mapping.Choice{Text: "it renews the lease without logging that", Mapping: mapping.Ignoring(field.Names()...)})
	}
	if typical := typicalLease(&lease, grants); lease.IsEnd && (typical <= 0 || typical > 30*maxLease) {
		return p.Table.Errorf(grants[0].Last(), "expected the leases in %s to end soon after their lines, found a difference of %v; "+
			"log both times with one clock and zone, or set --ignore %[1]s", field, typical)
	}
	return nil
}

// grantsWithLeases returns the grants and renewals that have a lease, and the first one with a value such as "10,000".
// Its holder would seem to have no lease.
func grantsWithLeases(p *plan.Plan) (grants []*plan.LockChange, unreadable *plan.LockChange) {
	lease := plan.Lease{Field: p.Fields[vocab.Lease]}
	for i := range p.Locks.Changes {
		c := &p.Locks.Changes[i]
		if !c.Extends() {
			continue
		}
		if _, hasLease := lease.Length(c); hasLease {
			grants = append(grants, c)
		} else if _, err := cell.ParseDuration(c.In(lease.Field)); err != nil {
			unreadable = cmp.Or(unreadable, c)
		}
	}
	return grants, unreadable
}

// readAsLease returns how to read the leases of some grants. If the log does not give their unit, it also returns the
// plausible ones.
func readAsLease(p *plan.Plan, grants []*plan.LockChange, given mapping.Mapping) (lease plan.Lease, units []time.Duration) {
	field := p.Fields[vocab.Lease]
	name := field[0].Name
	named := vocab.UnitOfField(name)
	first := plan.ParseLease(grants[0].In(field))
	asEnd := plan.Lease{Field: field, IsEnd: true, Unit: cmp.Or(named, vocab.UnixUnit([]int64{first.Whole}), p.Clock.Unit)}
	namesEnd := slices.ContainsFunc(lexicon.Words(name), func(word string) bool { return slices.Contains([]string{"at", "until", "end"}, word) })
	if first.Date || namesEnd || leaseFollowsClock(&asEnd, grants[0], grants[len(grants)-1]) {
		return asEnd, nil
	}
	if unit := cmp.Or(named, lexicon.Units[given.DurationUnit], time.Duration(first.Unit)); unit != 0 {
		return plan.Lease{Field: field, Unit: unit}, nil
	}
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Nanosecond} {
		if length, fits := first.ToNanoseconds(unit); fits && isPlausibleLease(length) {
			units = append(units, unit)
		}
	}
	return plan.Lease{Field: field, Unit: cmp.Or(cmp.Or(units...), time.Second)}, units
}

func isPlausibleLease(length int64) bool {
	return int64(minLease) <= length && length <= int64(maxLease)
}

// leaseFollowsClock reports whether the values stay a little ahead of the times of their lines.
func leaseFollowsClock(asEnd *plan.Lease, first, last *plan.LockChange) bool {
	firstLength, _ := asEnd.Length(first)
	lastLength, _ := asEnd.Length(last)
	isUnixTime := first.At > int64(365*maxLease)
	keepsPace := 2*(firstLength-lastLength) < last.At-first.At
	return isPlausibleLease(firstLength) && isPlausibleLease(lastLength) && (isUnixTime || keepsPace)
}

func typicalLease(lease *plan.Lease, grants []*plan.LockChange) time.Duration {
	const maxSample = 200
	var lengths []int64
	for _, c := range grants[:min(len(grants), maxSample)] {
		length, _ := lease.Length(c)
		lengths = append(lengths, length)
	}
	return time.Duration(median.Of(lengths))
}

func leaseUnitChoices(units []time.Duration, with func(unit string) mapping.Mapping) (choices []mapping.Choice) {
	for _, unit := range units {
		choices = append(choices, mapping.Choice{Text: "it is in " + vocab.UnitNames[unit], Mapping: with(vocab.UnitSymbols[unit])})
	}
	return choices
}

// takeovers describes the grants of a lock that another instance had not released.
type takeovers struct {
	exist bool
	// precedeRelease is set if such a release followed later.
	precedeRelease bool
	hasRenewals    bool
}

func findTakeovers(log plan.LockLog) (found takeovers) {
	holders := make([]int, len(log.Names))
	latest := make([]int32, len(log.Names))
	for _, c := range log.Changes {
		switch {
		case c.Does == vocab.Leads:
			if !c.WasHolder {
				holders[c.Lock]++
			}
			found.exist = found.exist || holders[c.Lock] > 1
			latest[c.Lock] = c.Instance
		case c.Does == vocab.Renewed:
			found.hasRenewals = true
		case c.WasHolder && c.Does != vocab.Works && c.Does != vocab.Down:
			holders[c.Lock]--
			found.precedeRelease = found.precedeRelease || latest[c.Lock] != c.Instance
		}
	}
	return found
}

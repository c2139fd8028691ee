package forensics

import (
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// contactLine is a copy of a line about a broker's registration or start.
type contactLine struct {
	*kafkalogs.Fact
	at time.Time
	// lost is the last line up to this one in which it lost contact, and unregistered has its last failure to register.
	// Both are nil if it has registered or started since.
	lost         *kafkalogs.Fact
	unregistered missedChangeCause
}

func contactOf(timeline []*kafkalogs.Fact) (all []contactLine) {
	var c contactLine
	for _, f := range timeline {
		switch f.Kind {
		case kafkalogs.Disconnected, kafkalogs.Unregistered, kafkalogs.Registered, kafkalogs.Joined:
			if at, timed := timeOf(f); timed {
				c = c.advancedBy(new(*f))
				c.at = at
				all = append(all, c)
			}
		}
	}
	return all
}

func (c contactLine) advancedBy(f *kafkalogs.Fact) contactLine {
	c.Fact = f
	switch {
	case f.Kind == kafkalogs.Disconnected:
		c.lost = f
	case f.Kind != kafkalogs.Unregistered:
		return contactLine{Fact: f}
	case c.lost != nil:
		c.unregistered = missedChangeCause{c.lost, f}
	default:
		c.unregistered = missedChangeCause{f}
	}
	return c
}

// missedChangeCause is why a broker did not hear of a change.
type missedChangeCause []*kafkalogs.Fact

// String returns a clause to append to a finding, or "" if no cause is known.
func (c missedChangeCause) String() string {
	if c == nil {
		return ""
	}
	reasons := xslices.ConvertAll(c, func(f *kafkalogs.Fact) string { return f.Why })
	return "; the likely cause is that " + strings.Join(reasons, ", and ")
}

// maxContactLossLead is how long before a period a broker may have lost contact, if that is to explain the period.
const maxContactLossLead = 5 * time.Second

// causeOf returns why the broker was out of touch in a period of its own clock, or nil. A failed registration
// lasts until one succeeds. Other lines count only for their own moment. t may be nil.
func (t *brokerTimeline) causeOf(from, to time.Time) (found missedChangeCause) {
	if t == nil {
		return nil
	}
	from = from.Add(-maxContactLossLead)
	upTo := sort.Search(len(t.contact), func(i int) bool { return t.contact[i].at.After(to) })
	for _, c := range slices.Backward(t.contact[max(0, upTo-maxContactLines):upTo]) {
		switch {
		case c.unregistered != nil:
			return c.unregistered
		case c.at.Before(from), c.Kind == kafkalogs.Joined:
			return found
		case c.Kind == kafkalogs.Disconnected && found == nil:
			found = missedChangeCause{c.Fact}
		}
	}
	return found
}

// maxContactLines limits the work of causeOf, which is asked about each partition.
const maxContactLines = 100

// stillUnregistered returns why a broker is not registered at the end of its log, or nil. t may be nil.
func (t *brokerTimeline) stillUnregistered() missedChangeCause {
	never := time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
	return t.causeOf(never, never)
}

// warnOfUnregistered names the brokers whose last attempt to register failed.
func (a *analysis) warnOfUnregistered() {
	for _, t := range a.sortedTimelines() {
		if c := t.stillUnregistered(); c != nil {
			f := c[len(c)-1]
			a.warn("%s is not registered at the end of its log, so no controller tells it of changes: %s (%s:%d)", nodeName(t.broker), f.Why, f.File, f.Line)
		}
	}
}

// maxReconnectLogInterval is how long a broker without contact waits at most before it says so again.
const maxReconnectLogInterval = 30 * time.Second

// tellOfLostContact names the brokers whose lines end while they are out of touch. What that leads to is not logged yet.
func (a *analysis) tellOfLostContact() {
	for _, t := range a.sortedTimelines() {
		var lost *kafkalogs.Fact
		for _, f := range t.facts {
			switch {
			case f.Kind == kafkalogs.Disconnected:
				lost = f
			case namesRole(f), ofLife(f.Kind), f.Kind == kafkalogs.Accepted, f.Kind == kafkalogs.Registered:
				lost = nil
			}
		}
		if lost == nil {
			continue
		}
		if since, _ := timeBetween(lost, &kafkalogs.Fact{Time: t.lastTime}); since < maxReconnectLogInterval {
			a.reserve("when the lines of %s end, %s", nodeName(t.broker), lost.Why)
			a.notChecked("whether %s went on leading after %s:%d; its later lines tell", nodeName(t.broker), lost.File, lost.Line)
		}
	}
}

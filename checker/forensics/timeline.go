package forensics

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories/kafkalogs"
)

// brokerTimeline has the facts that one broker logged about itself, from all its files, in the order of its clock.
type brokerTimeline struct {
	broker int32
	facts  []*kafkalogs.Fact
	// contact has copies of those that are about its registration or its starts, and have a time.
	contact []timedFact
	// firstRoles is the result of timelyRoles, once it was called.
	firstRoles map[epochOf]*kafkalogs.Fact
}

type timedFact struct {
	*kafkalogs.Fact
	at time.Time
}

// timelinesOf returns the timeline of each broker. A line that names no broker belongs to the one that wrote the
// rest of its file. If several did, only a start is kept, and for all of them, since that can only hide a finding.
func timelinesOf(facts []kafkalogs.Fact) map[int32]*brokerTimeline {
	writers := map[string][]int32{}
	for i := range facts {
		if f := &facts[i]; f.Node != kafkalogs.Unknown && !slices.Contains(writers[f.File], f.Node) {
			writers[f.File] = append(writers[f.File], f.Node)
		}
	}
	all := map[int32]*brokerTimeline{}
	for i := range facts {
		f := &facts[i]
		if !ofOwnState(f.Kind) {
			continue
		}
		brokers := []int32{f.Node}
		if f.Node == kafkalogs.Unknown {
			brokers = writers[f.File]
		}
		if len(brokers) > 1 && f.Kind != kafkalogs.Joined {
			continue
		}
		for _, broker := range brokers {
			if all[broker] == nil {
				all[broker] = &brokerTimeline{broker: broker}
			}
			all[broker].facts = append(all[broker].facts, f)
		}
	}
	for _, t := range all {
		t.sortByClock()
	}
	return all
}

// ofOwnState reports whether facts of a kind are in a timeline.
func ofOwnState(k kafkalogs.Kind) bool {
	return ofReplication(k) || k == kafkalogs.Role || k == kafkalogs.Joined || k == kafkalogs.Opened || k == kafkalogs.Accepted || k == kafkalogs.Stale
}

// ofReplication reports whether facts of a kind are about fetchers or the registration. Only timelines have them.
func ofReplication(k kafkalogs.Kind) bool {
	switch k {
	case kafkalogs.Fetching, kafkalogs.Leading, kafkalogs.LogCreated, kafkalogs.Truncated, kafkalogs.LeaderBehind, kafkalogs.FollowerBehind, kafkalogs.FetcherRemoved,
		kafkalogs.Disconnected, kafkalogs.Unregistered, kafkalogs.Registered:
		return true
	}
	return false
}

func (t *brokerTimeline) sortByClock() {
	if !slices.ContainsFunc(t.facts, func(f *kafkalogs.Fact) bool { return f.Time == "" }) {
		slices.SortStableFunc(t.facts, func(a, b *kafkalogs.Fact) int { return strings.Compare(a.Time, b.Time) })
	}
	for _, f := range t.facts {
		switch f.Kind {
		case kafkalogs.Disconnected, kafkalogs.Unregistered, kafkalogs.Registered, kafkalogs.Joined:
			if at, timed := timeOf(f); timed {
				t.contact = append(t.contact, timedFact{new(*f), at})
			}
		}
	}
}

// sortedTimelines returns the timelines by the ids of their brokers.
func (a *analysis) sortedTimelines() []*brokerTimeline {
	return slices.SortedFunc(maps.Values(a.timelines), func(x, y *brokerTimeline) int { return int(x.broker) - int(y.broker) })
}

// cause is why a broker did not hear of a change.
type cause []*kafkalogs.Fact

// String returns a clause to append to a finding, or "" if no cause is known.
func (c cause) String() string {
	if c == nil {
		return ""
	}
	var reasons []string
	for _, f := range c {
		reasons = append(reasons, f.Why)
	}
	return "; the likely cause is that " + strings.Join(reasons, ", and ")
}

// shortlyBefore is how long before a period a broker may have lost contact, if that is to explain the period.
const shortlyBefore = 5 * time.Second

// causeOf returns why the broker was out of touch in a period of its own clock, or nil. A failed registration
// lasts until one succeeds. Other lines count only for their own moment. t may be nil.
func (t *brokerTimeline) causeOf(from, to time.Time) (found cause) {
	if t == nil {
		return nil
	}
	from = from.Add(-shortlyBefore)
	var lost *kafkalogs.Fact // since it last registered
	var unregistered cause
	for _, c := range t.contact {
		if c.at.After(to) {
			break
		}
		switch f := c.Fact; {
		case f.Kind == kafkalogs.Disconnected:
			lost = f
			if !c.at.Before(from) {
				found = cause{f}
			}
		case f.Kind == kafkalogs.Unregistered && lost != nil:
			unregistered = cause{lost, f}
		case f.Kind == kafkalogs.Unregistered:
			unregistered = cause{f}
		case c.at.Before(from) || f.Kind == kafkalogs.Joined:
			lost = nil
			unregistered = nil
			found = nil
		}
	}
	if unregistered != nil {
		return unregistered
	}
	return found
}

// stillUnregistered returns why a broker is not registered at the end of its log, or nil. t may be nil.
func (t *brokerTimeline) stillUnregistered() cause {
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

// roundedDuration rounds a duration that was measured by lines of logs.
func roundedDuration(d time.Duration) time.Duration {
	if d < skew {
		return d.Round(100 * time.Millisecond)
	}
	return d.Round(time.Second)
}

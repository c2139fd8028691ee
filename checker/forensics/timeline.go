package forensics

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/logfact"
)

// brokerTimeline has the facts that one broker logged about itself, from all its files, in the order of its clock.
type brokerTimeline struct {
	broker int32
	facts  []*kafkalogs.Fact
	life   life
	// lastTime is that of its last line.
	lastTime string
	// contact has copies of those that are about its registration or its starts, and have a time.
	contact []timedFact
	// firstRoles is the result of timelyRoles, once it was called.
	firstRoles map[epochOf]*kafkalogs.Fact
}

type timedFact struct {
	*kafkalogs.Fact
	at time.Time
}

// writers has the nodes that are named as the speakers in each file and each folder.
type writers map[scope][]int32

func writersOf(facts []kafkalogs.Fact) writers {
	all := writers{}
	for i := range facts {
		f := &facts[i]
		if f.Node == kafkalogs.Unknown || slices.Contains(all[scope{file: f.File}], f.Node) {
			continue
		}
		for _, s := range scopesOf(f) {
			if !slices.Contains(all[s], f.Node) {
				all[s] = append(all[s], f.Node)
			}
		}
	}
	return all
}

// of returns the brokers that may have written a line. If it names none, they are those that wrote the rest of its
// file. For a start or a stop in a file without names, it is the only one in its folder.
func (w writers) of(f *kafkalogs.Fact) []int32 {
	if f.Node != kafkalogs.Unknown {
		return []int32{f.Node}
	}
	ofFile := w[scope{file: f.File}]
	if ofFile != nil || !ofLife(f.Kind) {
		return ofFile
	}
	if ofFolder := w[scope{folder: filepath.Dir(f.File)}]; len(ofFolder) == 1 {
		return ofFolder
	}
	return nil
}

// timelinesOf returns the timeline of each broker. Of the lines that several may have written, only a start is
// kept, and for all of them, since that can only withdraw an accusation. lastTimes says when each file ends.
func timelinesOf(facts []kafkalogs.Fact, lastTimes map[string]string) map[int32]*brokerTimeline {
	writers := writersOf(facts)
	all := map[int32]*brokerTimeline{}
	for i := range facts {
		f := &facts[i]
		brokers := writers.of(f)
		if len(brokers) > 1 && f.Kind != kafkalogs.Joined {
			continue
		}
		for _, broker := range brokers {
			t := all[broker]
			if t == nil {
				t = &brokerTimeline{broker: broker}
				all[broker] = t
			}
			t.lastTime = max(t.lastTime, f.Time)
			if ofOwnState(f.Kind) || beginsConnection(f) || f.Kind == kafkalogs.Replayed {
				t.facts = append(t.facts, f)
			}
		}
	}
	for file, last := range lastTimes {
		if brokers := writers[scope{file: file}]; len(brokers) == 1 {
			all[brokers[0]].lastTime = max(all[brokers[0]].lastTime, last)
		}
	}
	for _, t := range all {
		t.sortByClock()
		t.dropLoadsOfNewLogs()
		t.life = lifeOf(t.facts)
	}
	return all
}

// ofOwnState reports whether facts of a kind are in a timeline.
func ofOwnState(k kafkalogs.Kind) bool {
	return ofReplication(k) || k == kafkalogs.Role || k == kafkalogs.Joined || k == kafkalogs.Opened || k == kafkalogs.Accepted || k == kafkalogs.Stale
}

// ofReplication reports whether facts of a kind are about fetchers, replicas or the registration. Only timelines have them.
func ofReplication(k kafkalogs.Kind) bool {
	switch k {
	case kafkalogs.Fetching, kafkalogs.Leading, kafkalogs.LogCreated, kafkalogs.Truncated, kafkalogs.LeaderBehind, kafkalogs.FollowerBehind, kafkalogs.FetcherRemoved,
		kafkalogs.Disconnected, kafkalogs.Unregistered, kafkalogs.Registered,
		logfact.Started, logfact.Stopped, logfact.ReplicasStopped, logfact.TruncationRefused:
		return true
	}
	return false
}

// stepOfChange orders the lines of one millisecond, which may be in different files. A broker loads a log, takes a
// role, and then truncates.
func stepOfChange(f *kafkalogs.Fact) int {
	switch f.Kind {
	case kafkalogs.Joined, kafkalogs.Opened, kafkalogs.LogCreated, logfact.Started:
		return 0
	case kafkalogs.Truncated:
		return 2
	}
	return 1
}

func (t *brokerTimeline) sortByClock() {
	if !slices.ContainsFunc(t.facts, func(f *kafkalogs.Fact) bool { return f.Time == "" }) {
		slices.SortStableFunc(t.facts, func(a, b *kafkalogs.Fact) int {
			return cmp.Or(strings.Compare(a.Time, b.Time), stepOfChange(a)-stepOfChange(b))
		})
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

// stillTrying is how long a broker without contact waits at most before it says so again.
const stillTrying = 30 * time.Second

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
		if since, _ := timeBetween(lost, &kafkalogs.Fact{Time: t.lastTime}); since < stillTrying {
			a.news = append(a.news, fmt.Sprintf("when the lines of %s end, %s", nodeName(t.broker), lost.Why))
			a.notChecked("whether %s went on leading after %s:%d; its later lines tell", nodeName(t.broker), lost.File, lost.Line)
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

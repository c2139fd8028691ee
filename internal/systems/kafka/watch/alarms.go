package watch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// Alarms follows a watch from state to state and returns when alarms begin and end. There is one
// alarm for all that is wrong with the leaders that a broker names, and one for its topics. The
// zero value is ready for use.
type Alarms struct {
	// PageAfter is how long nobody can tell the state before that causes an alarm; 45 s by
	// default.
	PageAfter time.Duration

	open  map[string]*Alarm
	since time.Duration // when the state was last known
}

// Alarm is the beginning of an alarm, or its end.
type Alarm struct {
	// Key identifies the alarm from its beginning to its end.
	Key string
	// Over reports that it has ended.
	Over bool
	// Findings are what is wrong with the broker, the worst first. There are none if the state
	// is unknown. At the end they are those of the last time.
	Findings []Finding
	// Text says in a sentence what happened, and Proof is an example.
	Text, Proof string
}

// unknownState is the key of the alarm that nobody can tell the state.
const unknownState = "state"

// alarmKey returns the key of the alarm to which a finding belongs.
func alarmKey(f *Finding) string {
	switch f.Kind {
	case TwoLeaders, Differ:
		return "leaders"
	case GhostTopic, MissingTopic:
		return fmt.Sprintf("broker-%d-topics", f.Broker)
	}
	return fmt.Sprintf("broker-%d", f.Broker)
}

// Next returns the alarms that began or ended since the previous state.
func (a *Alarms) Next(s *State) (changed []Alarm) {
	if a.open == nil {
		a.open, a.since = map[string]*Alarm{}, s.At
	}
	now := map[string]*Alarm{}
	pages := map[string]bool{}
	for i := range s.Findings {
		f := &s.Findings[i]
		key := alarmKey(f)
		x := now[key]
		if x == nil {
			x = &Alarm{Key: key, Text: f.String(), Proof: f.Proof()}
			now[key] = x
		}
		x.Findings = append(x.Findings, *f)
		pages[key] = pages[key] || f.Page
	}
	if s.Blind == "" {
		a.since = s.At
	} else if lasts := s.At - a.since; lasts >= cmp.Or(a.PageAfter, usualPageAfter) {
		now[unknownState] = &Alarm{Key: unknownState, Text: fmt.Sprintf("nobody has been able to tell for %s whether the brokers agree: %s", timetext.Elapsed(lasts), s.Blind)}
		pages[unknownState] = true
	}
	for _, key := range slices.Sorted(maps.Keys(now)) {
		if a.open[key] == nil && pages[key] {
			changed = append(changed, *now[key])
		}
		if a.open[key] != nil || pages[key] {
			a.open[key] = now[key]
		}
	}
	for _, key := range slices.Sorted(maps.Keys(a.open)) {
		if x := a.open[key]; now[key] == nil && !s.unsure(x) {
			x.Over, x.Text, x.Proof = true, s.ending(x), ""
			changed = append(changed, *x)
			delete(a.open, key)
		}
	}
	return changed
}

// unsure reports whether an alarm without a finding may still hold: a broker that does not answer
// may be as wrong as before, and one that has returned has to be asked several times.
func (s *State) unsure(a *Alarm) bool {
	return len(a.Findings) > 0 && (s.Pending || s.Topics == 0 || s.silences(a.Findings[0].By))
}

// ending says in a sentence how an alarm ended.
func (s *State) ending(a *Alarm) string {
	if len(a.Findings) == 0 {
		return s.Headline()
	}
	f := a.Findings[0]
	if f.Broker != None && !slices.ContainsFunc(s.Brokers, func(b Broker) bool { return b.ID == f.Broker }) {
		return fmt.Sprintf("broker %d was removed from the cluster", f.Broker)
	}
	return f.Over()
}

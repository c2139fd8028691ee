package watch

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// Story follows a watch from state to state: it reports what changed, and how the watch ended.
// The zero value is ready for use.
type Story struct {
	last  *State
	paged []Finding // what caused an alarm, one of each kind and broker
	// unresolved has the findings that have lasted long enough for an alarm and were not seen to end, with all others about
	// their brokers.
	unresolved []Finding
	// Since when the answer is unknown, the longest such time, and why.
	blind, longest time.Duration
	why            string
	// silentFor has for how long each broker has given no answer, in all.
	silentFor map[int32]time.Duration
}

// Next returns a line for each change since the previous state, apart from what raises an alarm.
func (s *Story) Next(now *State) (lines []string) {
	before := s.last
	if s.last = now; before == nil {
		before = &State{}
		s.silentFor = map[int32]time.Duration{}
	}
	for _, b := range before.Brokers {
		if b.Silence != "" {
			s.silentFor[b.ID] += now.At - before.At
		}
	}
	for i := range now.Brokers {
		b := &now.Brokers[i]
		was := slices.IndexFunc(before.Brokers, func(x Broker) bool { return x.ID == b.ID })
		switch silent := was >= 0 && before.Brokers[was].Silence != ""; {
		case b.NotAsked && !silent:
			lines = append(lines, fmt.Sprintf("broker %d was not asked: %s", b.ID, b.Silence))
		case b.Silence != "" && !b.NotAsked && (!silent || before.Brokers[was].NotAsked):
			lines = append(lines, fmt.Sprintf("broker %d does not answer: %s", b.ID, b.Silence))
		case b.Silence == "" && silent && before.Brokers[was].NotAsked:
			lines = append(lines, fmt.Sprintf("broker %d answers", b.ID))
		case b.Silence == "" && silent:
			lines = append(lines, fmt.Sprintf("broker %d answers again", b.ID))
		}
	}
	for _, f := range now.Findings {
		if before.find(f) == nil && !f.Page {
			text := f.String()
			if proof := f.Proof(); proof != "" {
				text += " (" + proof + ")"
			}
			lines = append(lines, text)
		}
		if f.Page {
			s.paged = slices.DeleteFunc(s.paged, func(x Finding) bool { return x.same(f) && x.For <= f.For })
			if !slices.ContainsFunc(s.paged, f.same) {
				s.paged = append(s.paged, f)
			}
		}
	}
	for _, f := range before.Findings {
		if now.find(f) == nil && !now.silences(f.Broker) && !now.stillOld(f) {
			lines = append(lines, f.Over())
		}
	}
	if n := now.Restored - before.Restored; n > 0 {
		lines = append(lines, fmt.Sprintf("all brokers went back to old leaders at once, on %s: was the metadata restored from a backup? They are judged anew from here on", english.Count(n, "partition")))
	}
	// That all brokers agree on the leaders is too little to announce.
	if h := now.Headline(); len(now.Findings) == 0 && now.Doubts() != nil && h != before.Headline() {
		lines = append(lines, h)
	}
	s.unresolved = now.findUnresolved(s.unresolved)
	if now.Blind == "" || before.Blind == "" {
		s.blind = now.At
	}
	if lasts := now.At - s.blind; lasts > s.longest {
		s.longest, s.why = lasts, now.Blind
	}
	return slices.Compact(lines)
}

// findUnresolved returns the next value of Story.unresolved.
func (s *State) findUnresolved(before []Finding) (unresolved []Finding) {
	for _, f := range s.Findings {
		isDue := func(other Finding) bool { return other.Page && other.sameSubject(f) }
		if slices.ContainsFunc(s.Findings, isDue) || slices.ContainsFunc(before, f.sameSubject) {
			unresolved = append(unresolved, f)
		}
	}
	for _, f := range before {
		// A broker that does not answer may be as wrong as before, and one that has returned has to be asked several times.
		mayStillHold := s.Pending || s.Topics == 0 || s.silences(f.By)
		if mayStillHold && !slices.ContainsFunc(s.Findings, f.sameSubject) {
			unresolved = append(unresolved, f)
		}
	}
	return unresolved
}

// Confirmed returns what is wrong now with the brokers that have been wrong for long enough for an alarm, the worst first.
func (s *Story) Confirmed() []Finding {
	return xslices.Filter(s.last.Findings, func(f Finding) bool { return slices.ContainsFunc(s.unresolved, f.same) })
}

// Unresolved is like Confirmed, but also has the findings that the last answers neither repeat nor rule out.
func (s *Story) Unresolved() []Finding { return slices.Clone(s.unresolved) }

// silences reports whether nothing is known about a broker: it does not answer, or too few do to
// compare its answer with.
func (s *State) silences(broker int32) bool {
	answering := 0
	for i := range s.Brokers {
		if s.Brokers[i].Silence == "" {
			answering++
		} else if s.Brokers[i].ID == broker {
			return true
		}
	}
	return answering < 2 || slices.Contains(s.unverified, broker)
}

// stillOld reports whether a broker that is no longer wrong in one way names old leaders in another.
func (s *State) stillOld(f Finding) bool {
	names := func(k Kind) bool { return k == Behind || k == WentBack }
	return names(f.Kind) && slices.ContainsFunc(s.Findings, func(g Finding) bool { return g.Broker == f.Broker && names(g.Kind) })
}

func (f Finding) same(g Finding) bool { return f.Kind == g.Kind && f.Broker == g.Broker }

// sameSubject reports whether two findings are both about what one broker knows, or both about its address.
func (f Finding) sameSubject(g Finding) bool {
	return f.Broker == g.Broker && (f.Kind == Misrouted) == (g.Kind == Misrouted)
}

// find returns the finding of the same kind about the same broker.
func (s *State) find(f Finding) *Finding {
	i := slices.IndexFunc(s.Findings, f.same)
	if i < 0 {
		return nil
	}
	return &s.Findings[i]
}

// Verdict returns what is wrong now, and what is unknown. If both are empty, the brokers agree.
func (s *State) Verdict() (wrong, open []string) {
	for _, f := range s.Findings {
		wrong = append(wrong, f.String())
	}
	if open = s.Doubts(); s.Pending {
		open = append(open, "some answers were wrong, but not for long enough to count")
	}
	return wrong, open
}

// Doubts says which brokers could not be compared, and why.
func (s *State) Doubts() (open []string) {
	if s.Blind != "" {
		open = append(open, s.Blind)
	}
	if silent := s.silent(); silent != "" && s.Topics > 0 {
		open = append(open, silent)
	}
	return open
}

// Paged returns the findings that have raised an alarm, one for each kind and broker.
func (s *Story) Paged() []Finding { return slices.Clone(s.paged) }

// Silences names the brokers that have missed rounds for more than a moment. They may have been wrong meanwhile.
func (s *Story) Silences() (texts []string) {
	for _, id := range slices.Sorted(maps.Keys(s.silentFor)) {
		if s.silentFor[id] >= minLasting {
			texts = append(texts, fmt.Sprintf("broker %d for %s of %s, in which it gave no answer", id, timetext.Elapsed(s.silentFor[id]), timetext.Elapsed(s.last.At)))
		}
	}
	return texts
}

// Verdict is like State.Verdict, for the time since the story began. What did not last long enough
// for an alarm is not wrong: a broker that returns is behind for a moment.
func (s *Story) Verdict() (wrong, open []string) {
	if s.last == nil {
		return nil, []string{"no broker was asked"}
	}
	for _, f := range s.last.Findings {
		if !f.Page {
			open = append(open, f.String()+" when the time was over")
		}
	}
	open = append(open, s.last.Doubts()...)
	if s.last.LastingPending {
		open = append(open, "some answers were wrong when the time was over, but not for long enough to count")
	}
	if s.last.Restored > 0 {
		open = append(open, "all brokers went back to old leaders at once")
	}
	if s.longest >= usualPageAfter {
		open = append(open, fmt.Sprintf("for %s nobody could tell: %s", timetext.Elapsed(s.longest), s.why))
	}
	for _, f := range s.paged {
		wrong = append(wrong, f.String())
	}
	return wrong, open
}

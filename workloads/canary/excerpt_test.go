package canary

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checked returns what the checker says about events.
func checked(t *testing.T, events []histories.Event, o checker.Options) *verdicts.Verdict {
	t.Helper()
	var text bytes.Buffer
	if err := histories.WriteEvents(&text, events); err != nil {
		t.Fatal(err)
	}
	h, err := histories.ReadHistory(&text, histories.ReadOptions{})
	if err != nil {
		t.Fatalf("%v\n%s", err, text.String())
	}
	o.Model = checker.Register
	v, err := checker.Check(t.Context(), h, o)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// An excerpt begins at a random moment, and has seen little or nothing of the time before. The
// checker has to find in it all that was reported since, and nothing that it does not also find
// in the whole history.
func TestExcerptsShowWhatWasReportedAndNothingElse(t *testing.T) {
	for _, told := range []bool{false, true} {
		shown, held, lacking := map[Kind]int{}, 0, 0
		for seed := range uint64(150) {
			w := &world{Rand: rand.New(rand.NewPCG(seed, 3)), told: told, forks: told && seed%3 == 0}
			steps := 60 + int(seed%400)
			w.report = &Report{Keep: time.Duration(1+w.IntN(steps)) * time.Millisecond}
			start, end := w.IntN(steps), steps
			if seed%2 == 0 {
				end = start + w.IntN(steps-start)
			}
			var x *Excerpt
			var events []histories.Event
			var first, begun, lacks time.Time // of the events kept; of the excerpt; since when it lacks an answer
			w.then = func() {
				start, end = start-1, end-1
				switch {
				case start > 0 || end < 0:
				case x == nil:
					first = w.report.recent.origin.Add(time.Duration(w.report.recent.events[0].Time))
					x, events = w.report.Excerpt()
					begun = w.clock()
				default:
					more, err := x.Next()
					if err != nil {
						t.Fatal(err)
					}
					events = append(events, more...)
				}
				if x != nil && x.Lacks && lacks.IsZero() {
					lacks = w.clock()
					lacking++
				}
			}
			whole := w.play(t, steps)
			if len(events) < 30 { // too few to show anything
				continue
			}
			last := x.Began.Add(time.Duration(events[len(events)-1].Time))
			part := checked(t, events, checker.Options{})
			for path, p := range part.Paths {
				levels := whole.Levels
				if of := whole.Paths[path]; of != nil { // all paths together are not always judged
					levels = of.Levels
				}
				for level, answer := range p.Levels {
					if answer == verdicts.Violated && levels[level] == verdicts.Holds && !(w.forks && level == verdicts.MonotonicReads) {
						t.Errorf("versions: %v, seed %d, %s: %s holds, but not in the excerpt", told, seed, path, level)
					}
					if answer == verdicts.Holds {
						held++
					}
				}
			}
			for _, f := range w.all {
				if f.Op.Begun.Before(first) || f.Op.Done.After(last) || !lacks.IsZero() && f.Op.Done.After(begun) {
					continue
				}
				answer := part.Levels[levels[f.Kind]]
				if p := part.Paths[f.Op.Path]; p != nil {
					answer = p.Levels[levels[f.Kind]]
				}
				// Once writes are lost, values and versions disagree about what a client read first.
				open := f.Kind == Backwards && (!told && answer == verdicts.Undecided || w.forks)
				if answer != verdicts.Violated && !open {
					t.Errorf("versions: %v, seed %d: %v was reported, but in the excerpt %s is %s", told, seed, f, levels[f.Kind], answer)
				}
				shown[f.Kind]++
			}
		}
		t.Logf("versions: %v; shown: %v; levels that held: %d; excerpts that lack an answer: %d", told, shown, held, lacking)
		if shown[Stale] < 100 || shown[Regress] < 20 || shown[Backwards] < 20 || told && shown[Lost] < 5 || held < 500 {
			t.Errorf("too little was compared: %v, %d levels held", shown, held)
		}
	}
}

// The write that an answer missed may be much older than the events that are kept.
func TestExcerptsShowHowOldAnswersAre(t *testing.T) {
	s := newStory(t)
	s.Keep, s.MaxStaleness = 2*time.Second, 30*time.Second
	s.writes(5)
	s.reads("n2", "get", 3)
	for range 60 {
		s.writes(1)
		s.reads("n2", "get", 3)
	}
	_, events := s.Excerpt()
	if len(events) > 20 {
		t.Errorf("%d events were kept", len(events))
	}
	for _, limit := range []time.Duration{0, s.MaxStaleness, time.Hour} {
		v := checked(t, events, checker.Options{Promise: verdicts.OrderedLag, MaxStaleness: limit})
		if want := limit == s.MaxStaleness; want != (v.Kept == verdicts.Violated) {
			t.Errorf("at most %v is allowed, and the promise is %s: %s", limit, v.Kept, v.Reason)
		}
	}
}

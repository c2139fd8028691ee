package objects_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func checkLeaders(t *testing.T, story ...string) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, story...), checker.Options{Model: checker.Leadership, Promise: checker.None})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestAPathThatIsOrderedPerKey(t *testing.T) {
	const (
		declared = `ordered-per-key role`
		writes   = `write t-0 b1/1 version=1; write t-1 b1/1 version=1; write t-0 b2/2 version=2; write t-1 b3/2 version=2`
		skew     = `b1 read t-1 b3/2 version=2; b1 read t-0 b1/1 version=1`
		healed   = `b1 read t-0 b2/2 version=2`
		onRole   = `default path=role`
		onBroker = `default path=broker`
	)
	for _, c := range []struct {
		name      string
		story     []string
		wantClass checker.Class
		wantSkew  bool
		wantStory divergence.Kind
	}{
		{"a skew is only mentioned", []string{declared, writes, onRole, skew, healed}, checker.ClassOrderedLag, true, ""},
		{"also beside another path", []string{declared, writes, onRole, skew, healed, onBroker, healed}, checker.ClassOrderedLag, true, ""},
		{"it counts without the event", []string{writes, onRole, skew, healed}, checker.ClassDivergent, false, divergence.Skipped},
		{"and on another path", []string{declared, writes, onRole, healed, onBroker, skew}, checker.ClassDivergent, false, divergence.Skipped},
		{"a role goes back", []string{declared, writes, onRole, healed, skew}, checker.ClassDivergent, false, divergence.WentBack},
		{"a role stays wrong", []string{declared, writes, `final-reads`, onRole, skew}, checker.ClassDivergent, false, divergence.NeverCaughtUp},
		{"two leaders in one epoch", []string{declared, writes, onRole, `b1 read t-0 b3/2 version=2`}, checker.ClassDivergent, false, divergence.TwoValues},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := checkLeaders(t, c.story...)
			if v.Class != c.wantClass {
				t.Errorf("got %s (%s), want %s", v.Class, v.Reason, c.wantClass)
			}
			role := &v.PathResult
			if len(v.Paths) > 0 {
				role = v.Paths["role"]
			}
			if role.Warns(verdicts.CodeSkew) != c.wantSkew {
				t.Errorf("got the warnings %q, want a skew: %v", role.Warnings(), c.wantSkew)
			}
			if c.wantSkew && !strings.Contains(strings.Join(role.Warnings(), " "), "b1 had updated t-1 but not yet t-0 on path role") {
				t.Errorf("the warnings %q do not describe the skew", role.Warnings())
			}
			if c.wantStory != "" && v.Incident.Divergence.Kind != c.wantStory {
				t.Errorf("got the story %q, want one of the kind %s", v.Incident.Text, c.wantStory)
			}
		})
	}
}

func TestOrderPerKeyAgreesWithTheReference(t *testing.T) {
	excused := 0
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 124))
		m := reference.Mixture{
			Clients: 1 + r.IntN(2), Nodes: 1 + r.IntN(2), Keys: 2, Paths: 1 + r.IntN(2), Operations: 7 + r.IntN(4),
			WriteVersions: float64(r.IntN(2)), Named: 1, Lag: 1, Unknown: 0.2 * float64(r.IntN(2)), Wrong: 0.3,
		}
		m.ReadVersions = m.WriteVersions
		events, _ := m.Events(r)
		declaration := histories.OrderedPerKey("")
		declaration.Index = len(events)
		declaration.Time = events[len(events)-1].Time
		h, err := reference.Build(append(events, declaration))
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Register, Promise: checker.OrderedLag})
		if err != nil || v.Levels[checker.OrderedLag] == checker.Undecided {
			continue
		}
		want := reference.Holds(h, reference.Question{Lag: true, Path: -1, PerKey: []string{""}})
		if got := v.Levels[checker.OrderedLag] == checker.Holds; got != want {
			t.Fatalf("seed %d: ordered lag holds: %v, but for the reference: %v: %s", seed, got, want, v.Reason)
		}
		if want && !reference.Holds(h, reference.Question{Lag: true, Path: -1}) {
			excused++
		}
	}
	if excused < 10 {
		t.Errorf("the event made a difference in only %d histories", excused)
	}
}

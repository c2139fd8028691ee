package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// playText plays a script on a cluster, and returns its faults as a history has them. during is
// called a second after the start.
func playText(t *testing.T, c systems.Cluster, text string, during func()) []histories.FaultSpan {
	t.Helper()
	script, err := ParseScript([]byte(text), "schedule.txt", Settings{})
	if err != nil {
		t.Fatal(err)
	}
	var events []histories.Event
	time.AfterFunc(time.Second, during)
	n := &Nemesis{Cluster: c, Script: script, Rand: rand.New(rand.NewPCG(1, 1)), Note: func(e histories.Event) { events = append(events, e) }}
	if err := n.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	return histories.FaultSpans(events)
}

func TestConnectionsAreResetUntilTheFaultEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newDependent()
		faults := playText(t, f, "at 0s for 1900ms reset-connections-node 400ms n1", func() {})
		time.Sleep(time.Minute)
		if f.resets != 5*3 || faults[0].NoEffect != "" {
			t.Errorf("%d resets, %q: want five with each of three servers", f.resets, faults[0].NoEffect)
		}
	})
}

func TestMessagesAreHeldUntilTheFaultEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(3)
		faults := playText(t, f, "at 0s for 2s hold-connections-leader", func() {
			if got, want := f.state(), []string{"messages of n3 to n1 held", "messages of n3 to n2 held"}; !slices.Equal(got, want) {
				t.Errorf("broken: %q, want %q", got, want)
			}
		})
		if len(f.state()) > 0 || faults[0].NoEffect != "" {
			t.Errorf("still broken: %q; no effect: %q", f.state(), faults[0].NoEffect)
		}
	})
}

func TestAFaultThatMeetsNoConnectionHasNoEffect(t *testing.T) {
	for _, name := range []string{"reset-connections-node", "hold-connections-node"} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(3)
			f.broken["n1 killed"] = true
			if faults := playText(t, f, "at 0s for 2s "+name+" n1", func() {}); faults[0].NoEffect == "" {
				t.Errorf("%s took effect on a node that does not run", name)
			}
		})
	}
}

// leaking is a cluster whose node n1 goes around its links.
type leaking struct {
	*fake
	watching *int
}

type leakingLinks struct {
	fakeLinks
	watching *int
}

func (l leakingLinks) LinkAbilities() systems.LinkAbilities {
	can := l.fakeLinks.LinkAbilities()
	can.WatchBypass = l.WatchBypass
	return can
}

func (l leaking) Links() systems.Links { return leakingLinks{fakeLinks{l.fake}, l.watching} }

func (l leakingLinks) WatchBypass(cut []systems.Link) func() string {
	*l.watching++
	return func() string {
		*l.watching--
		if slices.Contains(cut, systems.Link{From: "n1", To: "n2"}) && slices.Contains(l.state(), "n1>n2 cut") {
			return "n1 reached n2"
		}
		return ""
	}
}

func TestACutThatLeaksIsRecordedWithoutEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := leaking{newFake(3), new(int)}
		faults := playText(t, c, "at 0s for 2s isolate-node n1\nat 3s for 2s isolate-node n3", func() {})
		if f := faults[0]; !f.Leaked || f.NoEffect != "n1 reached n2" {
			t.Errorf("the cut of n1: %+v", f)
		}
		if f := faults[1]; f.Leaked || f.NoEffect != "" || *c.watching != 0 {
			t.Errorf("the cut of n3: %+v, with %d watches left", f, *c.watching)
		}
	})
}

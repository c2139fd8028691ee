package storytest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// ForgetfulWorld is a world with two histories, and what really happened.
type ForgetfulWorld struct {
	Complete, Partial *histories.History
	// Events are the events of the history Partial, and About says how they were made.
	Events []histories.Event
	About  string
	// CompleteEvents are the events of the history Complete.
	CompleteEvents []histories.Event

	// OfRegisters is set if the operations are plain reads and writes, of which none is lost.
	OfRegisters bool

	HadStaleLeader bool
	Overlap        time.Duration
	// HealEndedOverlap is set if some old leader kept its role until its partition was healed.
	HealEndedOverlap bool
}

// NewForgetfulWorld returns a world of any kind.
func NewForgetfulWorld(t *testing.T, seed uint64) (f ForgetfulWorld) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 4))
	either := func() bool { return random.IntN(2) == 0 }
	w := playWorld(random, worldRules{
		keyed: either(), followersAnswer: either(), followersLag: either(), followersForward: either(), losesWrites: either(),
		step: 100, rounds: 1 + random.IntN(3), faults: []string{"isolate", "isolate", "kill", "pause", ""}, fences: 40 * random.IntN(3),
		recordsResignations: true, recordsEpochs: true, noticeWithin: 1,
	})
	for _, failover := range w.failovers {
		f.HadStaleLeader = f.HadStaleLeader || failover.staleReads > 0
		f.Overlap = max(f.Overlap, time.Duration(failover.lastAnswer-failover.firstWrite)*time.Millisecond)
		if failover.fault == "isolate" && failover.stopped == failover.healed && failover.lastAnswer > failover.firstWrite {
			f.HealEndedOverlap = true
		}
	}
	if !w.losesWrites && either() {
		w.useLists()
	} else {
		f.OfRegisters = !w.losesWrites
	}
	w.declareLeaderOnly()
	w.repeatLastLeaders()
	f.Complete = w.sorted(t)
	f.CompleteEvents = slices.Clone(w.events)
	style := w.recordInSomeStyle()
	f.About = fmt.Sprintf("%+v, %s, without %s", w.worldRules, style, strings.Join(w.forget(), ", "))
	f.Partial = w.sorted(t)
	f.Events = w.events
	return f
}

func (w *world) declareLeaderOnly() {
	only := histories.LeaderOnly{Writes: !w.followersForward}
	if !w.followersAnswer {
		only.Paths = []string{""}
	}
	w.add(0, only.Event())
}

// repeatLastLeaders shows that no term is missing at the end.
func (w *world) repeatLastLeaders() {
	for i := w.rounds - 1; i < len(w.failovers); i += w.rounds {
		f := w.failovers[i]
		w.note(int64(w.rounds)*worldRound, f.key, histories.Leads(f.next, histories.At(int64(w.rounds+1)), histories.UnknownTime))
	}
}

// useLists turns the operations into transactions that append to lists.
func (w *world) useLists() {
	lists := map[histories.Value][]histories.Value{}
	for i := range w.events {
		e := &w.events[i]
		if !e.Process.IsClient() {
			continue
		}
		step := []histories.Value{histories.String("r"), e.Key, histories.Nil}
		switch list := lists[e.Key]; {
		case e.F == "write":
			step = []histories.Value{histories.String("append"), e.Key, e.Value}
			lists[e.Key] = slices.Compact(append(list, e.Value))
		case e.Type == histories.OK:
			step[2] = histories.List(list[:slices.Index(list, e.Value)+1]...)
		}
		e.F = "txn"
		e.Key = histories.Nil
		e.Value = histories.List(histories.List(step...))
	}
}

// recordInSomeStyle changes how the leaders are recorded, and says how.
func (w *world) recordInSomeStyle() string {
	style := "exact"
	switch w.IntN(3) {
	case 0:
		style = "noticed late"
		w.noticeLate()
	case 1:
		style = "polled"
		w.pollRoles()
	}
	if w.keyed && w.IntN(2) == 0 {
		style += " in shards"
		w.nameShards()
	}
	return style
}

func (w *world) noticeLate() {
	for i := range w.events {
		if e := &w.events[i]; e.F == "leads" && e.Time > 0 {
			e.Time += w.Int64N(900) * 1e6
		}
	}
}

// pollRoles replaces the events about leaders by one for each node that says so when it is asked.
func (w *world) pollRoles() {
	w.events = slices.DeleteFunc(w.events, func(e histories.Event) bool { return e.F == "leads" || e.F == "resigns" })
	every := 100 + w.someSteps(500)
	for i, f := range w.failovers {
		round := int64(i % w.rounds)
		for at := 50 + (round*worldRound+every-1)/every*every; at < (round+1)*worldRound; at += every {
			if at > f.elected {
				w.note(at+w.Int64N(3), f.key, histories.Leads(f.next, histories.At(round+2), histories.UnknownTime))
			}
			if at < f.stopped && (f.fault != "pause" || at < f.began || at > f.healed) {
				w.note(at+1, f.key, histories.Leads(f.old, histories.At(round+1), histories.UnknownTime))
			}
		}
	}
}

// nameShards lets leaders lead shards. Each group of nodes has one.
func (w *world) nameShards() {
	for i := range w.events {
		e := &w.events[i]
		if e.Node == "" {
			continue
		}
		e.Extra = append(slices.Clone(e.Extra), histories.Field{Name: "shard", Value: histories.Int(int64(e.Node[1]-'0') / worldNodes)})
		if !e.Process.IsClient() {
			e.Key = histories.Nil
		}
	}
}

// An omission is something that a history may leave out.
type omission struct {
	name string
	// leaveOut changes an event, and reports whether the whole event is to go.
	leaveOut func(*histories.Event) bool
}

func omitEvents(f string) omission {
	return omission{f, func(e *histories.Event) bool { return strings.HasPrefix(e.F, f) }}
}

func omitField(name string, ofClients bool) omission {
	return omission{name, func(e *histories.Event) bool {
		if e.Process.IsClient() == ofClients {
			e.Extra = slices.DeleteFunc(slices.Clone(e.Extra), func(f histories.Field) bool { return f.Name == name })
		}
		return false
	}}
}

func omitNodes(functions ...string) omission {
	return omission{"nodes of " + functions[0], func(e *histories.Event) bool {
		if slices.Contains(functions, e.F) {
			e.Node = ""
		}
		return false
	}}
}

var omissions = []omission{
	omitEvents("resigns"), omitEvents("resigns"), omitEvents("leader-only"), omitEvents("leader-only"), omitEvents("leads"), omitEvents("stop-"),
	omitField("epoch", false), omitField("earliest", false), omitField("shard", true), omitNodes("read", "txn"), omitNodes("write"),
	{"faults", func(e *histories.Event) bool { return e.Process == histories.Nemesis }},
	{"first leader", func(e *histories.Event) bool {
		return e.F == "leads" && e.Time < worldRound*1e6 && (e.Node == "n0" || e.Node == "n3")
	}},
	{"targets", func(e *histories.Event) bool {
		if e.Process == histories.Nemesis {
			e.Value = histories.Nil
		}
		return false
	}},
}

// forget applies some omissions, each to all events or to about half of them, and returns their names.
func (w *world) forget() (names []string) {
	share := 1 + w.IntN(5)
	for _, o := range omissions {
		if w.IntN(10) >= share {
			continue
		}
		always := w.IntN(3) > 0
		names = append(names, map[bool]string{false: "some "}[always]+o.name)
		kept := w.events[:0]
		for _, e := range w.events {
			if isSpared := !always && w.IntN(2) == 0; isSpared || !o.leaveOut(&e) {
				kept = append(kept, e)
			}
		}
		w.events = kept
	}
	return names
}

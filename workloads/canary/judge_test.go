package canary

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// world is a register on several nodes that is written and read at random, by clients that a
// Judge and a recorder both watch.
type world struct {
	*rand.Rand
	judge Judge
	// report is told the same, and then is called after each step, if they are not nil.
	report *Report
	then   func()
	rec    *histories.Recorder
	now    int64

	// told reports that answers have versions. The checker then knows the order of all writes,
	// but the judge uses only those of writes, to find lost ones. forks makes writes get lost.
	told, forks bool

	// states are the values that the register had, last the present one. A node that lags shows
	// an earlier one. late are writes without an answer, which may still take effect.
	states []int64
	shows  map[string]int
	late   []int64

	found map[string]map[Kind]int // by path
	all   []Finding
}

func (w *world) clock() time.Time { return time.Unix(0, w.now*1e6) }

// actor is a client. Its next step returns the one after that.
type actor func() actor

// version is that of the newest state. The first write makes version 0.
func (w *world) version(state int) histories.Version {
	if !w.told || state == 0 {
		return histories.Version{}
	}
	return histories.At(int64(state - 1))
}

// writer writes one value after the other. Some writes are not answered.
func (w *world) writer(c *histories.Client) actor {
	var begin actor
	begin = func() actor {
		v := w.judge.Next()
		p := c.Invoke(histories.Event{F: "write", Value: histories.Int(v), Node: "n0"})
		op := Op{Node: "n0", Value: v, Begun: w.clock()}
		if w.report != nil {
			w.report.Next(op)
		}
		return func() actor {
			if w.IntN(5) == 0 {
				if w.IntN(2) == 0 {
					w.late = append(w.late, v)
				}
				p.Info(errors.New("no answer"))
				if op.Done = w.clock(); w.report != nil {
					w.report.Refused(op, errors.New("no answer"))
				}
				return begin
			}
			w.states = append(w.states, v)
			version := w.version(len(w.states) - 1)
			return func() actor {
				op.Done = w.clock()
				p.OK(histories.Event{Version: version})
				number, told := version.Get()
				if !told {
					number = NoVersion
				}
				w.count("", w.judge.Wrote(op, number))
				if w.report != nil {
					w.report.Wrote(op, number)
				}
				return begin
			}
		}
	}
	return begin
}

func (w *world) count(path string, found []Finding) {
	for _, f := range found {
		if w.found[path] == nil {
			w.found[path] = map[Kind]int{}
		}
		w.found[path][f.Kind]++
		w.all = append(w.all, f)
	}
}

// reader reads on one path, each time from a node of its own choice if roams is set.
func (w *world) reader(c *histories.Client, path, node string, roams bool) actor {
	client, reported, home := new(Client), new(Client), node
	var begin actor
	begin = func() actor {
		if roams {
			node = fmt.Sprint("n", w.IntN(3))
		}
		q := w.judge.Ask(path, client)
		p := c.Invoke(histories.Event{F: "read", Path: path, Node: node})
		op := Op{Path: path, Node: node, Begun: w.clock()}
		var request Request
		if w.report != nil {
			request = w.report.Ask(Op{Path: path, Node: home, Begun: op.Begun}, reported)
		}
		return func() actor {
			state := len(w.states) - 1
			switch {
			case w.IntN(40) == 0:
				state = w.IntN(state + 1)
			case path == "lags":
				state = min(w.shows[node], state)
			}
			op.Value = w.states[state]
			version := w.version(state)
			return func() actor {
				op.Done = w.clock()
				value := histories.Int(op.Value)
				if op.Value == 0 {
					value = histories.Nil
				}
				p.OK(histories.Event{Value: value, Version: version})
				number, told := version.Get()
				if !told {
					number = NoVersion
				}
				w.count(path, w.judge.Read(q, op, number))
				if w.report != nil {
					w.report.Read(request, op, number)
				}
				return begin
			}
		}
	}
	return begin
}

// play lets the clients work for a number of steps and returns what the checker says.
func (w *world) play(t *testing.T, steps int) *verdicts.Verdict {
	t.Helper()
	w.rec = histories.NewRecorderAt(nil, func() int64 { return w.now * 1e6 })
	w.states, w.shows, w.found = []int64{0}, map[string]int{}, map[string]map[Kind]int{}
	actors := []actor{w.writer(w.rec.Client())}
	for n := range 3 {
		for _, path := range []string{"lags", "fresh"} {
			actors = append(actors, w.reader(w.rec.Client(), path, fmt.Sprint("n", n), n == 2))
		}
	}
	for range steps {
		w.now++
		switch w.IntN(12) {
		case 0:
			if len(w.late) > 0 {
				w.states = append(w.states, w.late[0])
				w.late = w.late[1:]
			}
		case 1, 2, 3:
			w.shows[fmt.Sprint("n", w.IntN(3))] = len(w.states) - 1
		case 4:
			if w.forks && w.IntN(20) == 0 { // a replica without the last writes takes over
				w.states = w.states[:len(w.states)-w.IntN(min(3, len(w.states)))]
			}
		}
		i := w.IntN(len(actors))
		if actors[i] = actors[i](); w.then != nil {
			w.then()
		}
	}
	h, err := w.rec.History()
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Register, Promise: verdicts.Linearizable})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// levels has what each kind of finding breaks.
var levels = map[Kind]verdicts.Level{
	Stale: verdicts.Linearizable, Regress: verdicts.OrderedLag, Backwards: verdicts.MonotonicReads, Phantom: verdicts.OrderedLag, Lost: verdicts.OrderedLag,
}

// TestFindingsAreThoseOfTheChecker compares the judge with the checker, which sees the whole
// history. The judge may find less, but hardly ever, and never more.
func TestFindingsAreThoseOfTheChecker(t *testing.T) {
	for _, told := range []bool{false, true} {
		stale, missed, holds, unfound := 0, 0, 0, map[Kind]int{}
		for seed := range uint64(400) {
			w := &world{Rand: rand.New(rand.NewPCG(seed, 0)), told: told}
			v := w.play(t, 60+int(seed%400))
			if w.found[""][Lost] > 0 {
				t.Errorf("seed %d: no write was lost, but %v were found", seed, w.found[""])
			}
			for path, p := range v.Paths {
				found := w.found[path]
				if found[Lost] > 0 {
					t.Errorf("seed %d, %s: no write was lost, but %v were found", seed, path, found)
				}
				if found[Stale] > p.StaleReads {
					t.Errorf("seed %d, %s: found %d stale reads, the checker %d", seed, path, found[Stale], p.StaleReads)
				}
				stale, missed = stale+p.StaleReads, missed+p.StaleReads-found[Stale]
				for _, kind := range []Kind{Stale, Regress, Backwards} {
					answer := p.Levels[levels[kind]]
					// Without versions, a contradiction leaves the order of the writes open.
					right := answer == verdicts.Violated || !told && kind == Backwards && answer == verdicts.Undecided
					switch {
					case found[kind] > 0 && !right:
						t.Errorf("seed %d, %s: found %s, but %s is %s", seed, path, kind, levels[kind], answer)
					case found[kind] == 0 && answer == verdicts.Violated:
						unfound[kind]++
					case answer == verdicts.Holds:
						holds++
					}
				}
			}
		}
		t.Logf("versions: %v; stale reads: %d, not found: %d; levels that held: %d, broken without a finding: %v", told, stale, missed, holds, unfound)
		enough := stale * 98 / 100
		if told { // the checker then knows more than the judge
			enough = stale * 9 / 10
		}
		if stale < 1000 || stale-missed < enough || holds < 100 {
			t.Errorf("of %d stale reads, %d were not found; %d levels held", stale, missed, holds)
		}
	}
}

// TestLostWritesAreThoseOfTheChecker compares the two while replicas without the last writes take
// over.
func TestLostWritesAreThoseOfTheChecker(t *testing.T) {
	found, missed := 0, 0
	for seed := range uint64(400) {
		w := &world{Rand: rand.New(rand.NewPCG(seed, 1)), told: true, forks: true}
		v := w.play(t, 300)
		switch broken := v.Levels[verdicts.OrderedLag] == verdicts.Violated; {
		case w.found[""][Lost] == 0 && broken:
			missed++
		case w.found[""][Lost] > 0 && !broken:
			t.Errorf("seed %d: found lost writes, but ordered-lag is %s", seed, v.Levels[verdicts.OrderedLag])
		case w.found[""][Lost] > 0:
			found++
		}
	}
	t.Logf("found %d, missed %d", found, missed)
	if found < 50 {
		t.Errorf("lost writes were found in %d histories, expected more", found)
	}
}

// A node that is stuck is still found behind after any time, and memory stays limited.
func TestMemoryIsLimited(t *testing.T) {
	var j Judge
	var client Client
	at := time.Unix(0, 0)
	for n := range 3 * remembered {
		at = at.Add(time.Second)
		v := j.Next()
		if n%2 == 0 { // of the others the outcome is not known
			j.Wrote(Op{Value: v, Begun: at, Done: at}, v)
		} else {
			j.Read(j.Ask("get", &client), Op{Node: "n2", Value: v, Begun: at, Done: at}, NoVersion)
		}
		found := j.Read(j.Ask("get", &client), Op{Node: "n1", Value: 1, Begun: at, Done: at}, NoVersion)
		if (n > 0) != (len(found) > 0 && found[0].Kind == Stale) {
			t.Fatalf("after %d writes: %v", n+1, found)
		}
	}
	r := Report{Keep: time.Hour}
	for range most {
		r.Silent(r.Ask(Op{Node: "n1", Path: "get", Begun: at}, &client), at, errors.New("down"))
	}
	if kept := len(r.recent.events); kept < most || kept > 2*most {
		t.Errorf("%d events are kept", kept)
	}
	p := j.paths["get"]
	if most := max(len(j.acked), len(j.uncertain), len(p.known), len(p.first)); most > remembered {
		t.Errorf("a list has %d entries", most)
	}
}

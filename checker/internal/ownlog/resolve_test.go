package ownlog_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// logged is a log of writes to the only key, in order, with rising versions.
func logged(complete bool, values ...int64) *histories.Log {
	log := &histories.Log{Complete: complete}
	for n, v := range values {
		log.Writes = append(log.Writes, histories.LogWrite{Order: int64(n) + 100, Value: histories.Int(v), Version: histories.At(int64(n))})
	}
	return log
}

func TestResolve(t *testing.T) {
	const unknown = "0: write 1 version=0; 1: write 2 info; "
	uncertain := logged(true, 1, 2)
	uncertain.Writes[1].Uncertain = true
	versionless := logged(true, 1, 2)
	versionless.Writes[1].Version = histories.Version{}
	for name, c := range map[string]struct {
		history string
		log     *histories.Log
		want    string // happened never open, then the kinds of contradictions
	}{
		"an unknown write that the log holds happened":                            {unknown, logged(true, 1, 2), "1 0 0"},
		"so it did where the log is not complete":                                 {unknown, logged(false, 1, 2), "1 0 0"},
		"an unknown write that a complete log does not hold never happened":       {unknown, logged(true, 1), "0 1 0"},
		"a log that is not complete says nothing of what it does not hold":        {unknown, logged(false, 1), "0 0 1"},
		"an uncertain entry decides nothing":                                      {unknown, uncertain, "0 0 1"},
		"an entry without version decides nothing on a key that has versions":     {unknown, versionless, "0 0 1"},
		"a write that never completed is one of unknown outcome":                  {"0: write 1 version=0; 1: invoke write 2", logged(true, 1, 2), "1 0 0"},
		"a compare-and-set is one that writes its new value":                      {"0: write 1 version=0; 1: cas [1 2] info", logged(true, 1, 2), "1 0 0"},
		"of two unknown writes of one value the log does not tell":                {unknown + "2: write 2 info", logged(true, 1, 2), "0 0 2"},
		"nor of one beside an acknowledged write of that value":                   {unknown + "2: write 2 version=1", logged(true, 1, 2), "0 0 1"},
		"two unknown writes of a value that the log does not hold never happened": {unknown + "2: write 2 info", logged(true, 1), "0 2 0"},
		"reads of unknown outcome are left alone":                                 {"0: write 1 version=0; 1: read nil info", logged(true, 1), "0 0 0"},
		"an acknowledged write that a complete log does not hold is lost":         {"0: write 1 version=0; 1: write 2 version=1", logged(true, 1), "0 0 0 log-lost"},
		"one that only an incomplete log does not hold is not":                    {"0: write 1 version=0; 1: write 2 version=1", logged(false, 1), "0 0 0"},
		"a compare-and-set that changes nothing need not be logged":               {"0: cas [nil nil]; 1: write 1 version=0", logged(true, 1), "0 0 0"},
		"a failed write that the log holds is a contradiction":                    {"0: write 1 version=0; 1: write 2 fail", logged(true, 1, 2), "0 0 0 log-failed"},
		"so is an acknowledged version other than the log's":                      {"0: write 1 version=3", logged(true, 1), "0 0 0 log-version"},
		"so is a read of another value than the log has under its version":        {"0: write 1 version=0; 1: read 7 version=0", logged(true, 1), "0 0 0 log-version"},
		"so is a read of what comes after the end of a complete log":              {unknown + "2: read 2 version=1", logged(true, 1), "0 1 0 log-lost"},
		"so is a value that was written once and is in the log twice":             {"0: write 1 version=0", logged(true, 1, 1), "0 0 0 log-twice"},
		"so is a value in the log that nobody wrote":                              {"0: write 1 version=0", logged(true, 1, 9), "0 0 0 log-unwritten"},
		"a value that two clients failed to write must not be there":              {"0: write 1 fail; 0: write 1 fail", logged(true, 1), "0 0 0 log-failed"},
		"one that was written again after a failure may":                          {"0: write 1 fail; 0: write 1 version=0", logged(true, 1), "0 0 0"},
		"but only as often as it was asked for":                                   {"0: write 1 version=0; 0: write 1 version=1", logged(true, 1, 1, 1), "0 0 0 log-twice"},
		"and not under the version of another":                                    {"0: write 1 version=0; 0: write 1 version=1; 0: invoke write 2", logged(true, 1, 2, 1), "1 0 0 log-version"},
		"an unknown write that is in the log twice stays open":                    {unknown, logged(true, 1, 2, 2), "0 0 1"},
	} {
		t.Run(name, func(t *testing.T) {
			h := script.History(t, script.Untimed, c.history)
			before := slices.Clone(h.Operations)
			r := ownlog.Resolve(h, c.log)
			got := fmt.Sprintf("%d %d %d", r.Happened, r.Never, r.Open)
			contradictions, _ := r.Contradictions(h)
			for _, f := range contradictions {
				got += " " + string(f.Kind)
			}
			if got != c.want {
				t.Errorf("happened, never, open, contradictions: got %s, want %s", got, c.want)
			}
			if !slices.Equal(before, h.Operations) {
				t.Error("the history that was resolved is not as it was")
			}
			for i := range r.History.Operations {
				was, is := &before[i], &r.History.Operations[i]
				if is.Completed != was.Completed {
					t.Errorf("%+v: completed at %d before", is, was.Completed)
				}
				if was.Outcome != histories.Unknown && *is != *was {
					t.Errorf("what its client knows was changed from %+v to %+v", was, is)
				}
			}
		})
	}
}

func TestALyingLogHidesNothing(t *testing.T) {
	const stale = "0: write 1 version=0; 0: write 2 version=1; 1: read 1 version=0; "
	for name, c := range map[string]struct {
		history         string
		log             *histories.Log
		without, answer checker.Answer
	}{
		"broken without the log and with it":                      {stale, logged(true, 1, 2), checker.Violated, checker.Violated},
		"broken without the log, which leaves out what was newer": {stale, logged(true, 1), checker.Violated, checker.Violated},
		"held without the log, which lost an acknowledged write":  {"0: write 1 version=0", logged(true), checker.Holds, checker.Violated},
		"held without the log, by which a read missed an open write": {
			"0: write 1 version=0; 1: invoke write 2; 2: write 3 version=2; 1: info write 2; 3: read 3 version=2",
			logged(true, 1, 3, 2), checker.Holds, checker.Violated},
		"held both ways": {"0: write 1 version=0; 1: write 2 info; 2: read 1 version=0", logged(true, 1, 2), checker.Holds, checker.Holds},
	} {
		t.Run(name, func(t *testing.T) {
			v, err := checker.CheckWithLog(context.Background(), script.History(t, script.Untimed, c.history), c.log, checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if v.Kept != c.without {
				t.Errorf("without the log: %s, want %s (%s)", v.Kept, c.without, v.Reason)
			}
			if got := v.Answer(); got != c.answer {
				t.Errorf("by all that is known: %s, want %s (with the log %s: %s)", got, c.answer, v.WithLog.Class, v.WithLog.Reason)
			}
		})
	}
}

// A true log never makes a history worse: whatever one register under random
// delays and lost answers shows, it shows with its own log too, and a
// linearizable one stays so.
func TestATrueLogContradictsNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h, log := simulateRegister(t)
		versions := rapid.Bool().Draw(t, "versions")
		if !versions {
			for i := range h.Operations {
				h.Operations[i].Version = histories.UnknownVersion
			}
		}
		v, err := checker.CheckWithLog(context.Background(), h, log, checker.Options{})
		if errors.Is(err, checker.ErrNothingChecked) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if v.Class != checker.ClassLinearizable || v.WithLog.Class != checker.ClassLinearizable || v.Answer() != checker.Holds {
			t.Fatalf("without the log %s (%s), with it %s (%s) and %v", v.Class, v.Reason, v.WithLog.Class, v.WithLog.Reason, v.WithLog.Anomalies)
		}
		if v.WithLog.Open > 0 {
			t.Fatalf("%d writes stayed open, though all values are different and the log is complete", v.WithLog.Open)
		}
		if v.WithLog.Happened+v.WithLog.Never != v.Unknown {
			t.Fatalf("%d happened and %d never did of %d", v.WithLog.Happened, v.WithLog.Never, v.Unknown)
		}
	})
}

// simulateRegister gives the history of clients of one atomic register, each
// write of which may take effect any time after it was asked for, also after
// its client gave up, and the register's log.
func simulateRegister(t *rapid.T) (*histories.History, *histories.Log) {
	type call struct {
		client int
		write  bool
		value  int64
		done   bool
		seen   int64
		at     int64
		given  bool // its client gave up
	}
	var (
		b       histories.Builder
		log     = &histories.Log{Complete: true}
		open    []*call
		free    = []int{0, 1, 2, 3}
		clients = len(free)
		current = int64(-1)
		next    int64
	)
	add := func(c *call, kind histories.Type) {
		e := histories.Event{Process: histories.Process{Client: c.client}, Type: kind, F: "read", Time: histories.UnknownTime}
		if c.write {
			e.F, e.Value = "write", histories.Int(c.value)
		} else if kind == histories.OK && c.seen >= 0 {
			e.Value = histories.Int(c.seen)
		}
		if kind == histories.OK && c.at >= 0 {
			e.Version = histories.At(c.at)
		}
		if err := b.Add(&e); err != nil {
			t.Fatal(err)
		}
	}
	for range rapid.IntRange(1, 60).Draw(t, "steps") {
		switch step := rapid.IntRange(0, 5).Draw(t, "step"); {
		case step < 2 && len(free) > 0:
			c := &call{client: free[0], write: step == 0, value: next}
			free = free[1:]
			next++
			open = append(open, c)
			add(c, histories.Invoke)
		case len(open) == 0:
		default:
			c := open[rapid.IntRange(0, len(open)-1).Draw(t, "which")]
			switch {
			case !c.done:
				if step == 5 && c.write && !c.given {
					c.given = true
					add(c, histories.Info)
					free = append(free, clients)
					clients++
					continue
				}
				c.done, c.seen, c.at = true, current, int64(len(log.Writes))-1
				if c.write {
					current, c.at = c.value, int64(len(log.Writes))
					log.Writes = append(log.Writes, histories.LogWrite{Order: c.at, Value: histories.Int(c.value), Version: histories.At(c.at)})
				}
			default:
				if !c.given {
					add(c, histories.OK)
					free = append(free, c.client)
				}
				open = slices.DeleteFunc(open, func(o *call) bool { return o == c })
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h, log
}

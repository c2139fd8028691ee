package own

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// script is what the preflight does to a new key, and what a read must then show.
type script struct {
	about string
	steps []step
	want  histories.Value
	// key and remedy, if set, say what to change in an HTTP client that passed the earlier scripts.
	key, remedy string
}

// step is an operation without its key.
type step struct {
	systems.Op
	fails bool
}

func (s step) on(key string) systems.Op {
	s.Key = key
	if s.F == "txn" {
		s.Value = histories.Transaction(histories.TxnStep{F: "append", Key: histories.String(key), Value: s.Value})
	}
	return s.Op
}

const casRemedy = "check that the request compares with ${expected} and stores ${value}"

// scripts returns the scripts for a read path. The first is enough to test the path, and all of them
// test the writes.
func (w words) scripts(all bool) []script {
	zero := histories.Int(0) // the first value of a run, which clients easily take for nothing
	one := histories.Int(1)  // all that a run adds to a counter
	single := func(v, want histories.Value) script {
		return script{about: "the " + w.write + " of " + v.String(), steps: []step{w.writing(v)}, want: want}
	}
	both := func(a, b, want histories.Value) script {
		return script{
			about: "adding " + a.String() + " and " + b.String(), steps: []step{w.writing(a), w.writing(b)}, want: want,
			key: w.write, remedy: "check that the request adds to what the key holds",
		}
	}
	var scripts []script
	switch w.model {
	case "counter":
		scripts = []script{single(one, one), both(one, one, histories.Int(2))}
	case "set", "list-append":
		scripts = []script{single(sample, histories.List(sample)), both(one, sample, histories.List(one, sample))}
	case "log": // a poll need not return more than one message
		scripts = []script{single(sample, histories.List(sample))}
	default:
		scripts = []script{single(sample, sample), single(zero, zero)}
	}
	if w.model == "cas-register" {
		scripts = append(scripts, script{
			about: "a cas from 1 to 7", want: sample, key: "cas", remedy: casRemedy,
			steps: []step{
				w.writing(one),
				{Op: systems.Op{F: "cas", Expected: histories.Int(2), Value: histories.Int(3)}, fails: true},
				{Op: systems.Op{F: "cas", Expected: one, Value: sample}},
			},
		})
	}
	if all {
		return scripts
	}
	return scripts[:1]
}

func (w words) writing(v histories.Value) step { return step{Op: systems.Op{F: w.write, Value: v}} }

// reading returns the operation that reads a key from its beginning.
func (w words) reading(key, path string) systems.Op {
	op := systems.Op{F: w.read, Key: key, Path: path}
	switch w.read {
	case "txn":
		op.Value = histories.Transaction(histories.TxnStep{F: "r", Key: histories.String(key)})
	case "poll":
		op.Value = histories.Int(0)
	}
	return op
}

// content returns what the value of such an operation shows of its key.
func (w words) content(v histories.Value) histories.Value {
	if steps, _ := v.AsTransaction(); w.read == "txn" && len(steps) > 0 {
		return steps[0].Value
	}
	if w.read != "poll" {
		return v
	}
	polled, _ := v.Elements()
	for i := range polled {
		_, polled[i], _ = polled[i].AsPair()
	}
	return histories.List(polled...)
}

// nothing returns the content of a key that nobody wrote.
func (w words) nothing() histories.Value {
	if w.read == "txn" {
		return histories.List()
	}
	return w.value(histories.Nil)
}

// shows reports whether a read has the wanted content. Order and repetitions are for the run to judge.
func (w words) shows(read, want histories.Value) bool {
	wanted, several := want.Elements()
	if !several {
		return w.content(read) == want
	}
	got, _ := w.content(read).Elements()
	return !slices.ContainsFunc(wanted, func(v histories.Value) bool { return !slices.Contains(got, v) })
}

// isSample reports whether a part of an answer is what the first script wrote.
func (w words) isSample(v histories.Value) bool { return w.shows(w.value(v), w.scripts(false)[0].want) }

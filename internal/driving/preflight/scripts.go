package preflight

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Sample is the value that the first check writes.
var Sample = histories.Int(7)

// script is what is done to a new key, and what a read must then show.
type script struct {
	about string
	steps []step
	want  histories.Value
	// otherwise is the mistake if a read shows something else.
	otherwise Kind
}

// step is a write, or a cas if it expects a value.
type step struct {
	value, expected histories.Value
	fails           bool
}

func (s step) toOp(w keyops.Words, key string) systems.Op {
	if s.expected.IsNil() {
		return w.Writing(key, s.value)
	}
	return systems.Op{F: "cas", Key: key, Value: s.value, Expected: s.expected}
}

// scriptsOf returns the scripts of a model. The first is enough to test a read path, and all of them
// test the writes.
func scriptsOf(w keyops.Words) []script {
	zero := histories.Int(0) // the first value of a run, which clients easily take for nothing
	one := histories.Int(1)  // all that a run adds to a counter
	single := func(v, want histories.Value) script {
		return script{about: "the " + w.Write + " of " + v.String(), steps: []step{{value: v}}, want: want, otherwise: Misread}
	}
	both := func(a, b, want histories.Value) script {
		return script{about: "adding " + a.String() + " and " + b.String(), steps: []step{{value: a}, {value: b}}, want: want, otherwise: NotAdded}
	}
	switch w.Model {
	case "counter":
		return []script{single(one, one), both(one, one, histories.Int(2))}
	case "set", "list-append":
		return []script{single(Sample, histories.List(Sample)), both(one, Sample, histories.List(one, Sample))}
	case "log": // a poll need not return more than one message
		return []script{single(Sample, histories.List(Sample))}
	case "cas-register":
		steps := []step{{value: one}, {expected: histories.Int(2), value: histories.Int(3), fails: true}, {expected: one, value: Sample}}
		return []script{single(Sample, Sample), single(zero, zero), {about: "a cas from 1 to 7", steps: steps, want: Sample, otherwise: NotSwapped}}
	}
	return []script{single(Sample, Sample), single(zero, zero)}
}

// hasWantedContent reports whether a read has the wanted content. Order and repetitions are for the run to judge.
func hasWantedContent(w keyops.Words, read, want histories.Value) bool {
	wanted, several := want.Elements()
	if !several {
		return w.Content(read) == want
	}
	got, _ := w.Content(read).Elements()
	return !slices.ContainsFunc(wanted, func(v histories.Value) bool { return !slices.Contains(got, v) })
}

// ShowsSample reports whether a part of an answer is what the first check wrote.
func ShowsSample(w keyops.Words, v histories.Value) bool {
	return hasWantedContent(w, w.Normal(v), scriptsOf(w)[0].want)
}

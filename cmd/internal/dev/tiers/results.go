package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Key, Value                    string // of an attribute
	Elapsed                       float64
}

// results collects what happened to each test and subtest, over all steps.
type results struct {
	tests          []test
	out            io.Writer
	passed, failed map[symbol]bool
	skipped        map[symbol]string // the reason
	running        map[symbol]progress
}

// progress is what a test has reported so far.
type progress struct {
	output []string
	lacks  needs.Need
}

func newResults(tests []test, out io.Writer) *results {
	r := &results{
		tests: tests, out: out,
		passed: map[symbol]bool{}, failed: map[symbol]bool{}, skipped: map[symbol]string{}, running: map[symbol]progress{},
	}
	// go test never reports the tests that no step starts. The tests of make test are not counted, since .ci/run has run them.
	for _, t := range tests {
		if home := groupOf(t.required); home != quickTests && home != zooKeeperTests {
			r.skipped[t.symbol] = reasonFor(rarestNeed(t.required))
		}
	}
	return r
}

// read adds the events of one go test, and copies them to log.
func (r *results) read(events io.Reader, log io.Writer, maySkip bool) error {
	var problems []error
	lines := bufio.NewScanner(io.TeeReader(events, log))
	lines.Buffer(nil, math.MaxInt)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			fmt.Fprintln(r.out, lines.Text()) // a wrapper has printed it
		} else if problem := r.add(e, maySkip); problem != nil {
			problems = append(problems, problem)
		}
	}
	return cmp.Or(lines.Err(), errors.Join(problems...))
}

// add prints a line for each package, and the output of failures. It returns an error for a test that must not be skipped.
func (r *results) add(e event, maySkip bool) error {
	id := symbol{cmp.Or(strings.TrimLeft(strings.TrimPrefix(e.Package, modulePath), "/"), "."), e.Test}
	state := r.running[id]
	switch {
	case e.Action == "build-output":
		fmt.Fprint(r.out, e.Output)
	case e.Action == "output":
		state.output = append(state.output, e.Output)
		r.running[id] = state
	case e.Action == "attr" && e.Key == needs.Attribute:
		state.lacks = needs.Need(e.Value)
		r.running[id] = state
	case e.Action == "fail":
		r.fail(id)
	case e.Action == "pass" && e.Test == "":
		delete(r.running, id)
		fmt.Fprintf(r.out, "ok  \t%s\t%.3fs\n", id.dir, e.Elapsed)
	case e.Action == "pass":
		delete(r.running, id)
		r.passed[id] = true
	case e.Action == "skip" && e.Test != "":
		delete(r.running, id)
		return r.skip(id, state, maySkip)
	}
	return nil
}

// fail prints the output of a test. For a package it includes the tests that a timeout or a crash has cut short.
func (r *results) fail(id symbol) {
	for other, state := range r.running {
		if other == id || (id.name == "" && other.dir == id.dir) {
			fmt.Fprint(r.out, strings.Join(state.output, ""))
			delete(r.running, other)
			if other.name != "" {
				r.failed[other] = true
			}
		}
	}
}

func (r *results) skip(id symbol, state progress, maySkip bool) error {
	if state.lacks == "" {
		// The message of Skip is the line before "--- SKIP".
		reason := strings.TrimSpace(state.output[max(0, len(state.output)-2)])
		if maySkip {
			r.skipped[id] = reason
			return nil
		}
		r.failed[id] = true
		return fmt.Errorf("%s: %s must run in this step, but skipped itself: %s", id.dir, id.name, reason)
	}
	r.skipped[id] = reasonFor(state.lacks)
	function, _, _ := strings.Cut(id.name, "/")
	isKnown := func(t test) bool {
		return t.symbol == symbol{id.dir, function} && slices.Contains(t.needs, state.lacks)
	}
	if !slices.ContainsFunc(r.tests, isKnown) {
		r.failed[id] = true
		return fmt.Errorf("%s: no tier runs %s, because its source does not show that it needs %s; declare that in the test itself", id.dir, id.name, state.lacks)
	}
	return nil
}

func reasonFor(lacking needs.Need) string { return "needs " + string(lacking) }

// printSummary counts the tests, and writes the names of the tests that ran in no step to list, by reason.
func (r *results) printSummary(list io.Writer) {
	byReason := map[string][]string{}
	for id, reason := range r.skipped {
		if !r.passed[id] && !r.failed[id] {
			byReason[reason] = append(byReason[reason], id.String())
		}
	}
	skipped := 0
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		names := slices.Sorted(slices.Values(byReason[reason]))
		skipped += len(names)
		fmt.Fprintf(r.out, "left out: %4d  %s\n", len(names), reason)
		fmt.Fprintf(list, "%s\n\t%s\n", reason, strings.Join(names, "\n\t"))
	}
	for _, id := range slices.SortedFunc(maps.Keys(r.failed), func(a, b symbol) int { return cmp.Compare(a.String(), b.String()) }) {
		fmt.Fprintln(r.out, "failed:", id)
	}
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", len(r.passed), len(r.failed), skipped)
}

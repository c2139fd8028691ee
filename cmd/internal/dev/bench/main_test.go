//go:build unix

package main

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestMain(m *testing.M) {
	runTaskIfChild()
	os.Exit(m.Run())
}

func TestNoRowGetsAWrongAnswer(t *testing.T) {
	needs.Declare(t, needs.Long)
	b := bench{size: 10 * minSize, seed: 1, limit: time.Minute}
	dir := t.TempDir()
	if err := b.buildProgram(dir); err != nil {
		t.Fatal(err)
	}
	measured, err := b.measureRows(allRows(), dir, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if err := measured.errIfWrong(); err != nil {
		t.Error(err)
	}
}

func TestRowsHaveDifferentNames(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range allRows() {
		if seen[r.name()] {
			t.Errorf("two rows are called %s", r.name())
		}
		seen[r.name()] = true
	}
}

func TestWorstRowsComeFirst(t *testing.T) {
	newResult := func(name string, smallCPU, largeCPU time.Duration, exitCode int) result {
		small := measurement{usage: usage{cpu: smallCPU}}
		large := measurement{usage: usage{cpu: largeCPU}, exitCode: exitCode}
		return result{row{workload: workload{name: name}}, []measurement{small, large}}
	}
	plain := newResult("ordinary", 10, 100, exitPass)
	measured := report{plain: []result{plain}, results: []result{
		plain, newResult("slow", 100, 1000, exitPass), newResult("quadratic", 1, 100, exitPass), newResult("mistaken", 10, 100, exitFail),
	}}
	var order []string
	for _, line := range strings.Split(measured.String(), "\n")[1:5] {
		order = append(order, strings.Fields(line)[0])
	}
	if got := strings.Join(order, " "); got != "mistaken quadratic slow ordinary" {
		t.Errorf("the order is %s", got)
	}
	if measured.errIfWrong() == nil {
		t.Error("a wrong answer is no error")
	}
}

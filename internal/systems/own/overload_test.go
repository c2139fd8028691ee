package own

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestOnlyManySlowStartsPointToTheMachine(t *testing.T) {
	for _, test := range []struct{ quick, slow, silent, want int }{
		{quick: 12},
		{quick: 2, slow: 10, want: 10},
		{quick: 2, slow: 3, silent: 7, want: 10},
		{quick: 8, silent: 4}, // a node hangs
		{silent: 12},          // the program does not flush
		{slow: 3},
	} {
		var r registers
		for range test.quick {
			r.programs.noteStart(time.Millisecond, true)
		}
		for i := range test.slow + test.silent {
			r.programs.noteStart(slowStartThreshold, i < test.slow)
		}
		if got := r.programs.slowCount(); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

// lingering is a process that ends only when it is closed.
type lingering struct{ closed bool }

func (*lingering) Kill(context.Context) error { return context.DeadlineExceeded }

func (l *lingering) Close() error {
	l.closed = true
	return nil
}

func TestProgramsThatEndSlowlyAreAwaitedAndNoError(t *testing.T) {
	r := registers{cluster: &cluster{file: &file{reads: []systems.Path{{Name: "get"}}}}}
	var processes [manySlow]lingering
	for i := range processes {
		must(t, r.programs.kill(&processes[i]))
	}
	must(t, r.Close())
	for _, p := range processes {
		if !p.closed {
			t.Error("a program was not awaited")
		}
	}
	if got := r.Remarks(); len(got) != 1 {
		t.Errorf("the remarks are %q", got)
	}
}

func TestRemediesLeaveOutWhatTheRunHas(t *testing.T) {
	for want, seats := range map[string]map[clientPurpose]int{
		"a lower --rate":                    {{path: "final"}: 1, {path: "other"}: 1, {}: 3},
		"--spare-clients 0, a lower --rate": {{path: "final"}: 2, {path: "final", spare: true}: 1},
		"--spare-clients 1, fewer --clients, --read with one path, a lower --rate": {{path: "final"}: 3, {path: "other"}: 2, {spare: true}: 3},
	} {
		p := clientProgramStats{seats: seats}
		if got := strings.Join(p.waysToReduceLoad("final"), ", "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

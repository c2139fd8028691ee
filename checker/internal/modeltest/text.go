package modeltest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

// Lines reads a history of one register from lines "process type f value [version]".
func Lines(t testing.TB, text string) *histories.History {
	t.Helper()
	var b histories.Builder
	for line := range strings.Lines(strings.TrimSpace(text)) {
		var (
			e             histories.Event
			kind, f, v, w string
		)
		if n, err := fmt.Sscan(line, &e.Process.Client, &kind, &f, &v, &w); n < 4 {
			t.Fatalf("%q: %v", line, err)
		}
		e.F = f
		e.Time = histories.UnknownTime
		e.Type = map[string]histories.Type{"invoke": histories.Invoke, "ok": histories.OK, "fail": histories.Fail, "info": histories.Info}[kind]
		value, err := histories.ParseEDN(v)
		if err != nil {
			t.Fatal(err)
		}
		e.Value = value
		if w != "" {
			var n int64
			fmt.Sscan(w, &n)
			e.Version = histories.At(n)
		}
		if err := b.Add(&e); err != nil {
			t.Fatal(err)
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// Timed makes events, for resolveLines, of operations that each tell from when to
// when they were pending, as in "write 1 0-3; 7: read 1 1-2; cas [1,2] 4-": the
// read is client 7's, each of the others has a client of its own, and nobody knows
// the outcome of the compare-and-set.
func Timed(t *testing.T, operations string) string {
	t.Helper()
	lines := map[int]string{}
	for n, op := range strings.Split(operations, "; ") {
		client := 100 + n
		if of, rest, ok := strings.Cut(op, ": "); ok {
			fmt.Sscan(of, &client)
			op = rest
		}
		at := strings.LastIndex(op, " ")
		from, to := 0, -1
		fmt.Sscanf(op[at:], "%d-%d", &from, &to)
		op, version, _ := strings.Cut(op[:at], " @")
		f, value, _ := strings.Cut(op, " ")
		asked := value
		if f == "read" {
			asked = "nil"
		}
		lines[from] = fmt.Sprintf("%d invoke %s %s\n", client, f, asked)
		if to >= 0 {
			lines[to] = fmt.Sprintf("%d ok %s %s %s\n", client, f, value, version)
		}
	}
	var events strings.Builder
	for at := range len(lines) {
		if lines[at] == "" {
			t.Fatalf("%s: expected an event at %d", operations, at)
		}
		events.WriteString(lines[at])
	}
	return events.String()
}

// InTurn is an operation several times and then others, one after another. Those that
// say lost never complete.
func InTurn(times int, operation string, others ...string) string {
	return strings.Join(append(slices.Repeat([]string{operation}, times), others...), "; ")
}

// InTime gives operations without times their places, one after another.
func InTime(history string) string {
	operations := strings.Split(history, "; ")
	for i, at := 0, 0; i < len(operations); i++ {
		op, lost := strings.CutPrefix(operations[i], "lost ")
		operations[i] = fmt.Sprintf("%s %d-", op, at)
		if !lost {
			at++
			operations[i] += fmt.Sprint(at)
		}
		at++
	}
	return strings.Join(operations, "; ")
}

func LogOperations(t *testing.T, h *histories.History) {
	t.Helper()
	for i := range h.Operations {
		op := &h.Operations[i]
		t.Logf("%d: %s %v -> %v, outcome %d, from %d to %d, version %d", i, h.Functions[op.F],
			h.Data.Unpack(op.Argument), h.Data.Unpack(op.Result), op.Outcome, op.Invoked, op.Completed, op.Version)
	}
}

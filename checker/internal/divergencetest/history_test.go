package divergencetest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// data is what a store holds.
type data string

const (
	registers    data = "registers"
	versions     data = "versions"
	leaderships  data = "leaderships"
	sets         data = "sets"
	counters     data = "counters"
	lists        data = "lists"
	transactions data = "transactions"
	logs         data = "logs"
)

func (d data) hasTransactions() bool { return d == lists || d == transactions }
func (d data) hasVersions() bool     { return d == versions || d == leaderships }
func (d data) hasElements() bool     { return d == sets || d == lists }

const finalReads = "final-reads"

// history is what the clients of a store saw, and how it is to be checked.
type history struct {
	data                 data
	keys                 []string
	initial              string
	events               []event
	reads, writes        []*access // reads has only the reads that a copy answered
	systemLog            []*access
	tickMS               int // the time between two events, or 0 without times
	hasNodes, hasOffsets bool
	onlyPaths            []string
	allowed              string
}

type event struct {
	at       float64
	op       *operation
	isInvoke bool
	fault    string
}

type operation struct {
	invoked, completed, client, offset int
	node, path, outcome                string
	steps                              []*access
	// recordsBehind is how many of the changes so far the replica had not applied.
	recordsBehind int
}

// access is what an operation did to one key, or to one offset of a log.
type access struct {
	*operation
	isWrite              bool
	key, value, expected string
	elements             []string
	version              int // also an epoch, or the offset of a message
}

func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// number puts the events in order, and gives each operation a client that is free.
func (h *history) number() {
	slices.SortStableFunc(h.events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	isBusy := map[int]bool{}
	for i, e := range h.events {
		switch {
		case e.isInvoke:
			e.op.invoked = i
			for isBusy[e.op.client] {
				e.op.client += 10
			}
			isBusy[e.op.client] = true
		case e.op != nil:
			e.op.completed = i
			// A consumer polls only once, since each poll begins at the first offset.
			isBusy[e.op.client] = e.op.outcome == "info" || h.data == logs
			for _, step := range e.op.steps {
				isOwn := func(w *access) bool { return w.isWrite && w.key == step.key && h.data == transactions }
				if step.isWrite {
					h.writes = append(h.writes, step)
				} else if step.outcome == "ok" && !some(e.op.steps, isOwn) {
					h.reads = append(h.reads, step)
				}
			}
		}
	}
}

// String returns the history in the notation of package script.
func (h *history) String() string {
	var lines []string
	if h.tickMS == 0 {
		lines = append(lines, script.Untimed)
	}
	for i, e := range h.events {
		lines = append(lines, fmt.Sprintf("%dms %s # %d", i*max(1, h.tickMS), h.line(e), i))
	}
	return strings.Join(lines, "\n")
}

func (h *history) line(e event) string {
	op := e.op
	if op == nil {
		return e.fault
	}
	outcome := op.outcome
	if e.isInvoke {
		outcome = "invoke"
	}
	text := fmt.Sprintf("%d: %s %s %s", op.client, op.node, outcome, h.call(op, outcome == "ok"))
	if op.path != "" {
		text += " path=" + op.path
	}
	if outcome == "ok" && h.data.hasVersions() {
		text += fmt.Sprint(" version=", op.steps[0].version)
	}
	if outcome == "ok" && h.hasOffsets && !op.steps[0].isWrite {
		text += fmt.Sprint(" offset=", op.offset)
	}
	return text
}

// call returns the function of an operation, with its key and value.
func (h *history) call(op *operation, isAnswer bool) string {
	var steps []string
	var value string
	for _, a := range op.steps {
		value = a.value
		if !a.isWrite && !isAnswer {
			value = "nil"
		}
		switch {
		case h.data == logs && isAnswer:
			value = fmt.Sprintf("[%d %s]", a.version, value)
			steps = append(steps, value)
		case !a.isWrite:
			steps = append(steps, fmt.Sprintf("[:r %s %s]", a.key, value))
		case h.data == lists:
			steps = append(steps, fmt.Sprintf("[:append %s %s]", a.key, value))
		default:
			steps = append(steps, fmt.Sprintf("[:w %s %s]", a.key, value))
		}
	}
	switch a := op.steps[0]; {
	case h.data.hasTransactions():
		return fmt.Sprint("txn ", steps)
	case h.data == logs && a.isWrite:
		return fmt.Sprintf("send [[:send %s %s]]", a.key, value)
	case h.data == logs && isAnswer:
		return fmt.Sprintf("poll [[:poll {%s %s}]]", a.key, steps)
	case h.data == logs:
		return "poll [[:poll]]"
	case !a.isWrite:
		return fmt.Sprintf("read %s %s", a.key, value)
	case h.data == sets, h.data == counters:
		return fmt.Sprintf("add %s %s", a.key, value)
	case a.expected != "":
		return fmt.Sprintf("cas %s [%s %s]", a.key, a.expected, value)
	case value == "nil":
		return "delete key=" + a.key
	default:
		return fmt.Sprintf("write %s %s", a.key, value)
	}
}

// models has the model for each kind of data from which it cannot always be inferred.
var models = map[data]checker.Model{
	leaderships: checker.Leadership, sets: checker.Set, counters: checker.Counter,
	lists: checker.ListAppend, transactions: checker.RWRegister,
}

func (h *history) check(t *testing.T) (*checker.Verdict, error) {
	o := checker.Options{Model: models[h.data], Paths: h.onlyPaths}
	if h.initial != "nil" {
		o.Default = histories.Int(int64(number(h.initial)))
	}
	if h.allowed != "" {
		o.Allowed = []checker.Kind{checker.Kind(h.allowed)}
	}
	var log *histories.Log
	if h.systemLog != nil {
		log = &histories.Log{Complete: true}
	}
	for i, w := range h.systemLog {
		value := histories.Int(int64(number(w.value)))
		log.Writes = append(log.Writes, histories.LogWrite{Order: int64(i), Key: histories.String(w.key), Value: value})
	}
	return checker.CheckWithLog(t.Context(), script.History(t, h.String()), log, o)
}

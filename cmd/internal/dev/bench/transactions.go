//go:build unix

package main

import (
	"bufio"
	"fmt"
	"slices"
	"strconv"
)

// txnStore answers transactions of four steps on average that append to lists and read
// them, as in Jepsen's list-append workload. The zero value is strict serializable.
// In a broken history, two transactions see two appends in opposite orders.
type txnStore struct {
	// skew has transactions read what was there when they began.
	skew bool
}

const (
	txnClients    = 20
	txnSteps      = 4
	keysAtOnce    = 10
	maxListLength = 32
)

// txnStep appends an element to a key or, where that is 0, reads the list that is there.
type txnStep struct {
	key, element int
	list         []int
}

// txnWriter writes a history and holds the lists that it is about.
type txnWriter struct {
	out    *bufio.Writer
	events int
	lists  [][]int
	given  []int // how many elements of each key were asked for
	line   []byte
}

func (w *txnWriter) writeEvent(client int, kind string, steps []txnStep) {
	b := fmt.Appendf(w.line[:0], `{"index":%d,"time":%d,"process":%d,"type":"%s","f":"txn","value":[`, w.events, 1000*w.events, client, kind)
	w.events++
	for n, step := range steps {
		if n > 0 {
			b = append(b, ',')
		}
		switch {
		case step.element > 0:
			b = fmt.Appendf(b, `["append",%d,%d]`, step.key, step.element)
		case kind != "ok":
			b = fmt.Appendf(b, `["r",%d,null]`, step.key)
		default:
			b = fmt.Appendf(b, `["r",%d,[`, step.key)
			for i, e := range step.list {
				if i > 0 {
					b = append(b, ',')
				}
				b = strconv.AppendInt(b, int64(e), 10)
			}
			b = append(b, "]]"...)
		}
	}
	w.line = append(b, "]}\n"...)
	w.out.Write(w.line) // Flush tells of errors
}

func (s txnStore) write(out *bufio.Writer, of sample) error {
	transactions := of.Size
	w := &txnWriter{out: out, lists: make([][]int, keysAtOnce), given: make([]int, keysAtOnce)}
	r := of.newRandom()
	var keys [keysAtOnce]int
	for n := range keys {
		keys[n] = n
	}
	open := make([][]txnStep, txnClients)
	for begun, busy := 0, 0; begun < transactions || busy > 0; {
		client := r.IntN(txnClients)
		if steps := open[client]; steps != nil {
			w.writeEvent(client, s.applyTransaction(w, steps), steps)
			open[client] = nil
			busy--
			continue
		}
		if begun == transactions {
			continue
		}
		if of.isDefectAt(begun, transactions) {
			w.writeLongFork()
		}
		var steps []txnStep
		for range 1 + r.IntN(2*txnSteps-1) {
			at := r.IntN(keysAtOnce)
			if w.given[keys[at]] == maxListLength {
				keys[at] = len(w.lists)
				w.lists, w.given = append(w.lists, nil), append(w.given, 0)
			}
			step := txnStep{key: keys[at], list: w.lists[keys[at]]}
			if r.IntN(2) == 0 {
				w.given[step.key]++
				step.element = w.given[step.key]
			}
			steps = append(steps, step)
		}
		w.writeEvent(client, "invoke", steps)
		open[client] = steps
		begun++
		busy++
	}
	_, err := fmt.Fprintf(out, "{\"end\":true,\"events\":%d}\n", w.events)
	return err
}

// applyTransaction lets a transaction take effect and says how it ends. With skew it reads what was
// there when it began, and fails if somebody has written one of its keys since.
func (s txnStore) applyTransaction(w *txnWriter, steps []txnStep) string {
	own := map[int][]int{}
	for n := range steps {
		step := &steps[n]
		now := w.lists[step.key]
		if s.skew && step.element > 0 && len(now) != len(step.list) {
			return "fail"
		}
		if !s.skew {
			step.list = now
		}
	}
	for n := range steps {
		step := &steps[n]
		if step.list = slices.Concat(step.list, own[step.key]); step.element > 0 {
			own[step.key] = append(own[step.key], step.element)
		}
	}
	for _, step := range steps {
		if step.element > 0 {
			w.lists[step.key] = append(w.lists[step.key], step.element)
		}
	}
	return "ok"
}

// writeLongFork has two more clients append to two new keys while two others each see one of both.
func (w *txnWriter) writeLongFork() {
	x := len(w.lists)
	w.lists, w.given = append(w.lists, nil, nil), append(w.given, 1, 1)
	all := [][]txnStep{
		{{key: x, element: 1}}, {{key: x + 1, element: 1}},
		{{key: x, list: []int{1}}, {key: x + 1}}, {{key: x}, {key: x + 1, list: []int{1}}},
	}
	for _, kind := range []string{"invoke", "ok"} {
		for client, steps := range all {
			w.writeEvent(txnClients+client, kind, steps)
		}
	}
}

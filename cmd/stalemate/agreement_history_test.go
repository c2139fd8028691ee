package main

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
)

// This file computes the figures of a result from its history. It uses none of the product's code, and prefers an
// obvious loop to a fast one.

// plainValue is a JSON value as reports print it: a string loses its quotes, and null is empty.
type plainValue string

func (v *plainValue) UnmarshalJSON(text []byte) error {
	if text[0] == '"' || string(text) == "null" {
		return json.Unmarshal(text, (*string)(v))
	}
	*v = plainValue(text)
	return nil
}

// plainEvent is a line of a history or of a system's log.
type plainEvent struct {
	Index                                  int
	Time                                   time.Duration
	Earliest                               *time.Duration
	Process, Key, Shard, Node, Path, Error plainValue
	Type, F                                string
	Value                                  json.RawMessage
	Version                                *int64
	End, Complete, Uncertain               bool
	MayDie                                 bool `json:"may_die"`
}

// elements returns the event's value as a list. It is empty if the value is no list.
func (e *plainEvent) elements() (list []json.RawMessage) {
	if json.Unmarshal(e.Value, &list) != nil {
		return nil
	}
	return list
}

// plainOp is an operation. If it never completed, end is a copy of call with the type "info".
type plainOp struct {
	call, end       plainEvent
	key, node, path string
	// value is what the operation wrote or returned, as JSON.
	value string
	// For a transaction, functions and keys describe its steps. Otherwise they describe the operation itself.
	functions, keys []string
}

func (op *plainOp) isOK() bool { return op.end.Type == "ok" }

func isReadFunction(f string) bool { return f == "read" || f == "r" }

// isRead reports whether the operation only reads, and hasRead whether any of its steps does.
func (op *plainOp) isRead() bool {
	return !slices.ContainsFunc(op.functions, func(f string) bool { return !isReadFunction(f) })
}

func (op *plainOp) hasRead() bool { return slices.ContainsFunc(op.functions, isReadFunction) }

// isAcceptedMove reports whether the operation is a granted request for another leader. A history has it as a failed
// write, since the system records the writes that it leads to.
func (op *plainOp) isAcceptedMove() bool { return strings.HasPrefix(string(op.end.Error), "accepted") }

func functionsAndKeys(op *plainOp) (functions, keys []string) {
	var steps [][]plainValue
	if op.call.F != "txn" || json.Unmarshal(op.call.Value, &steps) != nil {
		return []string{op.call.F}, []string{op.key}
	}
	for _, step := range steps {
		if len(step) > 1 {
			functions = append(functions, strings.TrimPrefix(string(step[0]), ":"))
			keys = append(keys, string(step[1]))
		}
	}
	return functions, keys
}

// plainHistory is a history, with the system's own log if there is one.
type plainHistory struct {
	events, log []plainEvent
	ops         []*plainOp
	nodes, keys map[string]bool
}

// ednKeyword matches a keyword of Jepsen, such as :r, as the command convert writes it.
var ednKeyword = regexp.MustCompile(`\{"#edn":(":[^"]*")\}`)

func decodeEvents(t *testing.T, jsonl string) (events []plainEvent) {
	t.Helper()
	decoder := json.NewDecoder(strings.NewReader(ednKeyword.ReplaceAllString(jsonl, "$1")))
	for {
		e := plainEvent{Index: len(events)}
		switch err := decoder.Decode(&e); {
		case err == io.EOF:
			return events
		case err != nil:
			t.Fatal(err)
		}
		events = append(events, e)
	}
}

func newPlainHistory(t *testing.T, history, log string) *plainHistory {
	t.Helper()
	h := &plainHistory{events: decodeEvents(t, history), log: decodeEvents(t, log), nodes: map[string]bool{}, keys: map[string]bool{}}
	pending := map[plainValue]*plainOp{}
	for _, e := range h.events {
		h.nodes[string(e.Node)] = true
		switch op := pending[e.Process]; {
		case e.Process == "nemesis", e.Process == "cluster":
		case e.Type == "invoke":
			op = &plainOp{call: e, end: e}
			op.end.Type = "info"
			pending[e.Process] = op
			h.ops = append(h.ops, op)
		case op != nil:
			op.end = e
			delete(pending, e.Process)
		}
	}
	for _, op := range h.ops {
		op.key = string(cmp.Or(op.end.Key, op.call.Key))
		op.node = string(cmp.Or(op.end.Node, op.call.Node))
		op.path = string(cmp.Or(op.end.Path, op.call.Path))
		op.functions, op.keys = functionsAndKeys(op)
		op.value = valueOfOp(op)
		if op.isRead() && strings.Contains(string(op.end.Error), "key-does-not-exist") { // Maelstrom's way to return nil
			op.end.Type = "ok"
		}
		if op.call.F == "cas" && string(op.end.Value) == "false" {
			op.end.Type = "fail"
		}
		for _, key := range op.keys {
			h.keys[key] = true
		}
	}
	delete(h.nodes, "")
	delete(h.keys, "")
	return h
}

func valueOfOp(op *plainOp) string {
	if pair := op.call.elements(); op.call.F == "cas" && len(pair) == 2 {
		return string(pair[1])
	}
	if op.isRead() || string(op.call.Value) == "null" {
		return string(op.end.Value)
	}
	return string(op.call.Value)
}

func (h *plainHistory) opsWhere(matches func(*plainOp) bool) (ops []*plainOp) {
	for _, op := range h.ops {
		if matches(op) {
			ops = append(ops, op)
		}
	}
	return ops
}

func (h *plainHistory) count(matches func(*plainOp) bool) int { return len(h.opsWhere(matches)) }

// hasPrintableNames reports whether all formats can print the nodes, keys and paths as they are. A terminal
// escapes "::", with which a command to GitHub Actions begins.
func (h *plainHistory) hasPrintableNames() bool {
	return h.count(func(op *plainOp) bool {
		names := op.node + op.key + op.path
		return strings.Contains(names, "::") || strings.ContainsFunc(names, func(r rune) bool { return !unicode.IsPrint(r) })
	}) == 0
}

// hasOnly reports whether every operation has one of some functions.
func (h *plainHistory) hasOnly(functions ...string) bool {
	return h.count(func(op *plainOp) bool { return !slices.Contains(functions, op.call.F) }) == 0
}

func (h *plainHistory) acknowledgedWrites() []*plainOp {
	return h.opsWhere(func(op *plainOp) bool { return op.isOK() && !op.isRead() })
}

// faults returns an event for each fault. A run records a fault twice, before and after it has carried it out.
func (h *plainHistory) faults() (starts []plainEvent) {
	isOpen := map[string]bool{}
	for _, e := range h.events {
		if e.Process != "nemesis" || !strings.HasPrefix(e.F, "start-") {
			continue
		}
		id := e.F + string(e.Value)
		if !isOpen[id] {
			starts = append(starts, e)
		}
		isOpen[id] = !isOpen[id]
	}
	return starts
}

// leaderChanges counts how often another node became the leader of the cluster, a shard or a key.
func (h *plainHistory) leaderChanges() (changes int) {
	leaders := map[[2]plainValue]plainValue{}
	isFree := map[[2]plainValue]bool{}
	mayDie := false
	for _, e := range h.events {
		scope := [2]plainValue{e.Key, e.Shard}
		mayDie = mayDie || e.MayDie
		if e.F == "resigns" && e.Node == leaders[scope] {
			isFree[scope] = true
		}
		isReturn := mayDie && e.F == "claims" && isFree[scope] // of a holder that died without a trace
		if e.F != "leads" && !isReturn {
			continue
		}
		isFree[scope] = false
		if old := leaders[scope]; old != "" && old != e.Node {
			changes++
		}
		leaders[scope] = e.Node
	}
	return changes
}

// writeOrder gives each acknowledged write and each successful read the place of its value in the order of its key's writes.
// It returns nil unless the history is of registers, and their versions or real time leave only one order. A write that the
// system's log lacks has no place in it.
func (h *plainHistory) writeOrder() map[*plainOp]int64 {
	if lost, _ := h.lostWrites(); len(lost) > 0 || !h.hasOnly("read", "write", "cas") {
		return nil
	}
	if h.count(func(op *plainOp) bool { return op.end.Version != nil }) > 0 {
		return h.orderByVersions()
	}
	return h.orderByRealTime()
}

func (h *plainHistory) orderByVersions() map[*plainOp]int64 {
	type slot struct {
		key     string
		version int64
	}
	order := map[*plainOp]int64{}
	values := map[slot]string{}
	for _, op := range h.opsWhere((*plainOp).isOK) {
		if op.end.Version == nil && op.isRead() && op.value == "null" {
			order[op] = -1
			continue
		}
		if op.end.Version == nil {
			return nil
		}
		s := slot{op.key, *op.end.Version}
		if value, isTaken := values[s]; isTaken && value != op.value {
			return nil
		}
		values[s] = op.value
		order[op] = s.version
	}
	return order
}

func (h *plainHistory) orderByRealTime() map[*plainOp]int64 {
	places := map[[2]string]int64{}
	previous := map[string]*plainOp{}
	for n, op := range h.opsWhere(func(op *plainOp) bool { return !op.isRead() && op.end.Type != "fail" }) {
		overlaps := previous[op.key] != nil && previous[op.key].end.Index > op.call.Index
		if !op.isOK() || overlaps || op.value == "null" || places[[2]string{op.key, op.value}] > 0 {
			return nil
		}
		previous[op.key] = op
		places[[2]string{op.key, op.value}] = int64(n + 1)
	}
	order := map[*plainOp]int64{}
	for _, op := range h.opsWhere((*plainOp).isOK) {
		order[op] = places[[2]string{op.key, op.value}]
		if order[op] == 0 && op.value != "null" {
			return nil
		}
	}
	return order
}

// staleReads returns the staleness of each stale read among some reads, as docs/reference/verdict.md defines it. A
// value is known once its write was acknowledged, or one of those reads returned it.
func (h *plainHistory) staleReads(order map[*plainOp]int64, reads []*plainOp) map[*plainOp]time.Duration {
	opsOfKey := map[string][]*plainOp{}
	for _, op := range append(h.acknowledgedWrites(), reads...) {
		opsOfKey[op.key] = append(opsOfKey[op.key], op)
	}
	ages := map[*plainOp]time.Duration{}
	for _, read := range reads {
		place := order[read]
		for _, other := range opsOfKey[read.key] {
			if other.end.Index < read.call.Index && order[other] > place {
				ages[read] = max(ages[read], read.call.Time-other.end.Time)
			}
		}
	}
	return ages
}

func maxAge(ages map[*plainOp]time.Duration) time.Duration {
	return slices.Max(append(slices.Collect(maps.Values(ages)), math.MinInt64))
}

// lostWrites returns the acknowledged writes that the system's complete log lacks, or the elements of a set that all
// its final reads lack. isDecided is false if the history has neither, or if values repeat.
func (h *plainHistory) lostWrites() (lost []*plainOp, isDecided bool) {
	kept := h.valuesInLog()
	if kept == nil {
		kept = h.elementsOfFinalReads()
	}
	written := map[[2]string]bool{}
	for _, op := range h.acknowledgedWrites() {
		write := [2]string{op.key, op.value}
		if kept == nil || written[write] {
			return nil, false
		}
		written[write] = true
		if !kept[write] {
			lost = append(lost, op)
		}
	}
	return lost, true
}

func (h *plainHistory) valuesInLog() map[[2]string]bool {
	if len(h.log) == 0 || !h.log[len(h.log)-1].Complete || !h.hasOnly("read", "write", "cas") {
		return nil
	}
	kept := map[[2]string]bool{}
	for _, e := range h.log {
		if e.Uncertain {
			return nil
		}
		kept[[2]string{string(e.Key), string(e.Value)}] = true
	}
	return kept
}

func (h *plainHistory) elementsOfFinalReads() map[[2]string]bool {
	final := slices.IndexFunc(h.events, func(e plainEvent) bool { return e.F == "final-reads" })
	if final < 0 || !h.hasOnly("read", "add") {
		return nil
	}
	kept := map[[2]string]bool{}
	readKeys := map[string]bool{}
	for _, op := range h.opsWhere(func(op *plainOp) bool { return op.isRead() && op.isOK() && op.call.Index > h.events[final].Index }) {
		if !strings.HasPrefix(op.value, "[") { // it is a counter
			return nil
		}
		readKeys[op.key] = true
		for _, element := range op.end.elements() {
			kept[[2]string{op.key, string(element)}] = true
		}
	}
	if h.count(func(op *plainOp) bool { return !readKeys[op.key] }) > 0 {
		return nil
	}
	return kept
}

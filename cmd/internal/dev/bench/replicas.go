//go:build unix

package main

import (
	"bufio"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
)

// replicaHistoryWriter records the history of three nodes that hold registers without versions. Each round has one write at the
// leader, and one read at every node.
type replicaHistoryWriter struct {
	out    *bufio.Writer
	random *rand.Rand
	now    int64
	keys   int
	leader int
	values [3]map[int]int // by node and key
}

const operationsPerRound = 4

// writeStuckFollower writes a history of many keys. If it is broken, one follower stops applying writes, so that nearly
// every key is violated.
func writeStuckFollower(out *bufio.Writer, s sample) error {
	const stuckNode, lastAppliedRound = 2, 50
	r := newReplicas(out, s, s.Size/10)
	for round := 1; round < s.Size/operationsPerRound; round++ {
		r.runRound(round, func(node int) bool { return !s.Broken || node != stuckNode || round <= lastAppliedRound })
	}
	r.readFinalValues()
	return nil
}

// writeLossyFailovers writes a history in which each leader is killed. If it is broken, that happens before the leader
// has replicated its last writes.
func writeLossyFailovers(out *bufio.Writer, s sample) error {
	const keys, roundsPerTerm, replicatedRounds = 20, 50, 46
	r := newReplicas(out, s, keys)
	for round := 1; round < s.Size/operationsPerRound; round++ {
		r.runRound(round, func(node int) bool { return !s.Broken || node == r.leader || round%roundsPerTerm < replicatedRounds })
		if round%roundsPerTerm == roundsPerTerm-1 {
			r.failOver()
		}
	}
	r.readFinalValues()
	return nil
}

func newReplicas(out *bufio.Writer, s sample, keys int) *replicaHistoryWriter {
	r := &replicaHistoryWriter{out: out, random: s.newRandom(), keys: keys, values: [3]map[int]int{{}, {}, {}}}
	r.recordLeader()
	return r
}

// runRound writes a value, which only the nodes that apply it will have, and then reads at every node.
func (r *replicaHistoryWriter) runRound(value int, applies func(node int) bool) {
	key := r.random.IntN(r.keys)
	r.recordOperation(r.leader, "write", key, strconv.Itoa(value), strconv.Itoa(value))
	for node := range r.values {
		if applies(node) {
			r.values[node][key] = value
		}
		if r.random.IntN(2) == 0 {
			r.read(node, key)
		} else {
			r.read(node, r.random.IntN(r.keys))
		}
	}
}

func (r *replicaHistoryWriter) failOver() {
	killed := r.leader
	r.leader = (r.leader + 1) % len(r.values)
	r.recordEvent(`"process":"nemesis","type":"info","f":"kill","value":["n%d"]`, killed)
	r.recordLeader()
	r.recordEvent(`"process":"nemesis","type":"info","f":"start","value":["n%d"]`, killed)
	r.values[killed] = maps.Clone(r.values[r.leader])
}

func (r *replicaHistoryWriter) readFinalValues() {
	r.recordEvent(`"process":"nemesis","type":"info","f":"final-reads"`)
	keys := slices.Sorted(maps.Keys(r.values[r.leader]))
	for node := range r.values {
		for _, key := range keys {
			r.read(node, key)
		}
	}
}

func (r *replicaHistoryWriter) read(node, key int) {
	result := "null"
	if value, exists := r.values[node][key]; exists {
		result = strconv.Itoa(value)
	}
	r.recordOperation(node, "read", key, "null", result)
}

func (r *replicaHistoryWriter) recordLeader() {
	r.recordEvent(`"process":"cluster","type":"info","f":"leads","node":"n%d"`, r.leader)
}

func (r *replicaHistoryWriter) recordOperation(node int, function string, key int, argument, result string) {
	const format = `"process":%d,"type":"%s","f":"%s","node":"n%d","key":%d,"value":%s`
	r.recordEvent(format, node, "invoke", function, node, key, argument)
	r.recordEvent(format, node, "ok", function, node, key, result)
}

func (r *replicaHistoryWriter) recordEvent(fields string, arguments ...any) {
	r.now += 5e6
	fmt.Fprintf(r.out, "{\"time\":%d,%s}\n", r.now, fmt.Sprintf(fields, arguments...))
}

package reference

import (
	"fmt"
	"math/rand/v2"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Mixture says what the random histories of a test are like. Shares are between 0
// and 1.
type Mixture struct {
	Clients, Nodes, Keys, Paths, Operations int
	// Values is how many different values are written; 0 for a new one each time.
	Values int
	// CAS is the share of compare-and-sets among the writes.
	CAS float64
	// Versions are the shares of writes and of reads that tell their version, and
	// Named the share of operations that tell their node.
	WriteVersions, ReadVersions, Named float64
	// Lag is the share of reads that a node answers without asking the others. Unknown is the share of
	// writes of unknown outcome, and Wrong the share of answers that are made up.
	Lag, Unknown, Wrong float64
	// Revisions makes the versions of all keys rise together.
	Revisions bool
}

// RandomMixture draws a mixture: information that is there, missing, or there in
// part.
func RandomMixture(r *rand.Rand) Mixture {
	share := func() float64 { return []float64{0, 0.5, 0.9, 1}[r.IntN(4)] }
	m := Mixture{
		Clients: 1 + r.IntN(4), Nodes: 1 + r.IntN(3), Keys: 1 + r.IntN(5)/4, Paths: 1 + r.IntN(5)/4, Operations: 2 + r.IntN(7),
		Values: []int{0, 0, 2, 3}[r.IntN(4)], CAS: []float64{0, 0, 0.5}[r.IntN(3)],
		WriteVersions: share(), ReadVersions: share(), Named: share(),
		Lag: []float64{0, 0.3, 1}[r.IntN(3)], Unknown: []float64{0, 0.2, 0.5}[r.IntN(3)], Wrong: []float64{0, 0.1, 0.3}[r.IntN(3)],
	}
	return m
}

// LaggingMixture draws a mixture of several keys, in which many reads are behind.
func LaggingMixture(r *rand.Rand) Mixture {
	m := RandomMixture(r)
	m.Keys = 1 + r.IntN(3)
	m.Operations = 4 + r.IntN(6)
	m.Paths = 1
	m.Lag = 1
	m.Wrong = []float64{0, 0.2, 0.6}[r.IntN(3)]
	m.Revisions = r.IntN(4) == 0
	if r.IntN(2) == 0 {
		m.WriteVersions = 0
		m.ReadVersions = 0
	}
	return m
}

// change is one value that a key had, and its version.
type change struct{ value, version int64 }

// Events makes a history of registers with replicas, and the system's own log:
// writes go to the newest state, reads to a node that may lag. Value 0 is nil, which
// every key holds at first.
func (m Mixture) Events(r *rand.Rand) ([]histories.Event, *histories.Log) {
	chance := func(share float64) bool { return r.Float64() < share }
	value := func(n int64) histories.Value {
		if n == 0 {
			return histories.Nil
		}
		return histories.Int(n)
	}
	logs := make([][]change, m.Keys)
	for k := range logs {
		logs[k] = []change{{0, int64(r.IntN(2))}}
	}
	at := make([]int, m.Nodes*m.Keys) // where each node is in each key's log
	open := make([]*histories.Event, m.Clients)
	wants := make([][2]int64, m.Clients)
	written := int64(0)
	var events []histories.Event
	own := &histories.Log{Complete: true}
	for begun, pending := 0, 0; begun < m.Operations || pending > 0; {
		c := r.IntN(m.Clients)
		if open[c] == nil {
			if begun == m.Operations {
				continue
			}
			e := histories.Event{Type: histories.Invoke, Time: int64(len(events)) * 1e6, Process: histories.Process{Client: c}, F: "read"}
			key := r.IntN(m.Keys)
			if m.Keys > 1 {
				e.Key = histories.Int(int64(key))
			}
			newest := logs[key][len(logs[key])-1]
			if chance(0.5) {
				written++
				next := written
				if m.Values > 0 {
					next = int64(r.IntN(m.Values + 1))
				}
				wants[c] = [2]int64{newest.value, next}
				e.F, e.Value = "write", value(next)
				if chance(m.CAS) {
					e.F, e.Value = "cas", histories.List(value(newest.value), value(next))
				}
			}
			events = append(events, e)
			e.Index = key // until the operation ends
			open[c] = &e
			begun++
			pending++
			continue
		}
		e := *open[c]
		open[c] = nil
		pending--
		log := &logs[e.Index]
		newest := (*log)[len(*log)-1]
		node := r.IntN(m.Nodes)
		e.Type, e.Time = histories.OK, int64(len(events))*1e6
		told := m.WriteVersions
		seen := newest
		switch {
		case e.F == "read":
			told = m.ReadVersions
			place := &at[node*m.Keys+e.Index]
			if *place += r.IntN(len(*log) - *place); !chance(m.Lag) {
				*place = len(*log) - 1
			}
			seen = (*log)[*place]
			if chance(m.Wrong) {
				seen = (*log)[r.IntN(len(*log))]
			}
			if chance(m.Wrong / 3) {
				seen.value = int64(r.IntN(int(written) + 2))
			}
			e.Value = value(seen.value)
			e.Path = []string{"", "local", "sync"}[r.IntN(m.Paths)]
		case e.F == "cas" && newest.value != wants[c][0] && !chance(m.Wrong):
			e.Type = histories.Fail
		case chance(m.Unknown) && chance(0.5):
			e.Type = histories.Info // and it did not happen
		case newest.value == wants[c][1] && !m.Revisions && chance(0.5):
			// The store skips a write that changes nothing, and answers with the version that it has.
		default:
			seen = change{wants[c][1], newest.version + 1 + int64(r.IntN(5)/4)}
			if m.Revisions {
				seen.version = int64(len(own.Writes)) + 2
			}
			*log = append(*log, seen)
			own.Writes = append(own.Writes, histories.LogWrite{
				Order: int64(len(own.Writes)), Key: e.Key, Value: value(seen.value), Version: histories.At(seen.version),
			})
			if chance(m.Unknown) {
				e.Type = histories.Info
			}
		}
		if e.Type == histories.OK && chance(told) {
			if chance(m.Wrong / 2) {
				seen.version = int64(r.IntN(len(*log) + 1))
			}
			e.Version = histories.At(seen.version)
		}
		if chance(m.Named) {
			e.Node = fmt.Sprintf("n%d", node+1)
		}
		events = append(events, e)
	}
	for i := range events {
		events[i].Index = i
	}
	return events, own
}

// NearlySequential makes a history whose times say nothing about its order. It is sequential, except that
// some reads return the value before the last.
func NearlySequential(r *rand.Rand, operations int) (events []histories.Event) {
	sessions := make([][]histories.Event, 3+r.IntN(3))
	logs := make([][2]histories.Value, 2+r.IntN(2)) // by key: the last two values
	for n := range operations {
		key := r.IntN(len(logs))
		client := r.IntN(len(sessions))
		e := histories.Event{Time: histories.UnknownTime, Process: histories.Process{Client: client}, Key: histories.Int(int64(key))}
		written := histories.Int(int64(n) + 1)
		switch draw := r.IntN(20); {
		case draw < 12:
			e.F = "read"
			e.Value = logs[key][min(draw, 1)]
		case draw < 19:
			e.F = "write"
			e.Value = written
		default:
			e.F = "cas"
			e.Value = histories.List(logs[key][1], written)
		}
		if e.F != "read" {
			logs[key] = [2]histories.Value{logs[key][1], written}
		}
		sessions[client] = append(sessions[client], e)
	}
	for len(events) < 2*operations {
		client := r.IntN(len(sessions))
		if len(sessions[client]) == 0 {
			continue
		}
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			e := sessions[client][0]
			e.Index = len(events)
			e.Type = kind
			events = append(events, e)
		}
		sessions[client] = sessions[client][1:]
	}
	return events
}

// Build makes a history of events.
func Build(events []histories.Event) (*histories.History, error) { return histories.FromEvents(events) }

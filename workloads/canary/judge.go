package canary

import (
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Op is a write or a read of the register, as its client saw it.
type Op struct {
	Path        string // of a read; empty for a write
	Node        string // that answered
	Value       int64
	Begun, Done time.Time
}

// Kind is a way in which an answer is wrong. The names are those of package checker.
type Kind string

// The kinds.
const (
	// Stale: a newer value was known before the read began.
	Stale Kind = "stale"
	// Regress: the node itself had returned a newer value before the read began.
	Regress Kind = "regress"
	// Backwards: the same client had read a newer value before, from whatever node.
	Backwards Kind = "monotonic-reads"
	// Phantom: nobody has written the value yet.
	Phantom Kind = "phantom"
	// Lost: a write was made on a state without earlier acknowledged writes. If it had no answer
	// itself, a read shows that.
	Lost Kind = "conflict"
	// Stuck: a node has been behind for so long that it does not seem to catch up. Only a Report finds that.
	Stuck Kind = "stuck"
)

// Finding is one proof that something is wrong. It is final: nothing that happens later can
// explain it.
type Finding struct {
	Kind Kind
	// Op is the wrong answer, or the write that others were lost to, and Missed the earliest
	// operation that Op should have known about.
	Op, Missed Op
	// Lag is for how long a newer value had been known when Op began, at least.
	Lag time.Duration
	// Writes is the number of acknowledged writes that are lost, at least.
	Writes int
}

// Judge judges what clients see of one register. Its only writer writes 1, 2, 3 and so on, one
// after the other. The zero value is ready for use. Memory does not grow with time.
//
// A value covers all writes that are certainly not newer: itself, if its write was acknowledged
// before the next one began; otherwise every write that had begun when the value was first
// read. An answer is stale if and only if a write that it does not cover was known before the
// read began. So a write that got no answer may hide a stale read.
type Judge struct {
	begun     int64 // the last write that was sent
	open      bool  // its outcome is not known yet
	uncertain []span
	acked     []ack
	paths     map[string]*path
}

// span is a row of writes of which none is known to have happened, from one value to another.
type span struct{ from, to int64 }

// ack is an acknowledged write with its version.
type ack struct {
	Op
	version int64
}

// path is what reads on one read path have shown. Paths are judged separately: each has a
// promise of its own, which says nothing about the others.
type path struct {
	known []Op          // how the newest known value advanced
	nodes map[string]Op // the newest that each node returned
	first []sighting    // of uncertain values
}

// sighting is when an uncertain value was first read: while begun was the last write sent.
type sighting struct {
	value, begun int64
	read         *moment // kept once it is no longer among the recent events
}

// remembered limits each list. What is older only makes findings fewer, and lags shorter.
const remembered = 4096

func limit[T any](list []T) []T {
	if len(list) > remembered {
		list = slices.Delete(list, 0, remembered/2)
	}
	return list
}

func (j *Judge) path(name string) *path {
	if j.paths[name] == nil {
		if j.paths == nil {
			j.paths = map[string]*path{}
		}
		p := &path{nodes: map[string]Op{}}
		for _, a := range j.acked {
			p.learn(a.Op)
		}
		j.paths[name] = p
	}
	return j.paths[name]
}

func newest(list []Op) (last Op) {
	if len(list) > 0 {
		last = list[len(list)-1]
	}
	return last
}

func (p *path) learn(op Op) {
	if op.Value > newest(p.known).Value {
		p.known = limit(append(p.known, op))
	}
}

// Next returns the value of the next write. Call it before the write is sent.
func (j *Judge) Next() int64 {
	if j.open {
		j.doubt()
	}
	j.begun++
	j.open = true
	return j.begun
}

// doubt records that the outcome of the last write is not known.
func (j *Judge) doubt() {
	j.open = false
	if n := len(j.uncertain); n > 0 && j.uncertain[n-1].to == j.begun-1 {
		j.uncertain[n-1].to = j.begun
		return
	}
	j.uncertain = append(j.uncertain, span{j.begun, j.begun})
	if len(j.uncertain) > remembered { // those in between count as uncertain too
		j.uncertain[1].from = j.uncertain[0].from
		j.uncertain = slices.Delete(j.uncertain, 0, 1)
	}
}

// NoVersion is the version of a write if the system returned none.
const NoVersion = -1

// Wrote records that the last write was acknowledged. Without this call its outcome counts as
// unknown. Versions grow with each change of the register, so a version that an earlier write
// had too shows that this write was made on a state without it. So lost writes are found
// only if the system returns versions.
func (j *Judge) Wrote(op Op, version int64) []Finding {
	j.open = false
	var lost []ack
	if version != NoVersion {
		at := slices.IndexFunc(j.acked, func(a ack) bool { return a.version >= version })
		if at >= 0 {
			lost = slices.Clone(j.acked[at:])
			j.acked = j.acked[:at]
		}
	}
	j.acked = limit(append(j.acked, ack{op, version}))
	for _, p := range j.paths {
		p.first = slices.DeleteFunc(p.first, func(s sighting) bool { return s.value == op.Value })
		p.learn(op)
	}
	if len(lost) == 0 {
		return nil
	}
	return []Finding{{Kind: Lost, Op: op, Missed: lost[0].Op, Writes: len(lost)}}
}

// Client is a client that reads, one read at a time.
type Client struct {
	newest  Op
	process histories.Process // in excerpts
}

// Question is what was known when a read began.
type Question struct {
	path   *path
	client *Client
	known  int64
	nodes  map[string]Op
}

// Ask notes what is known. Call it before a read is sent.
func (j *Judge) Ask(name string, c *Client) Question {
	p := j.path(name)
	return Question{p, c, newest(p.known).Value, maps.Clone(p.nodes)}
}

// Read judges an answer. The worst finding comes first. Reads without an answer show nothing and need no call.
func (j *Judge) Read(q Question, op Op, version int64) (found []Finding) {
	if op.Value > j.begun || op.Value < 0 {
		return []Finding{{Kind: Phantom, Op: op, Missed: op}}
	}
	// The value may be that of a write without an answer, which Wrote never saw.
	lost := func(a ack) bool { return a.version >= version && a.Value < op.Value }
	if at := slices.IndexFunc(j.acked, lost); at >= 0 && version != NoVersion {
		found = append(found, Finding{Kind: Lost, Op: op, Missed: j.acked[at].Op})
	}
	covers := j.covers(q.path, op.Value)
	if own := q.nodes[op.Node]; own.Value > covers {
		found = append(found, Finding{Kind: Regress, Op: op, Missed: own, Lag: op.Begun.Sub(own.Done)})
	}
	if q.known > covers {
		// The first that is not covered shows for how long the answer was out of date.
		at := slices.IndexFunc(q.path.known, func(o Op) bool { return o.Value > covers })
		missed := q.path.known[at]
		found = append(found, Finding{Kind: Stale, Op: op, Missed: missed, Lag: op.Begun.Sub(missed.Done)})
	}
	if own := q.client.newest; own.Value > covers {
		found = append(found, Finding{Kind: Backwards, Op: op, Missed: own, Lag: op.Begun.Sub(own.Done)})
	}
	if op.Value > q.client.newest.Value {
		q.client.newest = op
	}
	if op.Value > q.path.nodes[op.Node].Value {
		q.path.nodes[op.Node] = op
	}
	q.path.learn(op)
	return found
}

// doubts reports whether a write is not known to have happened.
func (j *Judge) doubts(value int64) bool {
	in := func(s span) bool { return s.from <= value && value <= s.to }
	return j.open && value == j.begun || slices.ContainsFunc(j.uncertain, in)
}

// covers returns the newest write that is certainly not newer than a value that was just read.
func (j *Judge) covers(p *path, value int64) int64 {
	if !j.doubts(value) {
		return value
	}
	for _, s := range p.first {
		if s.value == value {
			return s.begun
		}
	}
	p.first = limit(append(p.first, sighting{value: value, begun: j.begun}))
	return j.begun
}

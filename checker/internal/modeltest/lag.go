package modeltest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Sequence says whether the operations of a history that constrain something
// can be put in one order in which registers behave and every pair that must
// be ordered is. Writes of unknown outcome may be left out.
type Sequence struct {
	History *histories.History
	Before  func(a, b *histories.Operation) bool
	initial histories.Datum
	// Versions asks that the acknowledged writes of a key follow in the order
	// of their versions, and that a read's version is the version of the write that it read.
	Versions bool
}

func (s *Sequence) Exists() bool {
	var ops []int32
	for i := range s.History.Operations {
		op := &s.History.Operations[i]
		if op.Outcome == histories.Failed || (op.F == histories.Read && op.Outcome != histories.Happened) {
			continue
		}
		ops = append(ops, int32(i))
	}
	type register struct {
		value   histories.Datum
		version int64 // of the last write that has one, or of a read since
		hidden  int64 // how many writes that told no version came after version
		last    int32
	}
	const untold = int64(-1) // the first change makes version 0
	state := slices.Repeat([]register{{s.initial, untold, 0, model.NoOp}}, len(s.History.Keys))
	placed := make([]bool, len(s.History.Operations))
	var try func(left int) bool
	try = func(left int) bool {
		open := false
		for _, i := range ops {
			if placed[i] {
				continue
			}
			op := &s.History.Operations[i]
			if op.Outcome == histories.Happened {
				open = true
			}
			blocked := slices.ContainsFunc(ops, func(j int32) bool {
				other := &s.History.Operations[j]
				isStillRequired := !placed[j] && other.Outcome == histories.Happened
				return j != i && isStillRequired && s.Before(other, op)
			})
			if blocked {
				continue
			}
			old := state[op.Key]
			now := old
			fits := true
			switch op.F {
			case histories.Read:
				fits = old.value == op.Result
				if s.Versions && fits && op.Version != histories.UnknownVersion {
					switch {
					case old.hidden > 0: // the unknown write gets the version that was read
						fits = op.Version >= old.version+old.hidden && !s.isVersionTaken(op.Key, op.Version)
						now.version = op.Version
						now.hidden = 0
					case old.last == model.NoOp && old.version == untold:
						fits = !s.isVersionTaken(op.Key, op.Version)
						now.version = op.Version
					default:
						fits = op.Version == old.version
					}
				}
			case histories.CAS:
				fits = old.value == op.Argument
				now.value = op.Result
			case histories.Write:
				now.value = op.Argument
			}
			if op.F != histories.Read && s.Versions {
				if op.Outcome == histories.Happened && op.Version != histories.UnknownVersion {
					fits = fits && op.Version > old.version+old.hidden
					now.version = op.Version
					now.hidden = 0
				} else {
					now.hidden++
				}
			}
			if !fits {
				continue
			}
			if op.F != histories.Read {
				now.last = i
			}
			state[op.Key], placed[i] = now, true
			done := try(left - 1)
			state[op.Key], placed[i] = old, false
			if done {
				return true
			}
		}
		return !open
	}
	return try(len(ops))
}

// isVersionTaken reports whether an acknowledged write has a version.
func (s *Sequence) isVersionTaken(key int32, version int64) bool {
	return slices.ContainsFunc(s.History.Operations, func(op histories.Operation) bool {
		isAcknowledgedWrite := op.F != histories.Read && op.Outcome == histories.Happened
		return isAcknowledgedWrite && op.Key == key && op.Version == version
	})
}

// Lagging is the order that ordered lag asks for: whatever is over comes before
// a write invoked later, and an observer's reads come in its order.
func Lagging(a, b *histories.Operation) bool {
	if !a.Precedes(b) {
		return false
	}
	if b.F != histories.Read {
		return true
	}
	return a.F == histories.Read && sameObserver(a, b)
}

func RealTime(a, b *histories.Operation) bool { return a.Precedes(b) }

// LagHistory makes a history of replicated registers whose replicas may lag,
// and now and then go back, miss a write or make something up.
type LagHistory struct {
	Clients, Nodes, Keys, Operations int
	Versions, CAS, Repeat            bool
	Trouble                          int // one read in so many is wrong; 0 for none
}

func (g LagHistory) Make(r *rand.Rand) *histories.History {
	type entry struct {
		value   int
		version int64
	}
	logs := make([][]entry, g.Keys)
	at := make([][]int, g.Nodes)
	for n := range at {
		at[n] = make([]int, g.Keys)
	}
	for k := range logs {
		logs[k] = []entry{{0, histories.UnknownVersion}}
	}
	h := &histories.History{Functions: []string{"read", "write", "cas"}, Paths: []string{""}, Nodes: []string{""}}
	for k := range g.Keys {
		h.Keys = append(h.Keys, histories.Int(int64(k)))
	}
	for n := range g.Nodes {
		h.Nodes = append(h.Nodes, fmt.Sprintf("n%d", n+1))
	}
	pack := func(v int) histories.Datum {
		if v == 0 {
			return model.NilDatum
		}
		return h.Data.Pack(histories.Int(int64(v)))
	}
	next := 0
	position := int32(0)
	type pending struct {
		op int
	}
	open := make([]*pending, g.Clients)
	process := make([]int32, g.Clients)
	for c := range process {
		process[c] = int32(c)
	}
	append1 := func(k int, v int) int64 {
		version := logs[k][len(logs[k])-1].version + 1
		if r.IntN(6) == 0 {
			version++
		}
		logs[k] = append(logs[k], entry{v, version})
		return version
	}
	for len(h.Operations) < g.Operations || slices.ContainsFunc(open, func(p *pending) bool { return p != nil }) {
		c := r.IntN(g.Clients)
		if p := open[c]; p != nil {
			op := &h.Operations[p.op]
			k := int(op.Key)
			log := logs[k]
			switch op.F {
			case histories.Read:
				n := int(op.Node) - 1
				newest := len(log) - 1
				at[n][k] += r.IntN(newest - at[n][k] + 1)
				s := at[n][k]
				if g.Trouble > 0 && r.IntN(g.Trouble) == 0 {
					s = r.IntN(len(log))
				}
				op.Result = pack(log[s].value)
				op.Version = log[s].version
				if g.Trouble > 0 && r.IntN(4*g.Trouble) == 0 {
					op.Result = pack(r.IntN(next + 2))
				}
			case histories.CAS:
				if log[len(log)-1].value != int(op.Call) {
					op.Outcome = histories.Failed
				} else {
					op.Version = append1(k, int(op.Return))
				}
			default:
				op.Version = append1(k, int(op.Return))
			}
			open[c] = nil
			if op.Outcome != histories.Failed {
				op.Outcome = histories.Happened
				if op.F != histories.Read && r.IntN(5) == 0 {
					op.Outcome = histories.Unknown
					op.Version = histories.UnknownVersion
					op.Completed = histories.Open
					process[c] += int32(g.Clients)
				}
			}
			if op.Outcome != histories.Unknown {
				op.Completed = position
				position++
			}
			op.Call, op.Return = int64(op.Invoked)*1000, int64(op.Completed)*1000
			if op.Outcome == histories.Unknown {
				op.Return = histories.OpenTime
			}
			if !g.Versions {
				op.Version = histories.UnknownVersion
			}
			continue
		}
		if len(h.Operations) >= g.Operations {
			continue
		}
		k := r.IntN(g.Keys)
		op := histories.Operation{
			F: histories.Read, Key: int32(k), Process: process[c], Node: int16(1 + r.IntN(g.Nodes)),
			Invoked: position, Version: histories.UnknownVersion,
		}
		if r.IntN(2) == 0 {
			value := next + 1
			next++
			if g.Repeat && r.IntN(4) == 0 {
				value = 1 + r.IntN(next)
			}
			op.F = histories.Write
			op.Argument = pack(value)
			op.Return = int64(value)
			if g.CAS && r.IntN(2) == 0 {
				expected := logs[k][len(logs[k])-1].value
				op.F = histories.CAS
				op.Argument = pack(expected)
				op.Result = pack(value)
				op.Call = int64(expected)
			}
		}
		position++
		h.Operations = append(h.Operations, op)
		open[c] = &pending{op: len(h.Operations) - 1}
	}
	h.Events = int(position)
	return h
}

func Show(h *histories.History) string {
	var b strings.Builder
	for i := range h.Operations {
		op := &h.Operations[i]
		fmt.Fprintf(&b, "%d: p%d %s k%d %v->%v v%d [%d,%d] %s outcome %d\n", i, op.Process, h.Functions[op.F], op.Key,
			h.Data.Unpack(op.Argument), h.Data.Unpack(op.Result), op.Version, op.Invoked, op.Completed, h.Nodes[op.Node], op.Outcome)
	}
	return b.String()
}

// EveryLaggingOrder is the definition of ordered lag: it tries all orders in which an
// update comes after what was over before it began, and a read after what its observer
// had read by then; a final read is like an update. Operations of unknown outcome may be left out.
func EveryLaggingOrder(h *histories.History, p *model.Program) bool {
	final := histories.Open
	if len(h.Faults) > 0 {
		final = int32(h.Faults[0].Index)
	}
	taken := make([]bool, len(p.Calls))
	waits := func(c *model.Call) bool {
		for i := range p.Calls {
			before := &p.Calls[i]
			if taken[i] || !before.Known || before.Completed >= c.Invoked {
				continue
			}
			mustBeFresh := !c.IsRead() || c.Invoked > final
			followsOwnRead := before.IsRead() && sameObserver(&h.Operations[before.Op], &h.Operations[c.Op])
			if mustBeFresh || followsOwnRead {
				return true
			}
		}
		return false
	}
	var try func(state uint64, left int) bool
	try = func(state uint64, left int) bool {
		if left == 0 {
			return true
		}
		for i := range p.Calls {
			c := &p.Calls[i]
			if taken[i] || waits(c) {
				continue
			}
			next, ok := p.Machine.Step(state, c)
			if !ok {
				continue
			}
			rest := left
			if c.Known {
				rest--
			}
			taken[i] = true
			found := try(next, rest)
			taken[i] = false
			if found {
				return true
			}
		}
		return false
	}
	known := xslices.Count(p.Calls, func(c model.Call) bool { return c.Known })
	return try(p.Machine.Start(), known)
}

// sameObserver reports whether two reads used one path at one node. If they name no node, the client stands for it.
func sameObserver(a, b *histories.Operation) bool {
	if a.Path != b.Path || a.Node != b.Node {
		return false
	}
	return a.Node > 0 || a.Process == b.Process
}

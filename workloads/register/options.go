package register

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// Options defines the size of the workload.
type Options struct {
	workloads.Options
	// Model is the type of the keys, in the terms of package checker: a register of some
	// kind, a set, a counter or a queue.
	Model string
	// The final reads use all of Paths, and the path Final. That, and each path of Caches that is also in
	// Paths, must be served by every node before the load.
	Final  string
	Caches []string
	// Unpromised has those of the other paths on which the nodes need never agree.
	Unpromised []string
	// OneWriter gives each register a single writer if the system returns no versions:
	// the order of several writers' values could not be determined.
	OneWriter bool
	// NoSpareWriters makes Spares open only readers, and create no registers.
	NoSpareWriters bool
	// WritersRead has the paths on which writers read too, so that a read can depend on its client's writes.
	// Each writer uses one of them.
	WritersRead []string
	// InTurn makes writers take the keys in turn, so that no write is overwritten until all keys have
	// been written. Half of the reads then ask for a key that was written lately.
	InTurn bool
	// Admit is passed on to workloads.Load.
	Admit func(node string, op systems.Op) (done func(), ok bool)

	turns *atomic.Int64 // taken so far, if InTurn
}

// Check returns an error if the options are invalid.
func (o Options) Check() error {
	if kinds[o.Model].write == "" {
		return fmt.Errorf("no workload for the model %q", o.Model)
	}
	return o.Options.Check()
}

// nextRead returns a function that generates the reads of a client along path.
func (o Options) nextRead(path string) func(*rand.Rand) systems.Op {
	return func(rng *rand.Rand) systems.Op {
		key := rng.IntN(o.Keys)
		if o.InTurn && rng.IntN(2) == 0 {
			key = max(0, int(o.turns.Load())-1-rng.IntN(lately)) % o.Keys
		}
		return systems.Op{F: kinds[o.Model].read, Key: workloads.KeyName(key), Path: path}
	}
}

// lately is how many of the last turns count as late.
const lately = 10

// nextKey returns a function that chooses the keys for nextWrite.
func (o Options) nextKey(i, among int) func(*rand.Rand) int {
	own, mine := (o.Keys-i+among-1)/among, 0
	return func(rng *rand.Rand) int {
		if !o.InTurn {
			return i + among*rng.IntN(own)
		}
		turn := int(o.turns.Add(1) - 1)
		if among > 1 {
			turn, mine = mine, mine+1
		}
		return i + among*(turn%own)
	}
}

// nextWrite returns a function that generates the writes of the i-th of several clients
// that share the registers among them.
func (o Options) nextWrite(i, among int) func(*rand.Rand) systems.Op {
	next, k := o.nextKey(i, among), kinds[o.Model]
	return func(rng *rand.Rand) systems.Op {
		op := systems.Op{F: k.write, Key: workloads.KeyName(next(rng))}
		switch p := rng.Float64(); {
		case p < k.cas:
			op.F, op.Conditional = "cas", true
		case p < k.cas+k.conditional:
			op.Conditional = true
		}
		return op
	}
}

// alsoReading returns a writer that reads as often as it writes.
func (o Options) alsoReading(writer workloads.Agent, path string) workloads.Agent {
	write := writer.Next
	read := o.nextRead(path)
	writer.Path = path
	writer.Weight *= 2
	writer.Next = func(rng *rand.Rand) systems.Op {
		if rng.IntN(2) == 0 {
			return read(rng)
		}
		return write(rng)
	}
	return writer
}

package leadership

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Actor is the common part of the clients in all workloads of brokers. It does one
// operation at a time: either random ones with pauses between them, or those in Last
// without pauses.
type Actor struct {
	*Options
	Recording
	Env protocol.Env
	// Last are the operations to do after Final; nil for a client that works until then.
	Last []Op
	// began is when the client booted, by its own clock; the world's time was 0 then.
	began time.Duration
}

// Boot implements Performer.
func (a *Actor) Boot(env protocol.Env) { a.Env, a.began = env, env.Now() }

// now returns the world's time, since clients' clocks are not tampered with.
func (a *Actor) now() time.Duration { return a.Env.Now() - a.began }

// Begin fills in an operation that is about to start, and reports it to Issued.
func (a *Actor) Begin(op *Op) {
	op.At, op.Client = a.now(), a.Env.Self()
	if a.Issued != nil {
		a.Issued(*op)
	}
}

// Start returns the start function of the client: do executes an operation as a Performer
// does, and draw returns a random one on a partition.
func (a *Actor) Start(do func(Op, func()), draw func(protocol.Partition) Op) func(protocol.Env) {
	think := func() time.Duration { return time.Duration(a.Env.Rand().ExpFloat64() * float64(a.Think)) }
	var next, last func()
	next = func() {
		if a.now() < a.Until {
			do(draw(a.Partitions[a.Env.Rand().IntN(len(a.Partitions))]), func() { a.Env.After(think(), next) })
		}
	}
	last = func() {
		if len(a.Last) > 0 {
			op := a.Last[0]
			a.Last = a.Last[1:]
			do(op, last)
		}
	}
	return func(env protocol.Env) {
		a.Boot(env)
		if a.Last != nil {
			// A moment later, so that the mark comes before the reads.
			env.After(a.Final+time.Millisecond, last)
			return
		}
		env.After(a.From+think(), next)
	}
}

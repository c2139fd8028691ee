package leadership

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// NewScript returns clients that execute the given operations, each at its time, instead
// of random ones. Given all operations that Options.Issued reported for a run, in an
// otherwise identical world, they repeat that run byte for byte. Only the options
// Timeout, Controllers and Issued are used.
func NewScript(ops []Op, options Options, record func() Recording) ([]protocol.Client, error) {
	o := options.WithDefaults(movers)
	if len(o.Controllers) == 0 {
		return nil, fmt.Errorf("leadership: no controllers; at least one is needed")
	}
	return Script(ops, func(int) Performer { return newClient(o, record()) })
}

// NewPerformer returns a client that executes the operations that it is given.
func NewPerformer(options Options, record Recording) Performer {
	return newClient(options.WithDefaults(movers), record)
}

// Performer executes the operations of one client, one at a time.
type Performer interface {
	// Boot is called once, before the first operation.
	Boot(protocol.Env)
	// Do executes one operation now, and calls then when its outcome is recorded.
	Do(op Op, then func())
}

// Script returns a client for each one named in ops. It executes its operations, each at
// its time or, if it is busy then, as soon as it is free. performer is called for each
// with the number in its name, in rising order.
func Script(ops []Op, performer func(number int) Performer) ([]protocol.Client, error) {
	byClient := map[int32][]Op{}
	var numbers []int32
	for _, op := range ops {
		n, ok := numbered("x", string(op.Client))
		if !ok {
			return nil, fmt.Errorf("client %q; expected x1, x2 and so on", op.Client)
		}
		if byClient[n] == nil {
			numbers = append(numbers, n)
		}
		byClient[n] = append(byClient[n], op)
	}
	slices.Sort(numbers)
	var clients []protocol.Client
	for _, n := range numbers {
		mine := byClient[n]
		slices.SortStableFunc(mine, func(a, b Op) int { return cmp.Compare(a.At, b.At) })
		s := &script{Performer: performer(int(n)), ops: mine}
		clients = append(clients, protocol.Client{ID: mine[0].Client, Start: s.start})
	}
	return clients, nil
}

// script is a client that executes given operations.
type script struct {
	Performer
	env   protocol.Env
	began time.Duration // by its own clock
	ops   []Op
}

// start waits for the first operation.
func (s *script) start(env protocol.Env) {
	s.env, s.began = env, env.Now()
	s.Boot(env)
	s.next()
}

func (s *script) next() {
	if len(s.ops) == 0 {
		return
	}
	op := s.ops[0]
	s.ops = s.ops[1:]
	begin := func() { s.Do(op, s.next) }
	if wait := op.At - (s.env.Now() - s.began); wait > 0 {
		s.env.After(wait, begin)
		return
	}
	begin()
}

package push

import (
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// chooser chooses a partition's next state, given the one in the store, or refuses the
// change.
type chooser func(p *partition, now State, version int32) choice

type choice struct {
	leader     int32
	isr        []int32
	recipients []int32       // who gets a LeaderAndIsr; if nil, the change is sent only as metadata
	keepEpoch  bool          // do not increment the leader epoch
	code       protocol.Code // why the change is refused
}

// outcome is the result of a change for one partition: the state that was written, or the
// reason why it was not. RequestTimedOut means that it is unknown whether it was.
type outcome struct {
	code    protocol.Code
	state   State
	version int32
}

// change writes new states for partitions, and adds to b what the brokers have to be told.
// It reads each state, chooses the next one, and writes it on condition that neither the
// state nor the controller epoch has changed. If another node has changed the state, it
// starts over. The caller sends b in then. If the controller dies before that, the store
// has changed, but no broker knows.
//
// If another controller has been elected, this one resigns, and then is never called.
func (c *Controller) change(ps []*partition, why string, choose chooser, b *batch, then func([]outcome)) {
	m := &changing{c: c, ps: ps, why: why, choose: choose, b: b, out: make([]outcome, len(ps)), work: make([]work, len(ps))}
	todo := make([]int, len(ps))
	for i := range todo {
		todo[i] = i
	}
	m.then = func() { then(m.out) }
	m.round(todo)
}

// changeAndSend is like change with a batch of its own, which it sends before it calls then.
func (c *Controller) changeAndSend(ps []*partition, why string, choose chooser, then func([]outcome)) {
	b := c.newBatch()
	c.change(ps, why, choose, b, func(out []outcome) {
		b.send()
		then(out)
	})
}

type changing struct {
	c      *Controller
	ps     []*partition
	why    string
	choose chooser
	b      *batch
	then   func()
	out    []outcome
	work   []work
}

// work is the progress of the change of one partition.
type work struct {
	seen        State
	seenVersion int32
	missing     error
	next        State
	recipients  []int32
	// unknown reports that the answer to the last write was lost, so the store may contain
	// next already. doubt reports that this happened at least once.
	unknown, doubt bool
	again          bool
}

func (m *changing) round(todo []int) {
	if len(todo) == 0 {
		m.then()
		return
	}
	m.c.session.all(len(todo), func(k int, one func()) { m.read(todo[k], one) }, func() {
		var writes []int
		for _, i := range todo {
			m.work[i].again = false
			if m.decide(i) {
				writes = append(writes, i)
			}
		}
		m.c.session.all(len(writes), func(k int, one func()) { m.write(writes[k], one) }, func() {
			isFinished := func(i int) bool { return !m.work[i].again }
			m.round(slices.DeleteFunc(writes, isFinished))
		})
	})
}

func (m *changing) read(i int, one func()) {
	p, w := m.ps[i], &m.work[i]
	m.c.session.get(p.statePath, nil, func(stat node.Stat, data []byte, err error) {
		if err == nil {
			w.seen, err = DecodeState(p.statePath, data)
		}
		w.seenVersion, w.missing = stat.Version, err
		one()
	})
}

// decide chooses the next state of a partition. It returns false if there is nothing to
// write.
func (m *changing) decide(i int) bool {
	p, w := m.ps[i], &m.work[i]
	if w.missing != nil {
		m.c.traceState(TraceStoreRefused, p, State{Leader: protocol.NoLeader}, -1, w.missing.Error())
		m.refused(i, protocol.UnknownTopicOrPartition)
		return false
	}
	if w.unknown && w.seen.equal(w.next) {
		m.written(i, w.seenVersion)
		return false
	}
	if w.seen.ControllerEpoch > m.c.epoch {
		m.c.traceState(TraceStoreRefused, p, w.seen, w.seenVersion, "written by a newer controller")
		m.refused(i, protocol.NotController)
		return false
	}
	choice := m.choose(p, w.seen, w.seenVersion)
	if choice.code != protocol.None {
		m.refused(i, choice.code)
		return false
	}
	w.next = State{
		Leader: choice.leader, LeaderEpoch: w.seen.LeaderEpoch + 1, ControllerEpoch: m.c.epoch, ISR: choice.isr,
	}
	if choice.keepEpoch {
		w.next.LeaderEpoch--
	}
	w.recipients = choice.recipients
	return true
}

// refused ends the change of a partition. If an earlier attempt may have succeeded, the
// outcome is unknown.
func (m *changing) refused(i int, code protocol.Code) {
	if m.work[i].doubt {
		code = protocol.RequestTimedOut
	}
	m.out[i] = outcome{code: code}
}

func (m *changing) write(i int, one func()) {
	p, w := m.ps[i], &m.work[i]
	set := node.StoreOp{Kind: node.Set, Path: p.statePath, Data: w.next.Encode(), Version: w.seenVersion}
	if !m.c.cfg.Guards.ConditionalWrites {
		set.Version = node.AnyVersion
	}
	m.c.session.multiOnce(m.c.checked(set), func(stats []node.Stat, err error) {
		w.unknown = errors.Is(err, node.ErrSession)
		w.doubt = w.doubt || w.unknown
		switch {
		case err == nil:
			m.written(i, stats[1].Version)
		case w.unknown:
			w.again = true
			m.c.session.again(one)
			return
		case failedOp(err) == 0:
			m.c.traceState(TraceStoreRefused, p, w.next, w.seenVersion, "controller epoch check failed")
			m.c.moved()
			return
		default:
			m.c.traceState(TraceStoreRefused, p, w.next, w.seenVersion, err.Error())
			w.again = true
		}
		one()
	})
}

// written remembers a state that the store has acknowledged, and adds it to the batch.
func (m *changing) written(i int, version int32) {
	p, w := m.ps[i], &m.work[i]
	p.known, p.state, p.version = true, w.next, version
	m.out[i] = outcome{state: w.next, version: version}
	m.c.traceState(TraceStoreWrite, p, w.next, version, m.why)
	if w.recipients == nil {
		m.b.updateMetadata(m.c.cluster.live, p)
	} else {
		m.b.leaderAndISR(w.recipients, p, false)
	}
}

// equal reports whether two states are the same, including the order of the ISR.
func (s State) equal(t State) bool {
	return s.Leader == t.Leader && s.LeaderEpoch == t.LeaderEpoch && s.ControllerEpoch == t.ControllerEpoch && slices.Equal(s.ISR, t.ISR)
}

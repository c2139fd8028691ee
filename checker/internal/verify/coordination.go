package verify

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The files coordination*.go confirm passes of the model coordination. The zxids put all answers in one order, and the
// certificate adds the steps that no answer tells. This file replays that order, coordination_service.go says what each
// step does, and coordination_reads.go compares the reads with real time. coordination_folders.go passes the result on to the
// definitions that all models share.

// The reasons to refuse an order by zxid.
var (
	ErrNoHiddenStep = errors.New("the step is no change of unknown outcome, or is used twice")
	ErrZxidNotNew   = errors.New("a change has the zxid of another, or one that had been reached before it was requested")
)

// A HiddenStep is a step of a coordination service that no answer tells: the end of a session, or an operation of
// unknown outcome that took effect.
type HiddenStep struct {
	// Zxid is the lowest zxid of the answers that come after the step. Steps with one Zxid keep their order.
	Zxid int64
	// EndsSession is the session that ends. If it is "", the step is the operation Op.
	EndsSession string
	Op          int32
	// Epoch is the epoch that Op began, if it is an election.
	Epoch int64
}

// znodeOp is an operation with the fields of its request and its answer. Its zxid is 0 unless it succeeded.
type znodeOp struct {
	*histories.Operation
	index            int32
	f, name, session string
	isEphemeral      bool
	epoch, zxid      int64
	// These are from the answer to a read, and may be Nil.
	children, stats, notified histories.Value
}

func decodeZnodeOp(h *histories.History, i int32) znodeOp {
	op := znodeOp{Operation: &h.Operations[i], index: i}
	op.f = h.Functions[op.F]
	fields, _ := h.Data.Unpack(op.Argument).Pairs()
	if op.F == histories.Read { // its request may have placeholders for the answer
		fields = slices.DeleteFunc(fields, func(p histories.Pair) bool { return nameIn(p.Key) != "session" })
	}
	if op.Outcome == histories.Happened && op.f != "close" {
		answer, _ := h.Data.Unpack(op.Result).Pairs()
		fields = append(fields, answer...)
	}
	for _, field := range fields {
		switch v := field.Value; nameIn(field.Key) {
		case "name":
			op.name = nameIn(v)
		case "session":
			op.session = nameIn(v)
		case "ephemeral":
			op.isEphemeral, _ = v.AsBool()
		case "epoch":
			op.epoch, _ = v.AsInt()
		case "zxid":
			op.zxid, _ = v.AsInt()
		case "children":
			op.children = v
		case "stats":
			op.stats = v
		case "notified":
			op.notified = v
		}
	}
	return op
}

func nameIn(v histories.Value) string {
	name, _ := v.Name()
	return name
}

func (op *znodeOp) isChange() bool { return op.f == "create" || op.f == "delete" || op.f == "elect" }

// Coordination is a history of a coordination service that has ordered lag.
type Coordination struct {
	// StaleReads is in order of invocation. Missed is the first answer, about any folder, whose zxid showed that the
	// read's folder had changed.
	StaleReads []StaleRead

	h       *histories.History
	ops     []znodeOp
	answers []*znodeOp // the reads and changes that succeeded, in order of invocation
	reached risingZxids
}

// ReplayCoordination confirms ordered lag: the answers and the hidden steps, in the order of their zxids, are what a
// correct service does, that order agrees with real time, every observer moves forward, and no final read is stale.
func ReplayCoordination(h *histories.History, hidden []HiddenStep) (*Coordination, error) {
	c := &Coordination{h: h, ops: make([]znodeOp, len(h.Operations))}
	for i := range c.ops {
		c.ops[i] = decodeZnodeOp(h, int32(i))
		if op := &c.ops[i]; op.Outcome == histories.Happened && op.f != "close" {
			c.answers = append(c.answers, op)
		}
	}
	c.reached = newRisingZxids(c.answers)
	order, err := c.orderByZxid(hidden)
	if err != nil {
		return nil, err
	}
	service := newZnodeService(h, c.ops)
	lastChange := int64(noZxid) // that was acknowledged
	for _, step := range order {
		if step.Operation == nil {
			service.endSession(step.session, step.zxid)
			continue
		}
		isAcknowledgedChange := step.isChange() && step.Outcome == histories.Happened
		isReused := isAcknowledgedChange && step.zxid == lastChange
		if isReused || (step.isChange() && step.zxid <= c.reached.before(step.Operation)) {
			return nil, refuseAt(step.Operation, ErrZxidNotNew)
		}
		if isAcknowledgedChange {
			lastChange = step.zxid
		}
		if err := service.execute(step); err != nil {
			return nil, refuseAt(step.Operation, err)
		}
	}
	if c.StaleReads, err = c.followReads(service.folders); err != nil {
		return nil, err
	}
	return c, nil
}

// orderByZxid returns all steps of the service. The end of a session has no Operation. Of the steps with one zxid, the
// hidden ones come first, then the acknowledged change, and then the reads.
func (c *Coordination) orderByZxid(hidden []HiddenStep) (order []*znodeOp, _ error) {
	isUsed := map[int32]bool{}
	for _, step := range hidden {
		if step.EndsSession != "" {
			order = append(order, &znodeOp{session: step.EndsSession, zxid: step.Zxid})
			continue
		}
		isNewOperation := step.Op >= 0 && int(step.Op) < len(c.ops) && !isUsed[step.Op]
		if !isNewOperation || !c.ops[step.Op].isChange() || c.ops[step.Op].Outcome != histories.Unknown {
			return nil, fmt.Errorf("for operation %d, %w", step.Op, ErrNoHiddenStep)
		}
		isUsed[step.Op] = true
		op := c.ops[step.Op]
		op.zxid = step.Zxid
		if op.f == "elect" {
			op.epoch = step.Epoch
		}
		order = append(order, &op)
	}
	order = append(order, c.changesThenReads()...)
	slices.SortStableFunc(order, func(a, b *znodeOp) int { return cmp.Compare(a.zxid, b.zxid) })
	return order, nil
}

// changesThenReads returns the answers so that a stable sort by zxid puts each change before the reads that show it.
func (c *Coordination) changesThenReads() []*znodeOp {
	var changes, reads []*znodeOp
	for _, op := range c.answers {
		if op.isChange() {
			changes = append(changes, op)
		} else {
			reads = append(reads, op)
		}
	}
	return append(changes, reads...)
}

// noZxid is below all zxids.
const noZxid = -1

// risingZxids has those of some answers that had a higher zxid than all that arrived before them.
type risingZxids []*znodeOp

func newRisingZxids(answers []*znodeOp) (rising risingZxids) {
	for _, op := range slices.SortedFunc(slices.Values(answers), func(a, b *znodeOp) int { return cmp.Compare(a.Completed, b.Completed) }) {
		if len(rising) == 0 || op.zxid > rising[len(rising)-1].zxid {
			rising = append(rising, op)
		}
	}
	return rising
}

// before returns the highest zxid that had arrived when an operation began, or noZxid.
func (r risingZxids) before(op *histories.Operation) int64 {
	if n := sort.Search(len(r), func(n int) bool { return !r[n].Precedes(op) }); n > 0 {
		return r[n-1].zxid
	}
	return noZxid
}

// firstFrom returns the first answer to arrive with the given zxid or a higher one. There must be one.
func (r risingZxids) firstFrom(zxid int64) *znodeOp {
	return r[sort.Search(len(r), func(n int) bool { return r[n].zxid >= zxid })]
}

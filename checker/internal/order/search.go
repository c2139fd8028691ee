package order

import (
	"encoding/binary"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Search looks for one order of a key's writes, if neither versions nor distinct values show
// which write a read saw. It goes depth first, over the orders of the updates alone.
//
// Reads need no choice. A read may take effect in any state that it fits, once the reads
// that its observer had finished before it have taken effect, however late it was
// invoked: an old read belongs to the past. It changes nothing, and the earliest place
// leaves its observer the most room, so each read is placed as soon as it fits. Only a
// read that reveals the version of a state whose version was open is tried both ways.
//
//	write 1  |--|
//	write 2        |--|
//	write 1              |--|
//	read 2                     |--|
//	read 1                           |--|  by the same observer
//
// The read of 2 is placed right after the write of 2, although it began later. The read of 1 fits
// the first write too, but has to wait for the read of 2, and so is placed after the last write.
//
// An update can be next if no operation completed before it began that is not placed yet.
// One of unknown outcome may be left out, and matters only if its value is seen next.
type Search struct {
	machine model.Machine
	// register is set if an update leaves a value that does not depend on earlier ones,
	// so that an update whose value is never seen can be left out.
	register    bool
	calls       []model.Call // in order of invocation
	returns     []int32
	updates     []int32            // the known ones
	unknown     map[uint64][]int32 // of unknown outcome, by the value they leave; 0 if not a register
	reads       []observedReads
	spots       []readSpot           // by call, for reads
	waiting     []int32              // see readyReads
	triedShapes map[model.Shape]bool // see nextCalls

	placed []uint64 // a set of calls
	order  []int32  // of the calls that are placed
	left   int      // known calls not placed yet
	failed map[string]bool
	held   int // bytes of failed
	Steps  int
	Full   func(held int64) bool // reports whether that is too much memory, or time is over; may be nil
	stuck  int                   // the last place in returns up to which everything was placed
	Final  int32                 // reads invoked after this position must not be old
}

// observedReads are the reads of one observer. The reads in list before the index next are placed.
type observedReads struct {
	list []int32
	next int
}

// readSpot is the number of the observer of a read, and its place in that list.
type readSpot struct{ observer, at int }

// NewSearch prepares a search. calls must not contain calls that are excluded from
// the history.
func NewSearch(m model.Machine, calls []model.Call, of func(*model.Call) Observer) *Search {
	s := &Search{
		machine: m, calls: calls, returns: model.ByCompletion(calls), unknown: map[uint64][]int32{},
		placed: make([]uint64, len(calls)/64+1), failed: map[string]bool{}, triedShapes: map[model.Shape]bool{}, Final: histories.Open,
	}
	s.left = len(s.returns)
	s.spots = make([]readSpot, len(calls))
	switch m.(type) {
	case model.RegisterMachine, *model.VersionedMachine:
		s.register = true
	}
	number := map[Observer]int{}
	for i := range calls {
		switch c := &calls[i]; {
		case c.IsRead():
			id := of(c)
			n, ok := number[id]
			if !ok {
				n = len(s.reads)
				number[id] = n
				s.reads = append(s.reads, observedReads{})
			}
			s.spots[i] = readSpot{n, len(s.reads[n].list)}
			s.reads[n].list = append(s.reads[n].list, int32(i))
		case c.Known:
			s.updates = append(s.updates, int32(i))
		default:
			s.unknown[c.Left()] = append(s.unknown[c.Left()], int32(i))
		}
	}
	return s
}

// Run reports whether there is an order. It gives up after a number of steps, or if there
// are too many calls.
func (s *Search) Run(steps int) linear.Answer {
	s.Steps = steps
	switch {
	case len(s.calls) > MaxCalls:
		return linear.Undecided
	case s.extendOrder(s.machine.Start(), 0, 0, false):
		return linear.Holds
	case s.Steps < 0:
		return linear.Undecided
	}
	return linear.Violated
}

// extendOrder reports whether the calls not placed yet can follow a state. All entries of
// returns before over, and of updates before next, are placed. If unseen is set, the
// state was left by an update of unknown outcome, and must still be seen by some call.
func (s *Search) extendOrder(state uint64, over, next int, unseen bool) bool {
	if s.Steps--; s.Steps < 0 || (s.Full != nil && s.Full(s.machine.Bytes()+int64(s.held))) {
		s.Steps = -1
		return false
	}
	mark := len(s.order)
	for s.placeFittingReads(state) {
		unseen = false
		if s.Final == histories.Open {
			break // only final reads wait for the reads of other observers
		}
	}
	if s.left == 0 {
		return true
	}
	for s.isPlaced(s.returns[over]) {
		over++
	}
	s.stuck = max(s.stuck, over)
	for next < len(s.updates) && s.isPlaced(s.updates[next]) {
		next++
	}
	key := s.memoKey(state)
	if !s.failed[key] {
		for _, i := range s.nextCalls(s.calls[s.returns[over]].Completed, next) {
			c := &s.calls[i]
			after, ok := s.machine.Step(state, c)
			isPointless := !c.Known && after == state // such an update may as well be left out
			hidesUnseenState := unseen && c.Action == model.ActWrite
			if !ok || isPointless || hidesUnseenState {
				continue
			}
			here := len(s.order)
			s.placeCall(i)
			if s.extendOrder(after, over, next, !c.Known && s.register) {
				return true
			}
			s.undoSince(here)
		}
		if s.held += len(key) + 48; s.held > orderMemo {
			s.failed, s.held = map[string]bool{}, 0 // it only saves steps
		}
		s.failed[key] = true
	}
	s.undoSince(mark)
	return false
}

// placeFittingReads places every read that fits a state and leaves it unchanged, and reports
// whether there was one.
func (s *Search) placeFittingReads(state uint64) (some bool) {
	for n := range s.reads {
		for changed := true; changed; {
			changed = false
			for _, i := range s.readyReads(&s.reads[n]) {
				if after, ok := s.machine.Step(state, &s.calls[i]); ok && after == state {
					s.placeCall(i)
					changed = true
					some = true
				}
			}
		}
	}
	return some
}

// readyReads returns the reads of an observer that do not have to wait for its earlier reads.
// They are valid until the next call.
func (s *Search) readyReads(o *observedReads) []int32 {
	for o.next < len(o.list) && s.isPlaced(o.list[o.next]) {
		o.next++
	}
	out := s.waiting[:0]
	until := histories.Open
	for _, i := range o.list[o.next:] {
		if s.isPlaced(i) {
			continue
		}
		if at := s.calls[i].Invoked; at > until || (at > s.Final && s.hasUnplacedBefore(at)) {
			break
		}
		until = min(until, s.calls[i].Completed)
		out = append(out, i)
	}
	s.waiting = out
	return out
}

// hasUnplacedBefore reports whether a call that completed before a position is not placed yet.
func (s *Search) hasUnplacedBefore(position int32) bool {
	for _, i := range slices.Backward(s.returns) {
		if s.calls[i].Completed < position && !s.isPlaced(i) {
			return true
		}
	}
	return false
}

// nextCalls returns the calls that can come next and may change the state: reads that return a version,
// the updates invoked before a position, in order of completion, and the updates of unknown outcome
// whose value some call needs.
func (s *Search) nextCalls(until int32, next int) []int32 {
	var first, updates, last []int32
	var wanted []uint64
	want := func(v uint64) {
		if len(s.unknown[v]) > 0 && !slices.Contains(wanted, v) {
			wanted = append(wanted, v)
		}
	}
	if !s.register {
		want(0)
	}
	for n := range s.reads {
		for _, i := range s.readyReads(&s.reads[n]) {
			want(s.calls[i].Res)
			if s.calls[i].Version != histories.UnknownVersion {
				first = append(first, i)
			}
		}
	}
	for _, i := range s.updates[next:] {
		if s.calls[i].Invoked > until {
			break
		}
		if !s.isPlaced(i) {
			updates = append(updates, i)
			if s.calls[i].Action == model.ActCAS {
				want(s.calls[i].Arg)
			}
		}
	}
	slices.SortStableFunc(updates, func(a, b int32) int { return int(s.calls[a].Completed) - int(s.calls[b].Completed) })
	for n := 0; n < len(wanted); n++ {
		clear(s.triedShapes) // of equal calls, only the first invoked is tried
		for _, i := range s.unknown[wanted[n]] {
			c := &s.calls[i]
			if c.Invoked > until {
				break
			}
			if s.isPlaced(i) || s.triedShapes[c.Shape()] {
				continue
			}
			s.triedShapes[c.Shape()] = true
			last = append(last, i)
			if c.Action == model.ActCAS {
				want(c.Arg)
			}
		}
	}
	return slices.Concat(first, updates, last)
}

func (s *Search) isPlaced(i int32) bool { return s.placed[i/64]>>(i%64)&1 == 1 }

func (s *Search) placeCall(i int32) {
	s.placed[i/64] |= 1 << (i % 64)
	s.order = append(s.order, i)
	if s.calls[i].Known {
		s.left--
	}
}

// undoSince reverts what was placed since a mark.
func (s *Search) undoSince(mark int) {
	for _, i := range s.order[mark:] {
		s.placed[i/64] &^= 1 << (i % 64)
		if s.calls[i].Known {
			s.left++
		}
		if s.calls[i].IsRead() {
			spot := s.spots[i]
			s.reads[spot.observer].next = min(s.reads[spot.observer].next, spot.at)
		}
	}
	s.order = s.order[:mark]
}

// memoKey identifies a position of the search: what remains depends on nothing else. It does
// not include whether the state must still be seen: what can follow without seeing it can
// also follow if the update that left it is left out.
func (s *Search) memoKey(state uint64) string {
	b := binary.LittleEndian.AppendUint64(make([]byte, 0, 256), state)
	before := uint64(0)
	for n, w := range s.placed {
		if w != before { // most words are full or empty
			b = binary.LittleEndian.AppendUint64(binary.AppendUvarint(b, uint64(n)), w)
			before = w
		}
	}
	return string(b)
}

// Steps limits the states of the search for one order, ProofSteps the reduction of
// the proof of a violation, and MaxCalls the operations of a key that is searched.
// orderMemo limits the bytes of the positions that it remembers.
const (
	Steps      = 100_000
	ProofSteps = 400_000
	MaxCalls   = 20_000
	orderMemo  = 16 << 20
)

// searchOrder looks for an order of a key if the rules left something open. It returns what is
// known afterwards.
func (r *resolver) searchOrder(reg *registerOrder) *registerOrder {
	if len(reg.Flaws) > 0 || !reg.leavesSomethingOpen() {
		return reg
	}
	found := &registerOrder{key: reg.key, hasVersions: reg.hasVersions, chosen: true, before: reg}
	if order := r.quickLinearization(reg); order != nil && r.keepsClientOrder(order) {
		r.forgetStates(reg.key)
		r.adoptFound(found, order)
		return found
	}
	if len(reg.states) > MaxCalls+1 { // each but the first needs a call
		return reg
	}
	s := r.orderSearch(reg, r.callsOf(reg))
	switch s.Run(Steps) {
	case linear.Holds:
		if !r.keepsClientOrder(s.FoundOrder()) {
			return reg // only FindCommonOrder knows the order of clients
		}
		r.forgetStates(reg.key)
		r.adoptFound(found, s.FoundOrder())
	case linear.Violated:
		found.Undecided = "no order of the writes agrees with what was observed" + OnKey(r.view.History, reg.key)
		found.Flaws = []Flaw{r.noOrder(reg, s)}
		r.forgetStates(reg.key)
	case linear.Undecided:
		return reg
	}
	return found
}

// quickLinearization returns an order in which a key is linearizable, if a rule finds one much sooner than
// the search would. Otherwise it returns nil. Such an order keeps real time among all operations, and so
// all that ordered lag asks for: among writes, and among the reads of each observer.
func (r *resolver) quickLinearization(reg *registerOrder) []int32 {
	h := r.view.History
	ops := r.view.Keys[reg.key]
	if reg.hasVersions {
		return model.OrderByVersions(r.ctx, h, r.callsOf(reg), r.spec, reg.key)
	}
	// Zones need unique values. A longer key is not searched at all.
	if reg.relation == nil || len(ops) <= model.FewCalls || len(ops) > MaxCalls {
		return nil
	}
	byValue := *r.spec
	byValue.Model = model.CASRegister
	var zones model.Zones
	violation, err := zones.Check(h, ops, &byValue, reg.key)
	if err != nil || violation != nil {
		return nil
	}
	order := zones.Order()
	if model.Certify(h, ops, &byValue, reg.key, order) != nil {
		return nil
	}
	return order
}

// byRules returns what the rules alone say about a key.
func (reg *registerOrder) byRules() *registerOrder {
	if reg != nil && reg.before != nil {
		return reg.before
	}
	return reg
}

// callsOf prepares the operations of a key for a model.
func (r *resolver) callsOf(reg *registerOrder) []model.Call {
	var calls []model.Call
	for _, i := range r.view.Keys[reg.key] {
		op := &r.view.History.Operations[i]
		if Writes(op) || r.isInformativeRead(op) {
			calls = append(calls, model.NewCall(op, i, model.RisingRegister.Actions(r.view.History)[op.F]))
		}
	}
	return calls
}

func (r *resolver) orderSearch(reg *registerOrder, calls []model.Call) *Search {
	initial := uint64(r.spec.Start(reg.key))
	var m model.Machine = model.RegisterMachine{Initial: initial}
	if reg.hasVersions {
		m = model.NewVersionedMachine(initial, false)
	}
	s := NewSearch(m, calls, r.observerOf)
	s.Final = r.final
	s.Full = func(int64) bool { return r.ctx.Err() != nil }
	return s
}

// adoptFound uses the order that a search found as the order of the key's states. It is
// one of several possible ones.
func (r *resolver) adoptFound(reg *registerOrder, order []int32) {
	reg.states = []State{{r.spec.Start(reg.key), histories.UnknownVersion, noOp}}
	for _, i := range order {
		if op := &r.view.History.Operations[i]; op.F != histories.Read {
			state := State{model.Written(op), histories.UnknownVersion, i}
			if isVersionedWrite(op) {
				state.Version = op.Version
			}
			reg.states = append(reg.states, state)
		}
		r.stateOf[i] = int32(len(reg.states) - 1)
	}
	reg.relation = &statePartialOrder{states: len(reg.states), nodes: len(reg.states)}
	r.relateInitial(reg, reg.relation)
	reg.relation.sortEdges()
	r.findWhenStatesWereKnown(reg)
}

// forgetStates forgets which state each operation of a key wrote or saw.
func (r *resolver) forgetStates(key int32) {
	for _, i := range r.view.Keys[key] {
		r.stateOf[i] = noState
	}
}

// FoundOrder returns the order that the search found, as indexes into History.Operations.
func (s *Search) FoundOrder() []int32 {
	order := make([]int32, len(s.order))
	for place, n := range s.order {
		order[place] = s.calls[n].Op
	}
	return order
}

// StuckAt returns the first call that no order of the search got past. some is false if no call returned.
func (s *Search) StuckAt() (c model.Call, some bool) {
	if len(s.returns) == 0 {
		return c, false
	}
	return s.calls[s.returns[s.stuck]], true
}

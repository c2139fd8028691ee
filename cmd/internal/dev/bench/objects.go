//go:build unix

package main

import (
	"bufio"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// store has objects of one model. Each operation takes effect at some moment while it is open. In a broken
// history, one result near the end is wrong.
type store struct {
	model   checker.Model
	clients int
	keys    int // 0 for a single object
	values  int // how many different ones registers hold; 0 if none repeats
	unknown int // percent of the outcomes
	// returnsSums makes the additions to a counter return its new value.
	returnsSums bool
	// hasStrings makes the values strings instead of numbers.
	hasStrings bool
	// maxLag sends the reads of a bank or a counter to a replica that is up to this many changes behind.
	maxLag int
	// loseEvery makes a broken set lose one in this many additions, instead of giving one wrong result.
	loseEvery int
}

func (s store) write(out *bufio.Writer, of sample) error {
	operations := of.Size
	now := int64(0)
	recorder := histories.NewRecorderAt(out, func() int64 { now += 1000; return now })
	p := storeSimulation{store: s, sample: of, r: of.newRandom(), objects: make([]object, max(1, s.keys))}
	clients := make([]client, s.clients)
	for i := range clients {
		clients[i].Client = recorder.Client()
	}
	for open := 0; p.begun < operations || open > 0; {
		switch c := &clients[p.r.IntN(s.clients)]; {
		case c.pending == nil && p.begun < operations:
			p.begun++
			open++
			p.wrong = p.wrong || (s.loseEvery == 0 && of.isDefectAt(p.begun, operations))
			c.key = p.r.IntN(len(p.objects))
			c.event = histories.Event{}
			if s.keys > 0 {
				c.event.Key = intValue(c.key)
			}
			c.event.F, c.event.Value = p.randomRequest(c)
			c.pending = c.Invoke(c.event)
		case c.pending == nil:
		case c.event.Type == 0:
			c.event.Type = histories.OK
			unknown := p.r.IntN(100) < s.unknown
			lost := unknown && p.r.IntN(2) == 0
			if !lost {
				p.applyRequest(c, &p.objects[c.key])
			}
			if unknown {
				c.event.Type = histories.Info
			}
		default:
			c.completeOperation()
			open--
		}
	}
	if s.model == checker.MessageQueue { // else nobody can tell whether the rest is lost
		clients[0].Invoke(histories.Event{F: "drain"}).OK(histories.Event{Value: histories.List(p.objects[0].elements...)})
	}
	return recorder.Close()
}

// client has at most one operation open.
type client struct {
	*histories.Client
	pending *histories.Pending
	key     int
	event   histories.Event // the request, and the answer once it has a type
	holds   histories.Value // a lock, or a message to acknowledge
}

func (c *client) completeOperation() {
	switch c.event.Type {
	case histories.OK:
		c.pending.OK(c.event)
	case histories.Fail:
		c.pending.Fail(nil)
	default:
		c.pending.Info(nil)
	}
	c.pending = nil
}

// object is the state of any model.
type object struct {
	value    histories.Value
	count    int // a version, a sum or a token
	elements []histories.Value
	cells    [8]int // the registers of transactions, or what accounts have gained
}

// storeSimulation is the state of a simulated store while it generates a history.
type storeSimulation struct {
	store
	sample
	r       *rand.Rand
	objects []object
	begun   int
	written int
	wrong   bool // the next result that can be wrong is
	// replica has the state that a lagging replica is in, and all later ones.
	replica []object
}

func intValue(n int) histories.Value { return histories.Int(int64(n)) }

func asInt(v histories.Value) int { n, _ := v.AsInt(); return int(n) }

func (p *storeSimulation) hasModel(models ...checker.Model) bool {
	return slices.Contains(models, p.model)
}

// takeWrongResult reports whether to give the wrong result now.
func (p *storeSimulation) takeWrongResult() (wrong bool) {
	wrong = p.wrong
	p.wrong = false
	return wrong
}

func (p *storeSimulation) nextValue() histories.Value {
	p.written++
	if p.values > 0 {
		return intValue(1 + p.r.IntN(p.values))
	}
	value := intValue(p.written * 0x9e3779b1 & (1<<31 - 1)) // in no order
	if p.hasStrings {
		return histories.String("id-" + value.String())
	}
	return value
}

func (p *storeSimulation) randomRequest(c *client) (f string, v histories.Value) {
	reads := p.r.IntN(2) == 0
	cells := len(object{}.cells)
	// A read of all elements is long, so a history has only 20 of them.
	readsAll := p.begun%max(50, p.Size/20) == 0
	switch {
	case p.hasModel(checker.UniqueIDs):
		return "generate", v
	case p.hasModel(checker.Mutex, checker.FencedLock) && c.holds.IsNil():
		return "acquire", v
	case p.hasModel(checker.Mutex, checker.FencedLock):
		return "release", v
	case p.hasModel(checker.AckQueue) && !c.holds.IsNil():
		return "ack", c.holds
	case p.hasModel(checker.Queue, checker.UnorderedQueue, checker.PriorityQueue, checker.Stack, checker.AckQueue, checker.MessageQueue):
		if reads {
			return "dequeue", v
		}
		return "enqueue", p.nextValue()
	case p.hasModel(checker.Registers, checker.RWRegister):
		steps := make([]histories.Value, 1+p.r.IntN(4))
		for i := range steps {
			steps[i] = histories.List(histories.String("r"), intValue(p.r.IntN(cells)), v)
			if p.r.IntN(2) == 0 {
				steps[i] = histories.List(histories.String("w"), intValue(p.r.IntN(cells)), p.nextValue())
			}
		}
		return "txn", histories.List(steps...)
	case p.hasModel(checker.Set) && !readsAll:
		return "add", p.nextValue()
	case p.hasModel(checker.Coordination) && !readsAll:
		return "create", mapOf(histories.String("name"), histories.String("n"+p.nextValue().String()))
	case reads || p.hasModel(checker.Set, checker.Coordination):
		return "read", v
	case p.hasModel(checker.Counter):
		return choose(p.returnsSums, "add-and-get", "add"), intValue(1 + p.r.IntN(max(1, p.values)))
	case p.hasModel(checker.Bank):
		from := p.r.IntN(cells)
		return "transfer", mapOf(histories.String("from"), accountName(from), histories.String("to"), accountName((from+1+p.r.IntN(cells-1))%cells), histories.String("amount"), intValue(1+p.r.IntN(5)))
	case p.hasModel(checker.KeyValue) && p.r.IntN(3) > 0:
		return "append", histories.String(p.nextValue().String() + ";")
	case p.hasModel(checker.KeyValue):
		return "write", histories.String(p.nextValue().String() + ";")
	case p.hasModel(checker.CASRegister) && p.r.IntN(2) == 0:
		return "cas", histories.List(p.objects[c.key].value, p.nextValue())
	}
	return "write", p.nextValue()
}

// mapOf returns the map of keys and values that alternate.
func mapOf(all ...histories.Value) histories.Value {
	var pairs []histories.Pair
	for pair := range slices.Chunk(all, 2) {
		pairs = append(pairs, histories.Pair{Key: pair[0], Value: pair[1]})
	}
	return histories.Map(pairs...)
}

// opening is what each account has at first.
const opening = 1_000_000

func accountName(number int) histories.Value { return histories.String(string(rune('a' + number))) }

func accountNumber(name histories.Value) int { return int(asText(name)[0] - 'a') }

func (o *object) balancesValue(extra int) histories.Value {
	var all []histories.Value
	for account, gained := range o.cells {
		all = append(all, accountName(account), intValue(opening+gained+extra))
		extra = 0
	}
	return mapOf(all...)
}

// applyRequest turns a client's request into its answer.
func (p *storeSimulation) applyRequest(c *client, o *object) {
	e := &c.event
	parts, _ := e.Value.Elements()
	if p.maxLag > 0 && (e.F != "read" || p.replica == nil) {
		p.replica = append(p.replica, *o)
	}
	switch e.F {
	case "read":
		e.Value = p.read(p.stateToRead(o))
	case "write":
		o.value = e.Value
		o.count++
	case "cas":
		if o.value != parts[0] {
			e.Type = histories.Fail
		} else {
			o.value = parts[1]
		}
	case "append":
		before, _ := o.value.AsString()
		more, _ := e.Value.AsString()
		o.value = histories.String(before + more)
	case "add", "enqueue":
		o.count += asInt(e.Value)
		isLost := p.Broken && p.loseEvery > 0 && p.r.IntN(p.loseEvery) == 0
		if !isLost {
			o.elements = append(o.elements, e.Value)
		}
	case "add-and-get":
		o.count += asInt(e.Value)
		e.Value = intValue(o.count)
	case "create":
		pairs, _ := e.Value.Pairs()
		o.elements = append(o.elements, pairs[0].Value)
		e.Value = mapOf(histories.String("zxid"), intValue(len(o.elements)))
	case "dequeue":
		e.Value = p.dequeue(o)
		c.holds = e.Value
	case "ack":
		c.holds = histories.Nil
	case "release":
		o.value = histories.Nil
		c.holds = histories.Nil
	case "acquire":
		p.acquire(c, o)
	case "generate":
		e.Value = p.nextFencingToken(o)
	case "transfer":
		pairs, _ := e.Value.Pairs() // amount, from, to
		o.cells[accountNumber(pairs[1].Value)] -= asInt(pairs[0].Value)
		o.cells[accountNumber(pairs[2].Value)] += asInt(pairs[0].Value)
	case "txn":
		e.Value = p.applyTransaction(o, parts)
	}
	if p.hasModel(checker.VersionedRegister, checker.Leadership) {
		e.Version = histories.At(int64(o.count))
	}
}

// stateToRead lets the replica apply some changes, and returns its state. Without lag, it returns the current state.
func (p *storeSimulation) stateToRead(current *object) *object {
	if p.maxLag == 0 {
		return current
	}
	lag := 1 + p.r.IntN(p.maxLag)
	p.replica = p.replica[max(0, len(p.replica)-lag):]
	return &p.replica[0]
}

func (p *storeSimulation) read(o *object) histories.Value {
	wrong := p.takeWrongResult()
	elements := o.elements
	if wrong && len(elements) > 0 {
		elements = elements[1:]
	}
	switch {
	case p.hasModel(checker.Bank) && wrong:
		return o.balancesValue(1)
	case p.hasModel(checker.Bank):
		return o.balancesValue(0)
	case p.hasModel(checker.Set):
		return histories.List(elements...)
	case p.hasModel(checker.Coordination):
		return mapOf(histories.String("zxid"), intValue(len(o.elements)), histories.String("children"), histories.List(elements...))
	case p.hasModel(checker.Counter) && wrong:
		return intValue(o.count / 2)
	case p.hasModel(checker.Counter):
		return intValue(o.count)
	case wrong:
		return histories.Nil
	}
	return o.value
}

func (p *storeSimulation) dequeue(o *object) histories.Value {
	if !o.value.IsNil() && p.takeWrongResult() {
		return o.value // the first one again
	}
	if len(o.elements) == 0 {
		return histories.Nil
	}
	at := 0
	switch {
	case p.hasModel(checker.Stack):
		at = len(o.elements) - 1
	case p.hasModel(checker.PriorityQueue):
		at = slices.Index(o.elements, slices.MinFunc(o.elements, func(a, b histories.Value) int { return asInt(a) - asInt(b) }))
	case !p.hasModel(checker.Queue):
		at = p.r.IntN(len(o.elements))
	}
	v := o.elements[at]
	o.elements = slices.Delete(o.elements, at, at+1)
	if o.value.IsNil() {
		o.value = v
	}
	return v
}

func (p *storeSimulation) acquire(c *client, o *object) {
	switch {
	case o.value.IsNil():
		o.value, c.holds = histories.Bool(true), histories.Bool(true)
		if p.hasModel(checker.FencedLock) {
			c.event.Value = p.nextFencingToken(o)
		}
	case p.hasModel(checker.FencedLock) || !p.takeWrongResult():
		c.event.Type = histories.Fail
	}
}

func (p *storeSimulation) nextFencingToken(o *object) histories.Value {
	o.count++
	if p.takeWrongResult() {
		return intValue(1)
	}
	return intValue(o.count)
}

func (p *storeSimulation) applyTransaction(o *object, steps []histories.Value) histories.Value {
	for i, step := range steps {
		parts, _ := step.Elements()
		cell := &o.cells[asInt(parts[1])]
		if !parts[2].IsNil() {
			*cell = asInt(parts[2])
		} else if *cell != 0 && (i > 0 || !p.takeWrongResult()) {
			steps[i] = histories.List(parts[0], parts[1], intValue(*cell))
		}
	}
	return histories.List(steps...)
}

package histories

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// errBuilt is returned by Builder.Add after the history was built.
var errBuilt = errors.New("the history was already built; start a new Builder")

// Builder builds a History from a stream of events: it pairs each completion with its
// invoke and keeps only the operations, 64 bytes each. The zero Builder is ready to use.
//
// The rules are those of Jepsen and Knossos:
//   - the order of the calls to Add is the order of the history; an event's
//     Index is ignored;
//   - the invoke has the value written, added or enqueued, or the pair of a
//     compare-and-set. The value of the ok counts only if the invoke has none;
//     a value that differs from the invoke's causes a warning;
//   - the ok has the value read or dequeued;
//   - the node and the path may be on either event, and the completion takes precedence;
//   - an ok with the value false did not happen, if the function is one that can
//     be refused: cas, acquire, release. It is Declined, and so is such a fail;
//   - any other value of a fail or an info is ignored;
//   - an operation without completion has an unknown outcome, as after info;
//   - a client invoking again after an unknown outcome becomes a new client, with
//     its own number and a warning: the old operation may still take effect.
//     See KeepsClient for the exception;
//   - an info of a client that has no open operation is ignored, with a warning;
//   - if the last reads have the field final?, they are the final reads.
//
// Operations that failed and reads of unknown outcome stay in the history with their
// Outcome; checkers drop them.
type Builder struct {
	operations chunks
	faults     []Event
	waits      map[int32]int64 // see History
	functions  names
	nodes      names
	paths      names
	keys       []Value
	keyIndex   map[Value]int32
	keyless    bool // no operation so far has a key
	data       Data
	parser     jsonParser // for drafts

	clients    clientTable
	highest    int32 // the highest client number seen
	renumbered int32 // how many new numbers were assigned
	events     int
	lastTime   int64
	valued     bool // some client's event has a value
	written    bool // some write returned
	built      bool
	answered   bool // see ReadOptions

	backwards, reused, strays, answers oddity
	pairs                              pairs
	final                              finalReads
	shards                             shardTable
	groups                             consumerGroupTable
	offsets                            offsetTable
	roles                              roleTable
}

// oddity counts something odd and remembers its first occurrence.
type oddity struct {
	count int
	first string
}

func (o *oddity) note(where string) {
	if o.count++; o.count == 1 {
		o.first = where
	}
}

var knownFunctions = []string{
	Read: "read", Write: "write", CAS: "cas", Acquire: "acquire", Release: "release",
	Add: "add", Enqueue: "enqueue", Dequeue: "dequeue", Txn: "txn",
	Push: "push", Pop: "pop", Send: "send", Poll: "poll", Batch: "batch",
}

// HasSteps reports whether the value of a function is a list of steps.
func (f Func) HasSteps() bool { return f == Txn || f == Send || f == Poll || f == Batch }

// commonName returns the usual name of a function that some stores call differently.
func commonName(f string) string {
	switch f {
	case "get":
		return knownFunctions[Read]
	case "put":
		return knownFunctions[Write]
	}
	return f
}

// mayBeTxn reports whether operations of a function may be transactions, depending on
// their values.
func mayBeTxn(f string) bool { return f == knownFunctions[Read] || f == knownFunctions[Write] }

// Expect allocates space for a number of operations, so that they need not be copied
// together at the end. A wrong guess only costs memory.
func (b *Builder) Expect(operations int) { b.operations.reserve(operations) }

// ExpectFaults is like Builder.Expect for the events that are no operations.
func ExpectFaults(b *Builder, count int) { b.faults = withCapacity(b.faults, count) }

// reserve allocates space for a multiple of what was added so far. Growing the tables step
// by step would take a sixth of the time that reading needs.
func (b *Builder) reserve(scale float64) {
	scaled := func(n int) int { return int(scale * float64(n)) }
	b.Expect(scaled(b.operations.n))
	b.data.values = withCapacity(b.data.values, scaled(len(b.data.values)))
	if t := b.data.txns; t != nil {
		t.steps = withCapacity(t.steps, scaled(len(t.steps)))
		t.starts = withCapacity(t.starts, scaled(len(t.starts)))
		t.versions = withCapacity(t.versions, scaled(len(t.versions)))
		t.lists = withCapacity(t.lists, scaled(len(t.lists)))
	}
}

// FromEvents builds the history of some events.
func FromEvents(events []Event) (*History, error) {
	var b Builder
	b.Expect(len(events) / 2)
	for i := range events {
		if err := b.Add(&events[i]); err != nil {
			return nil, err
		}
	}
	return b.History()
}

// Add adds the next event. It does not keep e. An error names the event by its position
// in the history, counted from 0; after an error the Builder must not be used.
func (b *Builder) Add(e *Event) error { return b.add(e, 0, &draft{}) }

// add is Add for an event of a known source line, or 0, whose value may be a draft.
func (b *Builder) add(e *Event, line int, d *draft) error {
	if b.built {
		return errBuilt
	}
	position := b.events
	if position >= math.MaxInt32 {
		return b.fail(line, "the history has more than %d events, which is as many as fit", math.MaxInt32)
	}
	b.events++
	if e.Time != UnknownTime {
		if e.Time < b.lastTime {
			b.backwards.note(place(line, position))
		}
		b.lastTime = e.Time
	}
	if !e.Process.IsClient() {
		return b.addFault(e, line)
	}
	if e.Process.Client < 0 || e.Process.Client > math.MaxInt32 {
		return b.fail(line, "expected a client's process to be a number from 0 to %d, found %d", math.MaxInt32, e.Process.Client)
	}
	if n, known := e.Version.Get(); known && n < 0 {
		return b.fail(line, "expected a version from 0, found %d", n)
	}
	b.valued = b.valued || !e.Value.IsNil()
	if len(e.Extra) > 0 {
		b.final.recordEvent(e, int32(position))
		b.shards.recordEvent(e, int32(position))
		b.offsets.recordEvent(e, int32(position))
		b.roles.recordEvent(e, int32(position))
	}
	b.groups.recordEvent(e, int32(position))
	client := b.clients.get(e.Process.Client)
	switch e.Type {
	case Invoke:
		return b.invoke(e, d, client, int32(position), line)
	case OK, Fail, Info:
		return b.complete(e, d, client, int32(position), line)
	}
	return b.fail(line, "expected the type to be invoke, ok, fail or info, found %s", e.Type)
}

func (b *Builder) addFault(e *Event, line int) error {
	if e.Type < Invoke || e.Type > Info {
		return b.fail(line, "expected the type to be invoke, ok, fail or info, found %s", e.Type)
	}
	if isBuiltInOperation(e) {
		return b.fail(line, namedClientFormat, quoteShort(e.Process.Name), e.F)
	}
	if len(b.faults) == cap(b.faults) { // append grows a long slice only by a quarter, and an election has nothing but such events
		b.faults = slices.Grow(b.faults, len(b.faults))
	}
	b.faults = append(b.faults, *e)
	b.faults[len(b.faults)-1].Index = b.events - 1
	return nil
}

func (b *Builder) invoke(e *Event, d *draft, c *client, position int32, line int) error {
	if c.open {
		return b.fail(line, "process %d invokes %s while its operation invoked at %s is still open; a client does one thing at a time",
			e.Process.Client, quoteShort(e.F), place(c.line, int(c.invoked)))
	}
	number := int32(e.Process.Client)
	b.highest = max(b.highest, number)
	switch {
	case c.retired:
		b.reused.note(place(line, int(position)))
		b.renumbered++
		c.retired, c.alias = false, b.renumbered
		fallthrough
	case c.alias > 0:
		number = -c.alias // until the highest number is known
	}
	o := Operation{
		Call: e.Time, Return: OpenTime,
		Version: UnknownVersion,
		Invoked: position, Completed: Open,
		Process: number,
	}
	name := commonName(e.F)
	if e.Value.kind == ListKind && (name == "" || mayBeTxn(name) && isSteps(e.Value)) {
		name = knownFunctions[Txn] // Elle omits it; Jepsen's long fork has read and write
	}
	f := b.functions.index(name, knownFunctions)
	if f > math.MaxUint8 {
		return b.fail(line, "the history has more than %d different functions, which is as many as fit", math.MaxUint8)
	}
	o.F = Func(f)
	if !b.pairs.not {
		b.pairs.invoke(e)
	}
	var err error
	if o.Key, err = b.key(e.Key, line); err != nil {
		return err
	}
	if err := b.place(&o, e, line); err != nil {
		return err
	}
	if o.F.HasSteps() {
		c.asked = e.Value
		c.draft.copy(d)
	} else if err := b.argument(&o, e, line); err != nil {
		return err
	}
	c.open, c.invoked, c.line, c.operation = true, position, line, b.operations.n
	c.version = e.Version
	b.operations.add(o)
	return nil
}

// fewKeys is how many keys are compared sooner than one is hashed.
const fewKeys = 8

// key returns the number of a key. Either all operations have one or none.
func (b *Builder) key(k Value, line int) (int32, error) {
	if b.operations.n == 0 {
		b.keyless = k.IsNil()
		b.keyIndex = make(map[Value]int32)
	} else if k.IsNil() != b.keyless {
		has, others := "a key", "no key"
		if k.IsNil() {
			has, others = others, has
		}
		return 0, b.fail(line, "the operation has %s where those before it have %s; give all of a history's operations a key, or none", has, others)
	}
	if b.keyless && len(b.keys) == 1 {
		return 0, nil
	}
	if len(b.keys) <= fewKeys {
		if i := slices.Index(b.keys, k); i >= 0 {
			return int32(i), nil
		}
	}
	i, ok := b.keyIndex[k]
	if !ok {
		i = int32(len(b.keys))
		b.keys = append(b.keys, k)
		b.keyIndex[k] = i
	}
	return i, nil
}

// place sets where the operation went, if the event shows it.
func (b *Builder) place(o *Operation, e *Event, line int) error {
	if e.Node != "" {
		i := b.nodes.index(e.Node, []string{""})
		if i > math.MaxInt16 {
			return b.fail(line, "the history has more than %d nodes, which is as many as fit", math.MaxInt16)
		}
		o.Node = int16(i)
	}
	if e.Path != "" {
		i := b.paths.index(e.Path, []string{""})
		if i > math.MaxInt16 {
			return b.fail(line, "the history has more than %d read paths, which is as many as fit", math.MaxInt16)
		}
		o.Path = int16(i)
	}
	return nil
}

func (b *Builder) argument(o *Operation, e *Event, line int) error {
	if e.seeks() {
		o.Argument = b.data.packSeek(e.Value)
		return nil
	}
	if o.F != CAS {
		o.Argument = b.data.Pack(e.Value)
		return nil
	}
	expected, replacement, ok := e.Value.AsPair()
	if !ok {
		return b.fail(line, "expected the value of a cas to be [expected new], found %s", shown(e.Value))
	}
	o.Argument, o.Result = b.data.Pack(expected), b.data.Pack(replacement)
	return nil
}

func (b *Builder) complete(e *Event, d *draft, c *client, position int32, line int) error {
	if !c.open {
		if e.Type == Info {
			b.strays.note(place(line, int(position)))
			return nil
		}
		return b.fail(line, "process %d completes %s with %s but has invoked nothing", e.Process.Client, quoteShort(e.F), e.Type)
	}
	o := b.operations.at(c.operation)
	if f := b.functions.list[o.F]; commonName(e.F) != f && e.F != "" && !(o.F == Txn && mayBeTxn(commonName(e.F))) {
		return b.fail(line, "process %d completes %s but the operation it invoked at %s is %s",
			e.Process.Client, quoteShort(e.F), place(c.line, int(c.invoked)), quoteShort(f))
	}
	if k := b.keys[o.Key]; e.Key != k && !e.Key.IsNil() {
		return b.fail(line, "process %d completes an operation on key %s but the one it invoked at %s is on key %s",
			e.Process.Client, shown(e.Key), place(c.line, int(c.invoked)), shown(k))
	}
	if err := b.place(o, e, line); err != nil {
		return err
	}
	c.open = false
	if o.F.HasSteps() {
		if err := b.transaction(o, e, d, c, line); err != nil {
			return err
		}
		c.asked = Nil
	}
	switch {
	case e.Type == Info:
		c.retired = !KeepsClient(b.functions.list[o.F], o.Node != 0)
		c.draft = draft{}
		b.giveUp(o, e.Time)
	case (e.Type == Fail && !(o.F == Read && foundNoKey(e))) || e.Value == Bool(false) && canRefuse(o.F):
		o.Outcome, o.Completed, o.Return = Failed, position, e.Time
		o.Declined = e.Value == Bool(false) && canRefuse(o.F)
	default:
		o.Outcome, o.Completed, o.Return = Happened, position, e.Time
		if _, known := e.Version.Get(); known {
			c.version = e.Version
		}
		o.Version = c.version.orUnknown()
		if !b.pairs.not && o.F == Read {
			b.pairs.ok(e, b.data.Unpack(o.Argument))
		}
		return b.result(o, e, line)
	}
	return nil
}

// KeepsClient reports whether a client stays the same one after an operation of unknown outcome. That is so
// after a read, which cannot take effect later. But where reads name no node, the client stands for its
// connection, which may lead to another node after a timeout.
func KeepsClient(function string, namesNode bool) bool {
	return namesNode && commonName(function) == knownFunctions[Read]
}

// giveUp records when the outcome of an operation became unknown.
func (b *Builder) giveUp(o *Operation, at int64) {
	if o.Call == UnknownTime || at == UnknownTime {
		return
	}
	if b.waits == nil {
		b.waits = map[int32]int64{}
	}
	b.waits[o.Invoked] = at - o.Call
}

// transaction stores in the operation what was requested and, if it is ok, what was
// returned. Both are packed at once, since they are mostly the same.
func (b *Builder) transaction(o *Operation, e *Event, answer *draft, c *client, line int) error {
	var packed bool
	if o.Argument, o.Result, packed = b.data.packDrafts(&c.draft, answer, e.Type == OK); packed {
		c.draft.remove()
		return nil
	}
	if err := c.draft.settle(&b.parser, c.line, &c.asked); err != nil {
		return err
	}
	if err := answer.settle(&b.parser, line, &e.Value); err != nil {
		return err
	}
	fits := true
	switch asked := c.asked; {
	case ofLogs(asked) || ofLogs(e.Value):
		o.Argument, o.Result, fits = b.data.packMessages(asked, e)
	case e.Type == OK && !e.Value.IsNil():
		o.Argument, o.Result = b.data.packAnswered(asked, e.Value)
		fits = b.data.matchesRequest(o.Argument, o.Result)
	default:
		o.Argument = b.data.packTransaction(asked)
	}
	if !fits && !b.answered {
		return b.fail(line, "expected the answer to repeat the steps %s that were invoked at %s, with their results, found %s",
			shown(c.asked), place(c.line, int(c.invoked)), shown(e.Value))
	}
	return nil
}

// settleOpen settles the drafts of the operations that are still open. It returns the
// error of the first line that has one.
func (b *Builder) settleOpen() (first error) {
	line := math.MaxInt
	b.clients.each(func(c *client) {
		if err := c.draft.settle(&b.parser, c.line, &c.asked); err != nil && c.line < line {
			first, line = err, c.line
		}
	})
	return first
}

// canRefuse reports whether a function may return that it did nothing.
func canRefuse(f Func) bool { return f == CAS || f == Acquire || f == Release }

// result stores what an ok returned in the operation.
func (b *Builder) result(o *Operation, e *Event, line int) error {
	switch o.F {
	case CAS:
		if e.Value.IsNil() || e.Value == Bool(true) {
			return nil
		}
		expected, replacement, ok := e.Value.AsPair()
		if !ok {
			return b.fail(line, "expected the answer to a cas to be true, false, the pair [expected new] or nothing, found %s", shown(e.Value))
		}
		if !b.tells(expected, o.Argument) || !b.tells(replacement, o.Result) {
			b.answers.note(place(line, b.events-1))
		}
	case Write, Add, Enqueue, Push:
		b.written = true
		switch {
		case e.Value.IsNil():
		case o.Argument == nilDatum || b.answered:
			o.Argument = b.data.Pack(e.Value)
		case b.tells(e.Value, o.Argument):
		case o.F == Write && b.isV1LeaderMove(o.Argument, e.Value):
			o.Argument = b.data.Pack(e.Value)
		default:
			b.answers.note(place(line, b.events-1))
		}
	case Txn, Send, Poll, Batch: // see transaction
	default:
		o.Result = b.data.Pack(e.Value)
		switch {
		case o.F < knownFuncs:
		case e.seeks() && b.data.Sought(o).IsNil():
			o.Argument = b.data.packSeek(b.data.Unpack(o.Argument))
		case o.Argument == nilDatum && slices.Contains(valueWritingFunctions, b.functions.list[o.F]):
			o.Argument = o.Result
		}
	}
	return nil
}

// tells reports whether an answer repeats what was invoked.
func (b *Builder) tells(answer Value, invoked Datum) bool {
	return b.data.Unpack(invoked) == answer
}

// History returns the history of the events added. Operations still open have an unknown
// outcome. Whole is true; callers that know of missing events must unset it. The Builder
// cannot be used afterwards.
func (b *Builder) History() (*History, error) {
	if b.built {
		return nil, errBuilt
	}
	b.built = true
	b.clients.each(func(c *client) {
		if c.open && !c.asked.IsNil() {
			o := b.operations.at(c.operation)
			_ = b.transaction(o, &Event{Type: Info}, &draft{}, c, 0) // without drafts, no error
		}
	})
	h := &History{
		Operations: b.operations.join(),
		Faults:     b.faults,
		Functions:  b.functions.all(knownFunctions),
		Keys:       b.keys,
		Nodes:      b.nodes.all([]string{""}),
		Paths:      b.paths.all([]string{""}),
		Data:       b.data,
		Events:     b.events,
		Whole:      true,
		waits:      b.waits,
	}
	if len(h.Keys) == 0 {
		h.Keys = []Value{Nil}
	}
	if b.renumbered > 0 {
		if int64(b.highest)+int64(b.renumbered) > math.MaxInt32 {
			return nil, &InputError{Message: fmt.Sprintf("expected client numbers that leave room for %d new ones, found one of %d", b.renumbered, b.highest)}
		}
		for i := range h.Operations {
			if p := &h.Operations[i].Process; *p < 0 {
				*p = b.highest - *p
			}
		}
	}
	if err := errIfNamedClient(h); err != nil {
		return nil, err
	}
	h.shards = b.shards.withTermKeys(h)
	h.consumerGroups = b.groups.forHistory(h)
	h.offsets = b.offsets
	h.roles = b.roles
	h.Notes = append(b.warnings(), b.final.insertMarkerEvent(h)...)
	*b = Builder{built: true}
	return h, nil
}

func (b *Builder) warnings() []Note {
	var w []Note
	if hint := b.pairs.warning(); hint != "" {
		w = append(w, Note{CodeLooksKeyed, hint})
	}
	if o := b.backwards; o.count > 0 {
		w = append(w, Note{CodeTimeBackwards, fmt.Sprintf("time runs backwards %s, first at %s; the order of the events stands", times(o.count), o.first)})
	}
	if o := b.reused; o.count > 0 {
		w = append(w, Note{CodeProcessReused, fmt.Sprintf("a process goes on after an unknown outcome %s, first at %s; it counts as a new process from there", times(o.count), o.first)})
	}
	if o := b.answers; o.count > 0 {
		w = append(w, Note{CodeOtherAnswer, fmt.Sprintf("an ok has another value than what was invoked %s, first at %s; it is taken for an answer, and what was invoked for what was written", times(o.count), o.first)})
	}
	if o := b.strays; o.count > 0 {
		w = append(w, Note{CodeStrayInfo, fmt.Sprintf("a process reports info with nothing invoked %s, first at %s; ignored", times(o.count), o.first)})
	}
	return w
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// place describes the position of an event: by its line if there is one.
func place(line, position int) string {
	if line > 0 {
		return fmt.Sprintf("line %d", line)
	}
	return fmt.Sprintf("event %d", position)
}

// fail returns an error about the event that was added last.
func (b *Builder) fail(line int, format string, a ...any) error {
	message := fmt.Sprintf(format, a...)
	if line == 0 {
		message = fmt.Sprintf("event %d: %s", b.events-1, message)
	}
	return &InputError{Line: line, Message: message}
}

// foundNoKey reports whether an error is Maelstrom's key-does-not-exist. Maelstrom logs such a read as failed,
// although the read has shown that the key has no value.
func foundNoKey(e *Event) bool {
	return e.Value.IsNil() && strings.HasPrefix(strings.TrimLeft(e.Error, "[:"), "key-does-not-exist")
}

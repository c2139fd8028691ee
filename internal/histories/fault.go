package histories

import "github.com/stalemate-io/stalemate/internal/algorithms/xslices"

// Fault is something that is done to a system to break it, such as killing a node. The nemesis (the
// process that injects faults) records each fault as four events, because injecting and healing
// both take time:
//
//	start-NAME  the fault is about to begin
//	start-NAME  it is in force, unless the event has an error
//	stop-NAME   it is about to be healed
//	stop-NAME   it has been healed; if the event has an error, it may not have been
//
// Faults may overlap. FaultSpans reads them back from the events.
type Fault struct {
	Name string
	// Targets are the nodes that the fault hits.
	Targets []string
	// What describes the fault in a sentence.
	What string
	// Traits says what the fault does to its targets, such as killing or pausing them. Declared is
	// true if the history states the traits, even as an empty list. Otherwise FaultSpans guesses
	// them from the fault's name. Event records the traits if either field is set.
	Traits   Traits
	Declared bool
	// Deposes is true if the fault is meant to make its target lose the leadership.
	Deposes bool
	// NoEffect says why the fault changed nothing. It is empty unless that is known to be the case.
	NoEffect string
	// Leaked is true if nodes that the fault should have separated could still reach each other.
	// NoEffect then says how.
	Leaked bool
	// Disks says what a power loss did to each target.
	Disks []DiskLoss
	// CutFrom names the store, such as ZooKeeper, from which the fault disconnects its targets. It
	// may be empty.
	CutFrom string
	// ShutsDown is true if the targets get SIGTERM. They may keep serving until the second start
	// event, and are down from then on. This needs a field of its own, because not every fault that
	// restarts nodes works that way. For example, a rolling upgrade records its second start event
	// when all targets are running again.
	ShutsDown bool
}

// The names under which the fields of a Fault are stored in Event.Extra.
const (
	fieldWhat     = "what"
	fieldTraits   = "traits"
	fieldDeposes  = "deposes"
	fieldNoEffect = "no-effect"
	fieldLeaked   = "leaked"
	fieldCutFrom  = "cut-from"
	fieldDisks    = "disks"

	fieldShutsDown = "shuts-down"
)

// Begin records the two start events by calling note, and calls inject between them. inject may be
// nil. Its error is returned, and is also recorded in the second event.
func (f Fault) Begin(note func(Event), inject func() error) error {
	return f.recordAround("start-", note, inject)
}

// End is like Begin for the two stop events, and calls heal between them.
func (f Fault) End(note func(Event), heal func() error) error {
	return f.recordAround("stop-", note, heal)
}

// Instant records a fault that takes no time, such as a lost message.
func (f Fault) Instant(note func(Event)) {
	_ = f.Begin(note, nil)
	_ = f.End(note, nil)
}

func (f Fault) recordAround(prefix string, note func(Event), action func() error) (err error) {
	note(f.Event(prefix+f.Name, nil))
	if action != nil {
		err = action()
	}
	note(f.Event(prefix+f.Name, err))
	return err
}

// Event returns one of the fault's events. function is its name, such as "start-kill". err may be
// nil.
func (f Fault) Event(function string, err error) Event {
	e := Event{Process: Nemesis, Type: Info, F: function, Value: stringList(f.Targets), Extra: []Field{{fieldWhat, String(f.What)}}}
	if f.Deposes {
		e.Extra = append(e.Extra, Field{fieldDeposes, Bool(true)})
	}
	if f.Declared || f.Traits != 0 {
		e.Extra = append(e.Extra, Field{fieldTraits, stringList(f.Traits.Names())})
	}
	if f.NoEffect != "" {
		e.Extra = append(e.Extra, Field{fieldNoEffect, String(f.NoEffect)})
	}
	if f.CutFrom != "" {
		e.Extra = append(e.Extra, Field{fieldCutFrom, String(f.CutFrom)})
	}
	if f.ShutsDown {
		e.Extra = append(e.Extra, Field{fieldShutsDown, Bool(true)})
	}
	if f.Leaked {
		e.Extra = append(e.Extra, Field{fieldLeaked, Bool(true)})
	}
	if len(f.Disks) > 0 {
		e.Extra = append(e.Extra, Field{fieldDisks, encodeDiskLosses(f.Disks)})
	}
	if err != nil {
		e.Error = err.Error()
	}
	return e
}

func stringList(texts []string) Value {
	return List(xslices.ConvertAll(texts, String)...)
}

// parseFault is the inverse of Fault.Event. It also understands the events of other tools, such as
// Jepsen, with the helpers in fault_foreign.go. If the event's value lists no targets, the event's
// node is the target.
func parseFault(name string, e *Event, guessed traitGuessCache) Fault {
	f := Fault{Name: name, Deposes: e.extraField(fieldDeposes) == Bool(true), Leaked: e.extraField(fieldLeaked) == Bool(true)}
	f.What, _ = e.extraField(fieldWhat).AsString()
	f.NoEffect, _ = e.extraField(fieldNoEffect).AsString()
	f.CutFrom, _ = e.extraField(fieldCutFrom).AsString()
	f.ShutsDown = e.extraField(fieldShutsDown) == Bool(true)
	f.Disks = decodeDiskLosses(e.extraField(fieldDisks))
	f.Traits, f.Declared = parseTraits(e.extraField(fieldTraits))
	if !f.Declared {
		f.Traits = guessed.guess(name)
	}
	// Jepsen describes a partition by a grudge, which says which nodes cannot hear which others.
	f.Targets = isolatedNodes(parseGrudge(e.Value))
	if f.Targets == nil {
		f.Targets = parseTargets(e.Value)
	} else if !f.Declared {
		f.Traits |= Cuts // the targets are cut off from the majority
	}
	if len(f.Targets) == 0 && e.Node != "" {
		f.Targets = []string{e.Node}
	}
	if !f.Declared && partitionsOneNode(f) {
		f.Traits |= Cuts
	}
	return f
}

// extraField returns the field of e.Extra with the given name, or Nil if there is none.
func (e *Event) extraField(name string) Value {
	return xslices.Find(e.Extra, func(f Field) bool { return f.Name == name }).Value
}

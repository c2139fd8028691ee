package histories

// Fault is something that is done to a system to break it. A history records it as four
// events of the nemesis:
//
//	start-NAME  it is about to begin
//	start-NAME  it is in force, or has an error and is not
//	stop-NAME   it is about to end
//	stop-NAME   it has ended, or has an error and may not have
//
// Faults may overlap. FaultSpans reads them back.
type Fault struct {
	Name string
	// Targets are the nodes that it hits.
	Targets []string
	// What describes it in a sentence.
	What string
	// Traits is what it does to its targets. Declared is true if the history says so, which it also
	// can of a fault that has none. Otherwise FaultSpans guesses them from the name. Events record
	// the traits if either field is set.
	Traits   Traits
	Declared bool
	// Deposes is true if it is meant to cost its target the leadership.
	Deposes bool
	// NoEffect says why it changed nothing, if that is known.
	NoEffect string
	// Leaked is true if nodes that it was to separate still reached each other. NoEffect says how.
	Leaked bool
	// Disks says what a power loss did to each target.
	Disks []DiskLoss
	// CutFrom names the store from which it cuts its targets off, such as ZooKeeper. It may be empty.
	CutFrom string
	// ShutsDown is true if its targets get SIGTERM. They may serve until it is in force, and are down from then on.
	// The trait Restarts alone does not say that: a rolling upgrade is in force when all its targets are back.
	ShutsDown bool
}

// The additional fields of a fault's events.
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

// Begin calls inject, unless it is nil, between the two events that start the fault.
func (f Fault) Begin(note func(Event), inject func() error) error {
	return f.recordAround("start-", note, inject)
}

// End calls heal, unless it is nil, between the two events that stop the fault.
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

// Event returns one event of the fault.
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
	values := make([]Value, len(texts))
	for i, text := range texts {
		values[i] = String(text)
	}
	return List(values...)
}

// parseFault is the inverse of Fault.Event. It also reads the events of other tools: see
// fault_foreign.go. A single target may be the event's node.
func parseFault(name string, e *Event, guessed traitGuessCache) Fault {
	f := Fault{Name: name, Deposes: e.extraField(fieldDeposes) == Bool(true), Leaked: e.extraField(fieldLeaked) == Bool(true)}
	f.What, _ = e.extraField(fieldWhat).AsString()
	f.NoEffect, _ = e.extraField(fieldNoEffect).AsString()
	f.CutFrom, _ = e.extraField(fieldCutFrom).AsString()
	f.ShutsDown = e.extraField(fieldShutsDown) == Bool(true)
	f.Disks = decodeDiskLosses(e.extraField(fieldDisks))
	if f.Traits, f.Declared = parseTraits(e.extraField(fieldTraits)); !f.Declared {
		f.Traits = guessed.guess(name)
	}
	if f.Targets = isolatedNodes(parseGrudge(e.Value)); f.Targets == nil {
		f.Targets = parseTargets(e.Value)
	} else if !f.Declared {
		f.Traits |= Cuts
	}
	if len(f.Targets) == 0 && e.Node != "" {
		f.Targets = []string{e.Node}
	}
	if !f.Declared && partitionsOneNode(f) {
		f.Traits |= Cuts
	}
	return f
}

// extraField returns an additional field of the event, or Nil.
func (e *Event) extraField(name string) Value {
	for _, f := range e.Extra {
		if f.Name == name {
			return f.Value
		}
	}
	return Nil
}

package narrate

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
)

// key has the accesses to one key, in order of invocation. A story needs a few dozen of perhaps a million, so they are
// only listed. Nothing is sorted or unpacked in advance.
type key struct {
	*Narrator
	object
	value   histories.Value
	initial histories.Datum
	// writes includes those that failed.
	reads, writes []place

	accesses   map[place]*access
	byObserver map[order.Observer][]place
	byValue    *valueTable
	// lastAcknowledged has, for each of the writes, the last position at which it or an earlier one was acknowledged.
	lastAcknowledged []int32
}

func (n *Narrator) slotOf(id written.Key) int {
	if id < 0 {
		return len(n.History.Keys) + int(^id)
	}
	return int(id)
}

func (n *Narrator) indexOnce() {
	if n.keys != nil {
		return
	}
	h := n.History
	n.final = recorded.FinalReads(h)
	n.keys = map[written.Key]*key{}
	n.isPerKey = h.OrderedPerKey()
	n.operations = make([][]int32, len(h.Keys)+len(h.Data.StepKeys()))
	for i := range int32(len(h.Operations)) {
		for a := range written.Accesses(h, &h.Operations[i]) {
			list := &n.operations[n.slotOf(a.Key)]
			if len(*list) == 0 || (*list)[len(*list)-1] != i {
				*list = append(*list, i)
			}
		}
	}
}

func (n *Narrator) keyOf(id written.Key) *key {
	if k := n.keys[id]; k != nil {
		return k
	}
	h := n.History
	k := &key{Narrator: n, accesses: map[place]*access{}}
	if id < 0 {
		k.value = h.Data.Unpack(h.Data.StepKeys()[^id])
		k.initial = n.Spec.InitialOfSteps[int32(^id)]
	} else {
		k.value = h.Keys[id]
		k.initial = n.Spec.Start(int32(id))
	}
	operations := n.operations[n.slotOf(id)]
	k.reads = make([]place, 0, len(operations))
	k.writes = make([]place, 0, len(operations))
	for _, i := range operations {
		k.addOperation(id, i)
	}
	switch n.Data {
	case Sets, Lists:
		k.object = &collection{key: k}
	case Counters:
		k.object = newCounter(k)
	case Registers, Leaderships, Logs:
		k.object = register{k}
	}
	n.keys[id] = k
	return k
}

func (k *key) addOperation(id written.Key, i int32) {
	op := &k.History.Operations[i]
	step := int32(-1)
	hasWritten := false
	for a := range written.Accesses(k.History, op) {
		step++
		switch {
		case a.Key != id, a.Kind == histories.StepMoved:
		case a.Changes():
			if k.History.Functions[op.F] == functions.Delete.Name() {
				a.Value = model.NilDatum
			}
			k.writes = append(k.writes, place{i, step, a.Value})
			hasWritten = true
		case op.Outcome != histories.Happened && k.Data != Logs:
		case hasWritten && k.Data == Registers: // the transaction reads its own value, and not that of a copy
		case op.F != histories.Read || !model.SkipsRead(&k.Spec, op, model.ActRead):
			k.reads = append(k.reads, place{i, step, a.Value})
		}
	}
}

// accessesOf returns what a part of a proof read and wrote.
func (n *Narrator) accessesOf(part Part) (all []*access) {
	op := &recorded.InvokedAfter(n.History, int32(part.Index-1))[0]
	var keys []*key
	for a := range written.Accesses(n.History, op) {
		if k := n.keyOf(a.Key); !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	for _, k := range keys {
		for _, p := range k.invokedBetween(k.reads, op.Invoked, op.Invoked+1) {
			all = append(all, k.read(p))
		}
		for _, p := range k.invokedBetween(k.writes, op.Invoked, op.Invoked+1) {
			all = append(all, k.write(p))
		}
	}
	if n.Data != Logs {
		return all
	}
	return slices.DeleteFunc(all, func(a *access) bool {
		isAtOffset := part.Offset == nil || *part.Offset == a.version
		return !isAtOffset || a.isWrite != part.IsSend || a.value() != part.Message || words.Short(a.key.value) != part.Log
	})
}

func (k *key) read(p place) *access  { return k.accessAt(p, false) }
func (k *key) write(p place) *access { return k.accessAt(p, true) }

func (k *key) accessAt(p place, isWrite bool) *access {
	if a := k.accesses[p]; a != nil {
		return a
	}
	op := &k.History.Operations[p.op]
	a := &access{Operation: op, place: p, key: k, isWrite: isWrite, version: histories.UnknownVersion}
	if first, _, hasSteps := k.History.Data.Steps(cmp.Or(op.Result, op.Argument)); hasSteps && k.Data == Logs {
		if offset, ok := k.History.Data.StepVersion(first + uint32(p.step)).Get(); ok {
			a.version = offset
		}
	} else if k.Spec.Model.Register {
		a.version = op.Version
	}
	k.accesses[p] = a
	return a
}

// invokedBefore counts the accesses that began before a position.
func (k *key) invokedBefore(all []place, position int32) int {
	return sort.Search(len(all), func(i int) bool { return k.History.Operations[all[i].op].Invoked >= position })
}

func (k *key) invokedBetween(all []place, from, to int32) []place {
	all = all[k.invokedBefore(all, from):]
	return all[:k.invokedBefore(all, to)]
}

// readsOf returns the reads of one copy.
func (k *key) readsOf(o order.Observer) []place { return k.readsByObserver()[o] }

func (k *key) observers() []order.Observer { return slices.Sorted(maps.Keys(k.readsByObserver())) }

func (k *key) readsByObserver() map[order.Observer][]place {
	if k.byObserver == nil {
		k.byObserver = map[order.Observer][]place{}
		for _, p := range k.reads {
			o := order.ObserverOf(k.History, &k.History.Operations[p.op])
			k.byObserver[o] = append(k.byObserver[o], p)
		}
	}
	return k.byObserver
}

// readsAfter returns the reads of one copy that began after a position.
func (k *key) readsAfter(o order.Observer, position int32) []place {
	all := k.readsOf(o)
	return all[k.invokedBefore(all, position):]
}

// writesOf returns the writes of a value, failed ones too.
func (k *key) writesOf(value histories.Datum) []place {
	if k.byValue == nil {
		k.byValue = newValueTable(k.writes)
	}
	return k.byValue.writesOf(value)
}

// lastAcknowledgedUpTo returns the last position at which one of the writes up to the nth was acknowledged, or -1.
func (k *key) lastAcknowledgedUpTo(n int) int32 {
	if k.lastAcknowledged == nil {
		last := int32(-1)
		for _, p := range k.writes {
			if op := &k.History.Operations[p.op]; op.Outcome == histories.Happened {
				last = max(last, op.Completed)
			}
			k.lastAcknowledged = append(k.lastAcknowledged, last)
		}
	}
	return k.lastAcknowledged[n]
}

// mostSources is the number of writes of one value beyond which a story does not ask which one a read saw.
const mostSources = 64

// sourcesOf returns the writes that may have given a read a value or an element, but at most mostSources.
func (k *key) sourcesOf(value histories.Datum, read *access) (sources []*access) {
	for _, p := range k.writesOf(value) {
		op := &k.History.Operations[p.op]
		if op.Invoked > read.Completed || len(sources) == mostSources {
			break
		}
		if op.Outcome != histories.Failed {
			sources = append(sources, k.write(p))
		}
	}
	return sources
}

// returns reports whether a read shows a write itself, and not only something that replaced it.
func (k *key) returns(read, write *access) bool {
	if k.holdsOneValue() {
		return read.datum == write.datum && read.op != write.op && k.newestHeld(read) == write
	}
	return read.has(write)
}

// holdsOneValue reports whether each write replaces the one before.
func (n *Narrator) holdsOneValue() bool { return n.Data == Registers || n.Data == Leaderships }

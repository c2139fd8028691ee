package missed

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// orderedReads lists the reads that are stale in a known order of a register's writes, which may include appends.
// Real time alone does not show all of them:
//
//	write 1 at n1  |------|
//	write 2 at n1    |------|
//	read 2 at n1               |--|
//	read 1 at n2                     |--|    lacks the 2, unless n1 lacked the 1
//
// The order may be one of several, so it can withhold a pass, but proves no loss. A place is the number of writes
// up to an operation.
type orderedReads struct {
	*accountant
	key written.Key
	// order has the key's reads and writes, as indexes into History.Operations.
	order []int32
	// writes has the writes among them, and starts has their indexes in order, followed by the length of order.
	writes []written.Entry
	starts []int32
	// missedAt has, for each place, the first operation that showed a later place, or nil.
	missedAt []*histories.Operation
}

func (a *accountant) newOrderedReads(key written.Key) *orderedReads {
	count := len(a.Index.Writes(key))
	o := &orderedReads{accountant: a, key: key, order: a.Orders[key], writes: make([]written.Entry, 0, count), starts: make([]int32, 0, count+1)}
	o.missedAt = make([]*histories.Operation, 1, count+1)
	for n, i := range o.order {
		op := &a.History.Operations[i]
		if op.F != histories.Read {
			o.writes = append(o.writes, written.Entry{Operation: op, Datum: recorded.ValueLeftBy(a.History, op)})
			o.starts = append(o.starts, int32(n))
			o.missedAt = append(o.missedAt, nil)
		}
		place := len(o.writes)
		a.places[op.Invoked] = int32(place)
		if place > 0 && op.Outcome == histories.Happened {
			o.missedAt[place-1] = written.FirstToComplete(o.missedAt[place-1], op)
		}
	}
	o.starts = append(o.starts, int32(len(o.order)))
	for place := len(o.writes) - 1; place >= 0; place-- {
		o.missedAt[place] = written.FirstToComplete(o.missedAt[place], o.missedAt[place+1])
	}
	return o
}

func (o *orderedReads) placeOf(op *histories.Operation) int32 { return o.places[op.Invoked] }

func (o *orderedReads) missedBy(read *histories.Operation) *histories.Operation {
	if missed := o.missedAt[o.placeOf(read)]; missed != nil && missed.Precedes(read) {
		return missed
	}
	return nil
}

func (o *orderedReads) entries(yield func(Entry) bool) {
	reads := o.Index.Reads(o.key)
	ageOf := func(i int) age {
		place := o.placeOf(reads[i].Operation)
		return age{id: place, atLeast: place, atMost: place}
	}
	for run := range o.runsOf(reads, ageOf) {
		e := run.entry(o.key, o)
		if e.Missed = o.missedBy(e.Read); e.Missed == nil {
			continue
		}
		e.Lacked = fromFirstAcknowledged(sentBefore(o.writes[run.age.id:], e.Read.Invoked), e.Read)
		if !yield(e) {
			return
		}
	}
}

// sentBefore returns the writes of an order up to the first that was sent after a position. The later ones cannot have
// been acknowledged by then.
func sentBefore(writes []written.Entry, position int32) []written.Entry {
	if n := slices.IndexFunc(writes, func(write written.Entry) bool { return write.Invoked > position }); n >= 0 {
		return writes[:n]
	}
	return writes
}

func (o *orderedReads) buildingOn(write written.Entry, until int32) []written.Entry {
	later := o.writes[o.placeOf(write.Operation)-1:]
	return sentBefore(later[:min(len(later), maxWritesExamined)], until)
}

func (o *orderedReads) showing(writes []written.Entry) iter.Seq[*histories.Operation] {
	return func(yield func(*histories.Operation) bool) {
		for n, write := range writes {
			from := o.placeOf(write.Operation)
			to := from
			for n == 0 && int(to) < len(o.writes) && recorded.IsAppend(o.History, o.writes[to].Operation) { // appends keep the write
				to++
			}
			for _, i := range o.order[o.starts[from-1]:o.starts[to]] {
				if read := &o.History.Operations[i]; read.F == histories.Read && !yield(read) {
					return
				}
			}
		}
	}
}

func (o *orderedReads) wasFreshAfter(position int32) bool {
	return slices.ContainsFunc(written.InvokedBetween(o.Index.Reads(o.key), position, histories.Open), func(read written.Entry) bool {
		return o.missedBy(read.Operation) == nil
	})
}

func (o *orderedReads) sourceOf(read *histories.Operation) *histories.Operation {
	if place := o.placeOf(read); place > 0 {
		return o.writes[place-1].Operation
	}
	return nil
}

func (o *orderedReads) certainlyLacks(read *histories.Operation, write written.Entry) bool {
	if values := o.appendedValuesOf(o.key); values != nil {
		return values.certainlyLacks(read, write.Operation)
	}
	register := o.Index.Register(o.key)
	return register != nil && (&registerReads{accountant: o.accountant, key: o.key, register: register}).certainlyLacks(read, write)
}

// isCertainlyNewer reports whether the first read returned a newer state than the second, whichever writes they saw.
func (o *orderedReads) isCertainlyNewer(first, second *histories.Operation) bool {
	register := o.Index.Register(o.key)
	if register == nil {
		return true
	}
	newer := register.StateReadBy(written.Entry{Operation: first, Datum: first.Result})
	older := register.StateReadBy(written.Entry{Operation: second, Datum: second.Result})
	hasVersions := first.Version != histories.UnknownVersion && second.Version != histories.UnknownVersion
	areSourcesKnown := !newer.IsAmbiguous() && !older.IsAmbiguous()
	return hasVersions || newer.Begun > older.Known || areSourcesKnown
}

// lastOverwriteBefore is like sourceOf, but skips appends, which cannot hide an earlier write.
func (o *orderedReads) lastOverwriteBefore(read *histories.Operation) *histories.Operation {
	place := int(o.placeOf(read))
	for _, write := range slices.Backward(o.writes[max(0, place-maxWritesExamined):place]) {
		if !recorded.IsAppend(o.History, write.Operation) {
			return write.Operation
		}
	}
	return nil
}

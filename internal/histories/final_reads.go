package histories

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Final reads are made at the end of a test, after all faults are healed, and must show the final
// state. Our runs record one event, "final-reads", before them. Jepsen instead marks each such read
// with :final? true. This file lets the Builder translate Jepsen's marks into our event.
//
// Despite its name, History.Faults holds every event that is not from a client, so the event
// belongs there. A position is the index of an event in the whole history.

// finalMark is the field with which Jepsen marks a final read.
var finalMark = Field{Name: "final?", Value: Bool(true)}

const finalReadsEvent = "final-reads"

// finalReads is the set of positions of the read events that have finalMark.
type finalReads map[int32]bool

// recordEvent adds the position of e to the set, if e belongs to a read and has finalMark.
func (marked *finalReads) recordEvent(e *Event, position int32) {
	if !slices.Contains(e.Extra, finalMark) || !functions.Named(commonName(e.F)).Reads() {
		return
	}
	if *marked == nil {
		*marked = finalReads{}
	}
	(*marked)[position] = true
}

// insertMarkerEvent inserts the event "final-reads" before the marked reads at the end of h, unless
// h already has that event. The new event shares its position with the event before those reads, so
// that no event has to be renumbered.
//
// A marked read that is followed by a successful unmarked read is not at the end, and counts as an
// ordinary read. The result has a warning if there are such reads.
func (marked finalReads) insertMarkerEvent(h *History) (warnings []Note) {
	if len(marked) == 0 || slices.ContainsFunc(h.Faults, func(e Event) bool { return e.F == finalReadsEvent }) {
		return nil
	}
	var firstTrailing *Operation // the first marked read after the last unmarked one
	numMarked := 0
	numTrailing := 0
	for i := range h.Operations {
		op := &h.Operations[i]
		switch {
		case marked[op.Invoked] || marked[op.Completed]:
			if numTrailing == 0 {
				firstTrailing = op
			}
			numMarked++
			numTrailing++
		case op.Outcome == Happened && functions.Named(h.Functions[op.F]).Reads():
			numTrailing = 0 // the marked reads so far were not at the end
		}
	}
	if numMarked > numTrailing {
		text := fmt.Sprintf("reads with :final? that count as ordinary ones, since ordinary reads follow them: %d", numMarked-numTrailing)
		warnings = []Note{{CodeNotFinal, text}}
	}
	if numTrailing > 0 {
		e := Event{Index: int(firstTrailing.Invoked) - 1, Time: firstTrailing.Call, Process: Nemesis, Type: Info, F: finalReadsEvent, Extra: []Field{finalMark}}
		// h.Faults is sorted by position. Insert e after all events that precede the read.
		at, _ := slices.BinarySearchFunc(h.Faults, e.Index+1, func(f Event, index int) int { return f.Index - index })
		h.Faults = slices.Insert(h.Faults, at, e)
	}
	return warnings
}

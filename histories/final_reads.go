package histories

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/functions"
)

// finalMark is the field with which Jepsen marks the reads that must show the final state.
var finalMark = Field{Name: "final?", Value: Bool(true)}

const finalReadsEvent = "final-reads"

// finalReads has the positions of the events with finalMark.
type finalReads map[int32]bool

func (marked *finalReads) recordEvent(e *Event, position int32) {
	if !slices.Contains(e.Extra, finalMark) || !functions.Named(commonName(e.F)).Reads() {
		return
	}
	if *marked == nil {
		*marked = finalReads{}
	}
	(*marked)[position] = true
}

// insertMarkerEvent adds the event final-reads before the marked reads that end a history. The event shares the
// position of the one before them, so that none is renumbered. It returns a warning if other marked
// reads come before ordinary ones.
func (marked finalReads) insertMarkerEvent(h *History) (warnings []Note) {
	if len(marked) == 0 || slices.ContainsFunc(h.Faults, func(e Event) bool { return e.F == finalReadsEvent }) {
		return nil
	}
	var firstTrailing *Operation // of the last ones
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
			numTrailing = 0
		}
	}
	if numMarked > numTrailing {
		text := fmt.Sprintf("reads with :final? that count as ordinary ones, since ordinary reads follow them: %d", numMarked-numTrailing)
		warnings = []Note{{CodeNotFinal, text}}
	}
	if numTrailing > 0 {
		e := Event{Index: int(firstTrailing.Invoked) - 1, Time: firstTrailing.Call, Process: Nemesis, Type: Info, F: finalReadsEvent, Extra: []Field{finalMark}}
		at, _ := slices.BinarySearchFunc(h.Faults, e.Index+1, func(f Event, index int) int { return f.Index - index })
		h.Faults = slices.Insert(h.Faults, at, e)
	}
	return warnings
}

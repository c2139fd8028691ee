package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// UpToDateAnswer is a read at an old leader, and a write of a later leader that it returned.
type UpToDateAnswer struct{ Read, Write *histories.Operation }

// UpToDateAnswers returns the first such answer of each replaced tenure. These are what a pass cites for the
// assumption up-to-date-follows. A transaction has an entry for each write that it returned.
func (b *Blamer) UpToDateAnswers() (answers []UpToDateAnswer) {
	for _, t := range b.tenures.replaced() {
		read := b.firstUpToDateAnswer(t)
		if read == nil {
			continue
		}
		for access := range written.Accesses(b.h, read) {
			if write := b.values.Source(read, access); write != nil {
				answers = append(answers, UpToDateAnswer{read, write})
			}
		}
	}
	return answers
}

func (b *Blamer) firstUpToDateAnswer(t *tenure) (first *histories.Operation) {
	notReplacedUntil := b.takeovers.boundsOf(t.term).replaced.lastNotYet()
	for _, op := range sentBetween(t.operations(), 0, t.resigned.position) {
		if first != nil && first.Precedes(op) {
			break
		}
		if op.Outcome == histories.Happened && notReplacedUntil.before(b.returned(op)) && b.laterWrites.laterTermShownBy(t.node, op) != nil {
			first = written.FirstToComplete(first, op)
		}
	}
	return first
}

package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

const (
	// nearbyOperations is how far from a proof FindStoryNearby looks for reads, in each direction.
	nearbyOperations = 48
	// mostAdditions limits the sets, counters and lists that FindStoryNearby searches. Each read costs a pass over them.
	mostAdditions = 1000
)

// FindStoryNearby returns a story that the reads around the end of a proof show, or nil. A proof is minimal, so it may lack
// the read that tells most. Here the proof has only the two appends, and the story needs the read:
//
//	append 1, and then append 2
//	n2 reads [2]      n2 skipped a change
func (n *Narrator) FindStoryNearby(p Proof) *StoryBuilder {
	if n.Data == Logs || len(p.Parts) == 0 {
		return nil
	}
	n.prepare()
	// A scene takes few reads. Scenes overlap by half, so that two neighbours are together in one of them.
	for reads := n.readsNear(p); len(reads) > 0; reads = reads[min(len(reads), mostAccesses/2):] {
		s := &scene{Narrator: n, Proof: Proof{Path: p.Path}, reads: reads[:min(len(reads), mostAccesses)]}
		t := firstTale(s.neverWritten, s.wentBack, s.missedByAllBrokers, s.skipped, s.forkedLists, s.neverCaughtUp, s.shortSum, s.differentEnds)
		if t != nil {
			s.reads = nil // they are no proof, so the table needs only those that the story cites
			return t
		}
	}
	return nil
}

func (n *Narrator) readsNear(p Proof) (reads []*access) {
	all := n.History.Operations
	last := slices.MaxFunc(p.Parts, func(a, b Part) int { return a.Index - b.Index })
	end := len(all) - len(recorded.InvokedAfter(n.History, int32(last.Index)))
	for _, op := range all[max(0, end-nearbyOperations):min(len(all), end+nearbyOperations)] {
		if op.Path != p.Path || (op.F != histories.Read && !op.F.HasSteps()) {
			continue
		}
		for _, a := range n.accessesOf(Part{Index: int(op.Invoked)}) {
			if !a.isWrite && (n.holdsOneValue() || len(a.key.writes) <= mostAdditions) {
				reads = append(reads, a)
			}
		}
	}
	return reads[:min(len(reads), 2*nearbyOperations)]
}

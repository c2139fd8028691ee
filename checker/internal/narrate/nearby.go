package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A proof is the operations that show an anomaly, and a story explains them in a few steps. The
// functions in story_*.go each recognize one pattern, such as a node that skipped a change. This file
// is the fallback for a proof whose own operations match no pattern. It searches the reads that
// surround the proof in the history.

const (
	// maxNearbyOperations is how far from a proof FindStoryNearby looks for reads, in each direction.
	maxNearbyOperations = 48
	// maxAdditions is the most writes that a set, counter or list may have to be searched. Each
	// read costs a pass over all of them.
	maxAdditions = 1000
)

// FindStoryNearby returns a story that the reads around the end of a proof show, or nil. A proof is
// minimal, so it may lack the read that explains the anomaly best. Here the proof has only the two
// appends, and the story needs the read:
//
//	append 1, and then append 2
//	n2 reads [2]      n2 skipped a change
func (n *Narrator) FindStoryNearby(p Proof) *StoryBuilder {
	if n.Data == Logs || len(p.Parts) == 0 {
		return nil
	}
	n.prepareLookups()
	// A storyFinder takes at most maxAccesses reads, so the reads are searched in windows. The
	// windows overlap by half, so that any two neighbouring reads are together in one of them.
	reads := n.readsNear(p)
	for start := 0; start < len(reads); start += maxAccesses / 2 {
		window := reads[start:min(len(reads), start+maxAccesses)]
		s := &storyFinder{Narrator: n, Proof: Proof{Path: p.Path}, reads: window}
		sb := firstStory(
			s.findNeverWritten, s.findWentBack, s.findMissedByAllBrokers, s.findSkippedChange,
			s.findForkedLists, s.findNeverCaughtUp, s.findLowFinalSum, s.findDifferentFinalValues,
		)
		if sb != nil {
			return sb
		}
	}
	return nil
}

// readsNear returns the reads on the proof's read path that were invoked around its last operation.
func (n *Narrator) readsNear(p Proof) (reads []*access) {
	all := n.History.Operations
	last := slices.MaxFunc(p.Parts, func(a, b Part) int { return a.Index - b.Index })
	// end is the index just after the last operation of the proof.
	end := len(all) - len(recorded.InvokedAfter(n.History, int32(last.Index)))
	for _, op := range all[max(0, end-maxNearbyOperations):min(len(all), end+maxNearbyOperations)] {
		mayRead := op.F == histories.Read || op.F.HasSteps() // a transaction has steps
		if op.Path != p.Path || !mayRead {
			continue
		}
		for _, a := range n.accessesOf(Part{Index: int(op.Invoked)}) {
			isCheapToExamine := n.holdsOneValue() || len(a.key.writes) <= maxAdditions
			if !a.isWrite && isCheapToExamine {
				reads = append(reads, a)
			}
		}
	}
	// A transaction may read many keys, so the number of reads needs a limit too.
	return reads[:min(len(reads), 2*maxNearbyOperations)]
}

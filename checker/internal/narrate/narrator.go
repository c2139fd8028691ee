// Package narrate turns the proof of a divergence into a story, and into a table of what each copy held.
//
// A proof says that no order exists. People want to know what a node did instead. So this package looks among the
// operations of a proof for a few patterns, each of which is a contradiction by itself:
//
//	write x 1, and then write y 2
//	n2 reads y 2
//	n2 reads x 0      n2 skipped a change
//
// A pattern asks only what is certain in every order of the writes: whether a read has a write, lacks it, or is older
// than another read. register.go, collection.go and counter.go answer that, and say no when in doubt. So a story may be
// missing, but it is not false. Package written knows which writes a read may have returned, and from when each write was
// known. Only that a write is lost is taken from the checks.
//
// The patterns are in the files story_*.go, wording.go has their phrases, and copies.go makes the table.
package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
)

// Data says what the keys of a history hold.
type Data uint8

// The kinds of data. The values of Leaderships are leaders with their epochs, such as "b2/5".
const (
	Registers Data = iota + 1
	Leaderships
	Sets
	Counters
	Lists
	Logs
)

// Narrator tells the divergences of one history. It is not safe for concurrent use.
type Narrator struct {
	History *histories.History
	// Index has the reads and writes of History.
	Index *written.Index
	Data  Data
	// Spec gives the initial values, and the meaning of a read of nil.
	Spec   model.Spec
	Names  divergence.Names
	Losses Losses
	LogLag *recorded.LogLag
	// IsSettled is set if the final reads came after the system had settled.
	IsSettled bool
	// AsksBroker reports whether a read of Leaderships asks a broker, and not a controller.
	AsksBroker func(*histories.Operation) bool

	finalReadsFrom  int32  // the position from which reads are final
	isPerKey        []bool // by path, see History.OrderedPerKey
	deleteFunction  int    // an index into History.Functions, or -1
	faults          []recorded.Fault
	isolatingFaults map[string][]*recorded.Fault // the partitions and pauses of each node
	termsByKey      map[histories.Value][]histories.Term
	keys            map[written.Key]*keyView
	staleReads      map[order.Observer][]staleRead
}

// prepareLookups looks up what all stories need. A history without a divergence does not pay for that.
func (n *Narrator) prepareLookups() {
	if n.keys != nil {
		return
	}
	h := n.History
	n.keys = map[written.Key]*keyView{}
	n.staleReads = map[order.Observer][]staleRead{}
	n.finalReadsFrom = recorded.FinalReads(h)
	n.isPerKey = h.OrderedPerKey()
	n.deleteFunction = slices.Index(h.Functions, functions.Delete.Name())
	n.faults = recorded.Faults(h)
	n.isolatingFaults = map[string][]*recorded.Fault{}
	for i := range n.faults {
		if f := &n.faults[i]; f.Acted() && f.Traits.Any(histories.Cuts|histories.Pauses) {
			for _, node := range f.Targets {
				n.isolatingFaults[node] = append(n.isolatingFaults[node], f)
			}
		}
	}
	n.termsByKey = map[histories.Value][]histories.Term{}
	for _, term := range h.Terms() {
		led := histories.LogKey(term.Key)
		n.termsByKey[led] = append(n.termsByKey[led], term)
	}
}

// isOfController reports whether a read asks a controller who leads a partition.
func (n *Narrator) isOfController(read *access) bool {
	_, _, namesLeader := read.leaderAndEpoch()
	return namesLeader && n.History.Paths[read.Path] != "" && !n.AsksBroker(read.Operation)
}

// Losses is what the checks have proven to be lost.
type Losses struct {
	// Any is set if they have counted some, which they need not list.
	Any bool
	// Writes are indexes into History.Operations, in order.
	Writes []int32
	// ByLog is set if the system's own log shows the losses.
	ByLog bool
}

// Proof is the operations that show a divergence.
type Proof struct {
	Parts []Part
	// Path is that of the reads, as an index into History.Paths, or -1 for all.
	Path int16
	// Keys, unless it is empty, has the keys of transactions that matter.
	Keys []histories.Value
	// ShowsLoss is set if the proof is that one of its messages was lost.
	ShowsLoss bool
}

// With returns a proof that also has the operation which began at a position.
func (p Proof) With(index int) Proof {
	if !slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Index == index }) {
		p.Parts = append(slices.Clone(p.Parts), Part{Index: index})
		p.Keys = nil
	}
	return p
}

// Part is an operation of a proof.
type Part struct {
	// Index is the position of its invocation.
	Index int
	// For Logs, the rest says which of its messages is meant.
	Log     string
	Message histories.Value
	Offset  *int64
	IsSend  bool
}

// FindStory returns the story that a proof shows, or nil if it fits none.
func (n *Narrator) FindStory(p Proof) *StoryBuilder {
	s := n.newStoryFinder(p)
	// The order decides between stories that are both true. A node that went back for good has never caught up either.
	patterns := []func() *StoryBuilder{
		s.findLostWrite, s.findVersionConflict, s.findNeverWritten, s.findWentBack, s.findValueCameBack, s.findMissedByAllBrokers, s.findSkippedChange,
		s.findForkedLists, s.findOppositeValues, s.findOppositeChanges, s.findWentBackInHistory, s.findValueCameBackInHistory,
		s.findNeverCaughtUp, s.findLowFinalSum, s.findDifferentFinalValues, s.findVersionConflictInHistory,
	}
	if n.Data == Logs {
		patterns = []func() *StoryBuilder{s.findLostMessage, s.findVersionConflict, s.findNeverWritten}
	}
	return firstStory(patterns...)
}

func firstStory(patterns ...func() *StoryBuilder) *StoryBuilder {
	for _, pattern := range patterns {
		if sb := pattern(); sb != nil {
			return sb
		}
	}
	return nil
}

// BuildWithoutStory returns a tale without a story, so that the table of a proof can be made. wrong has the positions at which
// the reads began that complete the contradiction.
func (n *Narrator) BuildWithoutStory(p Proof, wrong ...int) *StoryBuilder {
	s := n.newStoryFinder(p)
	sb := s.newStoryBuilder(divergence.Other, slices.Concat(s.writes, s.reads)...)
	for _, read := range s.reads {
		if slices.Contains(wrong, int(read.Invoked)) {
			sb.cite(divergence.Conflicting, read, "fits no order")
		}
	}
	return sb
}

// BuildForStaleRead is like BuildWithoutStory for the proof of a stale read. It returns nil if the proof has no such read.
func (n *Narrator) BuildForStaleRead(p Proof) *StoryBuilder {
	s := n.newStoryFinder(p)
	for _, read := range slices.Backward(s.reads) {
		missed := s.writeMissedBy(read)
		if missed == nil {
			continue
		}
		r := findRecoveryOfWrite(read, missed)
		sb := s.newStoryBuilder(divergence.Other, missed, read, r.read)
		sb.cite(divergence.MissedWrite, missed, "")
		sb.cite(divergence.EarlierRead, read, "stale")
		if r.isHealed {
			sb.cite(divergence.HealedRead, r.read, "has the change")
		}
		return sb
	}
	return nil
}

// storyFinder is the reads and writes of a proof, in order of invocation.
type storyFinder struct {
	*Narrator
	Proof
	reads, writes []*access
}

// maxAccesses limits the reads, and the writes, that patterns combine.
const maxAccesses = 24

func (n *Narrator) newStoryFinder(p Proof) *storyFinder {
	n.prepareLookups()
	s := &storyFinder{Narrator: n, Proof: p}
	matters := func(a *access) bool { return slices.Contains(p.Keys, a.key.value) }
	for _, part := range p.Parts {
		all := n.accessesOf(part)
		// A transaction may be in a cycle only by the order of its client, and have none of the keys.
		hasKey := slices.ContainsFunc(all, matters)
		for _, a := range all {
			switch {
			case hasKey && !matters(a):
			case a.isWrite:
				s.writes = append(s.writes, a)
			default:
				s.reads = append(s.reads, a)
			}
		}
	}
	s.reads = s.reads[max(0, len(s.reads)-maxAccesses):]
	s.writes = s.writes[max(0, len(s.writes)-maxAccesses):]
	return s
}

func (s *storyFinder) isOnPath(read *access) bool { return s.Path < 0 || read.Path == s.Path }

// readPairs yields each read with each other one.
func (s *storyFinder) readPairs(yield func(a, b *access) bool) {
	for _, a := range s.reads {
		for _, b := range s.reads {
			if a != b && !yield(a, b) {
				return
			}
		}
	}
}

// successiveReads yields the pairs of reads of one copy of which the first ended before the second began.
func (s *storyFinder) successiveReads(yield func(first, second *access) bool) {
	for a, b := range s.readPairs {
		if a.observer() == b.observer() && a.Precedes(b.Operation) && !yield(a, b) {
			return
		}
	}
}

// writesLackedBy returns some writes that a read lacks, those of the proof first.
func (s *storyFinder) writesLackedBy(read *access) []*access {
	first := read.key.firstLackedWrite(read, anyWrite)
	lacked := slices.DeleteFunc(append(slices.Clone(s.writes), first), func(w *access) bool { return !read.lacks(w) })
	return withSplitWritesLast(lacked, read)
}

func anyWrite(*access) bool { return true }

// writesIncludedIn returns some writes that a read has, the newest first.
func (s *storyFinder) writesIncludedIn(read *access) []*access {
	return slices.DeleteFunc(append([]*access{read.key.newestWriteIn(read)}, s.writes...), func(w *access) bool { return !read.has(w) })
}

// writeMissedBy returns a write that a read lacks, although it was known before the read began, or nil.
func (s *storyFinder) writeMissedBy(read *access) *access {
	for _, write := range s.writesLackedBy(read) {
		if write.knownAt() < read.Invoked {
			return write
		}
	}
	return nil
}

// Package narrate explains a divergence, an anomaly that lag cannot account for. It turns the proof
// into a story of a few steps, and into a table of what each copy held. A copy is one node as seen
// through one read path, such as local reads. If reads name no node, each client counts as a copy.
//
// A proof only says that no valid order exists. People want to know what a node did. So this package
// looks among the operations of a proof for a few patterns, each of which is a contradiction by itself:
//
//	write x 1, and then write y 2
//	n2 reads y 2
//	n2 reads x 0      n2 skipped a change
//
// A pattern relies only on what is certain in every order of the writes: whether a read includes a
// write, lacks it, or is older than another read. register.go, collection.go and counter.go answer
// these questions, and say no when in doubt. So a story may be missing, but it is not false.
// Package written says which writes a read may have returned, and from when each write was known.
// The only conclusion that is taken from the checks is that a write is lost.
//
// A position is the index of an event in the history. Final reads are the reads at the end of a
// run, after the faults have ended and the system has had time to settle.
//
// The patterns are in the files story_*.go, wording.go has their phrases, and table.go builds the table.
package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Data says what the keys of a history hold.
type Data uint8

// The kinds of data. The values of Leaderships are leaders of partitions with their epochs, such as
// "b2/5". Logs are sequences of messages with offsets.
const (
	Registers Data = iota + 1
	Leaderships
	Sets
	Counters
	Lists
	Logs
)

// Narrator explains the divergences of one history. Package checker sets the exported fields. It is
// not safe for concurrent use.
type Narrator struct {
	History *histories.History
	// Index has the reads and writes of History.
	Index *written.Index
	Data  Data
	// Spec gives the initial values, and the meaning of a read of nil.
	Spec model.Spec
	// Names has the system's own words for its keys, read paths and store.
	Names  divergence.Names
	Losses Losses
	// LogLag says by how many records of a log each read was behind. It may be nil.
	LogLag *recorded.LogLag
	// IsSettled is set if the final reads came after the system had settled.
	IsSettled bool
	// AsksBroker reports whether a read of Leaderships asks a broker, and not a controller.
	AsksBroker func(*histories.Operation) bool

	finalReadsFrom  int32  // a position
	isPerKey        []bool // by path: whether it orders changes only within each key
	deleteFunction  int    // the index of "delete" in History.Functions, or -1
	faults          []recorded.Fault
	isolatingFaults map[string][]*recorded.Fault // the partitions and pauses of each node
	termsByKey      map[histories.Value][]histories.Term
	keys            map[written.Key]*keyView
	staleReads      map[order.Observer][]staleRead
}

// prepareLookups builds what all stories need, on first use. A healthy history does not pay for it.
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

// isControllerRead reports whether a read asks a Kafka controller who leads a partition. A read
// without a path is assumed to ask a broker.
func (n *Narrator) isControllerRead(read *access) bool {
	_, _, namesLeader := read.leaderAndEpoch()
	return namesLeader && n.History.Paths[read.Path] != "" && !n.AsksBroker(read.Operation)
}

// IsOfPolls reports whether the history comes from a log of polls of who leads. Its writes were made up, one for each
// leader that some poll named, and its nodes may belong to any system.
func (n *Narrator) IsOfPolls() bool { return n.Data == Leaderships && n.History.HasRoleAnswers() }

// Nouns says what the names in a history of Kafka's Leaderships stand for. A node that is both a broker and a
// controller is called a broker.
func (n *Narrator) Nouns() words.Nouns {
	h := n.History
	nouns := words.Nouns{}
	for _, term := range h.Terms() {
		if term.Key.IsNil() {
			nouns[term.Node] = "controller"
		}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read && n.AsksBroker(op) {
			nouns[h.Nodes[op.Node]] = "broker"
		} else if leader, _, ok := words.Leadership(h.Data.Unpack(op.Argument)); ok && op.F == histories.Write {
			nouns[leader] = "broker" // only brokers lead partitions
		}
	}
	for _, key := range h.Keys {
		nouns[h.KeyLabel(key)] = keyNouns[Leaderships]
	}
	return nouns
}

// Losses is what the checks have proven to be lost.
type Losses struct {
	// Any is set if some write was lost. Writes may be empty even then, as a check may only count losses.
	Any bool
	// Writes has the lost writes as indexes into History.Operations, in order.
	Writes []int32
	// ByLog is set if the losses were found by comparing the history with the system's own log.
	ByLog bool
	// AtNextLeader has the losses that a later leader shows.
	AtNextLeader []LossAtNextLeader
}

// LossAtNextLeader is a leader that acknowledged OwnWrite, and then lacked an earlier leader's Write in Read. All three are
// the positions of invocations.
type LossAtNextLeader struct{ Write, OwnWrite, Read int32 }

// Proof is the operations that show a divergence.
type Proof struct {
	Parts []Part
	// Path is the read path that the proof is about, as an index into History.Paths, or -1 for all.
	Path int16
	// Keys, unless it is empty, restricts the transactions of the proof to these keys.
	Keys []histories.Value
	// ShowsLoss is set if the proof shows that a message of a log was lost.
	ShowsLoss bool
}

// With returns a copy of the proof that also has the operation which was invoked at the position
// index. If that operation is new, the copy is no longer restricted to Keys.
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
	// The other fields are for Logs, where one operation may send or poll many messages. They say
	// which message is meant.
	Log     string
	Message histories.Value
	Offset  *int64
	IsSend  bool
}

// FindStory returns the story that a proof shows, or nil if the proof matches no pattern.
func (n *Narrator) FindStory(p Proof) *StoryBuilder {
	s := n.newStoryFinder(p)
	// Several patterns may match, and the first wins. For example, a node that went back for good
	// has also never caught up, but "went back" says more.
	patterns := []func() *StoryBuilder{
		s.findLostWrite, s.findVersionConflict, s.findNeverWritten, s.findWentBack, s.findValueCameBack,
		s.findMissedByAllBrokers, s.findSkippedChange, s.findForkedLists, s.findOppositeValues,
		s.findOppositeChanges, s.findWentBackInHistory, s.findValueCameBackInHistory,
		s.findNeverCaughtUp, s.findLowFinalSum, s.findDifferentFinalValues, s.findVersionConflictInHistory,
		s.findConflictingWrites,
	}
	if n.Data == Logs {
		patterns = []func() *StoryBuilder{s.findLostMessage, s.findVersionConflict, s.findNeverWritten}
	}
	return firstStory(patterns...)
}

// firstStory tries the patterns in order, and returns the story of the first that matches, or nil.
func firstStory(patterns ...func() *StoryBuilder) *StoryBuilder {
	for _, pattern := range patterns {
		if sb := pattern(); sb != nil {
			return sb
		}
	}
	return nil
}

// BuildWithoutStory is for a proof that matches no pattern. It returns a builder without steps, from which
// the table can still be built. wrong has the starting positions of the reads that complete the contradiction.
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

// BuildForStaleRead is like BuildWithoutStory, for the proof of a stale read. It returns nil if no
// read of the proof is certain to have missed a write.
func (n *Narrator) BuildForStaleRead(p Proof) *StoryBuilder {
	s := n.newStoryFinder(p)
	for _, read := range slices.Backward(s.reads) {
		missed := s.writeMissedBy(read)
		if missed == nil {
			continue
		}
		r := findRecoveryOfWrite(read, missed) // whether a later read of this copy had the write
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

// storyFinder searches one proof for the patterns. It has the reads and writes of the proof as
// accesses. An access is one read or write of one key, so a transaction has several.
type storyFinder struct {
	*Narrator
	Proof
	reads, writes []*access
}

// maxAccesses limits the reads, and the writes, of a storyFinder. Patterns try combinations of up
// to four reads, so a long proof is cut to its end.
const maxAccesses = 24

func (n *Narrator) newStoryFinder(p Proof) *storyFinder {
	n.prepareLookups()
	s := &storyFinder{Narrator: n, Proof: p}
	isOnProofKey := func(a *access) bool { return slices.Contains(p.Keys, a.key.value) }
	for _, part := range p.Parts {
		all := n.accessesOf(part)
		// A transaction that has none of p.Keys is kept whole. It may be in a dependency cycle only
		// because of the order of its client's operations.
		hasProofKey := slices.ContainsFunc(all, isOnProofKey)
		for _, a := range all {
			switch {
			case hasProofKey && !isOnProofKey(a):
				// Skip the keys of a transaction that the proof is not about.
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

// isOnPath reports whether a read is on the read path that the proof is about.
func (s *storyFinder) isOnPath(read *access) bool { return s.Path < 0 || read.Path == s.Path }

// readPairs yields each pair of different reads, in both orders.
func (s *storyFinder) readPairs(yield func(a, b *access) bool) {
	for _, a := range s.reads {
		for _, b := range s.reads {
			if a != b && !yield(a, b) {
				return
			}
		}
	}
}

// successiveReads yields the pairs of reads of one copy in which the first ended before the second began.
func (s *storyFinder) successiveReads(yield func(first, second *access) bool) {
	for a, b := range s.readPairs {
		if a.observer() == b.observer() && a.Precedes(b.Operation) && !yield(a, b) {
			return
		}
	}
}

// writesLackedBy returns some writes that a read lacks: the writes of the proof, and then the first
// one in the whole history. Writes that a split brain kept from the read's node come last.
func (s *storyFinder) writesLackedBy(read *access) []*access {
	first := read.key.firstLackedWrite(read, anyWrite)
	lacked := slices.DeleteFunc(append(slices.Clone(s.writes), first), func(w *access) bool { return !read.lacks(w) })
	return withSplitWritesLast(lacked, read)
}

func anyWrite(*access) bool { return true }

// writesIncludedIn returns some writes that a read includes: the newest one, and the writes of the proof.
func (s *storyFinder) writesIncludedIn(read *access) []*access {
	return slices.DeleteFunc(append([]*access{read.key.newestWriteIn(read)}, s.writes...), func(w *access) bool { return !read.has(w) })
}

// writeMissedBy returns a write that a read lacks although it was known before the read began, or nil.
func (s *storyFinder) writeMissedBy(read *access) *access {
	return xslices.Find(s.writesLackedBy(read), func(write *access) bool { return write.knownAt() < read.Invoked })
}

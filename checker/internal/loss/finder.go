package loss

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Finder looks for lost writes in a history. It knows the model and the initial values, but no promise.
type Finder struct {
	h     *histories.History
	model *catalog.Descriptor
	// given has only the options that say what the history means, and how long a search may take.
	given *prepare.Options
	state prepare.State
	// maxLag is for how long a node may have been behind when the history ends.
	maxLag time.Duration
	// maxSteps limits the searches if they only explain a failure of a user's model.
	maxSteps int
	// Find sets these.
	terms               []histories.Term
	record              record
	stale               *foundStale
	withDeletesAsWrites func() *histories.History
}

func NewFinder(h *histories.History, d *catalog.Descriptor, o *prepare.Options, state prepare.State) Finder {
	given := &prepare.Options{Model: d.AsModel(), Initial: o.Initial, Default: o.Default, Engine: o.Engine, Timeout: o.Timeout, MemoryMB: o.MemoryMB}
	given.ExplainSteps = prepare.UnlimitedSteps
	return Finder{h: h, model: d, given: given, state: state, maxLag: max(defaultMaxLag, o.MaxStaleness), maxSteps: prepare.StepsBeyondLinearizability(o)}
}

func (s Finder) index() *written.Index { return s.state.IndexOf(s.h, s.model, s.given) }

func (s Finder) timeline() *leaders.Timeline { return s.state.TimelineOf(s.h, s.model, s.given) }

func (s Finder) hasLists() bool {
	return s.model.CollectsElements && s.model.Subject == verdicts.OfTransactions
}

func (s Finder) hasLeaders() bool { return s.model.ValuesAreLeaders || len(s.terms) > 0 }

// OrderFacts is what the checks of the levels have found, without the answer to any promise.
type OrderFacts struct {
	// Linearizable and OrderedLag are the answers for what the clients saw.
	Linearizable, OrderedLag verdicts.Answer
	// OfLevels is the evidence that the levels give, after the system's own log has resolved unknown outcomes.
	OfLevels verdicts.LossEvidence
	// These have an element for each of History.Paths.
	IsPathLinearizable, PathOnlyLags []bool
	// IsOnlyStuck is set if ordered lag is broken, but only by stale final reads.
	IsOnlyStuck bool
	// LostByLog is nil unless a complete log was compared with the history. LostInAnomalies counts the
	// losses that the checks of messages and transactions have proved.
	LostByLog       *verdicts.Lost
	LostInAnomalies int
	HasLog          bool
}

// Found is all that a history shows about lost writes. Nothing in it is shortened.
type Found struct {
	// Misses accounts for the writes that reads lacked.
	Misses   *missed.Account
	Proven   Proven
	Evidence Evidence
	// WithConflicts is the decision for the levels that allow several orders of the writes, if it is a milder one.
	WithConflicts *verdicts.LossDecision

	lostInAnomalies int // as in OrderFacts
	// LastingLags has the nodes that had been behind, or deposed, for too long when the history ended.
	LastingLags []LastingLag
	// DualLeader is an epoch in which two leaders acknowledged writes, so that either may lose the other's. It may be nil.
	DualLeader *leaders.DualLeader
}

// Checked is what the checks of the levels pass on, besides their answers.
type Checked struct {
	// Orders is as in missed.Input.
	Orders [][]int32
	Stale  []StaleReads
	// IsKeyLinearizable has an element for each key, or is nil.
	IsKeyLinearizable []bool
}

// StaleReads has reads that are stale in every order, sorted by invocation. History may lack the reads of some paths.
type StaleReads struct {
	History *histories.History
	Reads   []order.StaleRead
}

// UsesOrders reports whether Checked.Orders is of use. Polls of leaders have no acknowledged writes.
func (s Finder) UsesOrders() bool { return !s.model.ValuesAreLeaders || !s.h.HasRoleAnswers() }

// Find lists the writes that reads lacked, proves as many losses as it can, and collects the signs of others. log is
// the system's own log, or nil.
func (s Finder) Find(ctx context.Context, order OrderFacts, checked Checked, log *histories.Log) Found {
	found := Found{Misses: &missed.Account{}, lostInAnomalies: order.LostInAnomalies}
	if recorded.LacksRealTime(s.h) { // all steps compare the times of operations
		return found
	}
	s.terms = s.h.Terms()
	s.record = s.newRecord(order, log)
	s.stale = newFoundStale(s.h, checked.Stale)
	s.withDeletesAsWrites = sync.OnceValue(s.turnDeletesIntoWrites)
	found.Misses = s.applyRules(ctx, order, checked)
	found.Proven = s.proveLosses(order, found.Misses)
	if found.Proven.unproven != nil && found.Proven.Count == nil { // the final reads came from caches, and prove nothing
		found.Misses.Unexplained = append(found.Misses.Unexplained, found.Misses.Lost...)
		found.Misses.Lost = nil
	}
	found.Evidence = s.collectLossEvidence(order, found.Misses, found.Proven)
	conflicts := s.newConflicts()
	found.WithConflicts = s.decideWithConflicts(conflicts, found)
	found.LastingLags = s.findLastingLags(conflicts, found)
	if !s.model.ValuesAreLeaders && len(s.terms) > 1 { // if values are leaders, the check of the order compares their epochs
		found.DualLeader = s.timeline().FindDualLeader()
	}
	return found
}

func (s Finder) turnDeletesIntoWrites() *histories.History {
	h := s.h.Fork()
	spec := prepare.SpecOf(h, s.model.Object, s.given)
	h, _ = prepare.WithDeletesAsWrites(h, &spec)
	return h
}

// unfencedWrites returns the writes that deposed leaders acknowledged, unless the model's own check accounts for them.
func (s Finder) unfencedWrites() []leaders.UnfencedWrites {
	if s.model.Subject == verdicts.OfCoordination || s.model.ValuesAreLeaders || len(s.terms) < 2 {
		return nil
	}
	return s.timeline().UnfencedWrites()
}

// applyRules applies the table of package missed. The check of messages finds their losses itself.
func (s Finder) applyRules(ctx context.Context, order OrderFacts, checked Checked) *missed.Account {
	if s.model.Subject == verdicts.OfMessages {
		return &missed.Account{}
	}
	unfenced := s.unfencedWrites()
	// With an error of the clocks, a history may count as linearizable and still have an order with stale reads.
	hasOnlyFreshReads := order.Linearizable == verdicts.Holds && checked.Orders == nil
	if hasOnlyFreshReads && len(unfenced) == 0 { // no rule can apply
		return &missed.Account{}
	}
	search := s.newStaleSearch()
	in := missed.Input{
		History: search.History, Index: s.index(), Roles: s.model.RolesIn(s.h), Timeline: s.timeline(),
		Kind: s.model.ValueKind(), HasLists: s.hasLists(), HasAppends: s.model.Object == model.KeyValue,
		Orders: checked.Orders, FoundStale: s.stale.missedBy, IsPathLinearizable: order.IsPathLinearizable, MaxLag: s.maxLag,
		IsOnRecord: s.record.has, RecordOverrulesReads: s.record.overrulesReads, Unfenced: unfenced,
		Linearizable: order.Linearizable, OrderedLag: order.OrderedLag, HasOnlyFreshReads: hasOnlyFreshReads,
	}
	if s.model.HasRegistersAsKeys() {
		in.Registers = func() (*histories.History, *written.Index) {
			h := s.withDeletesAsWrites()
			return h, s.state.IndexOf(h, s.model, s.given)
		}
	}
	if s.model.Subject != verdicts.OfCoordination {
		in.MayBeStale = func(read, first *histories.Operation, changes []written.Entry) bool {
			isFresh := checked.IsKeyLinearizable != nil && checked.IsKeyLinearizable[read.Key]
			return !isFresh && search.mayBeStale(ctx, read, first, changes)
		}
	}
	return missed.NewAccount(in)
}

// foundStale looks up the stale reads that the checks of the levels have proved.
type foundStale struct {
	h     *histories.History
	lists []StaleReads
	// positions has the invocation of each read in each list, since a search in the operations is much slower.
	positions [][]int32
}

func newFoundStale(h *histories.History, lists []StaleReads) *foundStale {
	positionsIn := func(list StaleReads) []int32 {
		return xslices.ConvertAll(list.Reads, func(s order.StaleRead) int32 { return list.History.Operations[s.Op].Invoked })
	}
	return &foundStale{h: h, lists: lists, positions: xslices.ConvertAll(lists, positionsIn)}
}

// missedBy is missed.Input.FoundStale. A list may be about a part of the history, so reads are matched by position.
func (f *foundStale) missedBy(key written.Key, read *histories.Operation) (first *histories.Operation) {
	for i, list := range f.lists {
		ops := list.History.Operations
		positions := f.positions[i]
		for n, _ := slices.BinarySearch(positions, read.Invoked); n < len(positions) && positions[n] == read.Invoked; n++ {
			if s := list.Reads[n]; key >= 0 || written.Key(^s.StepKey) == key {
				first = written.FirstToComplete(first, &f.h.Operations[recorded.IndexOf(f.h, &ops[s.Missed])])
			}
		}
	}
	return first
}

// staleSearch decides whether single reads are stale, for the objects whose values do not show that.
type staleSearch struct {
	*prepare.Input
	// work counts the changes that were searched so far.
	work     int
	maxSteps int // as in Finder
}

// The searches are limited by work and by bytes of memory, so that their results do not depend on the machine's speed.
const (
	maxStaleSearchWork     = 1 << 22
	minStaleSearchMemory   = 8 << 20
	staleSearchMemoryPerOp = 1 << 10
	// explainStepsPerChange is added to a user's ExplainSteps, so that a long key can be searched a few times.
	explainStepsPerChange = 12
)

func (s Finder) newStaleSearch() *staleSearch {
	c := &prepare.Input{History: s.h.Fork(), Model: s.model, Options: s.given} // a fork, since SpecOf adds values
	if s.model.Object != nil {
		c.Spec = prepare.SpecOf(c.History, s.model.Object, s.given)
	}
	return &staleSearch{Input: c, maxSteps: s.maxSteps}
}

// mayBeStale reports whether a read is not shown to be linearizable together with the changes of its key.
// The other reads are left out, since they may be stale too.
func (s *staleSearch) mayBeStale(ctx context.Context, read, first *histories.Operation, changes []written.Entry) bool {
	steps := s.maxSteps + explainStepsPerChange*len(changes)
	if s.work > min(maxStaleSearchWork, steps) {
		return true
	}
	s.work += len(changes)
	index := recorded.IndexOf(s.History, read)
	ops := []int32{index}
	// The initial state may be unknown, as in a bank. The key's first read shows it, unless it came after a change.
	if !slices.ContainsFunc(changes, func(change written.Entry) bool { return change.Precedes(first) }) {
		ops = append(ops, recorded.IndexOf(s.History, first))
	}
	for _, change := range changes {
		ops = append(ops, recorded.IndexOf(s.History, change.Operation))
	}
	slices.Sort(ops)
	limits := s.SearchOptions()
	limits.Memory = min(cmp.Or(limits.Memory, linear.DefaultMemory), int64(minStaleSearchMemory+staleSearchMemoryPerOp*len(ops)))
	if s.maxSteps < prepare.UnlimitedSteps {
		limits.Patience = int64(s.maxSteps)
		limits.ExplainSteps = 1 // no report shows the witness
	}
	found := linear.CheckKey(ctx, s.History, read.Key, slices.Compact(ops), s.SearchedSpec(), limits)
	if found.Answer == linear.Undecided { // the other reads would be as costly
		s.work += maxStaleSearchWork
	}
	// The changes may also contradict each other, so the read must be among the operations of the proof.
	return found.Answer == linear.Undecided || (len(found.Failures) > 0 && slices.Contains(found.Failures[0].Witness, index))
}

package leaders

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// Account is all that a history shows about who acted as leader. Episodes, failovers and the counts of what was
// tested all ask the account, so they cannot disagree. It does not change once it is made.
type Account struct {
	Scopes *Scopes

	h      *histories.History
	faults []recorded.Fault
	roles  *recorded.Roles
	values *written.Index
	// timed is set if all operations and all events of interest have times.
	timed bool
	// knowsMembers is set if the recorder knew all nodes, and hasResignations if it saw any node resign.
	knowsMembers, hasResignations bool
	// isPolled is set if the recorder says that it may have missed a short term.
	isPolled bool
	// recordEnd returns the time of the last event. Only a history with an overlap needs it.
	recordEnd func() int64

	// A sighting is a read that returned a write before the write was acknowledged: see sightings.go. sightedBy maps
	// a write to its sighting, unless the write was sent more than once.
	sightedBy map[*histories.Operation]*histories.Operation
	// unacknowledgedUntil maps a sighting to the position by which the writes that it showed were acknowledged.
	unacknowledgedUntil map[*histories.Operation]int32
	// ambiguousSightings has the sightings that may instead have returned an older write of the same value.
	ambiguousSightings map[*histories.Operation]bool
	// shownWrites collects on demand, since few histories need it.
	shownWrites func() map[written.Key][]shownWrite

	terms       []*Term // in the order of their events
	leaderships map[histories.Value]*leadership
	nodes       []*node // of all leaderships
	// paths has what is known about the reads of each path, and writes the same about writes.
	paths  []service
	writes service

	// No answer may use an assumption that is contradicted, and none has to name one that is guaranteed.
	contradicted, guaranteed Assumptions
}

// leadership is the part of an account that is about the cluster, one key or one shard.
type leadership struct {
	key   histories.Value
	terms []*Term
	nodes map[string]*node
	// acks are its acknowledged writes, and sightings the reads that showed a write before any acknowledgement did.
	// Both are in order of completion.
	acks      []*histories.Operation
	sightings []written.FirstRead
	// gaps are those in which any node may have led.
	gaps gaps
	// missingLeader says which leader must be missing from the history, if any.
	missingLeader string
}

// node is the part of a leadership that is about one node. Operations that name no node belong to one without a name.
type node struct {
	name string
	of   *leadership
	// Each list is in the order of the history.
	operations []*histories.Operation
	reports    []histories.RoleReport
	terms      []*Term
	tenures    []*tenure
	// gaps are those in which only this node may have led.
	gaps gaps
	// followed has, for each proof, the positions at which the node had no role, not even from a term that is missing.
	followed map[Assumptions][]int32
}

// NewAccount returns the account of a history. ofLeaders is set for the model Leadership.
func NewAccount(h *histories.History, roles *recorded.Roles, values *written.Index, ofLeaders bool) *Account {
	terms := h.Terms()
	a := &Account{
		Scopes: ScopesOfTerms(h, terms, ofLeaders), h: h, roles: roles, values: values, leaderships: map[histories.Value]*leadership{},
		contradicted: unproven, guaranteed: assumptionsNamed(h.Guarantees()),
	}
	// Without a term there is nothing to collect.
	if len(terms) == 0 {
		return a
	}
	a.shownWrites = sync.OnceValue(a.collectShownWrites)
	a.recordEnd = sync.OnceValue(a.findRecordEnd)
	reports := h.RoleReports()
	a.faults = faultsOf(h, reports)
	a.timed = hasAllTimes(h, a.faults, reports)
	a.knowsMembers = len(h.Groups()) > 0 || ofLeaders
	a.isPolled = slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return recorded.HasFlag(&e, lexicon.Polled) })
	a.hasResignations = anyResigned(terms)

	// The comment on each pass says what it needs. Until the last one, the bounds of a change may contradict each
	// other.
	a.fileTerms(terms, reports)
	a.fileOperations()              // terms
	a.fileSightings()               // terms
	a.readDeclarations()            // nothing
	a.eachNode(a.findTenures)       // operations, declarations
	a.eachNode(a.surveyServices)    // tenures
	a.findGaps()                    // tenures, services
	a.boundTakeovers()              // gaps
	a.eachNode(a.noteWords)         // gaps
	a.noteDeaths()                  // tenures
	a.eachNode(a.noteLaterWrites)   // takeovers, deaths
	a.eachNode(a.noteLeaderAnswers) // words, and the later writes of all nodes
	a.dropContradicted()            // all of them
	return a
}

func anyResigned(terms []histories.Term) bool {
	return slices.ContainsFunc(terms, func(t histories.Term) bool { return t.Resigned != nil })
}

func hasAllTimes(h *histories.History, faults []recorded.Fault, reports []histories.RoleReport) bool {
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Call == histories.UnknownTime || op.Return == histories.UnknownTime {
			return false
		}
	}
	return !slices.ContainsFunc(faults, func(f recorded.Fault) bool { return f.From == histories.UnknownTime }) &&
		!slices.ContainsFunc(reports, func(r histories.RoleReport) bool { return r.At.Latest == histories.UnknownTime })
}

// fileOperations adds each operation to its node, in each leadership that the operation concerns.
func (a *Account) fileOperations() {
	var keys []histories.Value
	var last *node // most operations belong where the one before them did
	for i := range a.h.Operations {
		op := &a.h.Operations[i]
		keys = a.Scopes.appendLedKeys(keys[:0], op)
		for _, key := range keys {
			if last == nil || last.of.key != key || last.name != a.nodeOf(op) {
				last = a.ensureNode(key, a.nodeOf(op))
			}
			if last != nil {
				last.file(op, a.roles.Writes(op) && (len(keys) == 1 || a.Scopes.changes(op, key)))
			}
		}
	}
	for _, l := range a.leaderships {
		slices.SortFunc(l.acks, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	}
}

func (n *node) file(op *histories.Operation, isWrite bool) {
	n.operations = appendDoubling(n.operations, op)
	if isWrite && op.Outcome == histories.Happened {
		n.of.acks = appendDoubling(n.of.acks, op)
	}
}

// appendDoubling is like append, which grows a long list by only a quarter, and so copies it more often.
func appendDoubling(list []*histories.Operation, op *histories.Operation) []*histories.Operation {
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list)+1)
	}
	return append(list, op)
}

// ensureNode returns a node of the leadership of a key, or nil if no leader of that key is recorded.
func (a *Account) ensureNode(key histories.Value, name string) *node {
	l := a.leaderships[key]
	if l == nil {
		return nil
	}
	if l.nodes[name] == nil {
		l.nodes[name] = &node{name: name, of: l, followed: map[Assumptions][]int32{}}
		a.nodes = append(a.nodes, l.nodes[name])
	}
	return l.nodes[name]
}

// eachNode visits the nodes that have names.
func (a *Account) eachNode(visit func(*node)) {
	for _, n := range a.nodes {
		if n.name != "" {
			visit(n)
		}
	}
}

func (a *Account) nodeOf(op *histories.Operation) string { return a.h.Nodes[op.Node] }

// acksBetween returns the writes that were acknowledged between two positions.
func (l *leadership) acksBetween(from, to int32) []*histories.Operation {
	acks := l.acks[sort.Search(len(l.acks), func(i int) bool { return l.acks[i].Completed > from }):]
	return acks[:sort.Search(len(acks), func(i int) bool { return acks[i].Completed >= to })]
}

// sentBetween returns those of some operations, which are in order of invocation, that were sent from one position
// on and before another.
func sentBetween(ops []*histories.Operation, from, to int32) []*histories.Operation {
	ops = ops[sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= from }):]
	return ops[:sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= to })]
}

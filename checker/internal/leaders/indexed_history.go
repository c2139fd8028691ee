package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// indexedHistory is the input of all stages of NewTimeline. It has the events and operations of a
// history, grouped by what is led (a leadership) and by node. It only rearranges what was recorded, and
// no stage changes it.
//
// Each stage keeps its conclusions in slices of its own. For that, every leadership, node and term has a
// field named index, which is its place in such a slice.
type indexedHistory struct {
	clock
	h      *histories.History
	roles  *recorded.Roles
	values *written.Index
	scopes *Scopes
	faults faultList
	terms  *Terms
	// nodes has the nodes of all leaderships.
	nodes []*node
	// isDeclared says for each service (the writes, or the reads of one path) whether the history
	// declares that only leaders serve it.
	isDeclared []bool

	// knowsMembers is set if the recorder, the program that wrote the history, knew all nodes.
	knowsMembers bool
	// hasResignations is set if the recorder saw any node resign.
	hasResignations bool
	// isPolled is set if the recorder says that it polled the nodes, and so may have missed a short
	// term.
	isPolled bool
}

// leadership has the events and operations that concern one thing that has a leader: the cluster, a
// key or a shard.
type leadership struct {
	index int
	// key is the key or the shard. It is Nil for the cluster.
	key   histories.Value
	terms []*Term
	nodes map[string]*node
	// acks are the acknowledged writes, in order of completion.
	acks []*histories.Operation
	// epochs is empty unless the history has answers with roles or epochs.
	epochs epochTable
}

// node has the events and operations of one node within one leadership. The operations that name no
// node belong to a node with an empty name.
type node struct {
	index      int
	name       string
	leadership *leadership
	// Each list is in the order of the history. reports are the node's elections, claims to lead, and
	// resignations.
	operations []*histories.Operation
	reports    []histories.RoleReport
	terms      []*Term
}

// unknownNodeIndex is the index of a node that the history never mentions. Its entry in each table
// stays empty. The indexes of real nodes begin at 1.
const unknownNodeIndex = 0

func indexHistory(h *histories.History, roles *recorded.Roles, values *written.Index, valuesAreLeaders bool) *indexedHistory {
	terms := h.Terms()
	x := &indexedHistory{
		h:          h,
		roles:      roles,
		values:     values,
		scopes:     ScopesOfTerms(h, terms, valuesAreLeaders),
		terms:      &Terms{leaderships: map[histories.Value]*leadership{}},
		isDeclared: make([]bool, serviceCount(h)),
	}
	// Without a term there are no nodes to index, so the later stages have nothing to do.
	if len(terms) == 0 {
		return x
	}
	reports := h.RoleReports()
	x.faults = faultsOf(h, reports)
	x.clock = clock{hasTimes: hasAllTimes(h, x.faults, reports), clockError: int64(h.ClockError)}
	listsMembers := len(h.Groups()) > 0
	x.knowsMembers = listsMembers || valuesAreLeaders
	x.hasResignations = hasResignations(terms)
	x.isPolled = slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return recorded.HasFlag(&e, lexicon.Polled) })
	x.addDeclarations()
	x.addTerms(terms, reports)
	x.addOperations()
	if h.HasRoleAnswers() {
		for _, l := range x.terms.leaderships {
			l.epochs = indexEpochs(h, l)
		}
	}
	return x
}

func hasResignations(terms []histories.Term) bool {
	return slices.ContainsFunc(terms, func(t histories.Term) bool { return t.Resigned != nil })
}

// addOperations adds each operation to its node. A transaction may concern several leaderships, and
// is then added to its node in each of them.
func (x *indexedHistory) addOperations() {
	var keys []histories.Value
	var last *node // saves two map lookups if an operation has the same node as the previous one
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		keys = x.scopes.appendLedKeys(keys[:0], op)
		for _, key := range keys {
			if last == nil || last.leadership.key != key || last.name != x.nodeName(op) {
				last = x.ensureNode(key, x.nodeName(op))
			}
			if last != nil {
				// A transaction may write under one leader, and only read under another.
				isWrite := x.roles.Writes(op) && (len(keys) == 1 || x.scopes.writesUnder(op, key))
				last.addOperation(op, isWrite)
			}
		}
	}
	for _, l := range x.terms.leaderships {
		slices.SortFunc(l.acks, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	}
}

func (n *node) addOperation(op *histories.Operation, isWrite bool) {
	n.operations = appendDoubling(n.operations, op)
	if isWrite && op.Outcome == histories.Happened {
		n.leadership.acks = appendDoubling(n.leadership.acks, op)
	}
}

// appendDoubling is like append, but doubles the capacity of a full list. The built-in append grows
// a long list by only a quarter, and so copies it more often.
func appendDoubling(list []*histories.Operation, op *histories.Operation) []*histories.Operation {
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list)+1)
	}
	return append(list, op)
}

// ensureNode returns the named node within the leadership of a key, and creates the node if needed.
// It returns nil if no leader of the key is recorded.
func (x *indexedHistory) ensureNode(key histories.Value, name string) *node {
	l := x.terms.leaderships[key]
	if l == nil {
		return nil
	}
	if l.nodes[name] == nil {
		l.nodes[name] = &node{index: x.nodeTableSize(), name: name, leadership: l}
		x.nodes = append(x.nodes, l.nodes[name])
	}
	return l.nodes[name]
}

// nodeTableSize returns the length of a table that has an entry for each node.index, including
// unknownNodeIndex.
func (x *indexedHistory) nodeTableSize() int { return len(x.nodes) + 1 }

// namedNodes yields the nodes that have names.
func (x *indexedHistory) namedNodes(yield func(*node) bool) {
	for _, n := range x.nodes {
		if n.name != "" && !yield(n) {
			return
		}
	}
}

// nodeName returns the name of the node to which an operation was sent, or "" if it names none.
func (x *indexedHistory) nodeName(op *histories.Operation) string { return x.h.Nodes[op.Node] }

// nodeIn returns the node of a leadership to which an operation was sent. It returns nil if the
// leadership has no such node, which happens only for an operation of another leadership.
func (x *indexedHistory) nodeIn(l *leadership, op *histories.Operation) *node {
	return l.nodes[x.nodeName(op)]
}

// acksBetween returns the writes that were acknowledged strictly between two positions.
func (l *leadership) acksBetween(from, to int32) []*histories.Operation {
	acks := l.acks[sort.Search(len(l.acks), func(i int) bool { return l.acks[i].Completed > from }):]
	return acks[:sort.Search(len(acks), func(i int) bool { return acks[i].Completed >= to })]
}

// sentBetween returns the operations that were sent at or after the position from, and before the
// position to. ops must be in order of invocation.
func sentBetween(ops []*histories.Operation, from, to int32) []*histories.Operation {
	ops = ops[sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= from }):]
	return ops[:sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= to })]
}

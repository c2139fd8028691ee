package causal

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// none stands for no operation. As the source of a read, it is the initial value.
const none int32 = -1

// dependencies say what each operation read and wrote. The nodes are the operations of a history, followed
// by the states of lists. Such a state depends on the one before it, and on the transaction that appended
// its last element.
type dependencies struct {
	history  *histories.History
	keys     int
	previous []int32 // by node: the one before it in its session, or none

	// Node n has reads[readsFrom[n]:readsFrom[n+1]], and likewise the keys that it writes.
	reads                 []read
	writes                []int32
	readsFrom, writesFrom []int32

	// ordered has the order of the writes to each key, as far as versions or lists show it. acrossKeys
	// has the order that the store's revisions show.
	ordered, acrossKeys []edge
	// isOrderIncomplete is set if two writes have one version, so that no write without a version may come
	// between them. Edges cannot say that.
	isOrderIncomplete bool
	// shownBy has a read for each write whose outcome or version only reads show.
	shownBy map[int32]int32
	// lastOfClient is the node that was added last for each client.
	lastOfClient map[int32]int32
}

type read struct {
	key    int32
	source node
}

// A node is an operation, numbered as in History.Operations, or a state of a list, numbered after all operations.
type node = int32

// An edge says that one node comes before another. It may rest on the order of two writes, of which the first
// is older. That order may rest on a read, via, which has older in its past and returned the other.
type edge struct{ from, to, older, via node }

func plainEdge(from, to node) edge { return edge{from: from, to: to, older: none, via: none} }

func newDependencies(h *histories.History, keys int) *dependencies {
	n := len(h.Operations)
	return &dependencies{
		history: h, keys: keys, previous: make([]int32, 0, n), readsFrom: make([]int32, 1, n+1), writesFrom: make([]int32, 1, n+1),
		shownBy: map[int32]int32{}, lastOfClient: map[int32]int32{},
	}
}

func (d *dependencies) nodeCount() int32         { return int32(len(d.previous)) }
func (d *dependencies) isOperation(n int32) bool { return int(n) < len(d.history.Operations) }
func (d *dependencies) readsOf(n int32) []read   { return d.reads[d.readsFrom[n]:d.readsFrom[n+1]] }
func (d *dependencies) writesOf(n int32) []int32 { return d.writes[d.writesFrom[n]:d.writesFrom[n+1]] }

// addNode adds a node with the reads and writes that were appended since the last one.
func (d *dependencies) addNode(previous int32) {
	d.previous = append(d.previous, previous)
	d.readsFrom = append(d.readsFrom, int32(len(d.reads)))
	d.writesFrom = append(d.writesFrom, int32(len(d.writes)))
}

// addOperation is addNode for the next operation of the history. One that does not count is in no session.
// Nothing follows one of unknown outcome, which may take effect at any later time.
func (d *dependencies) addOperation(counts bool) {
	op := &d.history.Operations[d.nodeCount()]
	previous, ok := d.lastOfClient[op.Process]
	if !ok || !counts {
		previous = none
	}
	if counts && op.Outcome == histories.Happened {
		d.lastOfClient[op.Process] = d.nodeCount()
	}
	d.addNode(previous)
}

// A versionedWrite is a write whose place in the store's order is known.
type versionedWrite struct {
	version int64
	value   histories.Datum
	op      int32
}

// inVersionOrder appends the edges from each write to the writes with the next version. Writes with one version
// and different values come before each other, unless they may be on different keys.
func inVersionOrder(edges []edge, writes []versionedWrite, isOneKey bool) []edge {
	slices.SortFunc(writes, func(a, b versionedWrite) int {
		return cmp.Or(cmp.Compare(a.version, b.version), cmp.Compare(a.op, b.op))
	})
	const maxAlike = 8 // beyond that, the search or the replay finds what the edges lack
	older := writes[:0]
	for len(writes) > 0 {
		n := 1
		for ; n < len(writes) && writes[n].version == writes[0].version; n++ {
			if isOneKey && writes[n].value != writes[0].value {
				edges = append(edges, plainEdge(writes[0].op, writes[n].op), plainEdge(writes[n].op, writes[0].op))
			}
		}
		for i, w := range writes[:n] {
			for j, before := range older {
				if min(i, j) >= maxAlike {
					break
				}
				edges = append(edges, plainEdge(before.op, w.op))
			}
		}
		older = writes[:n]
		writes = writes[n:]
	}
	return edges
}

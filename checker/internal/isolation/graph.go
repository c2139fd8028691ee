package isolation

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// graph holds the reasons why each of the unsorted transactions comes before others. Its
// nodes are these transactions, followed by helpers that replace many edges at once:
// moments, which separate what had completed from what began later, and stairs, see
// unreadAfter.
type graph struct {
	*history
	rest   []int32 // by node: the transaction
	node   []int32 // by transaction: its node, or nobody
	nodes  int32   // including helpers
	all    [][]link
	starts []uint32 // of each node's edges in out
	out    []hop
	// isPerKey marks the read paths that are ordered only per key.
	isPerKey []bool
}

// link is an edge that is being added to the graph.
type link struct {
	from int32
	to   hop
}

// hop is an edge without the node that it starts from.
type hop uint32

const edgeBits = 4

func newHop(to int32, e edge) hop { return hop(to)<<edgeBits | hop(e) }
func (h hop) node() int32         { return int32(h >> edgeBits) }
func (h hop) edge() edge          { return edge(h & (1<<edgeBits - 1)) }

// connect builds the graph of the transactions that are not sorted. No edge leads from
// them to sorted ones.
func (h *history) connect(sorted []int32) *graph {
	g := &graph{history: h, node: make([]int32, len(h.Operations)), isPerKey: h.OrderedPerKey()}
	for _, i := range sorted {
		g.node[i] = nobody
	}
	for i := range g.node {
		if !h.taken[i] || g.node[i] == nobody {
			g.node[i] = nobody
			continue
		}
		g.node[i] = int32(len(g.rest))
		g.rest = append(g.rest, int32(i))
	}
	g.nodes = int32(len(g.rest))
	stairs := make([]int32, len(h.keys))
	for key := range h.keys {
		stairs[key] = g.writes(int32(key))
	}
	own := make([]span, len(h.keys))
	for _, i := range g.rest {
		g.look()
		g.reads(i, stairs, own)
	}
	if g.isPartial() {
		for _, o := range g.registers.older {
			g.between(o.writer, o.by, older)
		}
		for _, o := range g.registers.next {
			g.between(o.writer, o.by, ww)
		}
	}
	g.clients()
	g.time()
	if g.ClientsOverlap {
		g.timeOfClients()
	}
	g.index()
	return g
}

func (g *graph) add(from, to int32, e edge) {
	if from == to {
		return
	}
	last := len(g.all) - 1
	if last < 0 || len(g.all[last]) == cap(g.all[last]) {
		// Blocks are not moved when more are added.
		last++
		room := 64 << min(last, 10)
		g.hold(12 * int64(room)) // including the hops made from them
		g.all = append(g.all, make([]link, 0, room))
	}
	g.all[last] = append(g.all[last], link{from, newHop(to, e)})
}

// between adds an edge between transactions, if both are in the graph.
func (g *graph) between(from, to int32, e edge) {
	if from != nobody && to != nobody && g.node[from] != nobody && g.node[to] != nobody {
		g.add(g.node[from], g.node[to], e)
	}
}

// writes adds the order of the transactions that wrote a key. If several wrote elements
// that were never read, it creates stairs for them and returns the first helper.
func (g *graph) writes(key int32) int32 {
	k := &g.keys[key]
	last := nobody
	for s := uint32(1); s <= k.last; s++ {
		if i := g.writer(key, s); i != nobody {
			g.between(last, i, ww)
			if s <= k.read {
				last = i
			}
		}
	}
	if k.last < k.read+2 {
		return nobody
	}
	// Helper up leads to the writer of its state and all above, down to all below.
	first, steps := g.nodes, int32(k.last-k.read)
	g.nodes += 2 * steps
	for n := range steps {
		up, down := first+2*n, first+2*n+1
		if i := g.node[g.writer(key, k.read+1+uint32(n))]; i != nobody {
			g.add(up, i, rw)
			g.add(down, i, rw)
		}
		if n > 0 {
			g.add(up-2, up, rw)
			g.add(down, down-2, rw)
		}
	}
	return first
}

// span is the range of never-read states of a key that a transaction made.
type span struct {
	op         int32 // plus one
	from, past uint32
}

// reads adds the edges that follow from the reads of a transaction.
func (g *graph) reads(i int32, stairs []int32, own []span) {
	from, to, told := g.steps(i)
	if !told {
		return
	}
	for s := from; s < to; s++ {
		key, changes := g.Data.StepKey(s)
		if state := g.at[s]; changes && state > g.keys[key].read {
			o := &own[key]
			if o.op != i+1 {
				*o = span{i + 1, state, state}
			}
			o.past = state + 1
		}
	}
	for s := from; s < to; s++ {
		key, state, ok := g.external(i, s)
		if !ok {
			continue
		}
		k := &g.keys[key]
		if state > 0 {
			g.between(g.writer(key, state), i, wr)
		}
		switch {
		case state < k.read:
			g.between(i, g.writer(key, state+1), rw)
		case state > k.read: // of a register without an order
			for _, next := range g.registers.after(g.number(key, state)) {
				g.between(i, next, rw)
			}
			g.replaced(i, key, state)
		case stairs[key] != nobody:
			o := own[key]
			if o.op != i+1 {
				o = span{from: k.read + 1, past: k.read + 1}
			}
			g.unreadAfter(i, stairs[key], int32(o.from-k.read-1), int32(o.past-k.read-1), int32(k.last-k.read))
		case k.last > k.read:
			g.between(i, g.writer(key, k.last), rw)
		}
	}
}

// replaced puts a transaction that read a state of a register before the transactions
// that wrote the key after the writer of that state had completed. Later ones follow by
// real time anyway.
func (g *graph) replaced(i, key int32, state uint32) {
	k := &g.keys[key]
	over := g.Operations[g.writer(key, state)].Completed
	writers := g.registers.inOrder(g.history)[k.first : k.first+k.last] // by invocation
	at, _ := slices.BinarySearchFunc(writers, over, func(w, over int32) int { return cmp.Compare(g.Operations[w].Invoked, over) })
	end := histories.Open
	for _, w := range writers[at:] {
		if g.Operations[w].Invoked > end {
			return
		}
		g.between(i, w, late)
		end = min(end, g.Operations[w].Completed)
	}
}

// unreadAfter puts a transaction that read the last state of a key before all
// transactions that then wrote it, except itself: it made the states from own up to past.
// Direct edges to each of them would be quadratic in number; stairs need only two.
func (g *graph) unreadAfter(i, stairs, own, past, steps int32) {
	if past < steps {
		g.add(g.node[i], stairs+2*past, rw)
	}
	if own > 0 {
		g.add(g.node[i], stairs+2*(own-1)+1, rw)
	}
}

// clients adds the order in which each client made its transactions.
func (g *graph) clients() {
	last := make(map[int32]int32)
	for _, i := range g.rest {
		op := &g.Operations[i]
		if before, ok := last[op.Process]; ok {
			g.between(before, i, process)
		}
		if op.Outcome == histories.Happened {
			last[op.Process] = i
		}
	}
}

// moment is the last one of a chain. It is open until something begins after it.
type moment struct {
	node int32
	open bool
}

// pass records that a transaction completed: a moment follows.
func (g *graph) pass(m *moment, node int32, e edge) {
	if !m.open {
		if m.node != nobody {
			g.add(m.node, g.nodes, e)
		}
		m.node, m.open = g.nodes, true
		g.nodes++
	}
	g.add(node, m.node, e)
}

// begin records that a transaction begins after the last moment.
func (g *graph) begin(m *moment, node int32, e edge) {
	if m.open = false; m.node != nobody {
		g.add(m.node, node, e)
	}
}

// observer is the observer that a transaction belongs to: the node that answered, or else
// the client. A node may show different states over two read paths.
type observer struct {
	path, node int16
	process    int32 // if there is no node
	key        int32 // if each key has its own observers, or else allKeys
}

const allKeys int32 = -1

func observerOf(op *histories.Operation, key int32) observer {
	if op.Node == 0 {
		return observer{path: op.Path, process: op.Process, key: key}
	}
	return observer{path: op.Path, node: op.Node, key: key}
}

// observerOfReader returns the observer of a transaction that read. On a path that is ordered only per key, that is the
// observer of its first key. A transaction that read several keys there is still judged as one snapshot.
func (g *graph) observerOfReader(i int32) observer {
	op := &g.Operations[i]
	for s, to, _ := g.steps(i); s < to && g.isPerKey[op.Path]; s++ {
		if key, changes := g.Data.StepKey(s); !changes {
			return observerOf(op, key)
		}
	}
	return observerOf(op, allKeys)
}

// momentOf returns the last moment of an observer.
func momentOf(moments map[observer]*moment, who observer) *moment {
	if moments[who] == nil {
		moments[who] = &moment{node: nobody}
	}
	return moments[who]
}

// timeOfClients adds what time would add within each client, if the clocks showed that it made one transaction after another.
func (g *graph) timeOfClients() {
	clients := make(map[observer]*moment)
	observers := make(map[observer]*moment)
	for node, i := range g.rest {
		op := &g.Operations[i]
		reads, writes := g.does(i)
		own := momentOf(clients, observer{process: op.Process})
		if writes {
			g.begin(own, int32(node), realtime)
		}
		if op.Outcome != histories.Happened {
			continue
		}
		g.pass(own, int32(node), realtime)
		if reads {
			who := g.observerOfReader(i)
			who.process = op.Process
			g.begin(momentOf(observers, who), int32(node), observed)
			g.pass(momentOf(observers, who), int32(node), observed)
		}
	}
}

// time adds the order in real time: for all transactions, and for the reads of each
// observer.
func (g *graph) time() {
	everyone := moment{node: nobody}
	observers := make(map[observer]*moment)
	for _, i := range g.timeline() {
		ends := i < 0
		if ends {
			i = ^i
		}
		if i == ^noEvent || g.node[i] == nobody {
			continue
		}
		node := g.node[i]
		reads, writes := g.does(i)
		var seen *moment
		if reads {
			seen = momentOf(observers, g.observerOfReader(i))
		}
		e := timeRead
		if writes {
			e = realtime
		}
		switch {
		case ends:
			g.pass(&everyone, node, realtime)
			if reads {
				g.pass(seen, node, observed)
			}
		default:
			g.begin(&everyone, node, e)
			if reads {
				g.begin(seen, node, observed)
			}
		}
	}
}

// does reports whether a transaction is known to have read, and whether it wrote.
func (h *history) does(i int32) (reads, writes bool) {
	from, to, told := h.steps(i)
	for s := from; s < to; s++ {
		if _, changes := h.Data.StepKey(s); changes {
			writes = true
		} else {
			reads = told
		}
	}
	return reads, writes
}

// index sorts the edges by their start node.
func (g *graph) index() {
	g.starts = make([]uint32, g.nodes+2)
	edges := 0
	for _, block := range g.all {
		edges += len(block)
		for _, l := range block {
			g.starts[l.from+2]++
		}
	}
	for n := 2; n < len(g.starts); n++ {
		g.starts[n] += g.starts[n-1]
	}
	g.out = make([]hop, edges)
	for _, block := range g.all {
		for _, l := range block {
			g.out[g.starts[l.from+1]] = l.to
			g.starts[l.from+1]++
		}
	}
	g.all = nil
}

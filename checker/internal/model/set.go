package model

import (
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Set only grows: add, and a read that returns all elements.
var Set = &Model{
	Name:    "set",
	actions: &actionTable{histories.Read: ActRead, histories.Add: actAdd},
	machine: func(h *histories.History, initial histories.Datum, calls []Call) (Machine, error) {
		first, err := initialElements(h, initial, "set")
		if err != nil {
			return nil, err
		}
		return newSetMachine(h, first, calls)
	},
	object: func(h *histories.History, initial histories.Datum) (object, error) {
		first, err := initialElements(h, initial, "set")
		set := &plainSet{data: new(h.Data.Fork()), seen: map[histories.Datum]int{}}
		for _, e := range first {
			set.seen[set.data.Pack(e)] = 0
		}
		return set, err
	},
	pure: true,
	rule: withoutContext(func(o *keyHistory) (Ruling, error) { return ruleSet(o.h, o.initial, o.calls) }),
	part: func(h *histories.History, p Part, calls []Call) Machine {
		first, _ := p.Initial.Elements()
		m, _ := newSetMachine(h, first, calls, p.Elements...)
		return m
	},
	Uncertified: true, // checking the order of a set would take longer than everything else
}

// setMachine is a set that only grows. A state is the number of a node of a hash-consed
// binary trie over the elements, numbered densely: equal sets have the same node, and
// adding an element makes at most one node per level, so that the many large sets a
// search walks through share nearly all of their memory.
type setMachine struct {
	depth   int
	element valueNumbering[histories.Value]
	nodes   [][2]uint32 // children; nodes 0 and 1 are the leaves "absent" and "present"
	index   []map[[2]uint32]uint32
	initial uint64
}

// newSetMachine numbers the elements and replaces, in the calls, elements by their
// numbers and the sets that reads returned by their states. If only is given, all other
// elements are ignored.
func newSetMachine(h *histories.History, initial []histories.Value, calls []Call, only ...histories.Value) (*setMachine, error) {
	m := &setMachine{element: valueNumbering[histories.Value]{}, nodes: make([][2]uint32, 2)}
	members := make([][]uint32, len(calls))
	start := xslices.ConvertAll(initial, m.element.numberOf)
	for i := range calls {
		c := &calls[i]
		if c.Action == actAdd {
			c.Arg = uint64(m.element.numberOf(h.Data.Unpack(histories.Datum(c.Arg))))
			continue
		}
		err := eachReturned(h, c, func(v histories.Value) {
			if len(only) == 0 || slices.Contains(only, v) {
				members[i] = append(members[i], m.element.numberOf(v))
			}
		})
		if err != nil {
			return m, err
		}
	}
	m.depth = bits.Len(uint(max(len(m.element), 1) - 1))
	m.index = make([]map[[2]uint32]uint32, m.depth+1)
	for level := range m.index {
		m.index[level] = map[[2]uint32]uint32{}
	}
	m.initial = m.stateOf(start)
	for i := range calls {
		if calls[i].Action == ActRead {
			calls[i].Res = m.stateOf(members[i])
		}
	}
	return m, nil
}

// eachReturned visits the elements that a read of a set returned; nil means empty.
func eachReturned(h *histories.History, c *Call, visit func(histories.Value)) error {
	v := h.Data.Unpack(histories.Datum(c.Res))
	if !v.IsNil() && !v.EachElement(visit) {
		return Malformed(h, c.Op, "expected a list or set of elements, found %v", v)
	}
	return nil
}

// stateOf returns the state of a set with the given members. Node 0 is its own child, so it is the
// empty set at every level.
func (m *setMachine) stateOf(members []uint32) uint64 {
	root := uint32(0)
	for _, e := range members {
		root = m.withElement(root, m.depth, e)
	}
	return uint64(root)
}

// uniqueNode returns the one node of a level that has these children. Each level has its own
// index, so that a node is never found at a level above its own.
func (m *setMachine) uniqueNode(level int, children [2]uint32) uint32 {
	n, ok := m.index[level][children]
	if !ok {
		n = uint32(len(m.nodes))
		m.nodes = append(m.nodes, children)
		m.index[level][children] = n
	}
	return n
}

// withElement returns the node of the set below at, a node of the given level, with element e
// added.
func (m *setMachine) withElement(at uint32, level int, e uint32) uint32 {
	if level == 0 {
		return 1
	}
	side := e >> (level - 1) & 1
	children := m.nodes[at]
	below := m.withElement(children[side], level-1, e)
	if below == children[side] {
		return at
	}
	children[side] = below
	return m.uniqueNode(level, children)
}

func (m *setMachine) Start() uint64 { return m.initial }
func (m *setMachine) Bytes() int64  { return int64(len(m.nodes)) * 40 }

func (m *setMachine) Step(state uint64, c *Call) (uint64, bool) {
	if c.Action == ActRead {
		return state, state == c.Res
	}
	return uint64(m.withElement(uint32(state), m.depth, uint32(c.Arg))), true
}

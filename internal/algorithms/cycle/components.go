package cycle

// Components are the parts of a graph in which every node leads to every other.
type Components[N ~int32] struct {
	// Of has the part of each node, or 0 if it was not examined. No edge leads to a part
	// with a smaller number.
	Of []int32
	// Cycles lists the parts of more than one node, each beginning with the node at which
	// the search entered it.
	Cycles [][]N
}

// End marks the end of the nodes that follow another.
const End = -1

// FindComponents finds the parts without recursion, by D. J. Pearce: A space-efficient
// algorithm for finding strongly connected components, IPL 116(1), 2016. next returns a
// node that follows n, or End, and where to continue for the one after it; the first has
// at = 0. If within is not nil, only the edges inside its Cycles are examined.
func FindComponents[N ~int32](nodes int, within *Components[N], next func(n N, at uint32) (N, uint32)) *Components[N] {
	c := &Components[N]{Of: make([]int32, nodes)}
	s := depthFirst[N]{Components: c, next: next, within: within, part: int32(nodes) + 1}
	if within == nil {
		for n := range nodes {
			s.exploreFrom(N(n))
		}
		return c
	}
	for _, part := range within.Cycles {
		for _, n := range part {
			s.exploreFrom(n)
		}
	}
	return c
}

// depthFirst is the search for components. Until its part is known, a node has the number
// of the step at which it was reached, or the lowest that it leads back to.
type depthFirst[N ~int32] struct {
	*Components[N]
	next    func(N, uint32) (N, uint32)
	within  *Components[N]
	reached int32
	part    int32 // the number of the last part
	way     []pathEntry[N]
	waiting []N // for their part
}

// pathEntry is a node on the path of the search, and where to continue with its successors.
type pathEntry[N ~int32] struct {
	node N
	at   uint32
	low  bool // whether it leads back to a node before it
}

func (s *depthFirst[N]) exploreFrom(first N) {
	if s.Of[first] != 0 {
		return
	}
	s.enterNode(first)
	for len(s.way) > 0 {
		v := &s.way[len(s.way)-1]
		var to N
		switch to, v.at = s.next(v.node, v.at); {
		case to == End:
			s.leaveNode()
		case s.within != nil && s.within.Of[v.node] != s.within.Of[to]:
		case s.Of[to] == 0:
			s.enterNode(to)
		default:
			s.lowerLink(v, to)
		}
	}
}

func (s *depthFirst[N]) enterNode(n N) {
	s.reached++
	s.Of[n] = s.reached
	s.way = append(s.way, pathEntry[N]{node: n})
}

// lowerLink records that v leads to the node to, and lowers v's number if that node's is lower. The
// numbers of finished components are above all others, so they never lower it.
func (s *depthFirst[N]) lowerLink(v *pathEntry[N], to N) {
	if s.Of[to] < s.Of[v.node] {
		s.Of[v.node] = s.Of[to]
		v.low = true
	}
}

func (s *depthFirst[N]) leaveNode() {
	v := s.way[len(s.way)-1]
	s.way = s.way[:len(s.way)-1]
	if v.low {
		s.waiting = append(s.waiting, v.node)
	} else {
		s.close(v.node)
	}
	if len(s.way) > 0 {
		s.lowerLink(&s.way[len(s.way)-1], v.node)
	}
}

// close completes the part that was entered at a node.
func (s *depthFirst[N]) close(first N) {
	from := len(s.waiting)
	for from > 0 && s.Of[s.waiting[from-1]] >= s.Of[first] {
		from--
	}
	s.part--
	s.reached--
	s.Of[first] = s.part
	if from == len(s.waiting) {
		return
	}
	s.Cycles = append(s.Cycles, append([]N{first}, s.waiting[from:]...))
	for _, n := range s.waiting[from:] {
		s.Of[n] = s.part
		s.reached--
	}
	s.waiting = s.waiting[:from]
}

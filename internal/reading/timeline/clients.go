package timeline

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A Client is a process of one file. Its name may be a number. Operations without a name belong to no session.
type Client struct{ File, Name string }

type client struct {
	Client
	index    int32
	spans    []int32
	open     int   // how many of its operations are open
	parallel bool  // its operations overlap, so it is no session
	session  int32 // its number in the history, or noSession
	retired  int32 // the numbers of the turns before this one are not used again
	// needsTurns is set unless each of its calls comes after its previous event. lastTime is the time of that event.
	needsTurns  bool
	lastTime    int64
	isReordered bool    // its turns are not in the order of its file
	free        []int32 // its numbers that have no open operation
}

func (t *Timeline) clientFor(who Client) *client {
	c := t.clientOf[who]
	if c == nil {
		c = &client{Client: who, index: int32(len(t.clients)), session: noSession, parallel: who.Name == ""}
		t.clientOf[who] = c
		t.clients = append(t.clients, c)
	}
	return c
}

// A numbering has the numbers that clients have in the history. See Findings for names and replaced.
type numbering struct {
	unused   int32 // above all numbers so far
	names    map[int32]string
	replaced []string
}

// numberClients lets each client keep its number, unless an earlier file has the same. Those with names get the next ones.
func numberClients(clients []*client) *numbering {
	const numberBits = 30 // which leaves room for new numbers
	numbers := &numbering{names: map[int32]string{}}
	isTaken := map[uint64]bool{}
	var named []*client
	for _, c := range clients {
		n, err := strconv.ParseUint(c.Name, 10, numberBits)
		switch {
		case err == nil && !isTaken[n]:
			isTaken[n] = true
			c.free = []int32{int32(n)}
			numbers.unused = max(numbers.unused, int32(n)+1)
		case err != nil && c.Name != "":
			named = append(named, c)
		}
	}
	for _, c := range named {
		numbers.addNumberTo(c)
		numbers.replaced = append(numbers.replaced, c.Name)
	}
	return numbers
}

func (n *numbering) addNumberTo(c *client) {
	c.free = append(c.free, n.unused)
	n.names[n.unused] = c.Name
	n.unused++
}

// takeTurns orders the operations of a client. Rows need not be in that order.
//
// Rounding can make a client seem to overlap itself: two operations of 30 ms may both have the start 12 s. They
// keep the order of their rows, and the computed time yields to the logged one. So the first ends when the second
// begins. If the ends are logged, the second begins when the first ends.
func (t *Timeline) takeTurns(c *client, o Ordering) {
	stamped := o.Stamped[c.File]
	start := func(i int32) int64 { return t.span(i).events[0].time }
	end := func(i int32) int64 {
		if s := t.span(i); s.outcome != 0 && s.outcome != histories.Info {
			return s.events[1].time
		}
		return start(i)
	}
	order := func(a, b int32) int {
		if stamped == EndStamped {
			return cmp.Compare(end(a), end(b))
		}
		if o.AreRows && stamped == BothStamped && start(a) == start(b) {
			return cmp.Compare(end(a), end(b))
		}
		return cmp.Compare(start(a), start(b))
	}
	if !c.needsTurns && !t.hasUnknownStarts {
		return
	}
	sorted := slices.IsSortedFunc(c.spans, order)
	if !sorted {
		slices.SortStableFunc(c.spans, order)
	}
	rounding := o.Rounding
	if stamped == BothStamped {
		rounding = 0
	}
	for turn, i := range c.spans {
		t.span(i).turn = int32(turn)
		c.parallel = c.parallel || (turn > 0 && end(c.spans[turn-1])-start(i) > int64(rounding))
	}
	for turn := 1; turn < len(c.spans) && rounding > 0 && !c.parallel; turn++ {
		previous, next := c.spans[turn-1], c.spans[turn]
		switch {
		case end(previous) <= start(next):
		case stamped == EndStamped:
			t.span(next).events[0].time = end(previous)
		default:
			t.span(previous).events[1].time = start(next)
		}
	}
	c.isReordered = !sorted && !c.parallel
}

const noSession = -1

// sessionOf returns the client of a call as if no client were split. After most unknown outcomes, it is a new one.
func (t *Timeline) sessionOf(s *span, o Ordering) int32 {
	c := t.clients[s.client]
	if c.parallel {
		return s.number
	}
	if c.session == noSession {
		c.session = s.number
	}
	session := c.session
	isRetired := s.outcome == histories.Info && !o.KeepsNumbers && !t.keepsClient(s)
	if s.outcome == 0 || isRetired {
		c.session = noSession
		c.free = nil
		c.retired = s.turn + 1
	}
	return session
}

func (t *Timeline) keepsClient(s *span) bool {
	call := &t.labels[s.events[0].label]
	return histories.KeepsClient(call.f, call.node != "" || t.labels[s.events[1].label].node != "")
}

// assignNumber gives a call a client number without an open operation. It reports whether a session had to be split.
func (t *Timeline) assignNumber(s *span, numbers *numbering) (split bool) {
	c := t.clients[s.client]
	if len(c.free) == 0 {
		numbers.addNumberTo(c)
	}
	last := len(c.free) - 1
	s.number = c.free[last]
	c.free = c.free[:last]
	split = c.open > 0 && !c.parallel
	if s.outcome != 0 {
		c.open++
	}
	return split
}

// releaseNumber takes the number back at the completion.
func (t *Timeline) releaseNumber(s *span) {
	c := t.clients[s.client]
	c.open--
	if s.turn >= c.retired && !c.parallel {
		c.free = append(c.free, s.number)
	}
}

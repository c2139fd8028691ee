package messages

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// defect is something that a store of messages does wrong now and then.
type defect string

const (
	none      defect = ""
	drops     defect = "drops"     // what it acknowledged
	repeats   defect = "repeats"   // stores a message twice
	reorders  defect = "reorders"  // the messages of a batch
	forgets   defect = "forgets"   // the end of a log, and fills it again
	skips     defect = "skips"     // a message in a poll
	goesBack  defect = "goes back" // in a poll
	swaps     defect = "swaps"     // two messages in a poll
	garbles   defect = "garbles"   // a message in a poll
	uncommits defect = "uncommits" // gives messages of transactions that fail
)

// store keeps logs in memory. Its groups are one group.
type store struct {
	wrong defect
	// alone has it know no groups and no transactions, silent tell no offsets.
	alone, silent bool
	// cut is how many messages each log loses from its end when the load is over.
	cut int
	// deaf has polls return nothing during the load, stuck those of one reader from then on.
	deaf, stuck bool
	began       bool // the load

	mu      sync.Mutex
	rng     *rand.Rand
	logs    [3][]int64
	reached [3]int       // how far the group has read
	owner   [3]*consumer // who of the group reads
	members []*consumer
	roles   []systems.Role // of all that were opened
	opened  int
}

func (s *store) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{LogLeaders: s.Leaders}
}

func newStore(d defect) *store { return &store{wrong: d, rng: rand.New(rand.NewPCG(1, 2))} }

func (s *store) Count() int      { return len(s.logs) }
func (s *store) Nodes() []string { return []string{"n1", "n2"} }
func (s *store) Close() error    { return nil }

func (s *store) Leaders(context.Context) ([]string, error) { return []string{"n1", "n2", ""}, nil }

func (s *store) Open(_ context.Context, node string, role systems.Role) (systems.Messenger, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.alone && (role == systems.GroupMember || role == systems.Transactor) {
		return nil, fmt.Errorf("no %s: %w", role, errors.ErrUnsupported)
	}
	s.opened++
	c := &consumer{store: s, role: role, first: !slices.Contains(s.roles, role)}
	s.roles = append(s.roles, role)
	if role == systems.GroupMember || role == systems.Transactor {
		s.members = append(s.members, c)
		s.divide()
	}
	return c, nil
}

// divide gives every log to a member.
func (s *store) divide() {
	for log := range s.owner {
		before := s.owner[log]
		s.owner[log] = nil
		if len(s.members) > 0 {
			s.owner[log] = s.members[(log+s.opened)%len(s.members)]
		}
		if now := s.owner[log]; now != before {
			for _, c := range []*consumer{before, now} {
				if c != nil {
					c.moved = append(c.moved, log)
				}
			}
		}
	}
}

// loseEnds cuts the logs.
func (s *store) loseEnds() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deaf = false
	for log := range s.logs {
		s.logs[log] = s.logs[log][:len(s.logs[log])-s.cut]
	}
}

type consumer struct {
	*store
	first bool // of its role
	role  systems.Role
	next  [3]int
	moved []int
}

func (c *consumer) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.opened--
	if i := slices.Index(c.members, c); i >= 0 {
		c.members = slices.Delete(c.members, i, i+1)
		c.divide()
	}
	return nil
}

// Do loses one answer in thirty. What was sent may be stored by then: of a transaction all or
// nothing, otherwise any part.
func (c *consumer) Do(_ context.Context, poll bool, send []systems.Message) (d systems.Delivery) {
	time.Sleep(time.Millisecond)
	defer time.Sleep(time.Millisecond)
	c.mu.Lock()
	defer c.mu.Unlock()
	now := func(d defect) bool { return c.wrong == d && c.rng.IntN(20) == 0 }
	before, isTxn := c.reached, c.role == systems.Transactor
	if poll {
		d.Polled = c.poll(now)
	}
	d.Type, d.Moved, c.moved = histories.OK, c.moved, nil
	switch {
	case len(send) == 0:
		return d
	case isTxn && c.rng.IntN(10) == 0:
		c.reached, d.Type, d.Err = before, histories.Fail, errors.New("aborted")
		if !now(uncommits) {
			return d
		}
	case c.rng.IntN(30) == 0:
		d.Type, d.Err = histories.Info, errors.New("no answer")
		if isTxn && c.rng.IntN(2) == 0 {
			c.reached = before
			return d
		}
		if !isTxn {
			send = send[:c.rng.IntN(len(send)+1)]
		}
	}
	if now(reorders) {
		send = slices.Clone(send)
		slices.Reverse(send)
	}
	for _, m := range send {
		m.Offset = c.put(m, now)
		if c.silent {
			m.Offset = histories.Version{}
		}
		if d.Type != histories.Info || c.rng.IntN(2) == 0 && !isTxn {
			d.Sent = append(d.Sent, m)
		}
	}
	return d
}

// put puts a message at the end of its log.
func (s *store) put(m systems.Message, now func(defect) bool) histories.Version {
	log := &s.logs[m.Log]
	if now(forgets) {
		*log = (*log)[:max(0, len(*log)-3)]
	}
	offset := int64(len(*log))
	if !now(drops) {
		*log = append(*log, m.Value)
	}
	if now(repeats) {
		*log = append(*log, m.Value)
	}
	return histories.At(offset)
}

func (c *consumer) poll(now func(defect) bool) (polled []systems.Message) {
	next := &c.next
	if c.role != systems.Reader {
		next = &c.reached
	}
	for log := range c.logs {
		if c.began && (c.deaf || c.stuck && c.first) || c.role != systems.Reader && c.owner[log] != c {
			continue
		}
		if now(skips) && next[log] < len(c.logs[log]) {
			next[log]++
		}
		if now(goesBack) {
			next[log] = max(0, next[log]-1)
		}
		for ; next[log] < len(c.logs[log]); next[log]++ {
			polled = append(polled, systems.Message{Log: log, Value: c.logs[log][next[log]], Offset: histories.At(int64(next[log]))})
		}
	}
	if len(polled) > 1 && now(swaps) && polled[0].Log == polled[1].Log {
		polled[0], polled[1] = polled[1], polled[0]
	}
	if len(polled) > 0 && now(garbles) {
		polled[0].Value = -1
	}
	return polled
}

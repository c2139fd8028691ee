package own

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// A leaderClaim is a node that takes itself for the leader.
type leaderClaim struct {
	node  string
	epoch int64 // -1 if the command printed none
}

// parseClaims reads what a command printed: names of nodes, each perhaps followed by its epoch.
func parseClaims(out string, nodes []string) (claims []leaderClaim, err error) {
	for line := range strings.Lines(out) {
		named := false // the word before is a node
		for _, word := range strings.Fields(line) {
			epoch, err := strconv.ParseInt(word, 10, 64)
			switch {
			case named && err == nil:
				claims[len(claims)-1].epoch = epoch
				named = false
			case slices.Contains(nodes, word):
				claims = append(claims, leaderClaim{node: word, epoch: -1})
				named = true
			default:
				return nil, fmt.Errorf("expected the name of a node, found %q", strings.TrimSpace(line))
			}
		}
	}
	if claims == nil {
		return nil, errors.New(`expected the name of a node, found ""`)
	}
	return claims, nil
}

// claimGrace is for how long the newest claimant may be missing before an older one counts again, if
// no fault is in force.
const claimGrace = time.Second

// printedClaims follows the claimants that a command prints.
type printedClaims struct {
	roles.Claimants
	terms roles.Terms

	mu        sync.Mutex
	leader    systems.Leader
	confirmed time.Time         // when the last question was asked that named the leader
	shared    histories.Version // an epoch in which two nodes have led, so that it tells nothing
}

// currentLeader returns the leader. It must be called with the lock held.
func (c *printedClaims) currentLeader() systems.Leader {
	if c.leader.Epoch == c.shared {
		return systems.Leader{Node: c.leader.Node}
	}
	return c.leader
}

// updateLeader takes the answer to a question that was asked at some time.
//
// A node that is not printed may follow, or may just not have answered. It counts as silent if it is asleep, since it may
// wake up with its old claim. So does the newest claimant, during a fault and for claimGrace.
func (c *printedClaims) updateLeader(claims []leaderClaim, asked time.Time, duringFault bool, asleep func(node string) bool) (systems.Leader, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if asked.Before(c.confirmed) { // a later question has overtaken it
		return c.currentLeader(), nil
	}
	isPrinted := map[string]bool{}
	for _, one := range slices.SortedStableFunc(slices.Values(claims), func(a, b leaderClaim) int { return cmp.Compare(b.epoch, a.epoch) }) {
		if !isPrinted[one.node] {
			c.Tell(one.node, systems.OwnRole{Known: true, Leads: true, Epoch: c.terms.Epoch(one.epoch)}, asked)
		}
		isPrinted[one.node] = true
	}
	for !isPrinted[c.Newest().Node] {
		if duringFault || asked.Sub(c.confirmed) < claimGrace {
			return systems.Leader{}, fmt.Errorf("only %s claims to lead, which %s has replaced", claims[0].node, c.Newest().Node)
		}
		c.Tell(c.Newest().Node, systems.OwnRole{Known: true}, asked)
	}
	for _, one := range c.All() {
		if !isPrinted[one.Node] {
			c.Tell(one.Node, systems.OwnRole{Known: !asleep(one.Node)}, asked)
		}
	}
	newest := c.Newest().Leader
	if newest.Node != c.leader.Node && newest.Epoch == c.leader.Epoch {
		c.shared = newest.Epoch
	}
	c.leader = newest
	c.confirmed = asked
	return c.currentLeader(), nil
}

// pauseTracker knows which nodes cannot answer, since they are paused or killed.
type pauseTracker struct {
	mu   sync.Mutex
	woke map[string]time.Time // zero while the node is paused
}

func (s *pauseTracker) set(node string, woke time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.woke == nil {
		s.woke = map[string]time.Time{}
	}
	s.woke[node] = woke
}

// wasPausedSince reports whether a node was paused at some time after a moment.
func (s *pauseTracker) wasPausedSince(node string, moment time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	woke, paused := s.woke[node]
	return paused && (woke.IsZero() || woke.After(moment))
}

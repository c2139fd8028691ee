package own

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// A claim is a node that takes itself for the leader.
type claim struct {
	node     string
	epoch    int64 // 0 if the command printed none
	numbered bool  // it printed one
}

// parseClaims reads what a command printed: names of nodes, each perhaps followed by its epoch.
func parseClaims(out string, nodes []string) (claims []claim, err error) {
	for line := range strings.Lines(out) {
		named := false // the word before is a node
		for _, word := range strings.Fields(line) {
			epoch, err := strconv.ParseInt(word, 10, 64)
			switch {
			case named && err == nil:
				claims[len(claims)-1].epoch = epoch
				claims[len(claims)-1].numbered = epoch >= 0
				named = false
			case slices.Contains(nodes, word):
				claims = append(claims, claim{node: word})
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

// claimants finds the newest of the nodes that claim one leadership. That is the one with the highest
// epoch, or else the one that began to claim last:
//
//	printed   leader
//	n1        n1
//	n1 n2     n2       n1 is cut off, and has not noticed
//	n1        none     n2 may only have answered late
//	n2        n2
//	n1 n2     n1       n1 had resigned, so this claim is new
type claimants struct {
	mu        sync.Mutex
	since     map[string]time.Time // when each began to claim
	leader    claim
	confirmed time.Time         // when the last question was asked that named the leader
	shared    histories.Version // an epoch in which two nodes have led, so that it tells nothing
}

// current returns the leader. It must be called with the lock held.
func (c *claimants) current() systems.Leader {
	if !c.leader.numbered || histories.At(c.leader.epoch) == c.shared {
		return systems.Leader{Node: c.leader.node}
	}
	return systems.Leader{Node: c.leader.node, Epoch: histories.At(c.leader.epoch)}
}

// leaderSince returns when the leader began to claim.
func (c *claimants) leaderSince() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.since[c.leader.node]
}

// newest takes the answer to a question that was asked at some time. A node that is asleep cannot
// answer, and may wake up with its old claim.
func (c *claimants) newest(claims []claim, asked time.Time, duringFault bool, asleep func(node string) bool) (systems.Leader, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if asked.Before(c.confirmed) { // a later question has overtaken it
		return c.current(), nil
	}
	if c.since == nil {
		c.since = map[string]time.Time{}
	}
	for _, one := range claims {
		if c.since[one.node].IsZero() {
			c.since[one.node] = asked
		}
	}
	byAge := func(a, b claim) int {
		return cmp.Or(cmp.Compare(a.epoch, b.epoch), c.since[a.node].Compare(c.since[b.node]))
	}
	best := slices.MaxFunc(claims, byAge)
	if best.node != c.leader.node && byAge(best, c.leader) < 0 && (duringFault || asked.Sub(c.confirmed) < claimGrace) {
		return systems.Leader{}, fmt.Errorf("only %s claims to lead, which %s has replaced", best.node, c.leader.node)
	}
	maps.DeleteFunc(c.since, func(node string, _ time.Time) bool {
		return !asleep(node) && !slices.ContainsFunc(claims, func(one claim) bool { return one.node == node })
	})
	if c.leader.numbered && best.node != c.leader.node && best.epoch == c.leader.epoch {
		c.shared = histories.At(best.epoch)
	}
	c.leader = best
	c.confirmed = asked
	return c.current(), nil
}

// sleepers knows which nodes cannot answer, since they are paused or killed.
type sleepers struct {
	mu   sync.Mutex
	woke map[string]time.Time // zero while the node is paused
}

func (s *sleepers) set(node string, woke time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.woke == nil {
		s.woke = map[string]time.Time{}
	}
	s.woke[node] = woke
}

// after returns a function that reports whether a node was paused at some time after a moment.
func (s *sleepers) after(moment time.Time) func(node string) bool {
	return func(node string) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		woke, paused := s.woke[node]
		return paused && (woke.IsZero() || woke.After(moment))
	}
}

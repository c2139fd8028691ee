package coordination

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/tree"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// bug is a way in which a store misbehaves.
type bug string

const (
	honest           bug = "honest"
	keepsEphemeral   bug = "all servers keep one node of an ended session"
	keepsLeader      bug = "all servers keep the leader's node"
	neverExpires     bug = "abandoned sessions never expire"
	skipsEnd         bug = "one server skips the end of a session"
	skipsCreate      bug = "one server skips a create"
	skipsDelete      bug = "one server skips a delete"
	dropsEphemeral   bug = "a live session loses a node"
	forgetsCreate    bug = "a create is acknowledged and not applied"
	appliesRefused   bug = "a refused create is applied"
	electsTwice      bug = "an election ignores the leader"
	repeatsEpoch     bug = "an election keeps the epoch"
	ignoresEpoch     bug = "epochs are not checked"
	forgetsWatches   bug = "watches are lost in a move"
	servesNewer      bug = "a server takes a session that has seen more"
	reusesZxid       bug = "a change reports an old zxid"
	corruptsData     bug = "one server has other data"
	stopsReplicating bug = "one server stays behind"
)

// folder is one state of a folder. It is never changed.
type folder struct {
	zxid   int64
	owners map[string]*session // nil for persistent nodes
}

// state is the folders after some change.
type state map[string]folder

// store is a model of ZooKeeper. It has one order of changes, servers that lag, answers and
// requests that get lost or are late, and sessions that expire at any time.
type store struct {
	mu      sync.Mutex
	rng     *rand.Rand
	bug     bug
	healed  bool
	expiry  time.Duration
	states  [][]state // of each server, by zxid
	applied []int64
	epoch   int64
	all     []*session
	late    []func()
}

func (*store) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{}
}

func newStore(seed uint64, b bug) *store {
	return &store{rng: rand.New(rand.NewPCG(seed, 0)), bug: b, states: [][]state{{{}}, {{}}, {{}}}, applied: make([]int64, 3)}
}

func (s *store) Nodes() []string                        { return []string{"a", "b", "c"} }
func (s *store) Create(context.Context, []string) error { return nil }
func (s *store) Expiry() time.Duration                  { return s.expiry }
func (s *store) Close() error                           { return nil }

func (s *store) sometimes(n int) bool { return !s.healed && s.rng.IntN(n) == 0 }
func (s *store) has(b bug) bool       { return s.bug == b && s.sometimes(4) }
func (s *store) zxid() int64          { return int64(len(s.states[0]) - 1) }
func (s *store) newest() state        { return s.states[0][s.zxid()] }

// commit applies edit to the named folders. The last server skips it if it has the bug skips.
func (s *store) commit(skips bug, folders []string, edit func(folder string, owners map[string]*session)) {
	zxid := s.zxid() + 1
	for server, states := range s.states {
		next := maps.Clone(states[zxid-1])
		for _, name := range folders {
			if server < 2 || !s.has(skips) {
				f := folder{zxid, map[string]*session{}}
				maps.Copy(f.owners, next[name].owners)
				edit(name, f.owners)
				next[name] = f
			}
		}
		s.states[server] = append(states, next)
	}
}

func (s *store) expire(x *session) {
	if x.over {
		return
	}
	x.over = true
	owned, keep := map[string][]string{}, s.has(keepsEphemeral)
	for _, name := range slices.Sorted(maps.Keys(s.newest())) {
		owners := s.newest()[name].owners
		for _, node := range slices.Sorted(maps.Keys(owners)) {
			switch {
			case owners[node] != x || (node == leader && s.bug == keepsLeader):
			case keep && node != leader:
				keep = false
			default:
				owned[name] = append(owned[name], node)
			}
		}
	}
	s.commit(skipsEnd, slices.Sorted(maps.Keys(owned)), func(folder string, owners map[string]*session) {
		maps.DeleteFunc(owners, func(node string, _ *session) bool { return slices.Contains(owned[folder], node) })
	})
}

// step lets something happen that no client asked for just now.
func (s *store) step() {
	if len(s.late) > 0 && s.sometimes(10) {
		do := s.late[0]
		s.late = s.late[1:]
		do()
	}
	if x := s.all[max(0, len(s.all)-1-s.rng.IntN(8))]; x.role == tree.Member && s.sometimes(50) {
		s.expire(x)
	} else if x.role == tree.Member && s.sometimes(200) { // a deposed leader says so too early
		x.doomed = true
	}
	server := s.rng.IntN(3)
	if s.sometimes(3) {
		s.catchUp(server, s.applied[server]+s.rng.Int64N(s.zxid()-s.applied[server]+1))
	}
}

func (s *store) catchUp(server int, zxid int64) {
	s.applied[server] = max(s.applied[server], zxid)
}

// heal ends all faults, and does what is late.
func (s *store) heal() {
	s.healed = true
	for _, do := range s.late {
		do()
	}
}

type session struct {
	*store
	id           string
	role         tree.Role
	server       int
	over, doomed bool
	seen         int64
	watches      map[string]int64 // the zxid of the folder when each was set; -1 if it is lost
}

func (s *store) Open(server string, role tree.Role) (tree.Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := &session{store: s, id: fmt.Sprint("s", len(s.all)), role: role, server: slices.Index(s.Nodes(), server), watches: map[string]int64{}}
	s.all = append(s.all, x)
	return x, nil
}

func (x *session) Server() string        { return x.Nodes()[x.server] }
func (x *session) Uptime() time.Duration { return 0 }

func (x *session) Await(context.Context) (string, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.id, x.doomed || (x.over && x.sometimes(2))
}

var errNoAnswer = errors.New("no answer")

func (x *session) Change(_ context.Context, c tree.Change) (zxid, epoch int64, err error) {
	x.step()
	if x.sometimes(20) {
		x.late = append(x.late, func() { _ = x.apply(c) })
		return 0, 0, errNoAnswer
	}
	if err := x.apply(c); err != nil {
		return 0, 0, err
	}
	switch {
	case x.sometimes(20):
		return 0, 0, errNoAnswer
	case !c.Delete && !c.Elect && x.has(appliesRefused):
		return 0, 0, tree.ErrRefused
	case x.has(reusesZxid):
		return x.zxid() - 1, x.epoch, nil
	}
	x.seen = x.zxid()
	x.catchUp(x.server, x.seen)
	return x.seen, x.epoch, nil
}

func (x *session) apply(c tree.Change) error {
	_, exists := x.newest()[c.Folder].owners[c.Name]
	switch {
	case x.over:
		return errNoAnswer
	case c.Epoch > 0 && c.Epoch != x.epoch && x.bug != ignoresEpoch:
		return errors.Join(tree.ErrRefused, tree.ErrFenced)
	case exists != c.Delete && !(c.Elect && x.bug == electsTwice):
		return tree.ErrRefused
	case c.Delete:
		x.commit(skipsDelete, []string{c.Folder}, func(_ string, owners map[string]*session) { delete(owners, c.Name) })
		return nil
	case c.Elect && (x.epoch == 0 || x.bug != repeatsEpoch):
		x.epoch++
	}
	forget, drop := !c.Ephemeral && x.has(forgetsCreate), x.has(dropsEphemeral)
	x.commit(skipsCreate, []string{c.Folder}, func(_ string, owners map[string]*session) {
		maps.DeleteFunc(owners, func(_ string, owner *session) bool { return drop && owner == x })
		if c.Ephemeral {
			owners[c.Name] = x
		} else if !forget {
			owners[c.Name] = nil
		}
	})
	return nil
}

func (x *session) list(name string) tree.Listing {
	if x.healed && (x.bug != stopsReplicating || x.server < 2) {
		x.catchUp(x.server, x.zxid())
	}
	f := x.states[x.server][x.applied[x.server]][name]
	x.seen = max(x.seen, x.applied[x.server])
	return tree.Listing{Zxid: f.zxid, Children: slices.Collect(maps.Keys(f.owners))}
}

func (x *session) Read(_ context.Context, name string) (tree.Listing, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.step()
	if x.sometimes(20) {
		return tree.Listing{}, errNoAnswer
	}
	l := x.list(name)
	set, watched := x.watches[name]
	l.Watched, l.Notified = watched, set >= 0 && set != l.Zxid
	x.watches[name] = l.Zxid
	return l, nil
}

func (x *session) Inspect(_ context.Context, name string) (tree.Listing, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	l := x.list(name)
	l.Stats = map[string]string{".": fmt.Sprint(x.bug == corruptsData && x.server == 2)}
	return l, nil
}

func (x *session) Move() {
	x.server = (x.server + 1) % 3
	if x.bug != servesNewer {
		x.catchUp(x.server, x.seen)
	}
	for name := range x.watches {
		if x.bug == forgetsWatches {
			x.watches[name] = -1
		}
	}
}

func (x *session) End(orderly bool) {
	switch {
	case !orderly && x.bug == neverExpires:
	case orderly || x.healed:
		x.expire(x)
	default:
		x.late = append(x.late, func() { x.expire(x) })
	}
}

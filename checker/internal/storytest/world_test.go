package storytest

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A world is a replicated store whose true story is known. Each of its shards has a leader, which is
// deposed again and again. Times are milliseconds, and an operation takes one.
type world struct {
	scriptedCluster
	worldRules
	failovers []*trueFailover
	// roles has the true role of the node of each read and write, by when it returned.
	roles map[worldMoment]trueRole
}

// worldRules say what the nodes of a world do, and what its history records.
type worldRules struct {
	// keyed is set if each key is a shard with leaders of its own.
	keyed bool
	// Clients read at every step, and write at every fifth.
	step   int64
	rounds int
	// faults names the faults that may depose a leader. The empty name stands for a planned handover.
	faults []string
	// fences is the percentage of old leaders that surely stop in time, and losesWrites is set if others may take writes.
	fences      int
	losesWrites bool

	followersAnswer, followersLag, followersForward bool
	recordsResignations, recordsEpochs              bool
	// noticeWithin is how late a new leader may be noticed.
	noticeWithin int64
}

type worldMoment struct {
	node string
	at   int64
}

type trueRole struct {
	name string // leader, follower or deposed
	of   *trueFailover
	// rolledBack is set if the value was.
	rolledBack bool
}

// trueFailover is what really happened in a change of leader.
type trueFailover struct {
	key, old, next, fault string
	// The fault begins, the successor is elected, the old leader gives up its role, and the fault ends.
	began, elected, stopped, healed int64
	// The old leader begins to answer as a follower, and gets the writes of its successor.
	follows, caughtUp int64
	// takesWrites is how the old leader answers writes while it is cut off.
	takesWrites histories.Type

	firstWrite, lastAnswer int64
	staleReads, lostAcks   int
}

const (
	worldRound = 4000
	worldNodes = 3
)

// newWorld returns a world in which only deposed leaders lag.
func newWorld(t *testing.T, seed uint64) (*world, *histories.History) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 3))
	w := playWorld(random, worldRules{
		keyed: random.IntN(2) == 0, followersAnswer: random.IntN(2) == 0, recordsResignations: random.IntN(2) == 0, recordsEpochs: random.IntN(2) == 0,
		step: 20, rounds: 3, faults: []string{"isolate", "isolate", "kill"}, losesWrites: true, noticeWithin: 400,
	})
	return w, w.sorted(t)
}

func playWorld(random *rand.Rand, rules worldRules) *world {
	w := &world{worldRules: rules, roles: map[worldMoment]trueRole{}}
	w.Rand = random
	w.playShard("x", 0)
	if w.keyed {
		w.playShard("y", 1)
	}
	return w
}

// sorted returns the history of the events, in the order of their times.
func (s *scriptedCluster) sorted(t *testing.T) *histories.History {
	t.Helper()
	slices.SortStableFunc(s.events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := histories.FromEvents(s.events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// note records an event about the leaders of a shard.
func (w *world) note(at int64, key string, e histories.Event) {
	if w.keyed {
		e.Key = histories.String(key)
	}
	w.add(at, e)
}

func (w *world) leads(at int64, key string, node, epoch int, earliest int64) {
	version := histories.Version{}
	if w.recordsEpochs {
		version = histories.At(int64(epoch))
	}
	w.note(at, key, histories.Leads(w.name(node), version, earliest*1e6))
}

// operate records an operation on a key, and the true role of its node.
func (w *world) operate(f, key string, node int, at int64, end histories.Type, value int64, role trueRole) {
	w.do(f, node, at, at+1, end, value)
	w.events[len(w.events)-2].Key = histories.String(key)
	w.events[len(w.events)-1].Key = histories.String(key)
	w.roles[worldMoment{w.name(node), at + 1}] = role
}

// playShard plays some failovers on the nth group of nodes. The faults of the shards overlap, and a
// leader is often elected again.
func (w *world) playShard(key string, n int) {
	base := n * worldNodes
	leader := base
	w.leads(0, key, leader, 1, 0)
	for number := range w.rounds {
		next := base + (leader-base+1+w.IntN(2))%worldNodes
		r := worldPlay{world: w, old: leader, next: next, third: 3*base + 3 - leader - next}
		r.play(key, number)
		leader = next
	}
}

// worldPlay is one round, in which a leader is deposed. The third node is a bystander.
type worldPlay struct {
	*world
	old, next, third int
	f                *trueFailover
	// These are the newest value that lasts, the one before it, and the old leader's value.
	committed, previous, atOld int64
}

func (p *worldPlay) play(key string, round int) {
	start := int64(round * worldRound)
	p.drawFailover(key, start)
	p.recordFailover(round)
	writesFrom := p.f.elected + p.someSteps(200)
	for at := start; at < start+worldRound; at += p.step {
		if at%(5*p.step) == 0 {
			p.write(at, at > writesFrom)
		}
		p.readAtOld(at + 2)
		p.readAtOthers(at + 4)
	}
}

// someSteps returns a random multiple of the step below a limit.
func (w *world) someSteps(limit int64) int64 { return w.step * w.Int64N(limit/w.step) }

func (p *worldPlay) drawFailover(key string, start int64) {
	f := &trueFailover{key: key, old: p.name(p.old), next: p.name(p.next), fault: p.faults[p.IntN(len(p.faults))], takesWrites: histories.Fail}
	f.began = start + 1010 + p.someSteps(400)
	f.elected = f.began + 600 + p.someSteps(400)
	f.healed = f.elected + 1000
	f.stopped = min(f.healed, f.elected-300+p.someSteps(1600))
	if p.IntN(100) < p.fences {
		f.stopped = f.elected - 300
	}
	if p.losesWrites && f.fault == "isolate" {
		f.takesWrites = []histories.Type{histories.Fail, histories.OK, histories.Info}[p.IntN(3)]
	}
	f.follows = f.healed + 200
	switch {
	case f.fault == "kill":
		f.stopped = f.began
	case f.fault == "pause":
		f.stopped = f.healed + 5 + p.someSteps(200)
	case p.followersLag && p.IntN(2) == 0:
		f.follows = f.stopped
	}
	if p.followersLag {
		f.caughtUp = f.healed + p.someSteps(600)
	}
	p.f = f
	p.failovers = append(p.failovers, f)
}

func (p *worldPlay) recordFailover(round int) {
	f := p.f
	if f.fault != "" {
		p.fault(f.fault, p.old, f.began, f.healed)
	}
	if p.IntN(2) == 0 {
		p.fault("slow", p.third, f.began-300+p.Int64N(900), f.healed)
	}
	p.leads(f.elected+p.Int64N(p.noticeWithin), f.key, p.next, round+2, f.elected-p.Int64N(p.noticeWithin))
	switch {
	case p.recordsResignations && f.fault == "kill": // only the restarted node can say that it follows
		p.note(f.healed+1, f.key, histories.Resigns(f.old, (f.stopped-1)*1e6))
	case p.recordsResignations:
		p.note(f.stopped+1, f.key, histories.Resigns(f.old, (f.stopped-1)*1e6))
	case p.recordsEpochs && f.stopped > f.elected+500:
		p.leads(f.elected+450, f.key, p.old, round+1, f.elected+450)
	}
}

func (p *worldPlay) write(at int64, isUnderNext bool) {
	f := p.f
	switch {
	case at < f.began:
		p.commit(p.old, at, p.next, p.third)
		p.atOld = p.committed
	case isUnderNext:
		p.commit(p.next, at, p.third)
		f.firstWrite = cmp.Or(f.firstWrite, at+1)
	case at < f.stopped && f.takesWrites != histories.Fail:
		p.value++
		p.atOld = p.value
		if f.takesWrites == histories.OK {
			f.lostAcks++
		}
		p.operate("write", f.key, p.old, at, f.takesWrites, p.value, trueRole{name: "leader", of: f, rolledBack: true})
	}
}

// commit writes a value that lasts, at the leader or through one of some followers.
func (p *worldPlay) commit(node int, at int64, followers ...int) {
	if p.followersForward && p.IntN(2) == 0 {
		node = followers[p.IntN(len(followers))]
	}
	p.value++
	p.previous = cmp.Or(p.committed, p.value)
	p.committed = p.value
	p.operate("write", p.f.key, node, at, histories.OK, p.value, trueRole{name: "leader"})
}

func (p *worldPlay) readAtOld(at int64) {
	switch f := p.f; {
	case at < f.stopped:
		p.readAtOldAsLeader(at)
	case at < f.follows || !p.followersAnswer:
		p.operate("read", f.key, p.old, at, histories.Fail, 0, trueRole{})
	case at < f.caughtUp:
		p.operate("read", f.key, p.old, at, histories.OK, p.atOld, trueRole{name: "follower"})
	default:
		p.operate("read", f.key, p.old, at, histories.OK, p.committed, trueRole{name: "follower"})
	}
}

func (p *worldPlay) readAtOldAsLeader(at int64) {
	f := p.f
	role := trueRole{name: "leader", of: f, rolledBack: at > f.began && f.takesWrites != histories.Fail}
	if at > f.elected {
		role.name = "deposed"
	}
	p.operate("read", f.key, p.old, at, histories.OK, p.atOld, role)
	answer := &p.events[len(p.events)-1]
	if f.fault == "pause" && at > f.began && at < f.healed {
		answer.Time = (f.healed + 1) * 1e6
		if p.IntN(8) > 0 { // most clients give up
			answer.Time = (at + 5) * 1e6
			answer.Type = histories.Fail
			return
		}
	}
	if f.firstWrite != 0 {
		f.staleReads++
	}
	f.lastAnswer = answer.Time / 1e6
}

func (p *worldPlay) readAtOthers(at int64) {
	f := p.f
	if at > f.elected {
		p.operate("read", f.key, p.next, at, histories.OK, p.committed, trueRole{name: "leader"})
	} else if p.followersAnswer {
		p.operate("read", f.key, p.next, at, histories.OK, p.committed, trueRole{name: "follower"})
	}
	switch {
	case !p.followersLag || at%(5*p.step) > p.step:
	case p.followersAnswer:
		p.operate("read", f.key, p.third, at, histories.OK, p.previous, trueRole{name: "follower"})
	default:
		p.operate("read", f.key, p.third, at, histories.Fail, 0, trueRole{})
	}
}

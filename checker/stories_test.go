package checker

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// A world is a replicated store whose true story is known. Each of its shards has a leader, which is
// deposed again and again. Times are milliseconds, and an operation takes one.
type world struct {
	scriptedCluster
	// keyed is set if each key is a shard with leaders of its own.
	keyed bool
	// These say what the nodes do, and what the history records.
	followersAnswer, recordsResignations, recordsEpochs bool
	failovers                                           []*trueFailover
	// roles has the true role of the node of each read and write, by when it returned.
	roles map[worldMoment]trueRole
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
	// The fault begins, the successor is elected, the old leader stops answering, and the fault ends.
	began, elected, stopped, healed int64
	// takesWrites is how the old leader answers writes while it is cut off.
	takesWrites histories.Type

	firstWrite, lastAnswer int64
	staleReads, lostAcks   int
}

const (
	worldStep  = 20
	worldRound = 4000
	worldNodes = 3
)

func newWorld(t *testing.T, seed uint64) (*world, *histories.History) {
	t.Helper()
	w := &world{roles: map[worldMoment]trueRole{}}
	w.Rand = rand.New(rand.NewPCG(seed, 3))
	w.keyed = w.IntN(2) == 0
	w.followersAnswer = w.IntN(2) == 0
	w.recordsResignations = w.IntN(2) == 0
	w.recordsEpochs = w.IntN(2) == 0
	w.playShard("x", 0)
	if w.keyed {
		w.playShard("y", 1)
	}
	return w, w.sorted(t)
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
	for round := range 3 {
		next := base + (leader-base+1+w.IntN(2))%worldNodes
		w.playRound(key, leader, next, 3*base+3-leader-next, round)
		leader = next
	}
}

// playRound deposes a leader. The third node is a bystander.
func (w *world) playRound(key string, old, next, third, round int) {
	start := int64(round * worldRound)
	f := &trueFailover{key: key, old: w.name(old), next: w.name(next), fault: []string{"isolate", "isolate", "kill"}[w.IntN(3)]}
	f.began = start + 1010 + worldStep*w.Int64N(20)
	f.elected = f.began + 600 + worldStep*w.Int64N(20)
	f.healed = f.elected + 1000
	f.stopped = min(f.healed, f.elected-300+worldStep*w.Int64N(80))
	f.takesWrites = []histories.Type{histories.Fail, histories.OK, histories.Info}[w.IntN(3)]
	if f.fault == "kill" {
		f.stopped = f.began
	}
	w.failovers = append(w.failovers, f)
	w.fault(f.fault, old, f.began, f.healed)
	if w.IntN(2) == 0 {
		w.fault("slow", third, f.began-300+w.Int64N(900), f.healed)
	}
	w.leads(f.elected+w.Int64N(400), key, next, round+2, f.elected-w.Int64N(400))
	if w.recordsResignations && f.fault != "kill" {
		w.note(f.stopped+1, key, histories.Resigns(f.old, (f.stopped-worldStep)*1e6))
	} else if w.recordsEpochs && f.stopped > f.elected+500 {
		w.leads(f.elected+450, key, old, round+1, f.elected+450)
	}
	firstWrite := f.elected + worldStep*w.Int64N(10)
	var committed, atOld int64
	for at := start; at < start+worldRound; at += worldStep {
		acting := f.began < at && at < f.stopped
		if writes := at%(5*worldStep) == 0; writes && at < f.began {
			w.value++
			committed = w.value
			atOld = w.value
			w.operate("write", key, old, at, histories.OK, w.value, trueRole{name: "leader"})
		} else if writes && at > firstWrite {
			w.value++
			committed = w.value
			f.firstWrite = cmp.Or(f.firstWrite, at+1)
			w.operate("write", key, next, at, histories.OK, w.value, trueRole{name: "leader"})
		} else if writes && acting && f.takesWrites != histories.Fail {
			w.value++
			atOld = w.value
			if f.takesWrites == histories.OK {
				f.lostAcks++
			}
			w.operate("write", key, old, at, f.takesWrites, w.value, trueRole{name: "leader", of: f, rolledBack: true})
		}
		switch {
		case at < f.stopped:
			role := trueRole{name: "leader", of: f, rolledBack: acting && f.takesWrites != histories.Fail}
			if at > f.elected {
				role.name = "deposed"
			}
			if f.firstWrite != 0 {
				f.staleReads++
			}
			f.lastAnswer = at + 3
			w.operate("read", key, old, at+2, histories.OK, atOld, role)
		case at > f.healed+200 && w.followersAnswer:
			w.operate("read", key, old, at+2, histories.OK, committed, trueRole{name: "follower"})
		default:
			w.operate("read", key, old, at+2, histories.Fail, 0, trueRole{})
		}
		if at > f.elected {
			w.operate("read", key, next, at+4, histories.OK, committed, trueRole{name: "leader"})
		} else if w.followersAnswer {
			w.operate("read", key, next, at+4, histories.OK, committed, trueRole{name: "follower"})
		}
	}
}

// untrue returns what is wrong about an episode, or "".
func (w *world) untrue(e Episode) string {
	first := w.roles[worldMoment{e.Node, int64(*e.FromMS)}]
	last := w.roles[worldMoment{e.Node, int64(*e.ToMS)}]
	f := first.of
	switch {
	case e.Kind == EpisodeDeposedLeader && (first.name != "deposed" || last != (trueRole{"deposed", f, last.rolledBack})):
		return "it was no deposed leader for all that time"
	case e.Kind == EpisodeRolledBack && (!first.rolledBack || !last.rolledBack || last.of != f):
		return "it did not show writes that were rolled back for all that time"
	case e.Kind == EpisodeLag:
		return "no node ever lacks a write that lasts, unless it is deposed"
	case e.Kind == EpisodeContradiction:
		return "" // a node that drops its writes does go back
	case e.Successor.Node != f.next || (w.keyed && e.Key != f.key) || (!w.keyed && e.Key != ""):
		return "it names another successor or key"
	case *e.Successor.EarliestMS > float64(f.elected) || *e.Successor.FromMS < float64(f.elected):
		return fmt.Sprint("the election was at ", f.elected)
	case !slices.ContainsFunc(e.Faults(), func(c Fault) bool { return c.Name == f.fault && *c.FromMS == float64(f.began) }):
		return "the cause is not among its faults"
	case slices.ContainsFunc(e.Faults(), func(c Fault) bool { return c.Targets[0] != f.old }):
		return "it blames a fault on a bystander"
	}
	return ""
}

func TestEveryStoryIsTrue(t *testing.T) {
	told := map[EpisodeKind]int{}
	for seed := range uint64(scale.Count(t, 600)) {
		w, h := newWorld(t, seed)
		v, err := Check(h, Options{Promise: None})
		if err != nil || v.Warns(CodeInternalError) {
			t.Fatalf("seed %d: %v, %q", seed, err, v.Warnings)
		}
		for _, e := range v.Episodes {
			told[e.Kind]++
			if why := w.untrue(e); why != "" {
				t.Fatalf("seed %d: %s, but it says: %s", seed, why, e.Text)
			}
		}
		lost := 0
		for _, f := range w.failovers {
			lost += f.lostAcks
			names := func(e Episode) bool {
				return e.DeposedLeader && e.Node == f.old && *e.ToMS == float64(f.lastAnswer)
			}
			if f.staleReads > 0 && !slices.ContainsFunc(v.Episodes, names) {
				t.Fatalf("seed %d: no episode tells of %+v", seed, *f)
			}
			w.checkOverlap(t, seed, f, v.Failovers)
		}
		checkLossesAtMost(t, seed, v, lost)
		checkProof(t, seed, v.Incident)
	}
	if least := scale.Floor(t, 300); told[EpisodeDeposedLeader] < least || told[EpisodeRolledBack] < least {
		t.Errorf("too few episodes of some kind: %v", told)
	}
}

func (w *world) checkOverlap(t *testing.T, seed uint64, f *trueFailover, all []Failover) {
	t.Helper()
	i := slices.IndexFunc(all, func(got Failover) bool {
		return got.Old == f.old && got.FirstWriteMS != nil && *got.FirstWriteMS == float64(f.firstWrite)
	})
	if i < 0 || all[i].OverlapMS == nil || *all[i].OverlapMS != float64(f.lastAnswer-f.firstWrite) || all[i].New != f.next {
		t.Fatalf("seed %d: no failover agrees with %+v", seed, *f)
	}
}

// checkLossesAtMost checks that no more writes are called lost than are.
func checkLossesAtMost(t *testing.T, seed uint64, v *Verdict, lost int) {
	t.Helper()
	said := v.ProvenLosses()
	for _, n := range v.Notes {
		if n.Code == CodeMaybeLost {
			fmt.Sscan(n.Text, &said)
		}
	}
	blames := slices.ContainsFunc(v.Episodes, func(e Episode) bool { return e.Kind == EpisodeRolledBack })
	if said > lost || (said == 0 && lost > 0 && blames && len(v.Episodes) == 1) {
		t.Fatalf("seed %d: %d writes are lost, and it says %d: %q", seed, lost, said, v.Warnings)
	}
}

// checkProof checks that the proof of an incident is made of its own reads.
func checkProof(t *testing.T, seed uint64, incident *Incident) {
	t.Helper()
	if incident == nil {
		return
	}
	isOwn := func(w Witness) bool {
		return w.Node == incident.Node && (w.ReturnMS == nil || (*w.ReturnMS >= *incident.FromMS && *w.ReturnMS <= *incident.ToMS))
	}
	if incident.Proof == nil || !slices.ContainsFunc(incident.Proof.Witness, isOwn) || (incident.Key != "" && incident.Proof.Key != incident.Key) {
		t.Fatalf("seed %d: %s is proven by %+v", seed, incident.Text, incident.Proof)
	}
}

func TestStoriesOfTheSamples(t *testing.T) {
	const begun = "1 leads a; 2 write a x; "
	for _, test := range []struct{ name, steps, want string }{
		{
			"a heal without a name", "1 leads a; 2 start-isolate b; 2.2 heal b; 2.5 write a w; 20 write a x; 21 read b w",
			"At 21.0 s b was behind: 1 stale read, 1.0 s old.",
		},
		{
			"a partition that must have healed", "1 leads a; 2 start-isolate b; 9 write a w; 20 write a x; 21 read b w",
			"At 21.0 s b was behind: 1 stale read, 1.0 s old.",
		},
		{
			"a host beside its address", "1 leads n1; 2 write n1:80 x; 4 start-isolate n1; 6 leads n2; 7 write http://n2:80 y; 8 read n1:80 x",
			"n1:80 was cut off at 4.0 s. http://n2:80 took over at 6.0 s. At 8.0 s n1:80 still answered: 1 stale read, 1.0 s old.",
		},
		{
			"an old leader that has heard of its successor", begun + "4 start-isolate a; 6 leads b; 7 write b y; 8 write b z; 9 stop-isolate a; 9.1 read a y",
			"a was cut off at 4.0 s. At 9.1 s a was behind: 1 stale read, 1.1 s old.",
		},
		{
			"the successor of a killed leader that lacks its last write", begun + "3 write a y; 4 start-kill a; 6 leads b; 7 read b x; 8 write b z",
			"a was killed at 4.0 s. b took over at 6.0 s. At 3.0 s a showed writes that appear to have been rolled back: the other nodes never returned them. That left 1 stale read at b.",
		},
		{
			"a successor that only applies its log", begun + "3 write a y; 4 start-kill a; 6 leads b; 6.01 read b x; 6.02 write b z",
			"a was killed at 4.0 s. At 6.0 s b was behind: 1 stale read, 3.0 s old. It had just been elected.",
		},
	} {
		v, err := Check(storyOf(t, test.steps), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Incident == nil || v.Incident.Text != test.want {
			t.Errorf("%s: got %+v", test.name, v.Incident)
		}
	}
}

// The successor shows its own write to one key, and then the value of another from before the rollback.
func TestAForkAtTheSuccessorIsBlamedOnTheRollback(t *testing.T) {
	w := &world{keyed: true, roles: map[worldMoment]trueRole{}}
	w.leads(0, "x", 0, 1, 0)
	w.leads(0, "y", 0, 1, 0)
	w.operate("write", "x", 0, 1000, histories.OK, 1, trueRole{})
	w.fault("isolate", 0, 2000, 8000)
	w.operate("write", "x", 0, 3000, histories.OK, 2, trueRole{})
	w.leads(4000, "x", 1, 2, 4000)
	w.leads(4000, "y", 1, 2, 4000)
	w.operate("write", "y", 1, 5000, histories.OK, 3, trueRole{})
	w.operate("read", "y", 1, 6000, histories.OK, 3, trueRole{})
	w.operate("read", "x", 1, 7000, histories.OK, 1, trueRole{})
	v, err := Check(w.sorted(t), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if e := v.Incident; v.Verdict != ClassDivergent || e.Node != "n0" || e.Kind != EpisodeRolledBack || e.Proof.Kind != KindFork {
		t.Errorf("%s, and the incident is %+v", v.Verdict, e)
	}
}

func TestADeposedLeaderComesBeforeAContradictionThatIsAllowed(t *testing.T) {
	v := &Verdict{
		Episodes: []Episode{{Path: "role", Kind: EpisodeContradiction}, {Path: "fetch", Kind: EpisodeDeposedLeader, DeposedLeader: true}},
		Paths:    map[string]*Verdict{"role": {Promise: None, Kept: Holds}, "fetch": {Promise: OrderedLag, Kept: Holds}},
	}
	if first := v.IncidentBy(nil); first.Path != "fetch" {
		t.Errorf("the incident of a pass is %+v", first)
	}
	v.Paths["role"] = &Verdict{Promise: OrderedLag, Kept: Violated}
	if first := v.IncidentBy(nil); first.Path != "role" {
		t.Errorf("the incident of a failure is %+v", first)
	}
}

func TestAnAnswerThatWaitedIsNotOnlySlightlyOld(t *testing.T) {
	s := &scriptedCluster{}
	s.add(0, histories.Leads("n0", histories.Version{}, histories.UnknownTime))
	s.write(0, 100)
	s.fault("pause", 0, 1000, 5000)
	s.add(2000, histories.Leads("n1", histories.Version{}, histories.UnknownTime))
	s.write(1, 2100)
	s.do("read", 0, 2102, 5001, histories.OK, 1)
	v, err := Check(s.sorted(t), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if want := "2 ms old. Reads had to wait, so an answer came 2.9 s after the write that it missed."; !strings.HasSuffix(v.Incident.Text, want) {
		t.Error(v.Incident.Text)
	}
}

func TestNodesThatNoOperationNamesGiveAWarning(t *testing.T) {
	for target, warns := range map[string]bool{"10.0.0.2": true, "b": false} {
		v, err := Check(storyOf(t, "1 write a x; 2 start-isolate "+target+"; 3 write a y; 4 read b x"), Options{})
		if err != nil || v.Warns(CodeUnknownNodes) != warns {
			t.Errorf("%s: %v, %q", target, err, v.Warnings)
		}
	}
}

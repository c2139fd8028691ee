package watch

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// A simulated cluster: a log of changes, and brokers that apply it in order, as late as they like.
// They pause, restart, and go on where they were.
type cluster struct {
	rng     *rand.Rand
	log     []change
	brokers []*simulated
	nextID  byte
	topics  [2]ID // as of the end of the log
	epochs  [2][3]int32
	now     time.Duration
}

// change makes a topic, deletes one, or elects a leader.
type change struct {
	topic, partition int
	id               ID // zero where the topic is deleted
	to               Partition
}

type simulated struct {
	applied int
	topics  [2]Topic
	down    int // rounds that it stays silent
	// pushed is what a late push or a contradiction had it believe, for some rounds.
	pushed map[[2]int]Partition
}

func newCluster(seed uint64) *cluster {
	c := &cluster{rng: rand.New(rand.NewPCG(seed, 1))}
	for range 3 + c.rng.IntN(3) {
		c.brokers = append(c.brokers, &simulated{})
	}
	for topic := range c.topics {
		c.create(topic)
	}
	for _, b := range c.brokers {
		b.apply(c.log)
	}
	return c
}

// apply goes on to the end of a log.
func (b *simulated) apply(log []change) {
	for _, x := range log[b.applied:] {
		t := &b.topics[x.topic]
		if t.ID != x.id {
			*t = Topic{ID: x.id, Name: fmt.Sprint("t", x.topic)}
		}
		if x.id != (ID{}) {
			for len(t.Partitions) <= x.partition {
				t.Partitions = append(t.Partitions, Partition{None, None})
			}
			t.Partitions[x.partition] = x.to
		}
	}
	b.applied = len(log)
}

func (c *cluster) create(topic int) {
	c.nextID++
	c.topics[topic] = ID{c.nextID}
	for p := range c.epochs[topic] {
		c.epochs[topic][p] = 0
		c.log = append(c.log, change{topic, p, c.topics[topic], Partition{c.anybody(), 0}})
	}
}

func (c *cluster) anybody() int32 { return int32(c.rng.IntN(len(c.brokers))) }

// step lets something happen between two rounds.
func (c *cluster) step(remake bool) {
	for range c.rng.IntN(3) {
		topic, p := c.rng.IntN(2), c.rng.IntN(3)
		if remake && c.rng.IntN(20) == 0 {
			c.log = append(c.log, change{topic: topic})
			c.create(topic)
			continue
		}
		c.epochs[topic][p]++
		to := Partition{c.anybody() - int32(c.rng.IntN(2)), c.epochs[topic][p]} // sometimes nobody
		c.log = append(c.log, change{topic, p, c.topics[topic], to})
	}
	for _, b := range c.brokers {
		switch c.rng.IntN(12) {
		case 0:
			b.down = c.rng.IntN(8)
		case 1, 2, 3: // late
		case 4:
			b.apply(c.log[:b.applied+c.rng.IntN(len(c.log)-b.applied+1)])
		default:
			b.apply(c.log)
		}
	}
}

// answers are what the brokers say now.
func (c *cluster) answers(version int16, kraft bool) (all []Answer) {
	for i, b := range c.brokers {
		a := Answer{Broker: int32(i), Version: version, Offset: None}
		if b.down > 0 {
			b.down--
			a.Silence = "down"
			all = append(all, a)
			continue
		}
		if kraft {
			a.Offset = int64(b.applied)
		}
		for n, t := range b.topics {
			t.Partitions = slices.Clone(t.Partitions)
			for p := range t.Partitions {
				if pushed, is := b.pushed[[2]int{n, p}]; is {
					t.Partitions[p] = pushed
				}
			}
			if version < 10 {
				t.ID = ID{}
			}
			if t.Partitions != nil {
				a.Topics = append(a.Topics, t)
			}
		}
		all = append(all, a)
	}
	return all
}

func (c *cluster) round(j *Judge, answers []Answer) *State {
	return c.roundAbout(nil, j, answers)
}

func (c *cluster) roundAbout(part Part, j *Judge, answers []Answer) *State {
	c.now += time.Second
	return j.RoundAbout(part, c.now, c.now+time.Second/2, answers)
}

// anyPart is a random part of the topics, and what brokers answer about it.
func (c *cluster) anyPart(answers []Answer) (Part, []Answer) {
	n := c.rng.IntN(4)
	if n >= len(c.topics) {
		return nil, answers
	}
	part := Part{fmt.Sprint("t", n): true}
	for i := range answers {
		answers[i].Topics = slices.DeleteFunc(answers[i].Topics, func(t Topic) bool { return !part[t.Name] })
	}
	return part, answers
}

// oldAnswers finds in all that was said which answers of the last round are old, by the definition:
// an earlier round had heard of a later epoch.
func oldAnswers(said [][]Answer) map[spot]bool {
	last := said[len(said)-1]
	old, heard := map[spot]bool{}, 0
	for _, a := range last {
		if a.Silence == "" {
			heard++
		}
		for _, t := range a.Topics {
			for p, now := range t.Partitions {
				for _, round := range said[:len(said)-1] {
					for _, before := range round {
						for _, u := range before.Topics {
							if now.Epoch >= 0 && u.ID == t.ID && p < len(u.Partitions) && u.Partitions[p].Epoch > now.Epoch {
								old[spot{a.Broker, Behind, key{id: t.ID}, int32(p)}] = true
							}
						}
					}
				}
			}
		}
	}
	if heard < 2 {
		return nil
	}
	return old
}

const seeds = 100

func TestBrokersThatApplyOneLogAreOnlyEverBehind(t *testing.T) {
	behind := 0
	for seed := range uint64(seeds) {
		c, j := newCluster(seed), &Judge{}
		var said [][]Answer
		for round := range 60 {
			c.step(true)
			answers, part := c.answers(12, seed%2 == 0), Part(nil)
			if seed%4 > 1 {
				part, answers = c.anyPart(answers)
			}
			said = append(said, answers)
			s := c.roundAbout(part, j, answers)
			old := oldAnswers(said)
			for x, w := range j.wrong {
				if w.silent || w.last < round+1 && !part.has(w.topic) {
					continue // it was right to note it then
				}
				switch x.kind {
				case BehindInLog, GhostTopic, MissingTopic: // a broker that is behind has old topics, too
				case Behind:
					if !old[x] {
						t.Fatalf("seed %d, round %d: %+v is no old answer", seed, round, x)
					}
					delete(old, x)
					behind++
				default:
					t.Fatalf("seed %d, round %d: found %v", seed, round, x)
				}
			}
			if len(old) > 0 {
				t.Fatalf("seed %d, round %d: not found: %v", seed, round, old)
			}
			if s.Restored > 0 || j.guesses {
				t.Fatalf("seed %d, round %d: %+v", seed, round, s)
			}
		}
	}
	if behind < seeds {
		t.Errorf("only %d old answers: that tests nothing", behind)
	}
}

func TestWithoutIDsNothingIsFoundWhereAllAreUpToDate(t *testing.T) {
	for seed := range uint64(seeds) {
		c, j := newCluster(seed), &Judge{}
		for round := range 60 {
			c.step(true)
			late := false // who is late may be mistaken, but not that somebody is
			for _, b := range c.brokers {
				late = late || b.applied < len(c.log)
			}
			for _, f := range c.round(j, c.answers(9, false)).Findings {
				if !late || f.Kind == TwoLeaders || f.Kind == WentBack || f.Page {
					t.Fatalf("seed %d, round %d: %v (%s)", seed, round, f, f.Proof())
				}
			}
		}
	}
}

// patientRounds is for how long what is injected lasts.
const patientRounds = 4

func TestEveryLatePushIsFound(t *testing.T) {
	found := 0
	for seed := range uint64(seeds) {
		c, j := newCluster(seed), &Judge{}
		for range 30 {
			c.step(false)
			c.round(j, c.answers(12, false))
		}
		// What a broker knew well, it forgets for what was long ago.
		victim, partition := c.brokers[c.rng.IntN(len(c.brokers))], [2]int{c.rng.IntN(2), c.rng.IntN(3)}
		epoch := c.epochs[partition[0]][partition[1]]
		if epoch == 0 {
			continue
		}
		c.settle(j, 2, 12)
		victim.pushed = map[[2]int]Partition{partition: {c.anybody(), c.rng.Int32N(epoch)}}
		s := c.settle(j, patientRounds, 12)
		if !has(s, WentBack) || len(s.Findings) != 1 {
			t.Errorf("seed %d: broker went back from epoch %d to %v, found %v", seed, epoch, victim.pushed, s.Findings)
		}
		found++
		victim.pushed = nil
		if s := c.settle(j, 1, 12); len(s.Findings) > 0 {
			t.Errorf("seed %d: it is over, found %v", seed, s.Findings)
		}
	}
	if found < seeds/2 {
		t.Errorf("only %d were injected", found)
	}
}

func TestEveryContradictionIsFound(t *testing.T) {
	for seed := range uint64(seeds) {
		c, j := newCluster(seed), &Judge{}
		for range 20 {
			c.step(false)
			c.round(j, c.answers(12, false))
		}
		// A leader is elected, and one broker hears of another.
		n, p := c.rng.IntN(2), c.rng.IntN(3)
		c.epochs[n][p]++
		leader := c.anybody()
		c.log = append(c.log, change{n, p, c.topics[n], Partition{leader, c.epochs[n][p]}})
		victim := c.brokers[c.rng.IntN(len(c.brokers))]
		victim.pushed = map[[2]int]Partition{{n, p}: {(leader + 1) % int32(len(c.brokers)), c.epochs[n][p]}}
		s := c.settle(j, patientRounds, 12)
		if !has(s, TwoLeaders) || len(s.Findings) != 1 || s.Findings[0].Count != 1 || !s.Findings[0].Page {
			t.Errorf("seed %d: two leaders, found %v", seed, s.Findings)
		}
	}
}

// settle has all brokers answer from the end of the log for some rounds.
func (c *cluster) settle(j *Judge, rounds int, version int16) (s *State) {
	for range rounds {
		for _, b := range c.brokers {
			b.apply(c.log)
			b.down = 0
		}
		s = c.round(j, c.answers(version, false))
	}
	return s
}

func has(s *State, k Kind) bool {
	return slices.ContainsFunc(s.Findings, func(f Finding) bool { return f.Kind == k })
}

func TestTheSameAnswersGiveTheSameStates(t *testing.T) {
	tell := func() (all string) {
		c, j := newCluster(7), &Judge{}
		for range 200 {
			c.step(true)
			s := c.round(j, c.answers(12, true))
			all += fmt.Sprintln(*s)
		}
		return all
	}
	if first := tell(); first != tell() {
		t.Error("they differ")
	}
}

func TestMemoryStaysAsItIs(t *testing.T) {
	c, j := newCluster(3), &Judge{}
	size := func() int {
		n := len(j.topics) + len(j.wrong) + len(j.log.marks)
		for _, x := range j.topics {
			n += len(x.partitions) + len(x.said) + len(x.former)
		}
		return n
	}
	half := 0
	for round := range 20_000 {
		c.step(true)
		c.round(j, c.answers(12, true))
		if round == 10_000 {
			half = size()
		}
	}
	if now := size(); now > half*3/2 {
		t.Errorf("%d things were kept after half the time, and %d after all", half, now)
	}
}

package watch

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Judge compares the answers of each round with those of earlier rounds. The zero value is
// ready for use.
type Judge struct {
	// PageAfter is how long a broker may be behind without interruption before that causes an
	// alarm; 45 s by default. Kafka itself repeats a lost push after 30 s.
	PageAfter time.Duration

	now    time.Duration // when the requests of this round were sent
	before time.Duration // and those of the previous one
	part   Part          // what this round is about
	round  int
	topics map[key]*topic
	log    metadataLog
	wrong  map[spot]*wrong
	// late has since when brokers have named old leaders without a break, if that was shown.
	late  map[int32]time.Duration
	found [kinds]int
	// misrouted has the brokers whose addresses led to another broker in the previous round.
	misrouted map[int32]wrong
	// restored counts partitions whose epochs started again on all brokers.
	restored int
	// guesses reports that brokers of this product choose themselves which leader they
	// name.
	guesses bool
	// How many topics and partitions there were when all were asked for.
	allTopics, allPartitions int
}

// Part is the names of the topics that brokers were asked about in a round; nil means all
// topics.
type Part map[string]bool

func (p Part) has(topic string) bool { return p == nil || p[topic] }

// key identifies a topic: by its id, or by its name if there are no ids.
type key struct {
	id   ID
	name string
}

// topic is what brokers reported about a topic.
type topic struct {
	key
	name       string
	seen       time.Duration
	partitions []partition
	// said is the newest that each broker itself reported, by partition.
	said map[int32][]Partition
	// former has the deposed leaders and the epoch in which they led, until they report
	// that they no longer serve the partition.
	former map[seat]int32
}

// seat is a partition that a broker led.
type seat struct{ broker, partition int32 }

// partition is what brokers reported about a partition.
type partition struct {
	known Partition     // the newest that had arrived before this round
	since time.Duration // when it arrived
	top   Partition     // the newest of this round
	// back counts the brokers that went back in this round. lost counts the consecutive rounds in
	// which most did, and no broker knew the newest epoch any more.
	back, lost int
}

// spot is where an answer can be wrong, and how. For topics that not all brokers have, partition
// is the number of partitions.
type spot struct {
	broker int32
	kind   Kind
	key
	partition int32
}

// wrong is a wrong answer that a broker repeats in consecutive rounds.
type wrong struct {
	topic        string
	since, seen  time.Duration // the first and the last time
	last, times  int           // the last round in which it was wrong, and the number of them
	shown        bool
	silent       bool // there was no answer in this round
	isUnverified bool // the broker has answered, but not about this
	said, known  Partition
	lag          time.Duration // a lower bound
}

// forgetAfter is how long a topic is remembered that no broker lists.
const forgetAfter = time.Hour

// Round judges the answers of a round. asked and arrived are the times, by the watcher's own
// clock, when the requests were sent and when the last answer had arrived; asked is after
// arrived of the previous round. Each broker answers once.
func (j *Judge) Round(asked, arrived time.Duration, answers []Answer) *State {
	return j.RoundAbout(nil, asked, arrived, answers)
}

// RoundAbout is like Round for a round in which all brokers were asked about the same part of the
// topics. What is known about the others stays as it is.
func (j *Judge) RoundAbout(part Part, asked, arrived time.Duration, answers []Answer) *State {
	j.round++
	j.now, j.part = asked, part
	if j.topics == nil {
		j.topics, j.wrong, j.log.known = map[key]*topic{}, map[spot]*wrong{}, None
	}
	j.late = map[int32]time.Duration{}
	for s, w := range j.wrong {
		if since, late := j.late[s.broker]; (s.kind == Behind || s.kind == WentBack) && w.shown && (!late || w.since < since) {
			j.late[s.broker] = w.since
		}
	}
	var heard []*Answer
	for i := range answers {
		if answers[i].Silence == "" {
			heard = append(heard, &answers[i])
		}
	}
	slices.SortFunc(heard, func(a, b *Answer) int { return cmp.Compare(a.Broker, b.Broker) })
	c := shared(heard)
	for _, a := range heard {
		for i := range a.Topics {
			j.hear(c, &a.Topics[i])
		}
	}
	if len(heard) > 1 { // a single broker has nothing to be compared with
		for _, a := range heard {
			j.judge(c, a)
		}
		j.compareTopics(c, heard)
	}
	j.learn(c, heard, arrived)
	answered := map[int32]*answerIndex{}
	for _, a := range heard {
		answered[a.Broker] = &answerIndex{Answer: a}
	}
	for s, w := range j.wrong {
		wasAsked := s.kind == BehindInLog || part.has(w.topic)
		w.isUnverified = w.shown && w.last != j.round && answered[s.broker] != nil &&
			(wasAsked && !j.isDisproved(s, w, answered[s.broker]) || !wasAsked && w.isUnverified)
		if w.silent = answered[s.broker] == nil || len(heard) < 2; w.isUnverified {
			w.silent = true
			w.since += asked - j.before
		} else if w.silent {
			// A missing answer is neither wrong nor right, so its time does not count.
			if w.since += asked - j.before; !w.shown || asked-w.seen >= longSilence {
				delete(j.wrong, s)
			}
		} else if w.last != j.round && wasAsked {
			delete(j.wrong, s) // a correct answer ends it
		}
	}
	j.before = asked
	return j.state(answers, heard)
}

// common is the information by which the answers of a round can be compared: what all of
// them contain.
type common struct{ ids, epochs bool }

func shared(heard []*Answer) common {
	c := common{true, true}
	for _, a := range heard {
		c.epochs = c.epochs && a.Version >= 7
		for i := range a.Topics {
			c.ids = c.ids && a.Topics[i].ID != ID{}
		}
	}
	return c
}

// of returns what is known about a topic.
func (j *Judge) of(c common, t *Topic) *topic {
	k := key{name: t.Name}
	if c.ids {
		k = key{id: t.ID}
	}
	x := j.topics[k]
	if x == nil {
		x = &topic{key: k, said: map[int32][]Partition{}, former: map[seat]int32{}}
		j.topics[k] = x
	}
	x.name = t.Name
	return x
}

// hear finds the newest state of a topic that is reported in this round.
func (j *Judge) hear(c common, t *Topic) {
	x := j.of(c, t)
	x.seen = j.now
	for len(x.partitions) < len(t.Partitions) {
		x.partitions = append(x.partitions, partition{known: unheard, top: unheard})
	}
	for i, p := range t.Partitions {
		x.partitions[i].top.follow(c.told(p))
	}
}

// told returns the part of a statement that counts. Without epochs, all statements
// are from the same epoch.
func (c common) told(p Partition) Partition {
	if !c.epochs {
		p.Epoch = 0
	}
	return p
}

// follow takes over a newer state, or a leader if none was named in the same epoch.
func (p *Partition) follow(q Partition) {
	if q.Epoch > p.Epoch || q.Epoch == p.Epoch && p.Leader < 0 {
		*p = q
	}
}

// judge compares an answer with what had arrived before its request was sent.
func (j *Judge) judge(c common, a *Answer) {
	if lag := j.log.behind(a.Offset, j.now); lag > 0 {
		w := j.note(spot{broker: a.Broker, kind: BehindInLog})
		w.lag = lag
	}
	mine := map[string]*topic{}
	for i := range a.Topics {
		t := j.of(c, &a.Topics[i])
		if len(a.Roles) > 0 {
			mine[t.name] = t
		}
		said := t.said[a.Broker]
		for len(said) < len(t.partitions) {
			said = append(said, unheard)
		}
		t.said[a.Broker] = said
		for n, p := range a.Topics[i].Partitions {
			if p = c.told(p); p.Epoch >= 0 {
				j.judgePartition(c, a.Broker, t, int32(n), p)
			}
		}
	}
	for _, r := range a.Roles {
		t := mine[r.Topic]
		if t == nil || t.id != r.ID || int(r.Partition) >= len(t.partitions) {
			continue // it was requested by name, and may be another topic by now
		}
		if !r.Serves {
			delete(t.former, seat{a.Broker, r.Partition})
			continue
		}
		x := &t.partitions[r.Partition]
		// If the broker leads again, it only has to learn the new epoch.
		if bar := x.bar(c); r.Epoch < bar.Epoch && bar.Leader != a.Broker {
			w := j.note(spot{a.Broker, DeposedServes, t.key, r.Partition})
			w.topic, w.said, w.known, w.lag = t.name, Partition{a.Broker, r.Epoch}, bar, j.now-x.since
		}
	}
}

// bar returns the minimum that an answer must reach. Without ids, the epochs of a topic that was
// deleted and created again start again. Then only what another broker also reports in this
// round counts.
func (x *partition) bar(c common) Partition {
	if !c.ids && x.top.Epoch < x.known.Epoch {
		return x.top
	}
	return x.known
}

func (j *Judge) judgePartition(c common, broker int32, t *topic, n int32, p Partition) {
	if j.guesses && p.Epoch == 0 {
		return // the answer of a broker that knows nothing
	}
	x, own := &t.partitions[n], &t.said[broker][n]
	if bar := x.bar(c); p.Epoch < bar.Epoch {
		kind := Behind
		if c.ids && p.Epoch < own.Epoch { // otherwise it may be a new topic
			kind = WentBack
			x.back++
		}
		w := j.note(spot{broker, kind, t.key, n})
		w.topic, w.said, w.known, w.lag = t.name, p, bar, j.now-x.since
		if p.Leader == broker {
			t.former[seat{broker, n}] = p.Epoch
		}
	}
	if j.round <= firstRounds && c.ids && p.Epoch == own.Epoch && p.Leader >= 0 && own.Leader >= 0 && p.Leader != own.Leader {
		j.guesses = true // the broker contradicts itself from the start
	}
	own.follow(p)

	// An epoch has only one leader, whenever it is reported.
	other := x.top
	if c.ids && x.known.Epoch == p.Epoch && x.known.Leader >= 0 {
		other = x.known
	}
	if p.Epoch != other.Epoch || p.Leader < 0 || other.Leader < 0 || p.Leader == other.Leader {
		return
	}
	kind := TwoLeaders
	if !c.ids {
		kind = Differ // one of them may mean a topic that was deleted
	}
	w := j.note(spot{broker, kind, t.key, n})
	w.topic, w.said, w.known = t.name, p, other
}

// note records a wrong answer of this round.
func (j *Judge) note(s spot) *wrong {
	w := j.wrong[s]
	if w == nil {
		w = &wrong{since: j.now}
		if since, late := j.late[s.broker]; late && s.kind == Behind { // now on another partition
			w.since, w.times = since, j.patience(Behind).rounds
		}
		j.wrong[s] = w
	}
	if w.last != j.round {
		w.last, w.seen = j.round, j.now
		w.times++
	}
	return w
}

// rebaseAfter is the number of consecutive rounds in which most brokers must have gone back, while
// no broker knows what they went back from, before this counts as restored metadata.
const rebaseAfter = 3

// learn records the answers of this round for the rounds to come.
func (j *Judge) learn(c common, heard []*Answer, arrived time.Duration) {
	for k, t := range j.topics {
		if j.now-t.seen > forgetAfter {
			delete(j.topics, k)
		}
		for n := range t.partitions {
			x := &t.partitions[n]
			switch {
			case x.top.Epoch == unheard.Epoch:
			case x.top.Epoch > x.known.Epoch:
				if x.known.Leader >= 0 && x.known.Leader != x.top.Leader {
					t.former[seat{x.known.Leader, int32(n)}] = x.known.Epoch
				}
				x.known, x.since, x.lost = x.top, arrived, 0
			case x.top.Epoch == x.known.Epoch:
				x.known.follow(x.top)
				x.lost = 0
			case !c.ids: // the topic may have been created again, with new epochs
				x.known, x.since = x.top, arrived
			case 2*x.back > len(heard):
				if x.lost++; x.lost == rebaseAfter {
					j.rebase(t, int32(n))
				}
			}
			x.top, x.back = unheard, 0
		}
	}
	if j.log.learn(heard, arrived) {
		maps.DeleteFunc(j.wrong, func(s spot, _ *wrong) bool { return s.kind == BehindInLog })
	}
}

// rebase forgets the earlier epochs of a partition.
func (j *Judge) rebase(t *topic, n int32) {
	x := &t.partitions[n]
	x.known, x.since, x.lost = x.top, j.now, 0
	j.restored++
	for broker, said := range t.said {
		if int(n) < len(said) {
			said[n] = unheard
		}
		delete(t.former, seat{broker, n})
		for _, kind := range []Kind{Behind, WentBack, DeposedServes} {
			delete(j.wrong, spot{broker, kind, t.key, n})
		}
	}
}

// Suspects lists the partitions for which a broker should be asked, in the next round, whether
// it still serves them as their leader.
func (j *Judge) Suspects(broker int32) (all []Suspect) {
	for _, t := range j.topics {
		for s, epoch := range t.former {
			if s.broker == broker {
				all = append(all, Suspect{t.name, t.id, s.partition, epoch})
			}
		}
	}
	return all
}

// Urgent lists topics that should be part of the next round: those on which a broker is wrong, and
// those of Suspects of brokers that answer.
func (j *Judge) Urgent(answers func(broker int32) bool) []string {
	names := map[string]bool{}
	for s, w := range j.wrong {
		if s.kind != BehindInLog {
			names[w.topic] = true
		}
	}
	for _, t := range j.topics {
		for s := range t.former {
			if answers(s.broker) {
				names[t.name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

package watch

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Round is what the brokers answered in one round, and when: see Judge.Round.
type Round struct {
	Asked, Arrived time.Duration
	Answers        []Answer
}

// Place is a partition of a topic.
type Place struct {
	Topic     string
	ID        ID
	Partition int32
}

// Claim is what a broker said about the leader of a partition: in its metadata, or by serving the
// partition itself.
type Claim struct {
	Place
	Broker int32
	Serves bool
	Partition
}

// Recent keeps the rounds of the last minutes, and the newest leader of each partition before
// them.
type Recent struct {
	// Keep is how long a round is kept. A few are always kept.
	Keep   time.Duration
	Rounds []Round

	before map[ID][]Claim // by partition
	// listed has the topics of all rounds since the time prunedAt.
	listed   map[ID]bool
	prunedAt time.Duration
}

// leastRounds is how many rounds are always kept: on large clusters they are rare.
const leastRounds = 6

// Add adds a round. The answers must not change any more.
func (r *Recent) Add(x Round) {
	if r.before == nil {
		r.before = map[ID][]Claim{}
		r.listed = map[ID]bool{}
		r.prunedAt = x.Asked
	}
	r.forgetDeletedTopics(&x)
	r.Rounds = append(r.Rounds, x)
	for len(r.Rounds) > leastRounds && x.Asked-r.Rounds[0].Asked > r.Keep {
		r.fold(&r.Rounds[0])
		r.Rounds = slices.Delete(r.Rounds, 0, 1)
	}
}

// forgetDeletedTopics notes the topics of a round, and now and then drops those that no broker has listed for long.
func (r *Recent) forgetDeletedTopics(x *Round) {
	for _, a := range x.Answers {
		for i := range a.Topics {
			r.listed[a.Topics[i].ID] = true
		}
	}
	if x.Asked-r.prunedAt >= forgetAfter {
		maps.DeleteFunc(r.before, func(id ID, _ []Claim) bool { return !r.listed[id] })
		r.listed = map[ID]bool{}
		r.prunedAt = x.Asked
	}
}

// fold remembers of a round only what was newest.
func (r *Recent) fold(x *Round) {
	for _, a := range x.Answers {
		for i := range a.Topics {
			t := &a.Topics[i]
			newest := r.before[t.ID]
			for n, p := range t.Partitions {
				if n == len(newest) {
					newest = append(newest, Claim{Partition: unheard})
				}
				if p.Leader >= 0 && p.Epoch > newest[n].Epoch {
					newest[n] = Claim{Place{t.Name, t.ID, int32(n)}, a.Broker, false, p}
				}
			}
			r.before[t.ID] = newest
		}
	}
}

// Before returns the newest leader of a partition before the rounds that are kept.
func (r *Recent) Before(p Place) (Claim, bool) {
	if all := r.before[p.ID]; int(p.Partition) < len(all) && all[p.Partition].Epoch >= 0 {
		return all[p.Partition], true
	}
	return Claim{}, false
}

// Claims returns what brokers said in a round about some partitions. An answer that names no
// leader says nothing: the broker may only know that the leader is down.
func (x *Round) Claims(of []Place) (all []Claim) {
	for _, a := range x.Answers {
		for i := range a.Topics {
			t := &a.Topics[i]
			for _, p := range of {
				if p.ID == t.ID && int(p.Partition) < len(t.Partitions) && t.Partitions[p.Partition].Leader >= 0 {
					all = append(all, Claim{p, a.Broker, false, t.Partitions[p.Partition]})
				}
			}
		}
		for _, r := range a.Roles {
			if p := (Place{r.Topic, r.ID, r.Partition}); r.Serves && slices.Contains(of, p) {
				all = append(all, Claim{p, a.Broker, true, Partition{a.Broker, r.Epoch}})
			}
		}
	}
	return all
}

// Affected returns partitions that show what an alarm is about, at most as many as given: of those
// in its findings, and then of others. There are none if it is not about leaders, or if brokers
// report no topic ids: then an old leader may be one of a topic that was deleted.
func (r *Recent) Affected(a *Alarm, most int) []Place {
	if len(r.Rounds) == 0 || len(a.Findings) == 0 {
		return nil
	}
	rank := func(p Place) int {
		i := slices.IndexFunc(a.Findings, func(f Finding) bool { return f.Topic == p.Topic && f.Partition == p.Partition })
		if i < 0 {
			return len(a.Findings)
		}
		return i
	}
	var all []Place
	if broker := a.Findings[0].Broker; broker != None {
		all = r.outdated(broker)
	} else {
		all = r.contradictory(func(p Place) bool { return rank(p) < len(a.Findings) })
	}
	slices.SortFunc(all, func(p, q Place) int {
		return cmp.Or(cmp.Compare(rank(p), rank(q)), cmp.Compare(p.Topic, q.Topic), cmp.Compare(p.Partition, q.Partition), slices.Compare(p.ID[:], q.ID[:]))
	})
	all = slices.Compact(all)
	return all[:min(len(all), most)]
}

// outdated returns the partitions of which a broker names, or serves as, an older leader than was
// named before.
func (r *Recent) outdated(broker int32) (all []Place) {
	newest := Recent{before: map[ID][]Claim{}}
	for id, claims := range r.before {
		newest.before[id] = slices.Clone(claims)
	}
	for i := range r.Rounds {
		newest.fold(&r.Rounds[i])
	}
	note := func(p Place, epoch int32) {
		if c, known := newest.Before(p); known && epoch < c.Epoch && p.ID != (ID{}) {
			all = append(all, p)
		}
	}
	for _, a := range r.Rounds[len(r.Rounds)-1].Answers {
		if a.Broker != broker {
			continue
		}
		for i := range a.Topics {
			for n, p := range a.Topics[i].Partitions {
				if p.Leader >= 0 {
					note(Place{a.Topics[i].Name, a.Topics[i].ID, int32(n)}, p.Epoch)
				}
			}
		}
		for _, x := range a.Roles {
			if x.Serves {
				note(Place{x.Topic, x.ID, x.Partition}, x.Epoch)
			}
		}
	}
	return all
}

// contradictory returns those of some partitions of which brokers named two leaders in one epoch.
func (r *Recent) contradictory(of func(Place) bool) (all []Place) {
	type seat struct {
		Place
		epoch int32
	}
	leaders := map[seat]int32{}
	note := func(p Place, x Partition) {
		s := seat{p, x.Epoch}
		if leader, is := leaders[s]; is && leader != x.Leader && p.ID != (ID{}) {
			all = append(all, p)
		}
		leaders[s] = x.Leader
	}
	for id, claims := range r.before {
		for _, c := range claims {
			if c.ID == id && c.Epoch >= 0 && of(c.Place) {
				note(c.Place, c.Partition)
			}
		}
	}
	for _, x := range r.Rounds {
		for _, a := range x.Answers {
			for i := range a.Topics {
				for n, said := range a.Topics[i].Partitions {
					if p := (Place{a.Topics[i].Name, a.Topics[i].ID, int32(n)}); said.Leader >= 0 && of(p) {
						note(p, said)
					}
				}
			}
		}
	}
	return all
}

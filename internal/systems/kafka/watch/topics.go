package watch

// shape is how a broker describes a topic, apart from its leaders.
type shape struct {
	key
	partitions int
}

// agreed is what most brokers report about a topic that not all describe in the same way: a
// shape, or that it does not exist. If there is no majority it is neither.
type agreed struct {
	shape
	absent bool
}

// compareTopics finds brokers whose topics differ from those of most brokers.
func (j *Judge) compareTopics(c common, heard []*Answer) {
	of := func(t *Topic) shape {
		s := shape{key{t.ID, t.Name}, len(t.Partitions)}
		if !c.ids {
			s.id = ID{}
		}
		return s
	}
	tally := map[shape]int{}
	for _, a := range heard {
		for i := range a.Topics {
			tally[of(&a.Topics[i])]++
		}
	}
	odd, listed := map[string]agreed{}, map[string]int{}
	for s, n := range tally {
		if n == len(heard) {
			continue
		}
		listed[s.name] += n
		most := odd[s.name]
		if 2*n > len(heard) {
			most.shape = s
		}
		odd[s.name] = most
	}
	for name, n := range listed {
		if 2*n < len(heard) {
			odd[name] = agreed{absent: true}
		}
	}
	if len(odd) == 0 {
		return
	}
	// There may be no majority while a broker does not answer. Then only those are wrong that were
	// before.
	accused := map[string]bool{}
	for s, w := range j.wrong {
		if s.kind == GhostTopic || s.kind == MissingTopic {
			accused[w.topic] = true
		}
	}
	note := func(s spot, topic string) {
		if j.wrong[s] != nil || odd[topic] != (agreed{}) || !accused[topic] {
			j.note(s).topic = topic
		}
	}
	for _, a := range heard {
		has := map[string]bool{}
		for i := range a.Topics {
			s := of(&a.Topics[i])
			most, is := odd[s.name]
			if has[s.name] = true; is && s != most.shape {
				note(spot{a.Broker, GhostTopic, s.key, int32(s.partitions)}, s.name)
			}
		}
		for name, most := range odd {
			if !has[name] && !most.absent {
				note(spot{broker: a.Broker, kind: MissingTopic, key: key{name: name}}, name)
			}
		}
	}
}

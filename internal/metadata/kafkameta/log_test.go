package kafkameta

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// modelCluster is an oracle that shares no code with Log: it keeps the whole state after each record.
type modelCluster struct {
	random *rand.Rand
	log    *Log
	states []modelState // by offset
}

type modelState struct {
	topics map[string]modelTopic
	quotas map[Item]string
}

// modelTopic has one partition. Records that create it are applied at one offset, as within one batch.
type modelTopic struct {
	id        string
	partition Partition
}

func newModelCluster(seed uint64, records int) *modelCluster {
	m := &modelCluster{random: rand.New(rand.NewPCG(seed, 0)), log: NewLog("log")}
	state := modelState{topics: map[string]modelTopic{}, quotas: map[Item]string{}}
	for offset := range records {
		state = modelState{maps.Clone(state.topics), maps.Clone(state.quotas)}
		m.log.Advance(int64(offset))
		m.change(state, offset)
		m.states = append(m.states, state)
	}
	return m
}

func modelQuota(n int) Item {
	return Quota([]QuotaEntity{{Type: "user", Name: fmt.Sprint("u", n)}}, "rate")
}

func (m *modelCluster) change(state modelState, offset int) {
	name := fmt.Sprint("t", m.random.IntN(3))
	topic, exists := state.topics[name]
	quota := modelQuota(m.random.IntN(2))
	change := NewPartition(0)
	switch choice := m.random.IntN(10); {
	case choice == 0:
		delete(state.quotas, quota)
		m.log.RemoveSetting(quota)
	case choice <= 2:
		state.quotas[quota] = fmt.Sprint(m.random.IntN(4))
		m.log.SetSetting(quota, state.quotas[quota])
	case !exists:
		state.topics[name] = modelTopic{fmt.Sprint("id", offset), Partition{Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2, 3}}}
		m.log.CreateTopic(name, state.topics[name].id)
		m.log.SetPartition(state.topics[name].id, state.topics[name].partition)
	case choice == 3:
		delete(state.topics, name)
		m.log.RemoveTopic(topic.id)
	case choice <= 6:
		change.Leader = 1 + m.random.Int32N(3)
		topic.partition.Leader = change.Leader
		topic.partition.LeaderEpoch++
		state.topics[name] = topic
		m.log.ChangePartition(topic.id, change)
	default:
		change.ISR = []int32{1, 2, 3}[:1+m.random.IntN(3)]
		topic.partition.ISR = change.ISR
		state.topics[name] = topic
		m.log.ChangePartition(topic.id, change)
	}
}

// zooKeeperFrom returns what a slow read of ZooKeeper can see after /migration had an offset: each topic and each quota
// is from any later state.
func (m *modelCluster) zooKeeperFrom(offset int) *Copy {
	c := &Copy{
		Source: Source{ZooKeeper, "ZooKeeper"}, Topics: map[string]*Topic{}, HasAllTopics: true, NextOffset: int64(offset + 1),
		Settings: map[Item]string{}, SettingFields: []Field{FieldQuota},
	}
	anyLaterState := func() modelState { return m.states[offset+m.random.IntN(len(m.states)-offset)] }
	for n := range 3 {
		name := fmt.Sprint("t", n)
		topic, exists := anyLaterState().topics[name]
		if exists {
			c.Topics[name] = &Topic{ID: topic.id, PartitionCount: 1, Partitions: []Partition{topic.partition}}
		}
		value, isSet := anyLaterState().quotas[modelQuota(n)]
		if isSet {
			c.Settings[modelQuota(n)] = value
		}
	}
	return c
}

func (m *modelCluster) compare(zooKeeper *Copy) []Difference {
	return Compare(Observation{Copies: []*Copy{m.log.Copy(), zooKeeper}, Authority: m.log.Copy()}).Differences
}

func TestACopyThatOnlyLagsIsNeverDivergent(t *testing.T) {
	lags := 0
	for seed := range uint64(1000) {
		m := newModelCluster(seed, 40)
		for _, d := range m.compare(m.zooKeeperFrom(m.random.IntN(40))) {
			lags++
			if d.Class != Lag {
				t.Fatalf("seed %d: %s is %s: %s", seed, d.Item, d.Class, d.Values())
			}
		}
	}
	if lags < 1000 {
		t.Errorf("only %d differences were tried", lags)
	}
}

func TestAQuotaIsDivergentExactlyIfNoLaterStateHasIt(t *testing.T) {
	for seed := range uint64(1000) {
		m := newModelCluster(seed, 40)
		offset := m.random.IntN(40)
		zooKeeper := m.zooKeeperFrom(offset)
		quota := modelQuota(0)
		value := fmt.Sprint(m.random.IntN(4))
		zooKeeper.Settings[quota] = value
		want := !slices.ContainsFunc(m.states[offset:], func(s modelState) bool { return s.quotas[quota] == value })
		got := slices.ContainsFunc(m.compare(zooKeeper), func(d Difference) bool { return d.Class == Divergent })
		if got != want {
			t.Fatalf("seed %d: divergent is %v, want %v", seed, got, want)
		}
	}
}

func TestAnOffsetBeforeTheSnapshotProvesNothing(t *testing.T) {
	m := newModelCluster(1, 40)
	zooKeeper := m.zooKeeperFrom(39)
	zooKeeper.Settings[modelQuota(0)] = "never set"
	m.log.EndSnapshot(40)
	for nextOffset, want := range map[int64]Class{39: Undecided, 40: Divergent} {
		zooKeeper.NextOffset = nextOffset
		differences := m.compare(zooKeeper)
		if len(differences) != 1 || differences[0].Class != want {
			t.Errorf("with the next offset %d: got %s, want %s", nextOffset, describe(differences), want)
		}
	}
}

func TestHistoryIsBounded(t *testing.T) {
	log := NewLog("log")
	for offset := range int64(maxHistory + 10) {
		log.Advance(offset)
		log.SetSetting(modelQuota(0), "1")
	}
	past := log.Copy().history
	if past.start != 10 || len(past.byItem[modelQuota(0)]) != maxHistory {
		t.Errorf("the history starts at %d and has %d values", past.start, len(past.byItem[modelQuota(0)]))
	}
}

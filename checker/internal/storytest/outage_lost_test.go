package storytest

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// cutOffLeader returns a cluster in which only n0 acknowledges writes from 1 s to 21 s, while it is cut off.
func cutOffLeader(f string) *scriptedCluster {
	s := &scriptedCluster{}
	s.do(f, 0, 100, 101, histories.OK, 0)
	s.do(f, 1, 200, 201, histories.Fail, -1)
	s.fault("isolate", 0, 1000, 21_000)
	for at := int64(1100); at < 21_000; at += 500 {
		s.value++
		s.do(f, 0, at, at+1, histories.OK, s.value)
	}
	return s
}

func (s *scriptedCluster) finalReads(at int64, value histories.Value) {
	s.add(at, histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "final-reads"})
	for node := range 3 {
		s.do("read", node, at+1, at+2, histories.OK, 0)
		s.events[len(s.events)-2].Value = histories.Value{}
		s.events[len(s.events)-1].Value = value
	}
}

func TestWritesOfACutOffLeaderHideNoOutage(t *testing.T) {
	for name, test := range map[string]struct {
		f    string
		then func(*scriptedCluster)
		want checker.Answer
	}{
		"they are rolled back":     {"write", func(s *scriptedCluster) { s.finalReads(23_000, histories.Int(0)) }, checker.Violated},
		"a set lacks them":         {"add", func(s *scriptedCluster) { s.finalReads(23_000, histories.List(histories.Int(0))) }, checker.Violated},
		"the others read the last": {"write", func(s *scriptedCluster) { s.finalReads(23_000, histories.Int(s.value)) }, checker.Holds},
		"the leader goes on":       {"write", func(s *scriptedCluster) { s.write(0, 21_100); s.finalReads(23_000, histories.Int(s.value)) }, checker.Holds},
		"another overwrites them":  {"write", func(s *scriptedCluster) { s.write(1, 21_100); s.finalReads(23_000, histories.Int(s.value)) }, checker.Undecided},
		"the majority took its own": {"write", func(s *scriptedCluster) {
			for at := int64(2200); at < 22_000; at += 500 {
				s.write(1, at)
			}
			s.finalReads(23_000, histories.Int(s.value))
		}, checker.Holds},
	} {
		s := cutOffLeader(test.f)
		test.then(s)
		v, err := checker.Check(t.Context(), s.sorted(t), checker.Options{Promise: checker.None})
		if err != nil {
			t.Fatal(name, err)
		}
		got := v.LimitOutages(5 * time.Second)
		if got.Kept != test.want || (got.Kept == checker.Violated && v.Outages[0].LostWrites < 39) {
			t.Errorf("%s: %+v, with the outages %+v", name, got, v.Outages)
		}
	}
}

// trying makes a client read at a node ten times a second, for 30 s from a time. Each read succeeds with some
// chance, and otherwise fails after some milliseconds.
func (s *scriptedCluster) trying(node int, from int64, chance float64, failsAfter int64) {
	for at := from; at < from+30_000; at += 100 {
		if s.Float64() < chance {
			s.do("read", node, at, at+1, histories.OK, 1)
		} else {
			s.do("read", node, at, at+failsAfter, histories.Fail, 1)
		}
	}
}

func TestOnlyAClusterThatHardlyAnswersIsStarved(t *testing.T) {
	for name, test := range map[string]struct {
		play    func(*scriptedCluster)
		starved bool
	}{
		"most reads time out": {func(s *scriptedCluster) { s.trying(0, 100, 0.03, 1000); s.trying(1, 100, 0.03, 1000) }, true},
		"most are refused":    {func(s *scriptedCluster) { s.trying(0, 100, 0.01, 1) }, true},
		"also beside a fault": {func(s *scriptedCluster) { s.trying(0, 100, 0.01, 1000); s.fault("kill", 1, 1000, 9000) }, true},
		"only under a fault":  {func(s *scriptedCluster) { s.trying(0, 100, 0.01, 1000); s.fault("kill", 1, 50, 29_000) }, false},
		"it never recovers": {func(s *scriptedCluster) {
			s.do("read", 0, 20, 21, histories.OK, 1)
			s.fault("kill", 1, 50, 1000)
			s.trying(0, 100, 0, 1000)
		}, false},
		"twenty followers refuse": {func(s *scriptedCluster) {
			s.trying(0, 100, 1, 0)
			for node := range 20 {
				s.trying(1+node, 100, 0, 1)
			}
		}, false},
		"each of twenty shards refuses the keys of the others": {func(s *scriptedCluster) {
			for node := range 20 {
				s.trying(node, 100, 0.05, 1)
			}
		}, false},
	} {
		for seed := range uint64(5) {
			s := &scriptedCluster{Rand: rand.New(rand.NewPCG(seed, 0))}
			s.write(0, 10)
			s.do("read", 0, 40_000, 40_001, histories.OK, 1)
			test.play(s)
			v, err := checker.Check(t.Context(), s.sorted(t), checker.Options{})
			if err != nil {
				t.Fatal(name, err)
			}
			starved := slices.ContainsFunc(v.Doubts, func(n verdicts.Note) bool { return n.Code == verdicts.CodeStarved })
			if starved != test.starved || starved != (v.Answer() == checker.Undecided) {
				t.Errorf("%s, seed %d: %s", name, seed, v.Reason)
			}
		}
	}
}

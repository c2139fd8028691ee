// Package asyncstore generates small histories of a store with one leader and two followers. Replication is
// asynchronous, so a failover may lose writes, and the generator knows which. It shares no code with the checks.
package asyncstore

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Story is a history in the notation of package script, with the truth about it.
type Story struct {
	Steps []string
	// Kind is "write" for registers, "add" for sets and "count" for counters.
	Kind string
	// Discarded has the numbers of the acknowledged writes that some rightful leader did not have. A write's
	// number is also its value, except in a counter.
	Discarded map[int]bool
	// ShowsLoss is set if the rightful leader of a history that records its leaders answered a read without
	// a write that never came back.
	ShowsLoss bool
}

func (s *Story) String() string { return strings.Join(s.Steps, "\n") }

type write struct {
	key    string
	number int
}

type store struct {
	Story
	random                      *rand.Rand
	keys, paths                 []string
	namesLeaders, recordsFaults bool
	hasVersions                 bool
	logs                        map[string][]write
	// cutOff is the old leader during a partition, and stuck a follower that gets no write. Each may be empty.
	leader, cutOff, stuck        string
	epoch, now                   int
	acknowledged, lackedByLeader []write
}

var nodes = []string{"a", "b", "c"}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// Generate returns the story of a seed.
func Generate(seed uint64) *Story {
	random := rand.New(rand.NewPCG(seed, 7))
	s := &store{random: random, logs: map[string][]write{}, leader: "a", epoch: 1}
	s.Kind = oneOf(random, "write", "write", "write", "add", "count")
	s.Discarded = map[int]bool{}
	s.keys = oneOf(random, []string{"x"}, []string{"x", "y"})
	s.paths = oneOf(random, []string{""}, []string{""}, []string{" path=p", " path=q"})
	s.namesLeaders = s.chance(60)
	s.recordsFaults = s.chance(80)
	s.hasVersions = s.Kind == "write" && s.chance(30)
	s.stuck = oneOf(random, "", "", "c")
	s.recordIf(s.namesLeaders, "members a b c")
	s.recordIf(s.namesLeaders, "a leads epoch=1")
	s.write()
	for range 5 + random.IntN(20) {
		s.now += oneOf(random, 5, 50, 300, 3000)
		switch n := random.IntN(100); {
		case n < 35:
			s.write()
		case n < 85:
			s.read(oneOf(random, nodes...), oneOf(random, s.keys...), oneOf(random, s.paths...))
		case s.cutOff == "":
			s.failOver()
		default:
			s.heal()
		}
	}
	s.end()
	s.ShowsLoss = slices.ContainsFunc(s.lackedByLeader, func(w write) bool { return !slices.Contains(s.logs[s.leader], w) })
	return &s.Story
}

func (s *store) chance(percent int) bool { return s.random.IntN(100) < percent }

func (s *store) recordIf(isRecorded bool, format string, arguments ...any) {
	s.now += 2
	if isRecorded {
		s.Steps = append(s.Steps, fmt.Sprintf("%dms ", s.now)+fmt.Sprintf(format, arguments...))
	}
}

func (s *store) writesAt(node, key string) (numbers []int) {
	for _, w := range s.logs[node] {
		if w.key == key {
			numbers = append(numbers, w.number)
		}
	}
	return numbers
}

func (s *store) version(node, key string) string {
	if !s.hasVersions {
		return ""
	}
	return fmt.Sprint(" version=", len(s.writesAt(node, key)))
}

func (s *store) write() {
	node := s.leader
	if s.cutOff != "" && s.chance(25) {
		node = s.cutOff
	}
	w := write{oneOf(s.random, s.keys...), len(s.acknowledged) + 1}
	s.acknowledged = append(s.acknowledged, w)
	s.logs[node] = append(slices.Clip(s.logs[node]), w)
	if s.Kind == "count" {
		s.recordIf(true, "0: %s add %s 1", node, w.key)
	} else {
		s.recordIf(true, "0: %s %s %s %d%s", node, s.Kind, w.key, w.number, s.version(node, w.key))
	}
	for _, follower := range nodes {
		if follower != s.cutOff && follower != s.stuck && s.chance(70) {
			s.logs[follower] = s.logs[s.leader]
		}
	}
	s.noteDiscarded()
}

func (s *store) noteDiscarded() {
	for _, w := range s.acknowledged {
		if !slices.Contains(s.logs[s.leader], w) {
			s.Discarded[w.number] = true
		}
	}
}

func (s *store) read(node, key, path string) {
	numbers := s.writesAt(node, key)
	newest := slices.Max(append(numbers, 0))
	value := "nil"
	switch {
	case s.Kind == "add":
		value = fmt.Sprint(numbers)
	case s.Kind == "count":
		value = fmt.Sprint(len(numbers))
	case newest > 0:
		value = fmt.Sprint(newest)
	}
	s.recordIf(true, "%d: %s read %s %s%s%s", 1+slices.Index(nodes, node), node, key, value, path, s.version(node, key))
	for _, w := range s.acknowledged {
		isRevealed := w.key == key && !slices.Contains(numbers, w.number) && (s.Kind != "write" || w.number > newest)
		if isRevealed && s.namesLeaders && node == s.leader {
			s.lackedByLeader = append(s.lackedByLeader, w)
		}
	}
}

func (s *store) failOver() {
	s.cutOff = s.leader
	s.recordIf(s.recordsFaults, "start-isolate %s", s.cutOff)
	s.now += 150
	s.leader = oneOf(s.random, slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return n == s.cutOff || n == s.stuck })...)
	s.epoch++
	s.recordIf(s.namesLeaders, "%s leads epoch=%d", s.leader, s.epoch)
	s.noteDiscarded()
}

func (s *store) heal() {
	s.recordIf(s.recordsFaults, "stop-isolate %s", s.cutOff)
	s.recordIf(s.namesLeaders, "%s resigns", s.cutOff)
	s.logs[s.cutOff] = s.logs[s.leader]
	s.cutOff = ""
}

func (s *store) end() {
	if s.chance(50) {
		s.read(oneOf(s.random, nodes...), s.keys[0], s.paths[0])
		return
	}
	if s.cutOff != "" {
		s.heal()
	}
	s.now += 500
	s.recordIf(true, "final-reads")
	for _, node := range nodes {
		if node != s.stuck {
			s.logs[node] = s.logs[s.leader]
		} else if s.chance(70) {
			continue
		}
		for _, key := range s.keys {
			for _, path := range s.paths {
				s.read(node, key, path)
			}
		}
	}
}

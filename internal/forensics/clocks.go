package forensics

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// epochOf names one change of a partition's leadership.
type epochOf struct {
	partition string
	epoch     int32
}

// timelyRoles returns the first line of the broker about each epoch. It leaves out the lines that may
// have come late: the roles that it took when it started, and all lines of a second in which it took a
// role for which it had to truncate its log.
func (t *brokerTimeline) timelyRoles() map[epochOf]*kafkalogs.Fact {
	if t.firstRoles != nil {
		return t.firstRoles
	}
	t.firstRoles = map[epochOf]*kafkalogs.Fact{}
	second := func(f *kafkalogs.Fact) string { return f.Time[:min(len(f.Time), len(time.DateTime))] }
	late := map[string]bool{}
	last := map[string]*kafkalogs.Fact{} // the role of each partition since the broker started
	restarted := false
	for _, f := range t.facts {
		switch role := last[f.Partition]; {
		case startsBroker(f):
			clear(last)
			restarted = true
		case f.Kind == logfact.Started:
			delete(last, f.Partition)
			restarted = true
		case f.Kind == kafkalogs.Truncated && role != nil && f.LogOffset != f.HighWatermark && mayDrop(role, f):
			late[second(role)] = true
		case namesRole(f) && f.State.LeaderEpoch >= 0:
			if (startsReplica(f) || (restarted && role == nil)) && f.State.LeaderEpoch > 0 {
				late[second(f)] = true
			}
			k := epochOf{f.Partition, f.State.LeaderEpoch}
			t.firstRoles[k] = cmp.Or(t.firstRoles[k], f)
			last[f.Partition] = f
		}
	}
	maps.DeleteFunc(t.firstRoles, func(_ epochOf, f *kafkalogs.Fact) bool { return late[second(f)] })
	return t.firstRoles
}

// sharedChange is a change that two brokers logged in time.
type sharedChange struct {
	// index is its place in the timeline of the first broker, and ahead how much later the time of that line is.
	index int
	ahead time.Duration
}

func (t *brokerTimeline) sharedChanges(other *brokerTimeline) []sharedChange {
	all, known := t.shared[other.broker]
	if known {
		return all
	}
	for i, f := range t.facts {
		k := epochOf{f.Partition, f.State.LeaderEpoch}
		if theirs := other.timelyRoles()[k]; theirs != nil && t.timelyRoles()[k] == f {
			c := sharedChange{index: i}
			if ahead, timed := timeBetween(theirs, f); timed {
				c.ahead = ahead
			}
			all = append(all, c)
		}
	}
	t.shared[other.broker] = all
	return all
}

// maxChangesCompared limits the work of clockAhead.
const maxChangesCompared = 100

// clockAhead estimates how far the broker's clock is ahead of another's, from the changes that both logged up
// to an index of its timeline. If they logged one at the same time, or share none, the clocks are taken to agree.
// Otherwise the difference that most changes show counts, since either broker may have heard of some late.
func (t *brokerTimeline) clockAhead(other *brokerTimeline, upTo int) (ahead time.Duration) {
	shared := t.sharedChanges(other)
	n := sort.Search(len(shared), func(i int) bool { return shared[i].index > upTo })
	var differences []time.Duration
	for _, c := range shared[max(0, n-maxChangesCompared):n] {
		if c.ahead.Abs() < shortestOverlap {
			return 0
		}
		differences = append(differences, c.ahead)
	}
	slices.Sort(differences)
	maxCount := 0
	for _, d := range differences {
		from, _ := slices.BinarySearch(differences, d-shortestOverlap)
		to, _ := slices.BinarySearch(differences, d+shortestOverlap)
		if to-from > maxCount || (to-from == maxCount && d.Abs() < ahead.Abs()) {
			maxCount = to - from
			ahead = d
		}
	}
	return ahead
}

package forensics

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// brokerTimeline has the facts that one broker logged about itself, from all its files, in the order of its clock.
type brokerTimeline struct {
	broker int32
	facts  []*kafkalogs.Fact
	life   brokerLifecycle
	// lastTime is the time of the broker's last line.
	lastTime string
	contact  []contactLine
	// firstRoles caches the result of timelyRoles. shared caches the result of sharedChanges for each other broker.
	firstRoles map[epochOf]*kafkalogs.Fact
	shared     map[int32][]sharedChange
}

// timelinesOf returns the timeline of each broker, and the truncations that are in no timeline. Any
// other line that several brokers may have written is added to all their timelines if it can only
// withdraw an accusation.
func timelinesOf(facts []kafkalogs.Fact, files []kafkalogs.Reading) (all map[int32]*brokerTimeline, unnamed []*kafkalogs.Fact) {
	ends := lastLines(files)
	writers := writersOf(facts, ends)
	all = map[int32]*brokerTimeline{}
	for i := range facts {
		f := &facts[i]
		brokers := writers.possibleAuthors(f)
		if len(brokers) != 1 && f.Kind == kafkalogs.Truncated {
			unnamed = append(unnamed, f)
		}
		if len(brokers) > 1 && f.Kind != kafkalogs.Joined && f.Kind != logfact.NotTruncated {
			continue
		}
		for _, broker := range brokers {
			t := all[broker]
			if t == nil {
				t = &brokerTimeline{broker: broker, shared: map[int32][]sharedChange{}}
				all[broker] = t
			}
			if len(brokers) == 1 {
				t.lastTime = max(t.lastTime, f.Time)
			}
			if ofOwnState(f.Kind) || beginsConnection(f) || f.Kind == kafkalogs.Replayed || f.Kind == kafkalogs.Received {
				t.facts = append(t.facts, f)
			}
		}
	}
	for i := range ends {
		if brokers := writers.possibleAuthors(&ends[i]); len(brokers) == 1 && all[brokers[0]] != nil {
			all[brokers[0]].lastTime = max(all[brokers[0]].lastTime, ends[i].Time)
		}
	}
	for _, t := range all {
		t.sortByClock()
		t.takeRolesFromRequests()
		t.dropLoadsOfNewLogs()
		t.life = lifeOf(t.facts)
		t.contact = contactOf(t.facts)
	}
	return all, unnamed
}

// ofOwnState reports whether facts of a kind are in a timeline.
func ofOwnState(k kafkalogs.Kind) bool {
	return ofReplication(k) || k == kafkalogs.Role || k == kafkalogs.Joined || k == kafkalogs.Opened || k == kafkalogs.Accepted || k == kafkalogs.Stale
}

// ofReplication reports whether facts of a kind are about fetchers, replicas or the registration. Only timelines have them.
func ofReplication(k kafkalogs.Kind) bool {
	switch k {
	case kafkalogs.Fetching, kafkalogs.Leading, kafkalogs.LogCreated, kafkalogs.Truncated, kafkalogs.LeaderBehind, kafkalogs.FollowerBehind, kafkalogs.FetcherRemoved,
		kafkalogs.Disconnected, kafkalogs.Unregistered, kafkalogs.Registered,
		logfact.Started, logfact.Stopped, logfact.ReplicasStopped, logfact.TruncationRefused, logfact.NotTruncated:
		return true
	}
	return false
}

// stepOfChange orders the lines of one millisecond, which may be in different files. A broker loads a log, gets a request, takes a
// role, and then truncates.
func stepOfChange(f *kafkalogs.Fact) int {
	switch f.Kind {
	case kafkalogs.Joined, kafkalogs.Opened, kafkalogs.LogCreated, logfact.Started:
		return 0
	case kafkalogs.Truncated, logfact.NotTruncated:
		return 3
	case kafkalogs.Received:
		return 1
	}
	return 2
}

func (t *brokerTimeline) sortByClock() {
	if !slices.ContainsFunc(t.facts, func(f *kafkalogs.Fact) bool { return f.Time == "" }) {
		slices.SortStableFunc(t.facts, func(a, b *kafkalogs.Fact) int {
			return cmp.Or(strings.Compare(a.Time, b.Time), stepOfChange(a)-stepOfChange(b))
		})
	}
}

// takeRolesFromRequests fills in the roles of a broker up to Kafka 2.5, which does not log that it becomes a follower.
// It takes the role of each request that has a newer epoch. Such a request is replaced by a fact of the kind Fetching,
// whose leader may be the broker itself, and all others are dropped.
func (t *brokerTimeline) takeRolesFromRequests() {
	logsRoles := slices.ContainsFunc(t.facts, func(f *kafkalogs.Fact) bool { return f.Kind == kafkalogs.Role && !f.LeadersOnly })
	last := map[string]*kafkalogs.Fact{}
	for i, f := range t.facts {
		switch role := last[f.Partition]; {
		case logsRoles:
		case startsBroker(f):
			clear(last)
		case f.Kind == kafkalogs.Received && (role == nil || f.State.LeaderEpoch > role.State.LeaderEpoch):
			t.facts[i] = new(*f)
			t.facts[i].Kind = kafkalogs.Fetching
			last[f.Partition] = t.facts[i]
		case role == nil:
		case f.Kind == kafkalogs.Fetching && f.State.LeaderEpoch == kafkalogs.Unknown && f.State.Leader == role.State.Leader:
			f.State.LeaderEpoch = role.State.LeaderEpoch
		case (f.Kind == logfact.Started || f.Kind == kafkalogs.LogCreated) && isWithin(maxContactLossLead, role, f):
			role.Time = f.Time // the role begins when the log is ready
		case ofLife(f.Kind):
			delete(last, f.Partition)
		}
	}
	t.facts = slices.DeleteFunc(t.facts, func(f *kafkalogs.Fact) bool { return f.Kind == kafkalogs.Received })
	if !logsRoles {
		t.sortByClock()
	}
}

// timeUntilEnd returns the time from a line to the broker's last line, or 0 if either has no time.
func (t *brokerTimeline) timeUntilEnd(f *kafkalogs.Fact) time.Duration {
	lasted, isTimed := timeBetween(f, &kafkalogs.Fact{Time: t.lastTime})
	if !isTimed {
		return 0
	}
	return lasted
}

// sortedTimelines returns the timelines by the ids of their brokers.
func (a *analysis) sortedTimelines() []*brokerTimeline { return xslices.ValuesByKey(a.timelines) }

// roundedDuration rounds a duration that was measured by lines of logs.
func roundedDuration(d time.Duration) time.Duration {
	if d < assumedClockSkew {
		return d.Round(100 * time.Millisecond)
	}
	return d.Round(time.Second)
}

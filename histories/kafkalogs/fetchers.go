package kafkalogs

import (
	"strings"
)

// A fetcher is the thread with which a follower copies a partition from its leader. Fetchers write to
// server.log, whereas by default a broker's roles are only in state-change.log.

// The speakers of the lines about fetchers.
const (
	fetcherRole = "ReplicaFetcher"
	managerRole = "ReplicaFetcherManager"
)

// offset reads the number with which a text begins, or returns -1. No letter may follow it.
func offset(s string) int64 {
	digits := leadingDigits(s)
	if len(digits) < len(s) && isLetter(s[len(digits)]) {
		return -1
	}
	return parseInt64(digits, 10)
}

// fetchRefused builds a fact of the kind LeaderBehind or FollowerBehind.
func fetchRefused(k Kind, s speaker, name string, f *Fact) bool {
	f.Kind = k
	f.Partition = partition(name)
	f.State.Leader = s.leader
	return s.role == fetcherRole && s.id != Unknown && f.Partition != ""
}

// fetchers reads the lines in which a broker adds or removes fetchers. One line may name thousands of
// partitions, so it tells only the facts that add to the other lines of the file.
type fetchers struct {
	// hasRoles holds the brokers whose roles are in the file.
	hasRoles map[int32]bool
	// refused holds the replicas whose last fetch was refused.
	refused map[replica]bool
}

// replica is a partition on one broker.
type replica struct {
	broker    int32
	partition string
}

// note is told every other fact of the file.
func (x *fetchers) note(f *Fact) {
	switch f.Kind {
	case Role:
		x.hasRoles[f.Node] = true
	case LeaderBehind, FollowerBehind:
		x.refused[replica{f.Node, f.Partition}] = true
	}
}

// facts returns the facts in a message of a broker's fetcher manager. Each begins as a copy of blank.
func (x *fetchers) facts(s speaker, message string, blank Fact) (all []Fact) {
	blank.Node = s.id
	if v, ok := match(message, "added fetcher to broker * for partitions *Map(*"); ok && !x.hasRoles[s.id] {
		// An entry is such as "t-4 -> InitialFetchState(Some(id),BrokerEndPoint(id=3, host=b3:9092),1,29)".
		for entry := range strings.SplitSeq(v[2], "), ") {
			if f := blank; parseFetchState(entry, &f) {
				f.State.Leader = number(v[0])
				all = append(all, f)
			}
		}
	}
	if v, ok := match(message, "removed fetcher for partitions *Set(*)"); ok && len(x.refused) > 0 {
		for name := range strings.SplitSeq(v[1], ", ") {
			if k := (replica{s.id, name}); x.refused[k] {
				delete(x.refused, k)
				f := blank
				f.Kind = FetcherRemoved
				f.Partition = name
				all = append(all, f)
			}
		}
	}
	return all
}

func parseFetchState(entry string, f *Fact) bool {
	name, state, ok := strings.Cut(entry, " -> InitialFetchState(")
	fields := strings.Split(state, ",")
	if !ok || len(fields) < 3 {
		return false
	}
	f.Kind = Fetching
	f.Partition = partition(name)
	f.State.LeaderEpoch = number(fields[len(fields)-2])
	f.LogOffset = offset(fields[len(fields)-1])
	if id, ok := strings.CutPrefix(fields[0], "Some("); ok {
		f.TopicID = strings.TrimSuffix(id, ")")
	}
	return f.Partition != "" && f.State.LeaderEpoch != Unknown && f.LogOffset >= 0
}

package kafkalogs

import (
	"strings"
)

// This file turns log messages about fetchers into facts. A fetcher is the thread with which a
// follower copies a partition from its leader. These messages matter because they are in
// server.log, which users usually have. By default, a broker logs its roles (leader or follower)
// only in state-change.log.
//
// A Fact is one piece of information from one line. The messages give three sorts of facts: a
// broker has begun to fetch a partition, the leader has refused a fetch, or the broker has stopped
// fetching.

// A speaker is the component named in brackets before a message, such as "[ReplicaFetcher
// replicaId=2, leaderId=1]". Its role is the first word. A fetcher logs its own errors, and the
// fetcher manager logs when it adds or removes fetchers.
const (
	fetcherRole        = "ReplicaFetcher"
	fetcherManagerRole = "ReplicaFetcherManager"
)

// parseOffset returns the number at the start of s. It returns -1 if there is none, or if a letter
// follows the digits directly.
func parseOffset(s string) int64 {
	digits := leadingDigits(s)
	if len(digits) < len(s) && isLetter(s[len(digits)]) {
		return -1
	}
	return parseInt64(digits, 10)
}

// fillFetchRefused makes f say that the leader refused a fetch of the named partition. k is
// LeaderBehind or FollowerBehind, depending on which of the two had the older leader epoch. The
// result is false if the message is not from a fetcher or is incomplete.
func fillFetchRefused(k Kind, s speaker, name string, f *Fact) bool {
	f.Kind = k
	f.Partition = partition(name)
	f.State.Leader = s.leader
	return s.role == fetcherRole && s.id != Unknown && f.Partition != ""
}

// fetchers parses the lines in which a broker adds or removes fetchers. One line may name thousands
// of partitions, so it returns only the facts that add something to the rest of the file.
type fetchers struct {
	// hasRoles is true for a broker if the file has messages in which that broker takes a role, and
	// the broker's version logs both roles. The file then already shows when the broker becomes a
	// follower, so the lines about added fetchers are skipped.
	hasRoles map[int32]bool
	// removed suppresses facts about removed fetchers that say nothing new. A removal matters only
	// because it ends a series of refused fetches. For one replica:
	//
	//	fetcher removed    reported, since the previous file may end with a refusal
	//	fetcher removed    skipped
	//	fetch refused
	//	fetcher removed    reported
	//
	// So a replica enters the map when its removal is reported, and leaves it at a refused fetch.
	removed map[replica]bool
}

// replica is a partition on one broker.
type replica struct {
	broker    int32
	partition string
}

// observeFact updates hasRoles and removed. The reader calls it for each fact that the rules in
// messages.go produce.
func (fs *fetchers) observeFact(f *Fact) {
	switch f.Kind {
	case Role:
		// Up to Kafka 2.5 (LeadersOnly), a broker logs no such line when it becomes a follower.
		fs.hasRoles[f.Node] = !f.LeadersOnly
	case LeaderBehind, FollowerBehind:
		delete(fs.removed, replica{f.Node, f.Partition})
	}
}

// parseMessage returns the facts in a message, or nil if it is not from a broker's fetcher manager.
// Each fact starts as a copy of blank, which has the line's position and time.
func (fs *fetchers) parseMessage(s speaker, message string, blank *Fact) (all []Fact) {
	if s.role != fetcherManagerRole {
		return nil
	}
	f := *blank
	f.Node = s.id
	if names, ok := strings.CutPrefix(message, "removed fetcher for partitions "); ok {
		return fs.parseRemovals(names, f)
	}
	if fs.hasRoles[s.id] {
		return nil
	}
	// Since Kafka 2.1, the message names the leader, and has a map of the partitions. match returns
	// the texts that fit the stars of its pattern, so v[0] is the leader and v[2] the map.
	if v, ok := match(message, "added fetcher to broker * for partitions *Map(*"); ok {
		f.State.Leader = parseBrokerID(v[0])
		for entry := range strings.SplitSeq(v[2], "), ") {
			entryFact := f
			if parseFetchState(entry, &entryFact) || parseOffsetAndEpoch(entry, &entryFact) {
				all = append(all, entryFact)
			}
		}
		return all
	}
	// Older versions name the leader in the entry of each partition.
	for _, m := range initOffset().FindAllStringSubmatch(message, -1) {
		f.Kind = Fetching
		f.Partition = partition(m[1])
		f.HighWatermark = parseOffset(m[2])
		f.State.Leader = number(m[3])
		all = append(all, f)
	}
	return all
}

// initOffset matches the entry for one added fetcher up to Kafka 2.0, which logs no leader epoch.
// It captures the partition, the offset and the leader.
var initOffset = lazyRegexp(`([\w.-]+-\d+|\[[\w.-]+,\d+\]), initOffset (\d+) to broker \D*(\d+)`)

// parseBrokerID returns the id in a text such as "3" or "BrokerEndPoint(id=3, host=b3:9092)",
// or Unknown.
func parseBrokerID(text string) int32 {
	if all := numbers(text); len(all) > 0 {
		return all[0]
	}
	return Unknown
}

// parseRemovals returns a FetcherRemoved fact, based on f, for each partition in a list such as
// "Set(t-0, t-1)". It skips the partitions whose removal has already been reported.
func (fs *fetchers) parseRemovals(names string, f Fact) (all []Fact) {
	inParentheses := strings.TrimSuffix(names[strings.IndexByte(names, '(')+1:], ")")
	for name := range strings.SplitSeq(inParentheses, ",") {
		f.Kind = FetcherRemoved
		f.Partition = partition(name)
		if k := (replica{f.Node, f.Partition}); f.Partition != "" && !fs.removed[k] {
			fs.removed[k] = true
			all = append(all, f)
		}
	}
	return all
}

// parseOffsetAndEpoch fills in f from an entry such as "t-4 -> (offset=29, leaderEpoch=1", and
// reports whether it could. Kafka 2.1 to 2.7 log this form. In these versions a follower starts
// fetching at its high watermark.
func parseOffsetAndEpoch(entry string, f *Fact) bool {
	v, ok := match(entry, "* -> (offset=*, leaderEpoch=*")
	if !ok {
		return false
	}
	f.Kind = Fetching
	f.Partition = partition(v[0])
	f.HighWatermark = parseOffset(v[1])
	f.State.LeaderEpoch = number(leadingDigits(v[2]))
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// parseFetchState is like parseOffsetAndEpoch for the newer form, which ends with the leader epoch
// and the offset:
//
//	t-4 -> InitialFetchState(Some(id),BrokerEndPoint(id=3, host=b3:9092),1,29)
func parseFetchState(entry string, f *Fact) bool {
	name, state, ok := strings.Cut(entry, " -> InitialFetchState(")
	fields := strings.Split(state, ",")
	if !ok || len(fields) < 3 {
		return false
	}
	f.Kind = Fetching
	f.Partition = partition(name)
	f.State.LeaderEpoch = number(fields[len(fields)-2])
	f.LogOffset = parseOffset(fields[len(fields)-1])
	if id, ok := strings.CutPrefix(fields[0], "Some("); ok {
		f.TopicID = strings.TrimSuffix(id, ")")
	}
	return f.Partition != "" && f.State.LeaderEpoch != Unknown && f.LogOffset >= 0
}

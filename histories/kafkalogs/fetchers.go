package kafkalogs

import (
	"strings"
)

// This file turns log messages about fetchers into facts. A fetcher is the thread with which a
// follower copies a partition from its leader. These messages matter because they are in
// server.log, which users usually have. By default, a broker logs its roles (leader or follower)
// only in state-change.log.
//
// A Fact is one piece of information from one line. A speaker is the component named in brackets
// before a message, such as "[ReplicaFetcher replicaId=2, leaderId=1]". The helper match returns the
// texts that match the stars of a pattern.

// The values of speaker.role, the component named in brackets before a message, for these messages.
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
	// hasRoles holds the brokers for which the file has messages about becoming a follower. That
	// such a broker adds a fetcher says nothing new.
	hasRoles map[int32]bool
	// removed holds the replicas whose fetcher's removal has been reported since their last refused
	// fetch. A removal matters because it ends a series of refused fetches, so further removals
	// are skipped for them. The first removal in a file is always reported, because the refusal
	// before it may be in the previous file.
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
		fs.hasRoles[f.Node] = !f.LeadersOnly // old versions log only the role of leader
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
	// Since Kafka 2.1, the message names the leader (v[0]), and has a map of the partitions (v[2]).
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

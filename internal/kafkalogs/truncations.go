package kafkalogs

import (
	"cmp"
	"path"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file turns log messages about truncation into facts. A Fact is one piece of information from
// one line. A follower truncates its log to match a new leader. If it truncates below the high
// watermark (the offset up to which records were committed), it drops committed records.
//
// The rules in messages.go call these functions. A rule has a pattern such as "truncating log * to
// offset *". v has the texts that matched its stars, and s is the component that logged the
// message. A function that fills in f reports whether the message gives a fact.

// metadataPartition is KRaft's own log. It holds no records from producers, so truncating it is
// ignored.
const metadataPartition = "__cluster_metadata-0"

// fillTruncated makes f say that the named partition was truncated to the offset target.
func fillTruncated(name, target string, f *Fact) bool {
	f.Kind = Truncated
	f.Partition = partition(name)
	f.LogOffset = parseOffset(target)
	return f.Partition != "" && f.Partition != metadataPartition && f.LogOffset >= 0
}

// parseFetcherTruncation handles a message from a fetcher, the thread that copies from the leader.
// v has the partition, the offset, and the rest of the message.
func parseFetcherTruncation(s speaker, v []string, f *Fact) bool {
	f.State.Leader = s.leader
	f.HighWatermark = parseHighWatermark(v[2])
	return s.role == fetcherRole && fillTruncated(v[0], v[1], f)
}

// parseLogTruncation handles a message from a partition's log. v[0] is the offset.
func parseLogTruncation(s speaker, v []string, f *Fact) bool {
	return (s.role == "Log" || s.role == "UnifiedLog") && fillTruncated(s.partition, v[0], f)
}

// parseTruncationBelowWatermark handles a message in which v has the partition, the offset and the
// high watermark.
func parseTruncationBelowWatermark(s speaker, v []string, f *Fact) bool {
	f.State.Leader = s.leader
	f.HighWatermark = parseOffset(v[2])
	isPlainName := !strings.Contains(v[0], " ") // otherwise the star has matched words of another message
	return isPlainName && f.HighWatermark >= 0 && fillTruncated(v[0], v[1], f)
}

// isAboutAnotherLog reports whether a message is about a truncation that removes no records from a
// replica: one of the metadata log, or of a "future" log, which is a copy being made on another
// disk.
func isAboutAnotherLog(message string) bool {
	return strings.HasPrefix(message, "truncating future ") || strings.HasPrefix(message, "truncating "+metadataPartition)
}

// parseTruncationToWatermark handles a follower's truncation to its own high watermark. v has the
// partition and that watermark. Before Kafka 0.11 every new follower does this. Later versions do
// it only if the log has no leader epoch.
func parseTruncationToWatermark(s speaker, v []string, f *Fact) bool {
	f.State.Leader = s.leader
	f.HighWatermark = parseOffset(v[1])
	return !s.copiesToAnotherDisk() && fillTruncated(v[0], v[1], f)
}

// parseSegmentTruncation is like parseTruncationToWatermark for Kafka 0.8.0, where v[0] is the path
// of a file in the partition's directory.
func parseSegmentTruncation(s speaker, v []string, f *Fact) bool {
	return parseTruncationToWatermark(s, []string{path.Base(path.Dir(v[0])), v[1]}, f)
}

// fillOffsetReset handles a follower whose offset was out of its leader's range, and was reset.
// Only a reset backwards is a truncation. A reset forwards just skips expired records.
func fillOffsetReset(s speaker, name, from, to string, f *Fact) bool {
	f.State.Leader = s.leader
	f.Records = parseOffset(from) - parseOffset(to)
	return f.Records > 0 && !s.copiesToAnotherDisk() && fillTruncated(name, to, f)
}

// copiesToAnotherDisk reports whether s is the thread that moves a replica between a broker's
// disks.
func (s speaker) copiesToAnotherDisk() bool {
	return strings.HasPrefix(s.role, "ReplicaAlterLogDirsThread")
}

// fillNotTruncated makes f say that a truncation to the offset target failed or had no effect.
func fillNotTruncated(name, target string, f *Fact) bool {
	ok := fillTruncated(name, target, f)
	f.Kind = logfact.NotTruncated
	return ok
}

// parseTruncationFailed handles a fetcher's error. v has the partition and the offset.
func parseTruncationFailed(s speaker, v []string, f *Fact) bool {
	return s.role == fetcherRole && fillNotTruncated(v[0], v[1], f)
}

// parseTruncationRefused handles the fatal message "log truncation is not allowed for …". The last
// element of rest is the text after these words. Old versions of Kafka name both brokers in it, and
// the oldest name only the topic instead of the partition.
func parseTruncationRefused(s speaker, rest []string, f *Fact) bool {
	v, ok := match(rest[len(rest)-1], "* *, *urrent leader*'s latest offset * is less than replica*'s latest offset *")
	if !ok {
		return false
	}
	name, leader, leaderEnd, follower, followerEnd := v[1], v[3], v[4], v[5], v[6]
	f.Kind = logfact.TruncationRefused
	f.Partition = cmp.Or(partition(name), name)
	// Each broker's id is either in s or in the text. Unknown is the lowest int32, so max picks the
	// one that is known.
	f.State.Leader = max(s.leader, number(leader))
	f.Node = max(s.id, number(follower))
	// In this kind of fact, the two offsets enclose the records that the follower refused to drop.
	f.LogOffset = parseOffset(leaderEnd)
	f.HighWatermark = parseOffset(followerEnd)
	return f.LogOffset >= 0 && f.HighWatermark > f.LogOffset
}

// parseHighWatermark returns the high watermark that a message names, or -1.
func parseHighWatermark(message string) int64 {
	_, after, _ := strings.Cut(message, "high watermark ")
	return parseOffset(after)
}

// hasUnreadableNumber reports whether a message about a broker's new role has an offset, high
// watermark or leader that could not be parsed into the fact role.
func hasUnreadableNumber(message string, role *Fact) bool {
	// Every such message has an offset, but only some name the high watermark or the leader.
	missedWatermark := role.HighWatermark < 0 && strings.Contains(message, "high watermark ")
	missedLeader := role.State.Leader == Unknown && strings.Contains(message, "Current leader is ")
	return role.LogOffset < 0 || missedWatermark || missedLeader
}

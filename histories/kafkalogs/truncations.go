package kafkalogs

import (
	"cmp"
	"path"
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

// metadataPartition is KRaft's own log. It holds no records of producers.
const metadataPartition = "__cluster_metadata-0"

func fillTruncated(name, target string, f *Fact) bool {
	f.Kind = Truncated
	f.Partition = partition(name)
	f.LogOffset = parseOffset(target)
	return f.Partition != "" && f.Partition != metadataPartition && f.LogOffset >= 0
}

// parseFetcherTruncation reads a partition, the offset, and the rest of the message.
func parseFetcherTruncation(s speaker, v []string, f *Fact) bool {
	f.State.Leader = s.leader
	f.HighWatermark = parseHighWatermark(v[2])
	return s.role == fetcherRole && fillTruncated(v[0], v[1], f)
}

func parseLogTruncation(s speaker, v []string, f *Fact) bool {
	return (s.role == "Log" || s.role == "UnifiedLog") && fillTruncated(s.partition, v[0], f)
}

// parseTruncationBelowWatermark reads a partition, the offset and the high watermark.
func parseTruncationBelowWatermark(s speaker, v []string, f *Fact) bool {
	f.State.Leader = s.leader
	f.HighWatermark = parseOffset(v[2])
	return !strings.Contains(v[0], " ") && f.HighWatermark >= 0 && fillTruncated(v[0], v[1], f)
}

// isAboutAnotherLog reports whether a message tells of a truncation that takes no records from a replica. A future log
// is a copy that is being made on another disk.
func isAboutAnotherLog(message string) bool {
	return strings.HasPrefix(message, "truncating future ") || strings.HasPrefix(message, "truncating "+metadataPartition)
}

// parseTruncationToWatermark reads a partition and its high watermark. Before Kafka 0.11 every new follower goes back to
// there, and later each whose log has no epoch.
func parseTruncationToWatermark(s speaker, v []string, f *Fact) bool {
	f.State.Leader = s.leader
	f.HighWatermark = parseOffset(v[1])
	return !s.copiesToAnotherDisk() && fillTruncated(v[0], v[1], f)
}

// parseSegmentTruncation is like truncatedToWatermark for Kafka 0.8.0, which names a file in the partition's directory.
func parseSegmentTruncation(s speaker, v []string, f *Fact) bool {
	return parseTruncationToWatermark(s, []string{path.Base(path.Dir(v[0])), v[1]}, f)
}

// fillOffsetReset reads that a follower's offset was out of its leader's range. A reset forwards only skips expired records.
func fillOffsetReset(s speaker, name, from, to string, f *Fact) bool {
	f.State.Leader = s.leader
	f.Records = parseOffset(from) - parseOffset(to)
	return f.Records > 0 && !s.copiesToAnotherDisk() && fillTruncated(name, to, f)
}

func (s speaker) copiesToAnotherDisk() bool {
	return strings.HasPrefix(s.role, "ReplicaAlterLogDirsThread")
}

func fillNotTruncated(name, target string, f *Fact) bool {
	ok := fillTruncated(name, target, f)
	f.Kind = logfact.NotTruncated
	return ok
}

func parseTruncationFailed(s speaker, v []string, f *Fact) bool {
	return s.role == fetcherRole && fillNotTruncated(v[0], v[1], f)
}

// parseTruncationRefused reads the rest of the fatal message. Old versions name both brokers in it, and the oldest only the topic.
func parseTruncationRefused(s speaker, rest []string, f *Fact) bool {
	v, ok := match(rest[len(rest)-1], "* *, *urrent leader*'s latest offset * is less than replica*'s latest offset *")
	if !ok {
		return false
	}
	f.Kind = logfact.TruncationRefused
	f.Partition = cmp.Or(partition(v[1]), v[1])
	f.State.Leader = max(s.leader, number(v[3]))
	f.Node = max(s.id, number(v[5]))
	f.LogOffset = parseOffset(v[4])
	f.HighWatermark = parseOffset(v[6])
	return f.LogOffset >= 0 && f.HighWatermark > f.LogOffset
}

// parseHighWatermark returns the one that a message names, or -1.
func parseHighWatermark(message string) int64 {
	_, after, named := strings.Cut(message, "high watermark ")
	if !named {
		return -1
	}
	return parseOffset(after)
}

// hasUnreadableNumber reports whether the message of a role has a number that could not be read.
func hasUnreadableNumber(message string, role *Fact) bool {
	return role.LogOffset < 0 || (role.HighWatermark < 0 && strings.Contains(message, "high watermark ")) ||
		(role.State.Leader == Unknown && strings.Contains(message, "Current leader is "))
}

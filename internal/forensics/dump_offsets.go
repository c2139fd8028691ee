package forensics

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// dumpSet is the dumps of one cluster, and what a comparison of their offsets has shown.
type dumpSet struct {
	dumps []*logfact.Dump
	// tails has the offset from which on the records of a dump may never have been committed.
	tails map[*logfact.Dump]int64
	// isInConflict is set for the dumps that have another record than some other dump at one offset.
	isInConflict map[*logfact.Dump]bool
	// topicNames has the name of each topic id in any dump, and deletedIDs the ids of the topics that a record removes.
	topicNames map[string]string
	deletedIDs map[string]bool
}

func newDumpSet(dumps []*logfact.Dump) *dumpSet {
	set := &dumpSet{
		dumps: dumps, tails: map[*logfact.Dump]int64{}, isInConflict: map[*logfact.Dump]bool{},
		topicNames: map[string]string{}, deletedIDs: map[string]bool{},
	}
	for _, dump := range dumps {
		for i := range dump.Records {
			switch r := &dump.Records[i]; {
			case r.Change == nil:
			case r.Type == logfact.TopicRecord:
				set.topicNames[r.Change.TopicID] = r.Change.TopicName
			case r.Type == logfact.RemoveTopicRecord:
				set.deletedIDs[r.Change.TopicID] = true
			}
		}
	}
	return set
}

// partitionOf returns the partition that one of two records is about, or "".
func (s *dumpSet) partitionOf(pair recordPair) string {
	for _, r := range []*logfact.Record{pair.second, pair.first} {
		if r.Change != nil && (r.Type == logfact.PartitionRecord || r.Type == logfact.PartitionChangeRecord) {
			return fmt.Sprintf("%s-%d", cmp.Or(s.topicNames[r.Change.TopicID], r.Change.TopicID), r.Change.Partition.Index)
		}
	}
	return ""
}

// recordPair is the records of two dumps at one offset.
type recordPair struct{ first, second *logfact.Record }

func (p recordPair) hasEpochs() bool {
	return p.first.Epoch != kafkameta.Unknown && p.second.Epoch != kafkameta.Unknown
}

func (p recordPair) differsInEpoch() bool { return p.hasEpochs() && p.first.Epoch != p.second.Epoch }

func (p recordPair) differs() bool {
	return p.first.Type != p.second.Type || p.first.Digest != p.second.Digest || p.differsInEpoch()
}

// recordsFrom returns the records at and after an offset.
func recordsFrom(records []logfact.Record, offset int64) []logfact.Record {
	position, _ := slices.BinarySearchFunc(records, offset, func(r logfact.Record, offset int64) int { return cmp.Compare(r.Offset, offset) })
	return records[position:]
}

func recordsBefore(records []logfact.Record, offset int64) []logfact.Record {
	return records[:len(records)-len(recordsFrom(records, offset))]
}

// firstDifference returns the first offset at which two dumps have different records, and how many offsets it compared.
func firstDifference(first, second *logfact.Dump) (pair recordPair, compared int) {
	left := recordsFrom(first.Records, second.FirstOffset())
	right := recordsFrom(second.Records, first.FirstOffset())
	for len(left) > 0 && len(right) > 0 {
		switch {
		case left[0].Offset < right[0].Offset:
			left = left[1:]
		case left[0].Offset > right[0].Offset:
			right = right[1:]
		default:
			compared++
			pair = recordPair{&left[0], &right[0]}
			if pair.differs() {
				return pair, compared
			}
			left = left[1:]
			right = right[1:]
		}
	}
	return recordPair{}, compared
}

// compareOffsets compares the records of the metadata logs offset by offset. Snapshots are left out, because each
// numbers its records from 0.
func (a *analysis) compareOffsets(dumps []*logfact.Dump) *dumpSet {
	set := newDumpSet(dumps)
	isReported := map[int64]bool{}
	for i, first := range dumps {
		for _, second := range dumps[i+1:] {
			mayBeSnapshots := first.File == second.File && (!first.IsLog || !second.IsLog)
			if first.IsSnapshot || second.IsSnapshot || mayBeSnapshots {
				continue
			}
			pair, compared := firstDifference(first, second)
			if compared > 0 {
				a.report.Compared[Conflict] += compared
			}
			if pair.first == nil {
				continue
			}
			finding := a.explainDifferentRecords(set, first, second, pair)
			if finding.Kind != "" && !isReported[pair.first.Offset] {
				isReported[pair.first.Offset] = true
				finding.Lines = []Quote{quoteRecord(first, pair.first), quoteRecord(second, pair.second)}
				finding.Partition = set.partitionOf(pair)
				a.findings = append(a.findings, finding)
			}
		}
	}
	return set
}

func quoteRecord(dump *logfact.Dump, r *logfact.Record) Quote {
	line := r.Quote()
	return Quote{dump.File, line.Number, line.Text}
}

// explainDifferentRecords returns the finding about the first offset at which two dumps differ. It is zero if the
// difference is harmless.
//
// Each epoch has one leader, so two logs that both have a record of some epoch must be equal before it. Otherwise a
// replaced leader may have written records that were never committed: node 1 has offset 22 in epoch 3 and stops,
// and node 2 writes offset 22 in epoch 4. Node 1 drops its record when it returns.
func (a *analysis) explainDifferentRecords(set *dumpSet, first, second *logfact.Dump, pair recordPair) Finding {
	offset := pair.first.Offset
	summary := fmt.Sprintf("two metadata logs differ at offset %d", offset)
	if pair.differsInEpoch() && !shareEpoch(recordsFrom(first.Records, offset), recordsFrom(second.Records, offset)) {
		replaced := slices.MinFunc([]*logfact.Dump{first, second}, func(x, y *logfact.Dump) int { return cmp.Compare(lastEpoch(x), lastEpoch(y)) })
		set.markTail(replaced, offset)
		if !slices.ContainsFunc(recordsFrom(replaced.Records, offset), changesMetadata) {
			return Finding{}
		}
		a.doubt("the records of %s from offset %d on may never have been committed; dump that log again after its node has rejoined the quorum", replaced.File, offset)
		return newFinding(Differ, "", summary).withDetails(", in epochs %d and %d. A controller that is replaced may leave uncommitted records, "+
			"and drops them when it returns. A dump does not show which records were committed", pair.first.Epoch, pair.second.Epoch)
	}
	isSameBatch := pair.first.TimeMS == pair.second.TimeMS
	if isSameBatch || (pair.hasEpochs() && first.IsLog && second.IsLog) {
		set.isInConflict[first] = true
		set.isInConflict[second] = true
		return newFinding(Conflict, "", summary).withDetails(": %s has %s, and %s has %s", first.File, pair.first.Type, second.File, otherRecord(pair))
	}
	set.markTail(first, offset)
	set.markTail(second, offset)
	a.doubt("the dumps lack the lines that tell a log from a snapshot, or the epochs of their batches; bring the whole output of kafka-dump-log")
	return newFinding(Differ, "", fmt.Sprintf("two dumps have different records at offset %d", offset)).withDetails(
		". That is no conflict if one is a snapshot, or if the records are from different epochs and one was never committed")
}

func otherRecord(pair recordPair) string {
	if pair.first.Type == pair.second.Type {
		return "another one"
	}
	return string(pair.second.Type)
}

func (s *dumpSet) markTail(dump *logfact.Dump, offset int64) {
	if earlier, found := s.tails[dump]; !found || offset < earlier {
		s.tails[dump] = offset
	}
}

func lastEpoch(dump *logfact.Dump) int32 { return dump.Records[len(dump.Records)-1].Epoch }

func changesMetadata(r logfact.Record) bool {
	return r.Type != logfact.NoOpRecord && r.Type != logfact.ControlRecord
}

func shareEpoch(first, second []logfact.Record) bool {
	epochs := map[int32]bool{}
	for i := range first {
		epochs[first[i].Epoch] = true
	}
	return slices.ContainsFunc(second, func(r logfact.Record) bool { return epochs[r.Epoch] })
}

// withoutTails returns the facts without the records that may never have been committed. The next controller may
// rightly have given their leader epochs to other leaders.
func (s *dumpSet) withoutTails(facts []kafkalogs.Fact) []kafkalogs.Fact {
	if len(s.tails) == 0 {
		return facts
	}
	return slices.DeleteFunc(slices.Clone(facts), func(f kafkalogs.Fact) bool {
		if f.Detail == nil {
			return false
		}
		from, hasTail := s.tails[f.Detail.Dump]
		return hasTail && f.Offset >= from
	})
}

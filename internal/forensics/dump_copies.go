package forensics

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// recordRun is some records of one dump.
type recordRun struct {
	dump    *logfact.Dump
	records []logfact.Record
}

// isWholeSnapshot reports whether a dump has every record of a snapshot. The snapshot that kafka-storage writes ends
// at no offset, and stands for no state.
func isWholeSnapshot(d *logfact.Dump) bool {
	return d.IsSnapshot && d.EndOffset > 0 && d.FirstOffset() == 0 && d.HasFooter && !d.HasGaps
}

// committedEndOffset returns the first offset that a dump does not reach, without its uncommitted tail.
func (s *dumpSet) committedEndOffset(d *logfact.Dump) int64 {
	if tail, hasTail := s.tails[d]; hasTail {
		return tail
	}
	return d.NextOffset()
}

// runsUpTo returns the records that give the state of a log before an offset. A dump that begins in the middle of
// the log continues a snapshot or an earlier segment, which may be in another file. isWhole reports that the records
// leave nothing out. The snapshot named by except is not used.
func (s *dumpSet) runsUpTo(d *logfact.Dump, end int64, except *logfact.Dump) (runs []recordRun, isWhole bool) {
	if d.IsSnapshot {
		return []recordRun{{d, d.Records}}, isWholeSnapshot(d)
	}
	start := d.FirstOffset()
	own := recordsBefore(d.Records, end)
	if start == 0 {
		return []recordRun{{d, own}}, !d.HasGaps && d.IsLog
	}
	for _, earlier := range s.dumps {
		if earlier != except && earlier.IsSnapshot && start <= earlier.EndOffset && earlier.EndOffset <= end {
			return []recordRun{{earlier, earlier.Records}, {d, recordsFrom(own, earlier.EndOffset)}}, isWholeSnapshot(earlier) && !d.HasGaps
		}
	}
	for _, earlier := range s.dumps {
		if !earlier.IsSnapshot && earlier.FirstOffset() < start && start <= s.committedEndOffset(earlier) {
			runs, isWhole = s.runsUpTo(earlier, start, except)
			return append(runs, recordRun{d, own}), isWhole && !d.HasGaps
		}
	}
	return []recordRun{{d, own}}, false
}

// finalStates returns the state at the end of each dump. A segment that another dump continues gets no copy of its own.
func (s *dumpSet) finalStates() (copies []*metadataCopy) {
	newest := int64(0)
	for _, d := range s.dumps {
		newest = max(newest, s.committedEndOffset(d))
	}
	for _, d := range s.dumps {
		end := s.committedEndOffset(d)
		isContinued := !d.IsSnapshot && slices.ContainsFunc(s.dumps, func(next *logfact.Dump) bool {
			return next != d && !next.IsSnapshot && next.FirstOffset() == end
		})
		if isContinued {
			continue
		}
		c := s.copyAt(d, end, nil)
		c.IsBehind = end > 0 && end < newest && !s.isInConflict[d]
		copies = append(copies, c)
	}
	return copies
}

// copyAt returns the state of a dump before an offset. See runsUpTo for except.
func (s *dumpSet) copyAt(d *logfact.Dump, end int64, except *logfact.Dump) *metadataCopy {
	runs, isWhole := s.runsUpTo(d, end, except)
	r := dumpReplay{log: kafkameta.NewLog(""), names: s.topicNames, quotes: map[logfact.Subject]Quote{}, removed: map[string]bool{}}
	hasGaps := false
	for _, run := range runs {
		hasGaps = hasGaps || (run.dump.HasGaps && !run.dump.IsSnapshot)
		for i := range run.records {
			if run.records[i].Change != nil {
				r.applyRecord(run.dump, &run.records[i])
			}
		}
	}
	c := &metadataCopy{SavedCopy: *logfact.NewSavedCopy(kafkameta.MetadataLog, d.File, d.FirstLine), dump: d, hasGaps: hasGaps, quotes: r.quotes}
	c.Topics = r.log.Copy().Topics
	c.NextOffset = end
	if isWhole {
		c.HasAllTopics = true
		c.HasAllBrokers = true
		c.Brokers = r.log.Copy().Brokers
	} else {
		r.keepOnlyWhatIsShown(c.Topics)
	}
	return c
}

// dumpReplay applies dumped records to a log.
type dumpReplay struct {
	log    *kafkameta.Log
	names  map[string]string // of topics, by id
	quotes map[logfact.Subject]Quote
	// removed has the names of the topics that a record has removed.
	removed map[string]bool
}

func (r *dumpReplay) applyRecord(dump *logfact.Dump, record *logfact.Record) {
	change := record.Change
	// A topic whose name is in no file goes by its id, so that two dumps can still be compared.
	name := cmp.Or(r.names[change.TopicID], change.TopicID)
	subject := logfact.BrokerSubject(change.Broker)
	switch record.Type {
	case logfact.TopicRecord:
		subject = logfact.TopicSubject(name)
		r.log.CreateTopic(name, change.TopicID)
	case logfact.RemoveTopicRecord:
		subject = logfact.TopicSubject(name)
		r.log.RemoveTopic(change.TopicID)
		r.removed[name] = true
	case logfact.PartitionRecord, logfact.PartitionChangeRecord:
		subject = logfact.Subject{Topic: name, Number: change.Partition.Index}
		r.applyToPartition(name, record)
	case logfact.RegisterBrokerRecord:
		r.log.RegisterBroker(change.Broker, change.Registration)
	case logfact.UnregisterBrokerRecord:
		r.log.UnregisterBroker(change.Broker)
	case logfact.FenceBrokerRecord, logfact.UnfenceBrokerRecord, logfact.BrokerChangeRecord:
		r.log.SetFenced(change.Broker, change.Registration.IsFenced)
	}
	r.quotes[subject] = quoteRecord(dump, record)
}

// applyToPartition also creates a topic or a partition whose first record is not in the files.
func (r *dumpReplay) applyToPartition(name string, record *logfact.Record) {
	change := record.Change
	topics := r.log.Copy().Topics
	if topics[name] == nil || topics[name].ID != change.TopicID {
		r.log.CreateTopic(name, change.TopicID)
	}
	if record.Type == logfact.PartitionRecord || topics[name].Partition(change.Partition.Index) == nil {
		r.log.SetPartition(change.TopicID, change.Partition)
	} else {
		r.log.ChangePartition(change.TopicID, change.Partition)
	}
}

// keepOnlyWhatIsShown corrects the topics of a dump that lacks some records.
func (r *dumpReplay) keepOnlyWhatIsShown(topics map[string]*kafkameta.Topic) {
	for _, topic := range topics {
		topic.PartitionCount = 0
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			if p.LeaderEpoch < 0 { // changes were counted from an unknown epoch
				p.LeaderEpoch = kafkameta.Unknown
				p.PartitionEpoch = kafkameta.Unknown
			}
		}
	}
	for name := range r.removed {
		if topics[name] == nil {
			topics[name] = nil
		}
	}
}

// sameOffsetPairs returns each snapshot together with the state that another dump has at the snapshot's offset. A
// snapshot holds only committed records, so the two must be equal.
func (s *dumpSet) sameOffsetPairs(copies []*metadataCopy) (pairs [][]*metadataCopy) {
	for i, snapshot := range copies {
		if snapshot.dump == nil || !snapshot.dump.IsSnapshot || snapshot.dump.EndOffset == 0 {
			continue
		}
		end := snapshot.dump.EndOffset
		for k, other := range copies {
			switch {
			case other.dump == nil:
			case other.dump.IsSnapshot && k > i && other.dump.EndOffset == end:
				pairs = append(pairs, []*metadataCopy{snapshot, other})
			case !other.dump.IsSnapshot && reachesSnapshot(other.dump, snapshot.dump):
				earlier := s.copyAt(other.dump, end, snapshot.dump)
				earlier.Name = fmt.Sprintf("%s at offset %d", other.Name, end)
				if !earlier.hasGaps {
					pairs = append(pairs, []*metadataCopy{snapshot, earlier})
				}
			}
		}
	}
	return pairs
}

// reachesSnapshot reports whether a log has the last record that a snapshot stands for.
func reachesSnapshot(log, snapshot *logfact.Dump) bool {
	last := recordsFrom(log.Records, snapshot.EndOffset-1)
	return len(last) > 0 && last[0].Offset == snapshot.EndOffset-1 && last[0].Epoch == snapshot.EndEpoch
}

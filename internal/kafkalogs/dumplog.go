package kafkalogs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

var (
	snapshotFile    = lazyRegexp(`(?:(\d{20})-(\d{10}))?\.checkpoint`)
	snapshotHeading = lazyRegexp(`Snapshot end offset: (\d+), epoch: (\d+)`)
)

// maxSnapshotHeaders is how many control records a snapshot may have before its first batch of metadata.
const maxSnapshotHeaders = 3

// metadataLog reads the output of kafka-dump-log for a metadata log or snapshot. A file may hold several dumps.
type metadataLog struct {
	// current is the dump of the last record. It is announced with a fact at its first record of metadata, because the
	// same tool also prints the logs of ordinary topics.
	current     *logfact.Detail
	isAnnounced bool
	// next has what the headings since the last record say, or is nil.
	next *logfact.Dump
	// batchOffset and batchEpoch belong to the last batch, if hasBatch is set.
	hasBatch    bool
	batchOffset int64
	batchEpoch  int32
	states      dumpedStates
}

// wordAfter returns the word after a label, or "".
func wordAfter(text, label string) string {
	_, after, _ := strings.Cut(text, label)
	word, _, _ := strings.Cut(after, " ")
	return word
}

// batch records the epoch of the batch that a line begins.
func (m *metadataLog) batch(text string) bool {
	if !strings.Contains(text, "baseOffset: ") {
		return false
	}
	m.hasBatch = true
	m.batchOffset = parseInt64(wordAfter(text, "baseOffset: "), 10)
	m.batchEpoch = number(wordAfter(text, "partitionLeaderEpoch: "))
	return true
}

// heading reads a line that says whether the following records are from a log or from a snapshot.
func (m *metadataLog) heading(text string) bool {
	var snapshot []string
	switch {
	case strings.Contains(text, "Dumping ") && strings.HasSuffix(text, ".checkpoint"):
		snapshot = snapshotFile().FindStringSubmatch(text)
	case strings.Contains(text, "Snapshot end offset: "):
		snapshot = snapshotHeading().FindStringSubmatch(text)
	case strings.Contains(text, "Dumping ") && strings.HasSuffix(text, ".log"), strings.Contains(text, "tarting offset: "):
	default:
		return false
	}
	m.next = dumpOf(snapshot)
	m.hasBatch = false
	return true
}

// dumpOf returns an empty snapshot with the offset and the epoch in a match, or an empty log if the match is nil.
func dumpOf(snapshot []string) *logfact.Dump {
	if snapshot == nil {
		return &logfact.Dump{IsLog: true}
	}
	return &logfact.Dump{IsSnapshot: true, EndOffset: max(parseInt64(snapshot[1], 10), 0), EndEpoch: number(snapshot[2])}
}

// dumpedRecord reads the line of a record, and reports whether it is one. Its content may be a secret, so no other
// reader gets to see it.
func (r *reader) dumpedRecord(text string, f *Fact) bool {
	_, rest, found := strings.Cut(text, "| offset: ")
	if !found {
		return false
	}
	digits, rest, _ := strings.Cut(rest, " ")
	record := logfact.Record{Offset: parseInt64(digits, 10), Line: f.Line, Epoch: Unknown}
	if record.Offset < 0 {
		return false
	}
	fields, payload, hasPayload := strings.Cut(rest, " payload: ")
	f.Time = wordAfter(fields, "CreateTime: ")
	record.TimeMS = max(parseInt64(f.Time, 10), 0)
	switch {
	case hasPayload && parsePayload(payload, text, &record):
	case !hasPayload && isControlRecord(fields):
		record.Type = logfact.ControlRecord
	default:
		if strings.Contains(payload, `"PARTITION_`) || strings.Contains(payload, `TOPIC_RECORD"`) {
			r.unread = cmp.Or(r.unread, r.lines)
		}
		r.transcript.NotUnderstood.Add(r.lines)
		r.other(logRecords)
		return true
	}
	if r.log.add(record, fields, f) {
		r.tell(*f, record.Quote().Text)
	} else {
		r.other(logRecords)
	}
	return true
}

func isControlRecord(fields string) bool {
	return slices.ContainsFunc([]string{" controlType: ", " SnapshotHeader ", " SnapshotFooter ", " KRaftVersion ", " KRaftVoters ", " LeaderChange"},
		func(word string) bool { return strings.Contains(fields, word) })
}

// add appends a record to its dump, and reports whether f has become a fact. fields is its line without the payload.
func (m *metadataLog) add(record logfact.Record, fields string, f *Fact) bool {
	if m.hasBatch {
		record.Epoch = m.batchEpoch
	}
	if strings.Contains(fields, " SnapshotHeader ") && (m.next == nil || !m.next.IsSnapshot) {
		m.next = &logfact.Dump{IsSnapshot: true}
	}
	if m.beginsDump(record) {
		m.beginDump(f)
	}
	m.next = nil
	dump := m.current.Dump
	if len(dump.Records) > 0 {
		dump.HasGaps = dump.HasGaps || record.Offset != dump.Records[len(dump.Records)-1].Offset+1
	}
	dump.Records = append(dump.Records, record)
	if record.Type == logfact.ControlRecord {
		dump.HasFooter = strings.Contains(fields, " SnapshotFooter ")
		return false
	}
	dump.IsLog = dump.IsLog || (!dump.IsSnapshot && m.showsLog(record))
	if record.Type == logfact.AbortTransactionRecord {
		dropAbortedChanges(dump.Records)
	}
	isFirst := !m.isAnnounced
	m.isAnnounced = true
	f.Kind = logfact.Saved
	f.Detail = m.current
	return m.states.applyRecord(dump, record, f) || isFirst
}

func (m *metadataLog) beginsDump(record logfact.Record) bool {
	if m.current == nil {
		return true
	}
	dump := m.current.Dump
	isOtherFile := m.next != nil && (m.next.IsSnapshot || dump.IsSnapshot)
	return isOtherFile || dump.HasFooter || record.Offset <= dump.Records[len(dump.Records)-1].Offset
}

func (m *metadataLog) beginDump(f *Fact) {
	dump := m.next
	if dump == nil {
		dump = &logfact.Dump{}
		// Without headings, only the name of the saved file can show a snapshot.
		if name := snapshotFile().FindStringSubmatch(f.File); name != nil {
			dump = dumpOf(name)
		}
	}
	dump.File = f.File
	dump.FirstLine = f.Line
	place := f.File
	if m.current != nil {
		place = fmt.Sprintf("%s:%d", f.File, f.Line)
		m.states.endDump(m.current.Dump)
	}
	m.current = &logfact.Detail{Dump: dump, Place: place}
	m.isAnnounced = false
}

// showsLog reports whether a record of metadata cannot be from a snapshot.
func (m *metadataLog) showsLog(record logfact.Record) bool {
	switch record.Type {
	case logfact.NoOpRecord, logfact.PartitionChangeRecord, logfact.RemoveTopicRecord, logfact.BrokerChangeRecord,
		logfact.FenceBrokerRecord, logfact.UnfenceBrokerRecord, logfact.UnregisterBrokerRecord, logfact.BeginTransactionRecord:
		return true
	}
	return !m.isAnnounced && m.hasBatch && m.batchOffset > maxSnapshotHeaders
}

// dropAbortedChanges removes the changes of the transaction that the last record aborts.
func dropAbortedChanges(records []logfact.Record) {
	for i := len(records) - 1; i >= 0; i-- {
		if records[i].Type != logfact.BeginTransactionRecord {
			continue
		}
		for aborted := i; aborted < len(records); aborted++ {
			records[aborted].Change = nil
		}
		return
	}
}

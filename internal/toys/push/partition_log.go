package push

import (
	"encoding/binary"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// partitionLog is a replica's log, in memory and on disk.
type partitionLog struct {
	disk    node.Disk
	name    string
	records []Record
	// epochs lists where each leader epoch begins, oldest first (KIP-101).
	epochs []epochStart
}

type epochStart struct {
	epoch int32
	start int64
}

func openLog(disk node.Disk, name string) *partitionLog {
	l := &partitionLog{disk: disk, name: name}
	for _, b := range disk.Records(name) {
		if len(b) == 12 {
			l.remember(Record{Epoch: int32(binary.BigEndian.Uint32(b)), Value: int64(binary.BigEndian.Uint64(b[4:]))})
		}
	}
	return l
}

// end returns the log end offset: the one after the last record.
func (l *partitionLog) end() int64 { return int64(len(l.records)) }

func (l *partitionLog) append(records ...Record) {
	for _, r := range records {
		b := make([]byte, 12)
		binary.BigEndian.PutUint32(b, uint32(r.Epoch))
		binary.BigEndian.PutUint64(b[4:], uint64(r.Value))
		l.disk.Append(l.name, b)
		l.remember(r)
	}
}

func (l *partitionLog) remember(r Record) {
	l.beginEpoch(r.Epoch)
	l.records = append(l.records, r)
}

// beginEpoch records that an epoch begins at the end of the log. It replaces the last epoch
// if that has no records.
func (l *partitionLog) beginEpoch(epoch int32) {
	if n := len(l.epochs); n > 0 {
		last := &l.epochs[n-1]
		switch {
		case last.epoch == epoch:
			return
		case last.start == l.end():
			last.epoch = epoch
			return
		}
	}
	l.epochs = append(l.epochs, epochStart{epoch, l.end()})
}

// lastEpoch returns the epoch of the last record, or -1 if the log is empty.
func (l *partitionLog) lastEpoch() int32 {
	if len(l.records) == 0 {
		return -1
	}
	return l.records[len(l.records)-1].Epoch
}

// endOf returns the newest epoch in the log that is not above the given one, and the offset
// where it ends. If there is none, it returns -1 and 0.
func (l *partitionLog) endOf(epoch int32) (int32, int64) {
	end := l.end()
	for i := len(l.epochs) - 1; i >= 0; i-- {
		if l.epochs[i].epoch <= epoch {
			return l.epochs[i].epoch, end
		}
		end = l.epochs[i].start
	}
	return -1, 0
}

// truncate removes the records from end on.
func (l *partitionLog) truncate(end int64) {
	end = max(end, 0)
	if end >= l.end() {
		return
	}
	l.records = l.records[:end:end]
	for len(l.epochs) > 0 && l.epochs[len(l.epochs)-1].start >= end {
		l.epochs = l.epochs[:len(l.epochs)-1]
	}
	l.disk.Truncate(l.name, int(end))
}

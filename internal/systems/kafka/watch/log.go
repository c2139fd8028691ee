package watch

import "time"

// metadataLog is what is known about the metadata log of KRaft, which all brokers apply in the
// same order. Its offset grows twice a second, even if nothing happens.
type metadataLog struct {
	known int64 // the highest offset that had arrived before this round
	grew  bool  // a number that never grows is no offset
	marks []mark
	said  map[int32]int64 // the highest offset of each broker
	lost  int             // as for a partition
}

// mark records when an offset had arrived.
type mark struct {
	offset int64
	at     time.Duration
}

// mostMarks is the maximum number of marks. Anything older than all of them is at least that
// old.
const mostMarks = 4096

// behind returns for how long, at least, a broker at an offset has been behind; 0 if it is not.
func (l *metadataLog) behind(offset int64, now time.Duration) time.Duration {
	if !l.grew || offset < 0 || offset >= l.known {
		return 0
	}
	first := l.marks[len(l.marks)-1]
	for i := len(l.marks) - 1; i >= 0 && l.marks[i].offset > offset; i-- {
		first = l.marks[i]
	}
	return max(1, now-first.at)
}

// learn records the answers of a round. It reports whether the log started again: then brokers
// are before their own earlier offsets, and none has reached the highest of those.
func (l *metadataLog) learn(heard []*Answer, now time.Duration) (anew bool) {
	if l.said == nil {
		l.said = map[int32]int64{}
	}
	top, back := int64(None), false
	for _, a := range heard {
		top = max(top, a.Offset)
		if a.Offset >= 0 {
			back = back || a.Offset < l.said[a.Broker]
			l.said[a.Broker] = max(l.said[a.Broker], a.Offset)
		}
	}
	switch {
	case top > l.known:
		l.grew = l.grew || l.known >= 0
		l.known, l.lost = top, 0
		l.marks = append(l.marks, mark{top, now})
		if len(l.marks) > 2*mostMarks {
			l.marks = append([]mark(nil), l.marks[mostMarks:]...)
		}
	case top == l.known || top < 0:
		l.lost = 0
	case back && len(heard) > 1:
		if l.lost++; l.lost == rebaseAfter {
			*l = metadataLog{known: top, grew: true, marks: []mark{{top, now}}}
			return true
		}
	}
	return false
}

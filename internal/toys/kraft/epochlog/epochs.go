package epochlog

import "sort"

// EpochEnd is the offset after the last record of an epoch.
type EpochEnd struct {
	Epoch int32
	End   int64
}

// epochs is the leader epoch cache of KIP-101. It has the offset of the first record of
// each epoch, in ascending order, so that nobody has to search the log for the end of an
// epoch.
type epochs []epochStart

type epochStart struct {
	epoch int32
	start int64
}

// epochsBefore returns the epochs of an empty log that begins at the offset. epoch is that
// of the last record before it.
func epochsBefore(offset int64, epoch int32) epochs {
	if offset == 0 {
		return nil
	}
	return epochs{{epoch, offset}}
}

// append adds the epoch of a record at the offset, unless it is known.
func (e *epochs) append(epoch int32, offset int64) {
	if n := len(*e); n == 0 || (*e)[n-1].epoch < epoch {
		*e = append(*e, epochStart{epoch, offset})
	}
}

// floor returns the index of the newest epoch that is not above the given one, or -1 if
// there is none.
func (e epochs) floor(epoch int32) int {
	return sort.Search(len(e), func(i int) bool { return e[i].epoch > epoch }) - 1
}

// truncate removes the epochs that begin at or after the offset. If the log begins after
// offset 0, the first entry describes the records before that, and stays.
func (e *epochs) truncate(to, start int64) {
	n := len(*e)
	for n > 0 && (*e)[n-1].start >= to && (n > 1 || start == 0) {
		n--
	}
	*e = (*e)[:n]
}

// compact removes everything before the offset. epoch is that of the last record before it.
func (e *epochs) compact(offset int64, epoch int32) {
	kept := epochs{{epoch, offset}}
	for _, s := range *e {
		if s.epoch > epoch {
			kept = append(kept, s)
		}
	}
	*e = kept
}

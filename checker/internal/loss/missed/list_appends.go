package missed

import (
	"iter"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A value to which clients append shows by itself which appends it lacks, even if no order explains the history:
//
//	append "a"; append "b"; append "c"; read "ac"; write "z"; read "z"
//
// The first read lacks the "b". The second does not show that the node has caught up, since the "z" replaced everything.

// appendReads lists the stale reads of a key with appends, if no order of its writes is known. The reads whose values do
// not show what they lack are left to the search of growingReads.
type appendReads struct {
	*growingReads
	values *appendedValues
	// peaks has the reads that the next read of the same copy does not extend, in order. Each stands for the reads before it.
	peaks []peak
}

type peak struct {
	// next is the copy's next read, or nil.
	read, next *histories.Operation
}

func (a *accountant) newAppendReads(key written.Key) *appendReads {
	r := &appendReads{growingReads: a.opaqueReads(key), values: a.appendedValuesOf(key)}
	nextOfCopy := map[int]*histories.Operation{}
	for _, read := range slices.Backward(a.Index.Reads(key)) {
		next := nextOfCopy[a.copyOf(read.Operation)]
		if next == nil || !beginsWith(a.History.Data.Unpack(next.Result), a.History.Data.Unpack(read.Result)) {
			r.peaks = append(r.peaks, peak{read: read.Operation, next: next})
		}
		nextOfCopy[a.copyOf(read.Operation)] = read.Operation
	}
	slices.Reverse(r.peaks)
	return r
}

func (r *appendReads) entries(yield func(Entry) bool) {
	isListed := map[*histories.Operation]bool{}
	for _, p := range r.peaks {
		lacked := r.values.lackedBy(p.read)
		if len(lacked) == 0 {
			continue
		}
		isListed[p.read] = true
		if !yield(Entry{Key: r.key, First: p.read, Read: p.read, Missed: lacked[0].Operation, Lacked: lacked, Next: p.next, source: r}) {
			return
		}
	}
	for e := range r.growingReads.entries {
		if !isListed[e.Read] && !yield(e) {
			return
		}
	}
}

// showing looks at the first peaks after the write, and at the last read of each copy.
func (r *appendReads) showing(writes []written.Entry) iter.Seq[*histories.Operation] {
	write := writes[0].Operation
	return func(yield func(*histories.Operation) bool) {
		first, _ := slices.BinarySearchFunc(r.peaks, write.Invoked, func(p peak, position int32) int { return int(p.read.Invoked - position) })
		first = max(0, first-maxConcurrentOperations)
		var reads []*histories.Operation
		for _, p := range r.peaks[first:min(len(r.peaks), first+maxWritesExamined)] {
			if p.next != nil {
				reads = append(reads, p.read)
			}
		}
		for _, end := range r.endings {
			reads = append(reads, end.last)
		}
		for _, read := range reads {
			if !read.Precedes(write) && r.values.contentOf(read).has(write) && !yield(read) {
				return
			}
		}
	}
}

func (r *appendReads) certainlyLacks(read *histories.Operation, write written.Entry) bool {
	return r.values.certainlyLacks(read, write.Operation)
}

// appendedValues interprets the reads of one key with appends. An overwrite is any other change of the key.
type appendedValues struct {
	h       *histories.History
	appends []written.Entry
	// acknowledged has the acknowledged overwrites, and lastAck the last acknowledgement among each and the earlier ones.
	acknowledged, unknown []written.Entry
	lastAck               []int32
	// contents caches the results of contentOf.
	contents map[*histories.Operation]*content
}

// appendedValuesOf returns nil if a key has no appends.
func (a *accountant) appendedValuesOf(key written.Key) *appendedValues {
	if v, isKnown := a.appended[key]; isKnown || key < 0 || !a.HasAppends {
		return v
	}
	v := &appendedValues{h: a.History, contents: map[*histories.Operation]*content{}}
	lastAck := int32(0)
	for _, write := range a.Index.Writes(key) {
		switch {
		case recorded.IsAppend(a.History, write.Operation):
			v.appends = append(v.appends, write)
		case write.Outcome == histories.Happened:
			lastAck = max(lastAck, write.Completed)
			v.acknowledged = append(v.acknowledged, write)
			v.lastAck = append(v.lastAck, lastAck)
		default:
			v.unknown = append(v.unknown, write)
		}
	}
	if len(v.appends) == 0 {
		v = nil
	}
	a.appended[key] = v
	return v
}

// certainlyLacks reports whether a write is an append that a read lacks, and that no overwrite can have replaced.
func (v *appendedValues) certainlyLacks(read, write *histories.Operation) bool {
	c := v.contentOf(read)
	return recorded.IsAppend(v.h, write) && write.Invoked > c.keepsFrom && !c.has(write)
}

// lackedBy returns the first appends that were acknowledged before a read, and that it certainly lacks.
func (v *appendedValues) lackedBy(read *histories.Operation) (lacked []written.Entry) {
	c := v.contentOf(read)
	for _, write := range written.InvokedBetween(v.appends, min(c.keepsFrom, read.Invoked), read.Invoked) {
		if len(lacked) < maxWritesExamined && isAcknowledgedBefore(write, read) && !c.has(write.Operation) {
			lacked = append(lacked, write)
		}
	}
	return lacked
}

// content is what a read of a key with appends returned: a text, or the elements of a list.
type content struct {
	data   *histories.Data
	text   string
	isText bool
	// elements is nil unless the value is a list or nil.
	elements map[histories.Value]bool
	// keepsFrom is the position by which every overwrite that the value may begin with had taken effect.
	keepsFrom int32
	// lastMatch is where has last found a part of the text.
	lastMatch int
}

func (v *appendedValues) contentOf(read *histories.Operation) *content {
	if c := v.contents[read]; c != nil {
		return c
	}
	if len(v.contents) == maxCachedReads {
		clear(v.contents)
	}
	value := v.h.Data.Unpack(read.Result)
	c := &content{data: &v.h.Data, keepsFrom: v.lastOverwriteOf(read, value)}
	c.text, c.isText = value.AsString()
	if elements, isList := value.Elements(); isList || value.IsNil() {
		c.elements = map[histories.Value]bool{}
		for _, element := range elements {
			c.elements[element] = true
		}
	}
	v.contents[read] = c
	return c
}

// lastOverwriteOf returns the value of content.keepsFrom, which is -1 if there is no such overwrite.
func (v *appendedValues) lastOverwriteOf(read *histories.Operation, value histories.Value) int32 {
	mayBeShown := func(write written.Entry) bool {
		return beginsWith(value, v.h.Data.Unpack(recorded.ValueLeftBy(v.h, write.Operation)))
	}
	if slices.ContainsFunc(written.InvokedBetween(v.unknown, 0, read.Completed), mayBeShown) {
		return histories.Open
	}
	last := int32(-1)
	for n, write := range slices.Backward(written.InvokedBetween(v.acknowledged, 0, read.Completed)) {
		if v.lastAck[n] <= last {
			break
		}
		if mayBeShown(write) {
			last = max(last, write.Completed)
		}
	}
	return last
}

// nearbyBytes is how far before its last match has looks first. Appends are asked for in roughly the order of the text, so
// this keeps the search of a long text linear.
const nearbyBytes = 4096

// has reports whether the value may include what an append added. That is left open if their types differ.
func (c *content) has(write *histories.Operation) bool {
	added := c.data.Unpack(write.Argument)
	if c.elements != nil {
		return c.elements[added]
	}
	part, isText := added.AsString()
	if !isText || !c.isText {
		return true
	}
	from := max(0, c.lastMatch-nearbyBytes)
	if at := strings.Index(c.text[from:], part); at >= 0 {
		c.lastMatch = from + at
		return true
	}
	return strings.Contains(c.text, part)
}

// beginsWith reports whether appends may turn the second value into the first.
func beginsWith(value, start histories.Value) bool {
	if prefix, isText := start.AsString(); isText {
		text, _ := value.AsString()
		return strings.HasPrefix(text, prefix)
	}
	if first, isList := start.Elements(); isList {
		elements, _ := value.Elements()
		return len(first) <= len(elements) && slices.Equal(first, elements[:len(first)])
	}
	// A store may append to a number as if it were text.
	text, isText := value.AsString()
	return start.IsNil() || value == start || (isText && strings.HasPrefix(text, start.String()))
}

package incident

import (
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// keyStory is the successful reads and writes of one register, in order of invocation.
type keyStory struct {
	reads, writes []storyStep
	// oldest has, for each read, the two oldest values that it or a later read returned.
	oldest [][2]*storyValue

	values   map[histories.Datum]*storyValue
	last     *storyValue
	repeated bool // a value was written twice
}

// storyStep is an operation, and the value that it wrote or returned.
type storyStep struct {
	*histories.Operation
	value *storyValue
	// These are copied, since most operations then need not be loaded again.
	client, place int32 // place is the node and path, or -1
}

type storyValue struct {
	datum histories.Datum
	write *histories.Operation // also one of unknown outcome; nil if there is none
	// The positions at which the write began and completed, or -1, and at which the last read began.
	begun, written, lastRead int32
	tried                    bool // as the value of a setback
}

// keyStories returns the story of each key.
func keyStories(h *histories.History) []keyStory {
	stories := make([]keyStory, len(h.Keys))
	reads := make([]int, len(h.Keys))
	writes := make([]int, len(h.Keys))
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Read {
			reads[op.Key]++
		} else {
			writes[op.Key]++
		}
	}
	for key := range stories {
		stories[key] = keyStory{
			reads: make([]storyStep, 0, reads[key]), writes: make([]storyStep, 0, writes[key]),
			values: make(map[histories.Datum]*storyValue, writes[key]),
		}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		stories[op.Key].addOperation(h, op)
	}
	return stories
}

// addOperation appends an operation, unless it failed or read nothing.
func (k *keyStory) addOperation(h *histories.History, op *histories.Operation) {
	switch {
	case op.F != histories.Read && op.Outcome != histories.Failed:
		k.addWrite(op)
	case op.Outcome == histories.Happened:
		place := int32(op.Node-1)*int32(len(h.Paths)) + int32(op.Path)
		value := k.valueOf(op.Result)
		k.reads = append(k.reads, storyStep{op, value, op.Process, max(place, -1)})
		value.lastRead = op.Invoked
	}
}

func (k *keyStory) valueOf(datum histories.Datum) *storyValue {
	if k.last == nil || k.last.datum != datum { // most reads repeat the value before them
		if k.last = k.values[datum]; k.last == nil {
			k.last = &storyValue{datum: datum, begun: -1, written: -1}
			k.values[datum] = k.last
		}
	}
	return k.last
}

func (k *keyStory) addWrite(op *histories.Operation) {
	value := k.valueOf(order.Written(op))
	k.repeated = k.repeated || value.write != nil
	value.write = op
	value.begun = op.Invoked
	value.written = op.Completed
	if op.Outcome == histories.Happened {
		k.writes = append(k.writes, storyStep{Operation: op, value: value})
	}
}

// storiesOnDemand returns a function that gives the story of a key, and makes each only once.
func storiesOnDemand(h *histories.History) func(key int32) *keyStory {
	keys := sync.OnceValue(func() [][]int32 { return order.NewView(h, order.EveryPath).Keys })
	stories := map[int32]*keyStory{}
	return func(key int32) *keyStory {
		if stories[key] == nil {
			k := &keyStory{values: map[histories.Datum]*storyValue{}}
			for _, i := range keys()[key] {
				k.addOperation(h, &h.Operations[i])
			}
			stories[key] = k
		}
		return stories[key]
	}
}

package incident

import (
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// keyStory is the successful reads and writes of one register, in order of invocation.
type keyStory struct {
	*written.Register
	reads, writes []storyStep
	// oldest has, for each read, the two oldest values that it or a later read returned.
	oldest [][2]written.State
}

// storyStep is an operation, and the value that it wrote or returned.
type storyStep struct {
	*histories.Operation
	value written.State
}

func newKeyStory(index *written.Index, key written.Key) *keyStory {
	k := &keyStory{Register: index.Register(key)}
	reads := index.Reads(key)
	k.reads = make([]storyStep, 0, len(reads))
	for i, read := range reads {
		k.reads = append(k.reads, storyStep{read.Operation, k.StateOfRead(i)})
	}
	writes := k.Writes()
	k.writes = make([]storyStep, 0, len(writes))
	for i := range writes {
		if write := &writes[i]; write.Outcome == histories.Happened {
			k.writes = append(k.writes, storyStep{write.Operation, write.State()})
		}
	}
	return k
}

// stateOf returns what a successful operation wrote or returned.
func (k *keyStory) stateOf(op *histories.Operation) written.State {
	if write := k.WriteOf(op); write != nil {
		return write.State()
	}
	return k.StateReadBy(written.Entry{Operation: op, Datum: op.Result})
}

// storiesOnDemand returns a function that gives the story of a key, and makes each only once.
func storiesOnDemand(index *written.Index) func(key int32) *keyStory {
	stories := map[int32]*keyStory{}
	return func(key int32) *keyStory {
		if stories[key] == nil {
			stories[key] = newKeyStory(index, written.Key(key))
		}
		return stories[key]
	}
}

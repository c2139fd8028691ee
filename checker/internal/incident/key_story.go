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
	oldest [][2]*written.Value
}

// storyStep is an operation, and the value that it wrote or returned.
type storyStep struct {
	*histories.Operation
	value *written.Value
}

func newKeyStory(index *written.Index, key written.Key) *keyStory {
	k := &keyStory{Register: index.Register(key)}
	k.reads = k.successful(index.Reads(key))
	k.writes = k.successful(index.Writes(key))
	return k
}

func (k *keyStory) successful(entries []written.Entry) []storyStep {
	steps := make([]storyStep, 0, len(entries))
	for _, e := range entries {
		if e.Outcome == histories.Happened {
			steps = append(steps, storyStep{e.Operation, k.ValueOf(e.Datum)})
		}
	}
	return steps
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

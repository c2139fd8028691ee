package hunt

import "slices"

// A hunt on several machines goes in rounds, such as one each night. Each shard of a round begins with a copy of the
// folder into which the last round was merged. What it inherits is kept apart from what it adds, so that the next
// merge counts the former once.

// Total returns the coverage of all commands since the last change of what is tested.
func (s *State) Total() Coverage { return sumOfCoverage(s.Earlier, s.Resumed, &s.Covered) }

// isShard reports whether the state is that of one shard, which can go on in its round.
func (s *State) isShard(shard, shards int) bool {
	return !s.Merged && s.Of == shards && slices.Equal(s.Shards, []int{shard})
}

// beginRound makes all that the state has a part of the earlier rounds.
func (s *State) beginRound(shard, shards int) {
	s.Earlier = new(s.Total())
	s.Resumed = nil
	s.setResultsAside()
	s.Round++
	s.Shards = []int{shard}
	s.Of = shards
	s.Merged = false
	s.Begun = 0
	s.Spent = 0
	for _, f := range s.allFindings() {
		f.Inherited = f.Seen
	}
}

package hunt

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// A hunt on several machines goes in rounds, such as one each night. Each shard of a round begins with a copy of the
// folder into which the last round was merged. What it inherits is kept apart from what it adds, so that the next
// merge counts the former once.

// Total returns the coverage of all rounds.
func (s *State) Total() (total Coverage) {
	if s.Earlier != nil {
		total.add(*s.Earlier)
	}
	total.add(s.Covered)
	return total
}

// isShard reports whether the state is that of one shard, which can go on in its round.
func (s *State) isShard(shard, shards int) bool {
	return !s.Merged && s.Of == shards && slices.Equal(s.Shards, []int{shard})
}

// beginRound makes all that the state has a part of the earlier rounds.
func (s *State) beginRound(shard, shards int) {
	s.Earlier = new(s.Total())
	s.Covered = Coverage{}
	s.Round++
	s.Shards = []int{shard}
	s.Of = shards
	s.Merged = false
	s.Begun = 0
	s.Spent = 0
	s.Samples = nil // they would stand for the new round
	for _, f := range s.Findings {
		f.Inherited = f.Seen
	}
}

// numbersOfMerges matches the name of a run that was merged before. Its group is the name without the numbers that this has added.
var numbersOfMerges = regexp.MustCompile(`^([^-]+-\d+)(-\d+)+$`)

// Merge joins the shards of a hunt in a new folder.
func Merge(out string, dirs []string) (*State, error) {
	var shards []*State
	for _, dir := range dirs {
		s, err := Read(dir)
		if err != nil {
			return nil, err
		}
		shards = append(shards, s)
	}
	newest := slices.MaxFunc(shards, func(a, b *State) int { return cmp.Compare(a.Round, b.Round) })
	all := &State{Format: format, Subject: newest.Subject, Seed: newest.Seed, Round: newest.Round, Of: newest.Of, Finished: true, Merged: true, dir: out}
	sources := map[string]string{}
	for i, s := range shards {
		if err := all.checkShard(s, shards[:i]); err != nil {
			return nil, err
		}
		all.mergeShard(s, func(run string) string {
			name := fmt.Sprintf("%s-%d", numbersOfMerges.ReplaceAllString(run, "$1"), i)
			sources[name] = s.runDir(run)
			return name
		})
	}
	slices.Sort(all.Shards)
	all.Shards = slices.Compact(all.Shards)
	lock, err := createAndLockFolder(out)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if _, err := Read(out); !errors.Is(err, errNoHunt) {
		return nil, refusedErrorf("--out %s holds a hunt already: expected a new folder", out)
	}
	for _, name := range all.keptRuns() {
		if err := errors.Join(os.RemoveAll(all.runDir(name)), os.CopyFS(all.runDir(name), os.DirFS(sources[name]))); err != nil {
			return nil, fmt.Errorf("copying %s: %w", sources[name], err)
		}
	}
	return all, errors.Join(all.restoreReplay(), all.save())
}

// checkShard returns an error unless a shard can be merged after some others. Two hunts with different seeds may be
// the same shard, as on two nights that both began with nothing.
func (s *State) checkShard(shard *State, others []*State) error {
	isOfRound := shard.Round == s.Round
	if shard.Subject.String() != s.Subject.String() || (isOfRound && shard.Of != s.Of) {
		return refusedErrorf("%s: expected a hunt of %v in %s, found one of %v in %d", shard.dir, s.Subject, english.Count(s.Of, "shard"), shard.Subject, shard.Of)
	}
	for _, other := range others {
		for _, n := range shard.Shards {
			if other.Round == shard.Round && other.Seed == shard.Seed && slices.Contains(other.Shards, n) {
				return refusedErrorf("%s: expected each shard once, found %d/%d again", shard.dir, n, shard.Of)
			}
		}
	}
	return nil
}

// mergeShard adds a shard, whose runs get new names. A shard of an earlier round counts as inherited.
func (s *State) mergeShard(shard *State, rename func(string) string) {
	if shard.Round < s.Round {
		shard.beginRound(0, 1)
	} else {
		s.Finished = s.Finished && shard.Finished
		s.Covered.add(shard.Covered)
		s.Shards = append(s.Shards, shard.Shards...)
	}
	s.mergeEarlier(shard.Earlier)
	for result, run := range shard.Samples {
		s.setSampleRun(result, rename(run))
	}
	for _, f := range shard.Findings {
		f.Run = rename(f.Run)
		if f.Recovery != nil {
			f.Recovery.Run = rename(f.Recovery.Run)
		}
		for i, v := range f.Variants {
			f.Variants[i].Run = rename(v.Run)
		}
		s.mergeFinding(f)
	}
}

// mergeEarlier adds what a shard has inherited, which may be nil. That is usually what the others have too. If not,
// the longest of these hunts counts, with the crash points of all.
func (s *State) mergeEarlier(earlier *Coverage) {
	if earlier == nil {
		return
	}
	if s.Earlier == nil || earlier.Time > s.Earlier.Time {
		s.Earlier, earlier = earlier, cmp.Or(s.Earlier, &Coverage{})
	}
	for _, p := range earlier.CrashPoints {
		s.Earlier.addPoint(p, largerOf)
	}
}

// mergeFinding adds the finding of a shard. Of two examples it prefers one that failed again, and then the shorter.
func (s *State) mergeFinding(f *Finding) {
	old := xslices.Find(s.Findings, func(g *Finding) bool { return f.Inherited > 0 && g.Inherited > 0 && g.folderName() == f.folderName() })
	if old == nil {
		old = s.add(f)
	} else {
		old.Seen += f.Seen - min(f.Inherited, old.Inherited)
		old.Inherited = max(old.Inherited, f.Inherited)
		old.addCrashesOf(f)
		old.addVariants(xslices.Filter(f.Variants, func(v Variant) bool { return old.indexOfVariant(v) < 0 })...)
	}
	better := f.Failures > 0
	if better == (old.Failures > 0) {
		better = f.Trial.faultCount() < old.Trial.faultCount()
	}
	isSameFinding := old.isRepeatedBy(f.Symptom) && old.sameCulprit(f.Symptom) && slices.Equal(f.Paths, old.Paths) && f.hasPointOf(old)
	if better && isSameFinding {
		f.Seen = old.Seen
		f.Inherited = old.Inherited
		f.Number = old.Number
		f.Variants = old.Variants
		f.addCrashesOf(old)
		*old = *f
	}
}

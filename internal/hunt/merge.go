package hunt

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// numbersOfMerges matches the name of a run that was merged before. Its group is the name without the numbers that this has added.
var numbersOfMerges = regexp.MustCompile(`^([^-]+-\d+)(-\d+)+$`)

// Merge joins the shards of a hunt in a new folder. Only the shards of the newest round decide the result.
func Merge(out string, dirs []string) (*State, error) {
	var shards []*State
	sources := map[string]string{} // the folder of each run, by its new name
	for i, dir := range dirs {
		s, err := Read(dir)
		if err != nil {
			return nil, err
		}
		s.renameRuns(func(run string) string {
			name := fmt.Sprintf("%s-%d", numbersOfMerges.ReplaceAllString(run, "$1"), i)
			sources[name] = s.runDir(run)
			return name
		})
		shards = append(shards, s)
	}
	all, err := joinShards(out, shards)
	if err != nil {
		return nil, err
	}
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

// renameRuns changes each name that keptRuns returns.
func (s *State) renameRuns(rename func(string) string) {
	for _, samples := range []map[string]string{s.Samples, s.OldSamples} {
		for result, run := range samples {
			samples[result] = rename(run)
		}
	}
	for _, f := range s.allFindings() {
		f.Run = rename(f.Run)
		if f.FirstRun != "" {
			f.FirstRun = rename(f.FirstRun)
		}
		if f.Recovery != nil {
			f.Recovery.Run = rename(f.Recovery.Run)
		}
		for i, v := range f.Variants {
			f.Variants[i].Run = rename(v.Run)
		}
	}
}

// joinShards returns the state of a merged hunt in the folder out. It changes the shards.
func joinShards(out string, shards []*State) (*State, error) {
	newest := newestShard(shards)
	all := &State{
		Format: format, Subject: newest.Subject, Started: newest.Started, Seed: newest.Seed, Round: newest.Round, Of: newest.Of,
		Finished: true, Merged: true, dir: out,
	}
	all.Tested.add(newest.Tested)
	var current, earlier []*State
	for _, shard := range shards {
		changes := all.differencesFrom(shard.Subject, shard.Tested)
		switch {
		case shard.Subject.Target != all.Subject.Target:
			return nil, refusedErrorf("%s: expected a hunt of %s, found one of %s", shard.dir, all.Subject.Target, shard.Subject.Target)
		case len(changes) > 0:
			all.leaveOut(shard, fmt.Sprintf("it differs from %s in this: %s", newest.dir, strings.Join(changes, ", ")))
			shard.beginRound(0, 1)
			shard.markEarlierCommandsOutdated()
			earlier = append(earlier, shard)
		case shard.Round < all.Round:
			shard.beginRound(0, 1)
			earlier = append(earlier, shard)
		default:
			if err := all.checkShard(shard, current); err != nil {
				return nil, err
			}
			all.Tested.add(shard.Tested)
			current = append(current, shard)
		}
	}
	if len(current) == 1 && newest.Merged { // as if the only shard of a night could not start
		all.leaveOut(newest, "it was merged before, and no shard has gone on from it")
	}
	all.mergeOldFindings(current, earlier)
	for _, shard := range current {
		all.mergeResults(shard)
	}
	for _, shard := range shards {
		all.Earlier = mergeInherited(all.Earlier, shard.Earlier)
		all.Outdated = mergeInherited(all.Outdated, shard.Outdated)
		all.addOldSamples(shard.OldSamples)
	}
	slices.Sort(all.Shards)
	all.Shards = slices.Compact(all.Shards)
	return all, nil
}

// newestShard returns a shard of the newest round: the one that was started last, unless another has tested the same in a
// later round.
func newestShard(shards []*State) *State {
	last := slices.MaxFunc(shards, func(a, b *State) int { return a.Started.Compare(b.Started) })
	alike := xslices.Filter(shards, func(s *State) bool { return len(last.differencesFrom(s.Subject, s.Tested)) == 0 })
	return slices.MaxFunc(alike, func(a, b *State) int { return cmp.Compare(a.Round, b.Round) })
}

// leaveOut notes that a shard is no evidence for a pass, which then is not possible.
func (s *State) leaveOut(shard *State, why string) {
	s.Finished = false
	s.leftOutShards = append(s.leftOutShards, fmt.Sprintf("%s does not count, since %s.", shard.dir, why))
}

// checkShard returns an error unless a shard can be merged after others of its round. Two hunts with different seeds may be
// the same shard, as on two nights that both began with nothing.
func (s *State) checkShard(shard *State, others []*State) error {
	if shard.Of != s.Of {
		return refusedErrorf("%s: expected a hunt in %s, found one in %d", shard.dir, english.Count(s.Of, "shard"), shard.Of)
	}
	for _, other := range others {
		for _, n := range shard.Shards {
			if other.Seed == shard.Seed && slices.Contains(other.Shards, n) {
				return refusedErrorf("%s: expected each shard once, found %d/%d again", shard.dir, n, shard.Of)
			}
		}
	}
	return nil
}

// mergeOldFindings adds one copy of each old finding that no shard of the current round has shown again. The copy that
// counts is from that round if possible, and from a shard whose replays have cleared it.
func (s *State) mergeOldFindings(current, earlier []*State) {
	var known []*Finding
	var cleared, others []*OldFinding
	for _, shard := range current {
		known = append(known, shard.Findings...)
		cleared = append(cleared, xslices.Filter(shard.OldFindings, (*OldFinding).IsCleared)...)
		others = append(others, shard.Uncleared()...)
	}
	for _, shard := range earlier {
		others = append(others, shard.OldFindings...)
	}
	for _, f := range slices.Concat(cleared, others) {
		if !slices.ContainsFunc(known, f.hasOriginOf) {
			known = append(known, new(f.Finding)) // a copy, since the number may change
			s.OldFindings = append(s.OldFindings, f)
			s.chooseFolder(&f.Finding)
		}
	}
}

// mergeResults adds a shard of the current round.
func (s *State) mergeResults(shard *State) {
	s.Finished = s.Finished && shard.Finished
	if shard.Covered.checkedTrials() == 0 && len(shard.Findings) == 0 {
		s.leaveOut(shard, "it has no trial with a result")
	}
	s.Shards = append(s.Shards, shard.Shards...)
	s.Covered.add(shard.Covered)
	if shard.Resumed != nil {
		s.Resumed = new(sumOfCoverage(s.Resumed, shard.Resumed))
	}
	for result, run := range shard.Samples {
		s.setSampleRun(result, run)
	}
	for _, f := range shard.Findings {
		s.mergeFinding(f)
	}
}

// mergeInherited joins the coverage that two shards have inherited, either of which may be nil. That is usually the
// same. If not, the longer hunt counts, with the crash points of both.
func mergeInherited(a, b *Coverage) *Coverage {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	longer, shorter := a, b
	if b.Time > a.Time {
		longer, shorter = b, a
	}
	for _, p := range shorter.CrashPoints {
		longer.addPoint(p, largerOf)
	}
	return longer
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
	hasSameSymptom := old.isRepeatedBy(f.Symptom) && old.sameCulprit(f.Symptom) && slices.Equal(f.Paths, old.Paths)
	if better && hasSameSymptom && f.hasPointOf(old) {
		f.Seen = old.Seen
		f.Inherited = old.Inherited
		f.Number = old.Number
		f.FirstRun = cmp.Or(old.FirstRun, f.FirstRun)
		f.Variants = old.Variants
		f.addCrashesOf(old)
		*old = *f
	}
}

package hunt

import (
	"cmp"
	"hash/crc32"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Each trial saves images of the crash points that it passes, and the search recovers from them between later trials.
// This file decides which recovery comes next.
//
// Some servers keep their addresses in their files. The images of one trial then need its ports, and are tried one at
// a time. Images of different trials are tried side by side, and so each trial saves the common points too.

// maxImageSources limits the trials whose images are kept in memory.
const maxImageSources = 16

// imageSource is a trial whose images are being tried.
type imageSource struct {
	*crashimage.Set
	// trial has the faults as they were played.
	trial   Trial
	number  int
	took    time.Duration
	untried []crashimage.Recovery
	// controls has a string for each controlKey that was run: why it has failed, or "".
	controls sync.Map
}

// A stage says what a recovery would add to the coverage. Lower stages come first.
type stage int

const (
	// newOperation is the first recovery, with a majority if there is time, at any point of an operation.
	newOperation stage = iota
	// newPoint is the first recovery at a variant of an operation, which has another role or previous operation.
	newPoint
	// newSituation is the first of its kind at an operation, in the situation of its image.
	newSituation
	newWay
	// ofOtherShard would be new, but is left to the shard that the point belongs to. That one may never pass it.
	ofOtherShard
	repetition
)

// maxShare returns the share of a search that may go to recoveries while there are some of a stage. The rest goes to
// trials, which find the bugs that need other faults.
func (s stage) maxShare() float64 {
	switch s {
	case newOperation, newPoint:
		return 2.0 / 3
	case repetition:
		return 0.25
	}
	return 0.5
}

// rank orders recoveries. Its fields are compared in their order, and less is better.
type rank struct {
	stage stage
	// done counts the recoveries of the point, in this way for a repetition. It is 0 before the stage newWay.
	done int
	// The next two are 0 except in the stage newPoint. sources counts the trials that have an image of the point,
	// since a rare point must be tried by the few that have it. newPoints counts the points without a recovery that the
	// image stands for, and here more is better.
	sources, newPoints int
	// weakness is 0 for the recovery that is most likely to show a bug in the time that its stage has.
	weakness int
}

func (r rank) compare(o rank) int {
	return cmp.Or(
		cmp.Compare(r.stage, o.stage),
		cmp.Compare(r.done, o.done),
		cmp.Compare(r.sources, o.sources),
		cmp.Compare(o.newPoints, r.newPoints),
		cmp.Compare(r.weakness, o.weakness),
	)
}

// ranker ranks recoveries at one moment of a search.
type ranker struct {
	// points and operations count the recoveries so far, with those that are under way.
	points        map[nemesis.CrashPoint]*PointCoverage
	operations    map[systems.FileOp]int
	sources       map[nemesis.CrashPoint]int
	situations    map[situationKey]bool
	shard, shards int
	// isInHurry is set if the new operations should not wait for recoveries with a majority.
	isInHurry bool
}

// situationKey is a recovery at an operation in a situation. A hunt remembers these only until it ends.
type situationKey struct {
	op        systems.FileOp
	situation crashimage.Situation
	way       way
}

func situationOf(r crashimage.Recovery, crash crashimage.Crash) situationKey {
	return situationKey{crash.Op, r.Situation, way{crash.PowerLoss, r.MajorityFirst}}
}

func newRanker(covered Coverage, sources []*imageSource, situations map[situationKey]bool, shard, shards int) *ranker {
	r := &ranker{
		situations: situations,
		points:     map[nemesis.CrashPoint]*PointCoverage{},
		operations: map[systems.FileOp]int{},
		sources:    map[nemesis.CrashPoint]int{},
		shard:      shard,
		shards:     shards,
	}
	for _, p := range covered.CrashPoints {
		r.points[p.CrashPoint] = &p
		r.operations[p.Op] += p.Recoveries()
	}
	for _, source := range sources {
		for point := range source.points() {
			r.sources[point]++
		}
	}
	return r
}

// newOperations counts the operations that have had no recovery.
func (r *ranker) newOperations() int {
	return xslices.Count(slices.Collect(maps.Values(r.operations)), func(recoveries int) bool { return recoveries == 0 })
}

// points returns the points at which the source has a recovery left.
func (s *imageSource) points() map[nemesis.CrashPoint]bool {
	points := map[nemesis.CrashPoint]bool{}
	for _, recovery := range s.untried {
		for _, crash := range recovery.Crashes {
			points[crash.CrashPoint] = true
		}
	}
	return points
}

// shardOf returns the shard that a point belongs to. All machines agree on it, whichever points they have seen.
func shardOf(point nemesis.CrashPoint, shards int) int {
	return int(crc32.ChecksumIEEE([]byte(point.String())) % uint32(shards))
}

// rankOf returns the best rank among the crashes that a recovery stands for. canUseMajority says whether
// its image can also be tried with a majority.
func (r *ranker) rankOf(recovery crashimage.Recovery, canUseMajority bool) rank {
	ranks := make([]rank, len(recovery.Crashes))
	var newPoints []nemesis.CrashPoint
	for i, crash := range recovery.Crashes {
		w := way{crash.PowerLoss, recovery.MajorityFirst}
		point := cmp.Or(r.points[crash.CrashPoint], &PointCoverage{})
		next := rank{stage: newWay, done: point.Recoveries()}
		isOurs := shardOf(crash.CrashPoint, r.shards) == r.shard
		isThorough := recovery.MajorityFirst == canUseMajority
		switch {
		case !isOurs && point.Recoveries() == 0:
			next.stage = ofOtherShard
		case isOurs && r.operations[crash.Op] == 0 && recovery.MajorityFirst == (canUseMajority && !r.isInHurry):
			next.stage = newOperation
		case point.Recoveries() == 0:
			next.stage = newPoint
			next.sources = r.sources[crash.CrashPoint]
		case isOurs && isThorough && !r.situations[situationOf(recovery, crash)]:
			next = rank{stage: newSituation}
		case !isOurs || *point.count(w) > 0:
			next.stage = repetition
			next.done = *point.count(w)
		}
		next.weakness = weaknessOf(recovery, crash, next.stage)
		ranks[i] = next
		if point.Recoveries() == 0 {
			newPoints = xslices.AppendNew(newPoints, crash.CrashPoint)
		}
	}
	best := slices.MinFunc(ranks, rank.compare)
	if best.stage == newPoint {
		best.newPoints = len(newPoints)
	}
	return best
}

// weaknessOf prefers a power loss, and an image in which a node is behind. It prefers a
// majority too, except for new points, which are many: a recovery with a majority takes about three times as long.
func weaknessOf(recovery crashimage.Recovery, crash crashimage.Crash, s stage) (weakness int) {
	if recovery.MajorityFirst == (s == newPoint) {
		weakness += 8
	}
	if !recovery.Situation.PeerLags {
		weakness += 4
	}
	if !recovery.Situation.CatchesUp {
		weakness += 2
	}
	if !crash.PowerLoss {
		weakness++
	}
	return weakness
}

// best returns the index of the best recovery that a source has left, and its rank.
func (r *ranker) best(s *imageSource) (index int, best rank) {
	withMajority := map[*crashimage.Image]bool{}
	for _, recovery := range s.untried {
		withMajority[recovery.Image] = withMajority[recovery.Image] || recovery.MajorityFirst
	}
	for i, recovery := range s.untried {
		if next := r.rankOf(recovery, withMajority[recovery.Image]); i == 0 || next.compare(best) < 0 {
			index, best = i, next
		}
	}
	return index, best
}

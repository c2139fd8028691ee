package hunt

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file is the part of a search that collects the images of trials, and decides when a recovery begins.

const (
	// maxUnfitSources is after how many trials whose control has failed a hunt gives up images, if no recovery has passed.
	maxUnfitSources = 3
	// maxUnservedMajorities is after how many majorities that did not serve it gives those up, if none has.
	maxUnservedMajorities = 2
	// portsTestTimeout is how long servers may take on other ports, besides their start.
	portsTestTimeout = 10 * time.Second
)

// recoveries is the state of that part.
type recoveries struct {
	sources []*imageSource
	// passes has how often the last trial that passed a point did so.
	passes map[nemesis.CrashPoint]int
	// situations has those in which a recovery was begun.
	situations map[situationKey]bool
	// recoveryTimes and trialTimes measure the two kinds of jobs.
	recoveryTimes, trialTimes jobTimes
	// hasTriedOtherPorts is set once the hunt has begun to find out whether the servers start from their files on other
	// ports, and acceptsOtherPorts once they have.
	hasTriedOtherPorts, acceptsOtherPorts bool

	unfitSources int
	// These count the recoveries with a majority by the role of their node. Kafka's controllers serve so, but its brokers may not.
	servedMajorities, unservedMajorities counts
}

// jobTimes has the seconds that the jobs of one kind took: the last few, and all together.
type jobTimes struct {
	recent []float64
	sum    float64
}

func (t *jobTimes) add(took time.Duration) {
	t.recent = appendRecent(t.recent, took.Seconds())
	t.sum += took.Seconds()
}

// with returns the sum once some more jobs have ended.
func (t *jobTimes) with(running int) float64 { return t.sum + float64(running)*median.Of(t.recent) }

func (r *searcher) runningTrials() int {
	return xslices.Count(r.running, func(j *trialJob) bool { return j.source == nil })
}

// headStart is for how long recoveries at new points do not count towards their share, if they use room that trials
// could not. A light server needs no more for all its points.
const headStart = time.Minute

// hasHadItsShare reports whether recoveries have had as much of the time so far as those of a stage may.
func (r *searcher) hasHadItsShare(s stage) bool {
	trials := r.runningTrials()
	recovering := r.recoveryTimes.with(len(r.running) - trials)
	if s <= newPoint {
		recovering -= headStart.Seconds() * float64(r.throttle.jobs-r.throttle.limit)
	}
	return recovering > s.maxShare()*(recovering+r.trialTimes.with(trials))
}

// timeLeftForTrials returns how much longer trials may go on. They end before the search does, or nothing would
// recover from the last images.
func (r *searcher) timeLeftForTrials() time.Duration {
	const recoveriesInARow, maxShare = 3, 5
	reserve := time.Duration(recoveriesInARow * median.Of(r.recoveryTimes.recent) * float64(time.Second))
	return r.For - r.state.Spent - min(reserve, r.For/maxShare)
}

// completeRequest decides which points a new trial saves, or that it saves none.
func (r *searcher) completeRequest(t *Trial, rng *rand.Rand) {
	if t.images == nil || r.hasGivenUpImages() {
		t.images = nil
		return
	}
	ranker := r.ranker()
	passOf := map[nemesis.CrashPoint]int{}
	for point, covered := range ranker.points {
		switch {
		case r.state.hasFindingAt(point) || ranker.sources[point] > r.throttle.jobs:
			passOf[point] = 0
		case covered.missingWays() == 0: // a later pass may meet the other nodes in another state
			passOf[point] = 1 + rng.IntN(max(1, r.passes[point]))
		}
	}
	t.images.PassOf = func(point nemesis.CrashPoint) int {
		if pass, isDecided := passOf[point]; isDecided {
			return pass
		}
		return 1
	}
}

func (r *searcher) hasGivenUpImages() bool {
	return r.unfitSources >= maxUnfitSources && r.state.Covered.Recoveries[passed] == 0
}

// usesMajority reports whether an image is also tried with a majority first.
func (r *searcher) usesMajority(image *crashimage.Image) bool {
	role := image.Crashes[0].Role
	hasGivenUp := r.unservedMajorities[role] >= maxUnservedMajorities && r.servedMajorities[role] == 0
	return len(image.Minority) > 0 && !hasGivenUp && !r.pace.fixedLeader()
}

// hasTimeForMajorities reports whether so many recoveries with a majority would take at most half of the time that is left.
func (r *searcher) hasTimeForMajorities(count int) bool {
	const startsOfCluster = 3
	each := max(median.Of(r.recoveryTimes.recent), startsOfCluster*r.sources[0].Source.StartTook.Seconds())
	return float64(count)*each/float64(r.throttle.jobs) <= (r.For-r.state.Spent).Seconds()/2
}

func (r *searcher) ranker() *ranker {
	covered := r.state.Total()
	for _, j := range slices.Concat(r.running, r.doubted) {
		if j.source != nil { // the image of a control stands for no crash
			covered.addRecovery(*j.recovery)
		}
	}
	return newRanker(covered, r.sources, r.situations, r.Shard, r.Shards)
}

// takeImages notes the points that a trial has passed, and queues its images.
func (r *searcher) takeImages(j *trialJob) {
	set := j.saved
	if set == nil {
		j.covered.WhyNoRecovery = j.whyNoImages
		return
	}
	j.saved = nil
	source := &imageSource{Set: set, trial: Trial{Flags: j.Flags, Faults: j.played}, number: j.number, took: j.took}
	ways := map[nemesis.CrashPoint]map[way]bool{}
	for point, passes := range set.Passes {
		r.passes[point] = passes
		ways[point] = map[way]bool{}
	}
	for _, image := range set.Images {
		for _, majorityFirst := range []bool{false, true} {
			if majorityFirst && !r.usesMajority(image) {
				continue
			}
			source.untried = append(source.untried, crashimage.Recovery{Image: image, MajorityFirst: majorityFirst})
			for _, crash := range image.Crashes {
				ways[crash.CrashPoint][way{crash.PowerLoss, majorityFirst}] = true
			}
		}
	}
	byName := func(a, b nemesis.CrashPoint) int { return strings.Compare(a.String(), b.String()) }
	for _, point := range slices.SortedFunc(maps.Keys(ways), byName) {
		j.covered.addPoint(PointCoverage{CrashPoint: point, Ways: len(ways[point])}, sumOf)
	}
	if len(set.Images) == 0 && set.Failure != nil {
		j.covered.WhyNoRecovery = set.Failure.Error()
	}
	if j.result == failed || j.result == suspected || hasNewSymptom(j.symptoms) {
		source.untried = nil
		j.covered.WhyNoRecovery = "the trials that saved images failed or had a finding, and their images may have the same damage"
	}
	r.sources = append(r.sources, source)
}

func hasNewSymptom(symptoms []Symptom) bool {
	return slices.ContainsFunc(symptoms, func(s Symptom) bool { return !s.Known })
}

func (r *searcher) isInUse(source *imageSource) bool {
	return slices.ContainsFunc(slices.Concat(r.running, r.doubted), func(j *trialJob) bool { return j.source == source })
}

// dropSources forgets the recoveries that are no longer wanted, and the sources that have the least to add.
func (r *searcher) dropSources() {
	for _, source := range r.sources {
		source.untried = slices.DeleteFunc(source.untried, func(recovery crashimage.Recovery) bool {
			return (recovery.MajorityFirst && !r.usesMajority(recovery.Image)) || r.state.hasFindingAt(recovery.Crashes[0].CrashPoint)
		})
	}
	if idle := slices.DeleteFunc(slices.Clone(r.sources), r.isInUse); len(r.sources) > maxImageSources && len(idle) > 0 {
		ranker := r.ranker()
		worst := slices.MaxFunc(idle, func(a, b *imageSource) int { // the oldest, among equal ones
			_, ofA := ranker.best(a)
			_, ofB := ranker.best(b)
			return ofA.compare(ofB)
		})
		worst.untried = nil
	}
	r.sources = slices.DeleteFunc(r.sources, func(source *imageSource) bool {
		isDone := len(source.untried) == 0 && !r.isInUse(source)
		if isDone {
			source.Release()
		}
		return isDone
	})
}

func (r *searcher) releaseSources() {
	for _, source := range r.sources {
		source.Release()
	}
}

// nextRecovery returns the recovery that is to begin now, or nil if a trial should, or nothing.
func (r *searcher) nextRecovery() *trialJob {
	r.dropSources()
	left := r.For - r.state.Spent
	if len(r.sources) == 0 || left.Seconds() <= median.Of(r.recoveryTimes.recent)/2 {
		return nil
	}
	if !r.hasTriedOtherPorts && r.throttle.jobs > 1 && !r.isInUse(r.sources[0]) {
		r.hasTriedOtherPorts = true
		return &trialJob{Trial: r.sources[0].trialOf(crashimage.Recovery{Image: r.sources[0].Control}), source: r.sources[0], onOtherPorts: true}
	}
	ranker := r.ranker()
	ranker.isInHurry = !r.hasTimeForMajorities(ranker.newOperations())
	var (
		source *imageSource
		index  int
		best   rank
	)
	for _, s := range slices.Backward(r.sources) { // the newest, among equal ones
		if len(s.untried) == 0 || (r.isInUse(s) && !r.acceptsOtherPorts) {
			continue
		}
		if i, next := ranker.best(s); source == nil || next.compare(best) < 0 {
			source, index, best = s, i, next
		}
	}
	if source == nil || (r.hasHadItsShare(best.stage) && r.wantsMore()) {
		return nil
	}
	recovery := source.untried[index]
	source.untried = slices.Delete(source.untried, index, index+1)
	for _, crash := range recovery.Crashes {
		r.situations[situationOf(recovery, crash)] = true
	}
	r.Say("%v of %v, recovery from trial %d: %s", r.state.Spent.Round(time.Second), r.For, source.number, describeRecovery(recovery))
	return &trialJob{Trial: source.trialOf(recovery), number: source.number, source: source, onOtherPorts: r.acceptsOtherPorts}
}

func (s *imageSource) trialOf(r crashimage.Recovery) Trial {
	return Trial{Flags: s.trial.Flags, recovery: &r}
}

// testsPorts reports whether a job only finds out if the servers accept other ports.
func (j *trialJob) testsPorts() bool { return j.source != nil && len(j.recovery.Crashes) == 0 }

// describeRecovery returns a recovery as the progress names it.
func describeRecovery(r crashimage.Recovery) string {
	crash := r.Crashes[0]
	text := "kill at " + crash.CrashPoint.String()
	if crash.PowerLoss {
		text = "power loss at " + crash.CrashPoint.String()
	}
	if r.MajorityFirst {
		text += ", majority first"
	}
	return text
}

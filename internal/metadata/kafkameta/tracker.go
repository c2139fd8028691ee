package kafkameta

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// minSightings is how many observations in a row must show a difference before its duration counts. A proof of
	// divergence needs only one repetition.
	minSightings      = 3
	minProofSightings = 2
	// MaxISRDelay is how long a leader may take to tell the controller of an ISR that it wrote to ZooKeeper: a minute, and
	// the period of the check.
	MaxISRDelay = 65 * time.Second
	// minSettledDelay is what Tracker.HealedFor leaves of the delays, for a change that is made late on a busy machine.
	minSettledDelay = 10 * time.Second
	// maxCatchUpPause is how long a follower that is catching up may copy nothing. A throttle pauses it for up to 11 s.
	maxCatchUpPause = 15 * time.Second
	// maxUnverifiedAge is how long a deviation that was never confirmed is remembered while it cannot be checked again.
	maxUnverifiedAge = 10 * time.Minute
)

// Tracker follows differences from one observation to the next. A difference ends only when its item is seen to agree, or
// is gone. Observation.Includes must select the topics of OpenItems, unless they are hidden or being deleted.
type Tracker struct {
	// MaxDelay is how long a copy may keep a value that differs from the reference.
	MaxDelay time.Duration
	// IsHealed means that the cluster has no faults any more. Then even lag is a divergence if it lasts.
	IsHealed bool
	// HealedFor is how long it had none before the first observation. The long delays of Kafka are timeouts of requests
	// that a fault has swallowed, so this time counts towards them.
	HealedFor time.Duration

	open map[deviationKey]*trackedDeviation
	// copiedAt has the last time at which a broker was seen to copy records to a replica that is out of sync.
	copiedAt map[Source]time.Duration
	// previousEnd is when the previous observation ended, and previousOffset the highest offset that any copy had by then.
	previousEnd    time.Duration
	previousOffset int64
}

type deviationKey struct {
	item   Item
	source Source
}

type trackedDeviation struct {
	value       string
	progress    int64
	reference   Source
	since       time.Duration
	seenAt      time.Duration
	sightings   int
	proofs      int // sightings in a row that proved a divergence
	isConfirmed bool
	isUnapplied bool
	// wasConfirmed stays set if the copy changes to another wrong value, which has to be confirmed anew.
	wasConfirmed bool
}

// Next compares an observation that was read between two times. It sets IsBehind in its copies, and For and IsConfirmed in
// the differences.
func (t *Tracker) Next(o Observation, began, ended time.Duration) Result {
	t.markCopiesBehind(o.Copies)
	o.watched = map[Item]bool{}
	for key := range t.open {
		o.watched[key.item] = true
	}
	result := Compare(o)
	t.noteCopying(result.Differences, ended)
	open := map[deviationKey]*trackedDeviation{}
	for i := range result.Differences {
		d := &result.Differences[i]
		for _, v := range d.deviations {
			key := deviationKey{d.Item, v.Source}
			tracked := t.open[key]
			if tracked == nil || tracked.value != v.Value || tracked.progress != v.progress {
				tracked = &trackedDeviation{value: v.Value, progress: v.progress, since: ended, wasConfirmed: tracked != nil && tracked.wasConfirmed}
			}
			// A broker that catches up on many partitions takes them in turns, so its progress on any of them counts.
			if v.cause == outOfSync && !tracked.isConfirmed {
				tracked.since = max(tracked.since, t.copiedAt[v.Source])
			}
			tracked.reference = cmp.Or(d.witness, d.Reference)
			tracked.seenAt = ended
			tracked.isUnapplied = v.cause == notApplied
			open[key] = tracked
		}
		t.countSighting(d, open, began)
		d.IsCatchingUp = !d.IsConfirmed && !slices.ContainsFunc(d.deviations, func(v deviation) bool { return !t.isCatchingUp(v, began) })
	}
	result.Unverified = map[Item]time.Duration{}
	for key, tracked := range t.open {
		isForgotten := !tracked.wasConfirmed && ended-tracked.seenAt > maxUnverifiedAge
		if open[key] == nil && !isForgotten && !isOver(key, tracked.reference, &o, &result) {
			tracked.since += ended - t.previousEnd // the time without an answer does not count
			open[key] = tracked
			result.Unverified[key.item] = max(result.Unverified[key.item], ended-tracked.seenAt)
		}
	}
	t.open = open
	t.previousEnd = ended
	return result
}

// isOver reports whether an observation shows the end of a deviation. It is not enough that the copy agrees with some others,
// which may be as wrong. The authority or the former reference must be among them.
func isOver(key deviationKey, reference Source, o *Observation, result *Result) bool {
	hasLeft := func(source Source) bool {
		return !slices.Contains(o.Unread, source) && !slices.ContainsFunc(o.Copies, func(held *Copy) bool { return held.Source == source })
	}
	isCleared := func(source Source) bool { return result.cleared[deviationKey{key.item, source}] }
	// A broker that was the reference for an assignment vouches only with its metadata. It may have no role that can be checked.
	referenceAgrees := isCleared(reference) || result.informed[deviationKey{key.item, reference}]
	authorityAgrees := o.Authority != nil && isCleared(o.Authority.Source)
	hasWitness := referenceAgrees || hasLeft(reference) || authorityAgrees
	return hasLeft(key.source) || (isCleared(key.source) && hasWitness)
}

// noteCopying updates copiedAt.
func (t *Tracker) noteCopying(differences []Difference, now time.Duration) {
	if t.copiedAt == nil {
		t.copiedAt = map[Source]time.Duration{}
	}
	for _, d := range differences {
		for _, v := range d.deviations {
			tracked := t.open[deviationKey{d.Item, v.Source}]
			if tracked != nil && v.progress > tracked.progress {
				t.copiedAt[v.Source] = now
			}
		}
	}
}

func (t *Tracker) isCatchingUp(v deviation, now time.Duration) bool {
	copiedAt, hasCopied := t.copiedAt[v.Source]
	return v.cause == outOfSync && hasCopied && now-copiedAt <= maxCatchUpPause
}

// markCopiesBehind compares offsets with the previous observation only. Within one observation they always differ a
// little, because the copies are read one after another.
func (t *Tracker) markCopiesBehind(copies []*Copy) {
	highest := int64(0)
	for _, held := range copies {
		held.IsBehind = held.NextOffset > 0 && held.NextOffset < t.previousOffset
		highest = max(highest, held.NextOffset)
	}
	t.previousOffset = highest
}

// countSighting counts one more sighting of a difference. If some of its deviations are confirmed, the difference is
// described by these deviations alone, so that a broker that is late for a moment is not blamed with them.
func (t *Tracker) countSighting(d *Difference, open map[deviationKey]*trackedDeviation, began time.Duration) {
	var confirmed []deviation
	for _, v := range d.deviations {
		tracked := open[deviationKey{d.Item, v.Source}]
		tracked.sightings++
		tracked.proofs++
		if causes[v.cause].class != Divergent {
			tracked.proofs = 0
		}
		lasted := max(0, began-tracked.since)
		d.For = max(d.For, lasted)
		tracked.isConfirmed = tracked.proofs >= minProofSightings || (tracked.sightings >= minSightings && lasted >= t.maxDelayOf(d))
		if !tracked.isConfirmed {
			continue
		}
		tracked.wasConfirmed = true
		d.HasOtherLog = d.HasOtherLog || (v.isCaughtUp && causes[v.cause].class != Lag)
		v.cause = t.lastingCause(v.cause)
		confirmed = append(confirmed, v)
	}
	if confirmed != nil {
		d.IsConfirmed = true
		d.deviations = confirmed
		d.classifyByWorstDeviation()
	}
}

// lastingCause returns the cause of a deviation that is confirmed.
func (t *Tracker) lastingCause(first deviationCause) deviationCause {
	switch {
	case first == outOfSync:
		return neverInSync
	case first == notApplied:
		return neverApplied
	case first == mayBeIgnored:
		return ignored
	case first == orderUnknown, first == aheadOfAuthority, t.IsHealed && first == beforeLogStart:
		return outlastedDelay
	case t.IsHealed && causes[first].class == Lag:
		return neverCaughtUp
	}
	return first
}

func (t *Tracker) maxDelayOf(d *Difference) time.Duration {
	delay := t.MaxDelay
	awaitsISR := d.Item.Field == FieldISR && d.Reference.Kind == ZooKeeper && d.Class == Undecided
	// A follower may wait 30 s for a fetch that a fault has swallowed, and its leader as long for the controller.
	if awaitsISR || d.Item.Field == FieldShortISR {
		delay = max(delay, MaxISRDelay)
	}
	return max(delay-t.HealedFor, min(delay, minSettledDelay))
}

// OpenItems returns the items that the next observation must cover, and whether a difference on each was confirmed.
// These include the items of copies that could not be read since.
func (t *Tracker) OpenItems() map[Item]bool {
	items := map[Item]bool{}
	for key, tracked := range t.open {
		items[key.item] = items[key.item] || tracked.wasConfirmed
	}
	return items
}

// OpenSymptoms returns the symptoms of all that has differed and was not seen to agree again, whether it is confirmed or not.
func (t *Tracker) OpenSymptoms() []Symptom {
	symptoms := map[Symptom]bool{}
	for key, tracked := range t.open {
		symptoms[Symptom{Kind: symptomKind(key.item.Field, tracked.isUnapplied), Node: key.source.Name}] = true
	}
	return slices.Collect(maps.Keys(symptoms))
}

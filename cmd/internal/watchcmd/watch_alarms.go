package watchcmd

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file gives each cause of a verdict one alarm. The causes are grouped anew after each round, and their findings are
// confirmed at different times. So an alarm belongs to the root symptoms of its cause, and not to a text or a position.

// diagnosis is what a watch knows to be wrong after a round.
type diagnosis struct {
	causes []kafkameta.Cause
	// unresolved has the symptoms that were not seen to end, although they may be in none of the causes.
	unresolved []kafkameta.Symptom
	// awaitsRootCause means that a defect which would explain the causes may be confirmed soon.
	awaitsRootCause bool
}

// alarm is raised for one cause.
type alarm struct {
	// key and subject do not change. subject has the root symptoms with which the alarm began.
	key      string
	subject  []kafkameta.Symptom
	raisedAt time.Time
	// cause is the latest description of the defect.
	cause kafkameta.Cause
	// roots are the symptoms that keep the alarm open, and consequences are all that its cause has explained so far.
	roots, consequences []kafkameta.Symptom
}

// alarmChanges has copies of the alarms that a round has changed. updated are those with a new explanation or remedy.
type alarmChanges struct{ raised, updated, resolved []alarm }

type alarmTracker struct {
	pageAfter time.Duration
	open      []*alarm
	// waitingSince has the first root symptom of each cause whose alarm is held back.
	waitingSince map[kafkameta.Symptom]time.Time
}

// next returns what has changed since the previous round.
func (t *alarmTracker) next(now time.Time, found diagnosis) (changes alarmChanges) {
	before := t.snapshot()
	for _, a := range t.open {
		a.withdrawRemedy()
	}
	waitingSince := map[kafkameta.Symptom]time.Time{}
	var heldBack []kafkameta.Symptom
	for _, cause := range found.causes {
		roots := t.assign(now, cause, found)
		if len(roots) == 0 {
			continue
		}
		since, wasWaiting := t.waitingSince[roots[0]]
		if !wasWaiting {
			since = now
		}
		// The cause may turn out to be an effect, or may be the last effect of a defect that has just ended.
		mayBeEffect := found.awaitsRootCause || slices.ContainsFunc(t.open, func(a *alarm) bool { return overlap(a.consequences, roots) })
		if mayBeEffect && now.Sub(since) < t.pageAfter {
			waitingSince[roots[0]] = since
			heldBack = append(heldBack, roots...)
			continue
		}
		raised := &alarm{key: t.unusedKey(roots), subject: roots, raisedAt: now, roots: slices.Clone(roots)}
		raised.describe(cause)
		t.open = append(t.open, raised)
		changes.raised = append(changes.raised, *raised)
	}
	t.waitingSince = waitingSince
	for i, old := range before {
		a := t.open[i]
		if a.cause.Explanation != old.cause.Explanation || a.cause.Remedy != old.cause.Remedy {
			changes.updated = append(changes.updated, *a)
		}
	}
	changes.resolved = t.resolve(found, heldBack)
	changes.updated = slices.DeleteFunc(changes.updated, func(a alarm) bool { return !t.isOpen(a.key) })
	return changes
}

// assign gives a cause to the open alarms that it belongs to, and returns the root symptoms that need a new alarm.
func (t *alarmTracker) assign(now time.Time, cause kafkameta.Cause, found diagnosis) (newRoots []kafkameta.Symptom) {
	newRoots = slices.Clone(cause.Roots)
	for _, a := range t.open {
		if overlap(a.roots, cause.Roots) {
			a.describe(cause)
			newRoots = slices.DeleteFunc(newRoots, func(root kafkameta.Symptom) bool { return slices.Contains(a.roots, root) })
		}
	}
	if len(newRoots) == 0 {
		return nil
	}
	for _, a := range t.open {
		// The findings of one defect are confirmed within this time. What comes later is another defect.
		isRecent := now.Sub(a.raisedAt) <= max(t.pageAfter, kafkameta.MaxISRDelay)
		if a.growsInto(cause, newRoots, isRecent, found) {
			a.roots = slices.Concat(a.roots, newRoots)
			a.describe(cause)
			return nil
		}
	}
	return newRoots
}

// growsInto reports whether a cause with new root symptoms is only a fuller picture of the alarm's defect.
func (a *alarm) growsInto(cause kafkameta.Cause, newRoots []kafkameta.Symptom, isRecent bool, found diagnosis) bool {
	// A cluster has only one hazard of a kind that explains all differences, although the nodes that show it may change.
	if cause.IsHazard && cause.IsOfMetadata() && a.roots[0].Kind == newRoots[0].Kind {
		return true
	}
	if overlap(a.roots, cause.Roots) {
		isOnOtherNode := func(root kafkameta.Symptom) bool { return !slices.Contains(nodesOf(a.roots), root.Node) }
		return isRecent || !slices.ContainsFunc(newRoots, isOnOtherNode)
	}
	// A hazard explains all differences, also those that have another cause. So it always gets an alarm of its own.
	if !isRecent || cause.IsHazard {
		return false
	}
	hasOwnCause := slices.ContainsFunc(found.causes, func(other kafkameta.Cause) bool { return overlap(a.roots, other.Roots) })
	return !hasOwnCause && overlap(a.roots, cause.Consequences)
}

func (a *alarm) describe(cause kafkameta.Cause) {
	a.cause = cause
	for _, symptom := range cause.Consequences {
		a.consequences = xslices.AppendNew(a.consequences, symptom)
	}
}

// withdrawRemedy removes a remedy, which is safe only for as long as each round confirms it.
func (a *alarm) withdrawRemedy() {
	if a.cause.Remedy != "" {
		a.cause.Remedy = kafkameta.NoSafeRemedy
	}
}

// resolve removes and returns the alarms whose defects were seen to be gone.
func (t *alarmTracker) resolve(found diagnosis, heldBack []kafkameta.Symptom) (resolved []alarm) {
	remaining := slices.Clone(found.unresolved)
	for _, cause := range found.causes {
		remaining = append(append(remaining, cause.Roots...), cause.Consequences...)
	}
	t.open = slices.DeleteFunc(t.open, func(a *alarm) bool {
		roots := xslices.Filter(a.roots, func(root kafkameta.Symptom) bool { return slices.Contains(remaining, root) })
		if len(roots) > 0 {
			a.roots = roots
			return false
		}
		// A root that blames other nodes than those that differ can be checked only through their symptoms.
		ofSameKind := xslices.Filter(a.consequences, func(s kafkameta.Symptom) bool { return s.Kind == a.roots[0].Kind })
		if overlap(ofSameKind, found.unresolved) || overlap(a.consequences, heldBack) {
			return false
		}
		resolved = append(resolved, *a)
		return true
	})
	return resolved
}

// unusedKey returns the key for a new alarm. It depends only on the symptoms, so a watch that is restarted finds the same one.
func (t *alarmTracker) unusedKey(roots []kafkameta.Symptom) string {
	symptom := roots[0]
	if len(nodesOf(roots)) > 1 {
		symptom.Node = ""
	}
	key := symptom.Key()
	for n := 2; t.isOpen(key); n++ {
		key = fmt.Sprint(symptom.Key(), ".", n)
	}
	return key
}

func (t *alarmTracker) isOpen(key string) bool {
	return slices.ContainsFunc(t.open, func(a *alarm) bool { return a.key == key })
}

// snapshot returns copies of the open alarms, the oldest first.
func (t *alarmTracker) snapshot() []alarm {
	return xslices.ConvertAll(t.open, func(a *alarm) alarm { return *a })
}

func overlap(some, others []kafkameta.Symptom) bool {
	return slices.ContainsFunc(some, func(s kafkameta.Symptom) bool { return slices.Contains(others, s) })
}

// nodesOf returns the nodes of some symptoms, each once and in order.
func nodesOf(symptoms []kafkameta.Symptom) (nodes []string) {
	for _, symptom := range symptoms {
		if symptom.Node != "" {
			nodes = xslices.AppendNew(nodes, symptom.Node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

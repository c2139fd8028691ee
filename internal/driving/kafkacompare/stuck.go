package kafkacompare

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file finds what waits for something that may never come. All copies agree on such a state, so it raises no alarm.

// waitingSince has the times at which ZooKeeper or the log recorded states that should not last.
type waitingSince struct {
	// now is the present by the clock that has given these times.
	now           time.Time
	leaderless    map[kafkameta.PartitionName]time.Time
	reassignments map[kafkameta.PartitionName]reassignment
	deletions     map[string]time.Time
	// registrations has the brokers that are fenced, or whose znodes belong to no session.
	registrations map[int32]time.Time
}

type reassignment struct {
	began            time.Time
	adding, removing []int32
}

func newWaitingSince() waitingSince {
	return waitingSince{
		leaderless: map[kafkameta.PartitionName]time.Time{}, reassignments: map[kafkameta.PartitionName]reassignment{},
		deletions: map[string]time.Time{}, registrations: map[int32]time.Time{},
	}
}

// age returns 0 for a time that is not known.
func (w *waitingSince) age(since time.Time) time.Duration {
	if since.UnixMilli() <= 0 {
		return 0
	}
	return max(0, w.now.Sub(since))
}

// stuckThing identifies one partition, topic or node that is stuck in one way.
type stuckThing struct {
	kind ReservationKind
	// name is what a sentence calls it. If it is of a topic, the next pass must read partition, and the rest of that topic.
	name      string
	partition kafkameta.PartitionName
	// detail is the part of the sentence that says why, and remedy is a tested one, if any applies.
	detail, remedy string
}

// stuckThings has the age of each thing, at least.
type stuckThings map[stuckThing]time.Duration

// stuckWatcher measures the ages that no copy records.
type stuckWatcher struct {
	firstSeen map[stuckThing]time.Duration
}

func (w *stuckWatcher) next(found stuckThings, r *passData) stuckThings {
	firstSeen := map[stuckThing]time.Duration{}
	for thing, age := range found {
		seen, isOld := w.firstSeen[thing]
		if !isOld {
			seen = r.ended
		}
		firstSeen[thing] = seen
		found[thing] = max(age, r.began-seen)
	}
	w.firstSeen = firstSeen
	return found
}

// findStuck returns what one pass shows to be stuck. authority may be nil.
func (r *passData) findStuck(o Options, authority *kafkameta.Copy, unlisted *unlistedBrokers) stuckThings {
	since := newWaitingSince()
	switch {
	case authority == nil:
	case authority.Kind == kafkameta.MetadataLog:
		since = r.log.since
	default:
		since = r.zooKeeper.since
	}
	found := stuckThings{}
	r.addLeaderless(found, o, authority, &since)
	r.addRegistrations(found, o, &since, unlisted)
	r.addLateVoters(found)
	r.addCappedConfigs(found)
	if authority != nil {
		addReassignments(found, o, authority, &since)
	}
	if authority != nil && authority.Kind == kafkameta.ZooKeeper {
		r.addUnsettledTopics(found, o)
	}
	return found
}

// addLeaderless takes the authority's word. Without one, no broker may know a leader.
func (r *passData) addLeaderless(found stuckThings, o Options, authority *kafkameta.Copy, since *waitingSince) {
	copies := r.brokers.copies
	if authority != nil {
		copies = []*kafkameta.Copy{authority}
	}
	if len(copies) == 0 {
		return
	}
	for name, p := range copies[0].StatesOf(func(topic string) bool { return r.includesTopic(o, topic) }) {
		knowsLeader := func(held *kafkameta.Copy) bool {
			other := held.Topics[name.Topic].Partition(name.Index)
			return other != nil && other.Leader >= 0
		}
		if p.Leader != kafkameta.NoLeader || (authority == nil && r.brokers.hasHiddenLeader(name)) {
			continue
		}
		if !slices.ContainsFunc(copies, knowsLeader) {
			found[stuckThing{kind: NoLeader, name: name.String(), partition: name}] = since.age(since.leaderless[name])
		}
	}
}

// describeMissingBrokers names those of some brokers that the authority does not count as alive, or returns "".
func describeMissingBrokers(authority *kafkameta.Copy, brokers []int32) string {
	var names []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(brokers))) {
		registration, isRegistered := authority.Brokers[id]
		if !isRegistered || registration.IsFenced {
			names = append(names, fmt.Sprint("broker ", id))
		}
	}
	return english.List(names)
}

// addReassignments leaves out a reassignment whose brokers are alive. If its new replica copies nothing, that is a difference.
func addReassignments(found stuckThings, o Options, authority *kafkameta.Copy, since *waitingSince) {
	for name, move := range since.reassignments {
		p := authority.Topics[name.Topic].Partition(name.Index)
		if p == nil || !o.selects(name.Topic) {
			continue
		}
		targets := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(move.removing, id) })
		missing := describeMissingBrokers(authority, targets)
		if missing != "" {
			found[stuckThing{kind: Reassignment, name: name.String(), partition: name, detail: missing}] = since.age(move.began)
		}
	}
}

// addUnsettledTopics is for a controller with ZooKeeper, which needs all replicas to delete a topic, and one to create it.
func (r *passData) addUnsettledTopics(found stuckThings, o Options) {
	z := r.zooKeeper
	for name := range z.unsettledTopics {
		topic := z.Topics[name]
		if topic == nil {
			continue
		}
		var replicas []int32
		for _, p := range topic.Partitions {
			replicas = append(replicas, p.Replicas...)
		}
		thing := stuckThing{kind: Creation, name: name, partition: kafkameta.PartitionName{Topic: name}}
		thing.detail = describeMissingBrokers(&z.Copy, replicas)
		began, isDeleted := z.since.deletions[name]
		if isDeleted {
			thing.kind = Deletion
		}
		age := z.since.age(began)
		if thing.detail != "" {
			found[thing] = age
		} else if age >= o.MaxDelay {
			thing.detail = "the controller"
			found[thing] = age
		}
	}
}

func (r *passData) addRegistrations(found stuckThings, o Options, since *waitingSince, unlisted *unlistedBrokers) {
	add := func(kind ReservationKind, id int32, detail, remedy string) {
		found[stuckThing{kind: kind, name: fmt.Sprint("broker ", id), detail: detail, remedy: remedy}] = since.age(since.registrations[id])
	}
	if r.usesZooKeeperController() {
		for _, id := range r.brokers.silent {
			_, hasNoSession := since.registrations[id]
			if hasNoSession {
				add(Registration, id, "no process holds the znode", "")
			}
		}
		return
	}
	for id := range unlisted.silent {
		if !slices.Contains(r.brokers.silent, id) {
			add(Registration, id, "no replica is assigned there", r.remedyForLeftoverRegistration(o, id))
		}
	}
	for _, broker := range r.brokers.sessions {
		if broker.usesKRaft() && !broker.listsItself() {
			add(FencedBroker, broker.id, "", "")
		}
	}
}

func (r *passData) addLateVoters(found stuckThings) {
	if r.quorum == nil {
		return
	}
	_, upToDate := r.quorum.countVoters()
	detail := "the quorum has no spare voter"
	switch spare := upToDate - r.quorum.majority(); {
	case spare > 0:
		detail = "the quorum can lose only " + english.Count(spare, "more voter")
	case spare < 0:
		detail = "the quorum has lost its majority"
	}
	for _, v := range r.quorum.voters {
		thing := stuckThing{kind: VoterGone, name: v.name(), detail: detail}
		if v.isBehind {
			thing.kind = VoterBehind
		}
		if (v.isGone || v.isBehind) && v.newDirectory == "" { // which is a hazard
			found[thing] = v.age
		}
	}
}

func (r *passData) addCappedConfigs(found stuckThings) {
	for _, broker := range r.brokers.sessions {
		for _, config := range broker.traits.cappedConfigs {
			found[stuckThing{kind: CappedConfig, name: broker.held.Name, detail: config}] = 0
		}
	}
}

// addCatchingUp adds the replicas that are out of sync, but are seen to copy records.
func addCatchingUp(found stuckThings, differences []kafkameta.Difference) {
	for _, d := range differences {
		if !d.IsCatchingUp {
			continue
		}
		name := kafkameta.PartitionName{Topic: d.Item.Topic, Index: d.Item.Number}
		for _, broker := range d.Differing {
			found[stuckThing{kind: CatchingUp, name: name.String(), partition: name, detail: broker.Name}] = 0
		}
	}
}

func addReplicas(found stuckThings, kind ReservationKind, replicas []kafkameta.Replica) {
	for _, replica := range replicas {
		found[stuckThing{kind: kind, name: replica.Partition.String(), partition: replica.Partition, detail: replica.Broker.Name}] = 0
	}
}

// isNamed reports whether a thing has been stuck for long enough to be named. A replica that is outside its ISR always is,
// since a pass would otherwise claim that all are in sync. So is a capped config, which does not go away by itself.
func (t stuckThing) isNamed(age time.Duration) bool {
	return age >= minNoteworthyDuration || slices.Contains([]ReservationKind{CatchingUp, Observer, CappedConfig}, t.kind)
}

// hasYoungThing reports whether something may be over before it is worth naming.
func (things stuckThings) hasYoungThing() bool {
	for thing, age := range things {
		// After a restart, an ordinary replica looks like an observer until its leader adds it to the ISR.
		if !thing.isNamed(age) || (thing.kind == Observer && age < retryTimeout) {
			return true
		}
	}
	return false
}

func (things stuckThings) hasYoungLeaderless() bool {
	for thing, age := range things {
		if thing.kind == NoLeader && !thing.isNamed(age) {
			return true
		}
	}
	return false
}

// contradicts reports whether something that is stuck keeps a pass from claiming a field.
func (things stuckThings) contradicts(field kafkameta.Field) bool {
	// A registered broker that does not answer may be cut off, and may still lead.
	contradicted := map[ReservationKind]kafkameta.Field{
		StrayLog: kafkameta.FieldReplicaLog, CatchingUp: kafkameta.FieldShortISR, Observer: kafkameta.FieldShortISR, Registration: kafkameta.FieldActingLeader,
	}
	for thing := range things {
		if contradicted[thing.kind] == field {
			return true
		}
	}
	return false
}

// countByKind counts the things that have been stuck for long enough to be named.
func (things stuckThings) countByKind() map[ReservationKind]int {
	counts := map[ReservationKind]int{}
	for thing, age := range things {
		if thing.isNamed(age) {
			counts[thing.kind]++
		}
	}
	return counts
}

// reservations returns one reservation for all things that are stuck in the same way, and have been for long enough.
func (things stuckThings) reservations() (reservations []Reservation) {
	groups := map[stuckThing][]StuckItem{}
	for thing, age := range things {
		if thing.isNamed(age) {
			way := stuckThing{kind: thing.kind, detail: thing.detail, remedy: thing.remedy}
			groups[way] = append(groups[way], StuckItem{Name: thing.name, Age: age})
		}
	}
	for way, items := range groups {
		slices.SortFunc(items, func(a, b StuckItem) int { return cmp.Compare(a.Name, b.Name) })
		reservations = append(reservations, reservationFor(way, items))
	}
	slices.SortFunc(reservations, func(a, b Reservation) int {
		return cmp.Or(cmp.Compare(slices.Index(stuckKinds, a.Kind), slices.Index(stuckKinds, b.Kind)), cmp.Compare(a.Text, b.Text))
	})
	return reservations
}

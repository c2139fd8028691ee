package kafkacompare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Reservation names the things that are stuck in one way. It leaves the result undecided, unless its kind is normal.
type Reservation struct {
	Kind ReservationKind
	// Text is a sentence. Explanation and Remedy are as in kafkameta.Cause, and may be empty.
	Text, Explanation, Remedy string
	Items                     []StuckItem
}

// StuckItem is a partition, a topic or a node, with how long it has been stuck at least.
type StuckItem struct {
	Name string
	Age  time.Duration
}

// ReservationKind is the kind of a Reservation. Its text appears in JSON and in metrics.
type ReservationKind string

// The kinds of reservations.
const (
	NoLeader     ReservationKind = "no-leader"     // A partition has no leader.
	VoterGone    ReservationKind = "voter-gone"    // A controller of the quorum does not fetch the log.
	VoterBehind  ReservationKind = "voter-behind"  // A controller of the quorum fetches the log, but does not reach its end.
	Reassignment ReservationKind = "reassignment"  // A reassignment waits for a broker that is not alive.
	Deletion     ReservationKind = "deletion"      // With ZooKeeper, the deletion of a topic waits for a broker that is not alive, or takes too long.
	Creation     ReservationKind = "creation"      // With ZooKeeper, the creation of a topic waits for a broker that is not alive.
	Registration ReservationKind = "registration"  // A broker is registered, but does not answer. It is fenced and has no replicas, or its znode was made by hand.
	FencedBroker ReservationKind = "fenced-broker" // A broker answers, and knows that the controller has fenced it.
	StrayLog     ReservationKind = "stray-log"     // A broker with ZooKeeper keeps a replica that is not assigned to it.
	CatchingUp   ReservationKind = "catching-up"   // A replica is out of sync, but its broker is copying records.
	Observer     ReservationKind = "observer"      // A replica has all records, but stays outside the ISR, as Confluent's observers do.
	CappedConfig ReservationKind = "capped-config" // A broker uses its static limit in place of a dynamic config beyond it, by design.
)

// isNormal reports whether a healthy cluster can stay in such a state for hours. For example, a controller with ZooKeeper
// never tells a broker to delete a replica that was moved away while the broker was down.
func (k ReservationKind) isNormal() bool {
	return slices.Contains([]ReservationKind{StrayLog, CatchingUp, Observer, CappedConfig}, k)
}

// stuckKinds are in the order of a result.
var stuckKinds = []ReservationKind{NoLeader, VoterGone, VoterBehind, Reassignment, Deletion, Creation, Registration, FencedBroker, StrayLog, CatchingUp, Observer, CappedConfig}

// stuckSentences has the sentences for one thing and for several, and what is said when there are none any more.
var stuckSentences = map[ReservationKind]struct{ one, several, over string }{
	NoLeader: {"{names} has had no leader {age}", "{names} have had no leader {age}", "every partition has a leader again"},
	VoterGone: {
		"{detail}: {names} has not fetched the log {age}", "{detail}: {names} have not fetched the log {age}", "all voters fetch the log again",
	},
	VoterBehind: {"{detail}: {names} has been behind {age}", "{detail}: {names} have been behind {age}", "no voter is behind any more"},
	Reassignment: {
		"the reassignment of {names} has been open {age}, and waits for {detail}",
		"the reassignments of {names} have been open {age}, and wait for {detail}",
		"no reassignment waits for a broker any more",
	},
	Deletion: {
		"the deletion of {names} has been open {age}, and waits for {detail}",
		"the deletions of {names} have been open {age}, and wait for {detail}",
		"no deletion is stuck any more",
	},
	Creation: {
		"the creation of {names} has been open {age}, and waits for {detail}",
		"the creations of {names} have been open {age}, and wait for {detail}",
		"no creation is stuck any more",
	},
	Registration: {
		"{names} has been a registration without a broker {age}: nothing answers, and {detail}",
		"{names} have been registrations without a broker {age}: nothing answers, and {detail}",
		"every registration has a broker again",
	},
	FencedBroker: {
		"{names} has been fenced {age}, although it answers", "{names} have been fenced {age}, although they answer", "no broker that answers is fenced any more",
	},
	StrayLog: {
		"{detail} has kept a log of {names} {age}, although it has no such replica any more",
		"{detail} has kept logs of {names} {age}, although it has no such replicas any more",
		"no broker that answers has a stray log any more",
	},
	CatchingUp: {"{detail} is still catching up on {names}", "{detail} is still catching up on {names}", "no replica is catching up any more"},
	Observer: {
		"{detail} is outside the ISR of {names}, although it has all records; that is normal only for an observer",
		"{detail} is outside the ISRs of {names}, although it has all records; that is normal only for an observer",
		"no replica with all records is outside its ISR any more",
	},
	CappedConfig: {"by design, {names} caps the stored config {detail}", "by design, {names} cap the stored config {detail}", "no broker caps a stored config any more"},
}

// stuckExplanations say what is known of the cause or the danger of some kinds.
var stuckExplanations = map[ReservationKind]string{
	NoLeader: "The controller's log says why it elects none. A replica that is empty or out of sync would lose messages as the leader.",
	StrayLog: kafkameta.StrayLogExplanation,
}

// reservationFor returns the reservation for some things that are stuck in one way.
func reservationFor(way stuckThing, items []StuckItem) Reservation {
	r := Reservation{Kind: way.kind, Text: describeStuck(way, items), Explanation: stuckExplanations[way.kind], Items: items}
	if !way.kind.isNormal() {
		r.Remedy = cmp.Or(way.remedy, kafkameta.NoSafeRemedy)
	}
	return r
}

const maxNamesInSentence = 5

// abbreviateNames replaces the end of a long list by a count.
func abbreviateNames(names []string) []string {
	if len(names) <= maxNamesInSentence {
		return names
	}
	return append(slices.Clone(names[:maxNamesInSentence-1]), fmt.Sprint(len(names)-maxNamesInSentence+1, " more"))
}

// describeStuck gives the age of the youngest item, which holds for all of them.
func describeStuck(way stuckThing, items []StuckItem) string {
	age := items[0].Age
	var names []string
	for _, item := range items {
		age = min(age, item.Age)
		names = append(names, item.Name)
	}
	sentence := stuckSentences[way.kind].several
	if len(items) == 1 {
		sentence = stuckSentences[way.kind].one
	}
	return strings.NewReplacer("{names}", english.List(abbreviateNames(names)), "{detail}", way.detail, "{age}", "for at least "+age.Round(time.Second).String()).Replace(sentence)
}

// uncheckedControllers are the checks of the controllers that a pass could not make. Only gaps leave a watch undecided.
type uncheckedControllers struct {
	gaps, notes []string
	// hasTemporaryOmission means that another pass may close one of the gaps.
	hasTemporaryOmission bool
}

func (r *passData) findUncheckedControllers(o Options) (unchecked uncheckedControllers) {
	switch {
	case errors.Is(r.quorumErr, errQuorumDenied) && r.log != nil:
		unchecked.notes = []string{"the voters of the quorum, because the controllers' login lacks the ACL Describe on the cluster"}
	case errors.Is(r.quorumErr, errQuorumUnsupported):
		unchecked.notes = []string{fmt.Sprintf("the voters of the quorum (%v)", r.quorumErr)}
	case r.hasUnexplainedQuorumError():
		unchecked.gaps = []string{fmt.Sprintf("the voters of the quorum were not checked: %v", r.quorumErr)}
	}
	if r.isQuorumBehindBrokers() && r.logErr == nil {
		const format = "the log of controller %d ends at offset %d, but a broker has applied %d; that controller may have been deposed, or have lost its log"
		unchecked.gaps = append(unchecked.gaps, fmt.Sprintf(format, r.quorum.leader, r.quorum.committed-1, r.brokers.highestOffset()-1))
	}
	for _, omitted := range r.probe.omissions {
		if o.accepts(omitted) {
			unchecked.notes = append(unchecked.notes, omitted.asNote())
			continue
		}
		unchecked.gaps = append(unchecked.gaps, omitted.asGap())
		unchecked.hasTemporaryOmission = unchecked.hasTemporaryOmission || omitted.isTemporary
	}
	if r.probe.note != "" {
		unchecked.notes = append(unchecked.notes, r.probe.note)
	}
	if r.probe.err != nil {
		unchecked.gaps = append(unchecked.gaps, r.probe.err.Error())
	}
	// If the leader has described its voters, they show better than this whether a controller is missing.
	if r.quorum == nil && r.log != nil {
		for _, address := range r.controllers.unread() {
			unchecked.gaps = append(unchecked.gaps, "the controller at "+address+" gave no usable answer")
		}
	}
	return unchecked
}

func (r *passData) hasUnexplainedQuorumError() bool {
	return r.quorumErr != nil && !reachedNoController(r.quorumErr) && !errors.Is(r.quorumErr, errQuorumDenied) && !errors.Is(r.quorumErr, errQuorumUnsupported)
}

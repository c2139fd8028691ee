package kafkacompare

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// All copies of the metadata also agree if nobody is left to change them. This file finds the states in which the
// brokers do not have exactly one controller, and follows them together with the hazard of duplicates.go.

// The kinds of hazards that any cluster can have.
const (
	// NoActiveController means that no controller answers the brokers, or that the leader of the quorum lacks a majority.
	// With ZooKeeper, it means that the znode /controller names no live controller.
	NoActiveController HazardKind = "no-active-controller"
	// SeveralActiveControllers means that two controllers claim to lead. Only --zookeeper or --controllers lets a watch see that.
	SeveralActiveControllers HazardKind = "several-active-controllers"
	// LogNotFollowed means that the metadata log grows, but no broker's copy of it does.
	LogNotFollowed HazardKind = "log-not-followed"
	// DuplicateBroker means that a broker was replaced, but its old process still answers at an address in --addr.
	DuplicateBroker HazardKind = "duplicate-broker"
)

var clusterHazardKinds = []HazardKind{NoActiveController, SeveralActiveControllers, LogNotFollowed, DuplicateBroker}

const (
	remedyForNoQuorum = "Start or reconnect the controllers until a majority of the voters reach each other, and the brokers reach them. " +
		"If they do, search their logs for RaftManager."
	remedyForNoZooKeeperController = "Delete the znode /controller if it exists, so that the brokers elect a controller. " +
		"If none is elected, read their controller.log."
	remedyForSeveralLeaders = "Stop each controller that leads without the brokers; kafka-metadata-quorum.sh --bootstrap-server names the one " +
		"that they follow. Controllers that were each formatted with --standalone never join."
	remedyForDeposedController = "Check that the broker that wrongly claims the role reaches ZooKeeper and the controller. If it does, restart it."

	// minMissedRecords is how many records the brokers must lack. An idle log may end with a few of Raft's own, which they do not count.
	minMissedRecords = 10
)

// hazardWatcher follows the clusterHazardKinds from pass to pass. An election or a restart may cause them for a moment.
type hazardWatcher struct {
	// brokerOffset is the highest offset that any broker had in the previous pass, or 0.
	brokerOffset int64
	since        map[HazardKind]time.Duration
}

// suspicion is a hazard that may not have lasted long enough to count.
type suspicion struct {
	Hazard
	lasted time.Duration
}

// next returns the hazards that a pass shows.
func (w *hazardWatcher) next(r *passData) (suspicions []suspicion) {
	offset := r.brokers.highestOffset()
	// An active controller appends a record twice a second. So brokers that advance have one, whatever else fails.
	brokersStandStill := offset > 0 && (w.brokerOffset == 0 || offset == w.brokerOffset)
	w.brokerOffset = offset
	found := []*Hazard{r.findSeveralLeaders(), r.findDuplicateHazard()}
	if brokersStandStill {
		found = append(found, r.findMissingQuorum(), r.findUnfollowedLog())
	}
	if r.usesZooKeeperController() {
		found = append(found, r.findZooKeeperControllerHazard())
	}
	since := map[HazardKind]time.Duration{}
	for _, hazard := range slices.DeleteFunc(found, func(h *Hazard) bool { return h == nil }) {
		began, isOld := w.since[hazard.Kind]
		if !isOld {
			began = r.ended
		}
		since[hazard.Kind] = began
		s := suspicion{Hazard: *hazard, lasted: max(0, r.began-began)}
		s.Text += describeAge(s.lasted)
		suspicions = append(suspicions, s)
	}
	w.since = since
	return suspicions
}

func (r *passData) findSeveralLeaders() *Hazard {
	var claims []string
	for _, view := range r.controllers.leaders() {
		claims = append(claims, fmt.Sprintf("controller %d leads in epoch %d", view.leader, view.epoch))
	}
	if len(claims) < 2 {
		return nil
	}
	return &Hazard{Kind: SeveralActiveControllers, Text: "there is more than one active controller: " + english.List(claims), Remedy: remedyForSeveralLeaders}
}

func (r *passData) findMissingQuorum() *Hazard {
	hazard := &Hazard{Kind: NoActiveController, Remedy: remedyForNoQuorum}
	if r.quorum != nil {
		// Before Kafka 3.7, a leader does not resign when it loses its majority.
		fetching, _ := r.quorum.countVoters()
		if fetching >= r.quorum.majority() {
			return nil
		}
		hazard.Text = fmt.Sprintf("there is no active controller: only %d of %d voters follow controller %d, so it cannot commit", fetching, len(r.quorum.voters), r.quorum.leader)
		return hazard
	}
	if r.log != nil || !reachedNoController(r.quorumErr) {
		return nil
	}
	hazard.Text = fmt.Sprintf("there is no active controller that the brokers reach: none answers them, and their metadata stands at offset %d", r.brokers.highestOffset()-1)
	return hazard
}

func (r *passData) findUnfollowedLog() *Hazard {
	committed := int64(0)
	switch {
	case r.log != nil:
		committed = r.log.Copy().NextOffset
	case r.quorum != nil:
		committed = r.quorum.committed
	}
	if committed-r.brokers.highestOffset() < minMissedRecords {
		return nil
	}
	return &Hazard{
		Kind: LogNotFollowed, Remedy: kafkameta.RemedyForAllBrokersBehindLog,
		Text: fmt.Sprintf("no broker follows the metadata log: it has reached offset %d, and they stand at %d", committed-1, r.brokers.highestOffset()-1),
	}
}

func (r *passData) findZooKeeperControllerHazard() *Hazard {
	elected := r.zooKeeper.controller
	hazard := &Hazard{Kind: NoActiveController, Remedy: remedyForNoZooKeeperController}
	switch {
	case elected < 0:
		hazard.Text = "there is no active controller: the znode /controller does not exist"
		return hazard
	case !r.zooKeeper.isRegistered(elected):
		hazard.Text = fmt.Sprintf("there is no active controller: /controller names broker %d, which is not registered", elected)
		return hazard
	}
	for _, broker := range r.brokers.sessions {
		if broker.id == elected && broker.controller != elected {
			hazard.Text = fmt.Sprintf("there is no active controller: /controller names broker %d, which does not claim that role", elected)
			return hazard
		}
	}
	for _, broker := range r.brokers.sessions {
		if broker.id != elected && broker.controller == broker.id {
			text := fmt.Sprintf("there is more than one active controller: broker %d claims that role, but /controller names broker %d", broker.id, elected)
			return &Hazard{Kind: SeveralActiveControllers, Text: text, Remedy: remedyForDeposedController}
		}
	}
	return nil
}

// describeAge ends a sentence with how long something has lasted, unless that is too short to have a meaning.
func describeAge(age time.Duration) string {
	if age < minNoteworthyDuration {
		return ""
	}
	return ", for at least " + age.Round(time.Second).String()
}

package kafkacompare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// All copies of the metadata also agree if nobody is left to change them. This file finds the states in which the
// brokers do not have exactly one controller, and follows them together with the hazard of duplicates.go.

// The kinds of hazards that any cluster can have.
const (
	// NoActiveController means that no controller answers the brokers, or that the leader of the quorum lacks a majority.
	// With ZooKeeper, it means that no live broker has the role, or that this broker hangs or has lost ZooKeeper.
	NoActiveController HazardKind = "no-active-controller"
	// SeveralActiveControllers means that two controllers claim to lead, or that brokers with ZooKeeper name different ones.
	// With KRaft, only --controllers lets a watch see that.
	SeveralActiveControllers HazardKind = "several-active-controllers"
	// LogNotFollowed means that the metadata log grows, but no broker's copy of it does.
	LogNotFollowed HazardKind = "log-not-followed"
	// DuplicateBroker means that a broker was replaced, but its old process still answers at an address in --addr.
	DuplicateBroker HazardKind = "duplicate-broker"
	// StoreWentBack means that ZooKeeper or the metadata log lacks what the brokers once learned from it, as after a restore.
	StoreWentBack HazardKind = "store-went-back"
	// ReformattedVoter means that a controller runs with another directory id than the quorum has for it, so it cannot vote.
	ReformattedVoter HazardKind = "reformatted-voter"
	// MissingListener means that a live broker lacks a listener that other brokers have.
	MissingListener HazardKind = "missing-listener"
)

var clusterHazardKinds = []HazardKind{
	NoActiveController, SeveralActiveControllers, LogNotFollowed, DuplicateBroker, StoreWentBack, ReformattedVoter, MissingListener, WrongStore, SeveralStores,
}

// rootHazardKinds keep changes from reaching the copies. Each can cause those after it.
var rootHazardKinds = []HazardKind{
	WrongStore, SeveralStores, ControllerLeftover, MigrationZnodeMissing, StoreWentBack, SeveralActiveControllers, NoActiveController, MigrationStalled, LogNotFollowed,
}

// sortByDepth puts hazards in the order that kafkameta.Causes needs, and marks those that explain differences.
func sortByDepth(hazards []Hazard) {
	order := slices.Concat(rootHazardKinds, clusterHazardKinds, migrationHazardKinds)
	slices.SortFunc(hazards, func(a, b Hazard) int { return cmp.Compare(slices.Index(order, a.Kind), slices.Index(order, b.Kind)) })
	for i := range hazards {
		hazards[i].ExplainsDifferences = slices.Contains(rootHazardKinds, hazards[i].Kind)
	}
}

// minMissedRecords is how many records the brokers must lack. An idle log may end with a few of Raft's own, which they do not count.
const minMissedRecords = 10

// hazardWatcher follows the clusterHazardKinds from pass to pass. An election or a restart may cause them for a moment.
type hazardWatcher struct {
	// brokerOffset is the highest offset that any broker had when one last answered, or 0.
	brokerOffset int64
	// previousEnd is when the previous pass ended, and outdatedLogEnd is its passData.outdatedLogEnd.
	previousEnd    time.Duration
	outdatedLogEnd int64
	open           map[HazardKind]suspicion
}

// suspicion is a hazard that may not have lasted long enough to count.
type suspicion struct {
	Hazard
	since, lasted time.Duration
	// canTell reports whether a later pass would show the hazard if it still existed. Until one does, the suspicion stays.
	canTell func(later *passData) bool
	// topic and field, unless they are empty, are what a partial pass must read for that.
	topic string
	field kafkameta.Field
	// hasJustBegun means that the hazard of earlier passes has ended in between. A controller that is only slow leaves one
	// request after another unanswered for a while, but answers each in the end.
	hasJustBegun bool
}

// next returns the hazards that a pass shows, and the earlier ones that it cannot rule out.
func (w *hazardWatcher) next(r *passData, o Options, authority *kafkameta.Copy) (suspicions []suspicion) {
	offset := r.brokers.highestOffset()
	// An active controller appends a record twice a second. So brokers that advance have one, whatever else fails.
	brokersStandStill := offset > 0 && (w.brokerOffset == 0 || offset == w.brokerOffset)
	r.brokersAdvance = w.brokerOffset > 0 && offset > w.brokerOffset
	w.brokerOffset = cmp.Or(offset, w.brokerOffset)
	found := []*suspicion{r.findSeveralLeaders(), r.findDuplicateHazard(), r.findReformattedVoter(), r.findMissingListener(o, authority)}
	// Of two suspicions of one kind the later counts, and the quorum and ZooKeeper tell more than the probe.
	found = append(found, r.probe.hazard)
	if brokersStandStill {
		found = append(found, r.findMissingQuorum(), r.findUnfollowedLog(), r.findRestoredLog(w.outdatedLogEnd))
	}
	if r.usesZooKeeperController() {
		found = append(found, r.findZooKeeperControllerHazard())
	}
	open := map[HazardKind]suspicion{}
	for kind, old := range w.open {
		if !old.canTell(r) {
			old.since += r.ended - w.previousEnd // the time without an answer does not count
			open[kind] = old
		}
	}
	for _, s := range slices.DeleteFunc(found, func(s *suspicion) bool { return s == nil }) {
		s.since = r.ended
		if old, isOld := w.open[s.Kind]; isOld && !s.hasJustBegun {
			s.since = old.since
		}
		s.lasted = max(0, r.began-s.since)
		s.Text += describeAge(s.lasted)
		open[s.Kind] = *s
	}
	w.open = open
	w.previousEnd = r.ended
	w.outdatedLogEnd = r.outdatedLogEnd
	return xslices.ConvertAll(slices.Sorted(maps.Keys(open)), func(kind HazardKind) suspicion { return open[kind] })
}

func (r *passData) findSeveralLeaders() *suspicion {
	claims := xslices.ConvertAll(r.controllers.leaders(), func(view controllerView) string {
		return fmt.Sprintf("controller %d leads in epoch %d", view.leader, view.epoch)
	})
	if len(claims) < 2 {
		return nil
	}
	hazard := Hazard{Kind: SeveralActiveControllers, Text: "there is more than one active controller: " + english.List(claims)}
	hazard.Explanation = "Controllers that were each formatted with --standalone never join."
	return &suspicion{Hazard: hazard, canTell: func(later *passData) bool { return !later.controllers.mayHideLeader() }}
}

// showsQuorum reports whether a pass shows that the brokers follow a quorum, or has all it needs to show that they do not.
func (r *passData) showsQuorum() bool {
	return r.brokersAdvance || r.usesZooKeeperController() || (r.quorum != nil && r.brokers.hasKRaftBroker())
}

func (r *passData) findMissingQuorum() *suspicion {
	found := &suspicion{Hazard: Hazard{Kind: NoActiveController}, canTell: (*passData).showsQuorum}
	if r.quorum != nil {
		// Before Kafka 3.7, a leader does not resign when it loses its majority.
		fetching, _ := r.quorum.countVoters()
		if fetching >= r.quorum.majority() {
			return nil
		}
		found.Text = fmt.Sprintf("there is no active controller: only %d of %d voters follow controller %d, so it cannot commit", fetching, len(r.quorum.voters), r.quorum.leader)
		return found
	}
	if r.log != nil || !reachedNoController(r.quorumErr) {
		return nil
	}
	found.Text = fmt.Sprintf("there is no active controller that the brokers reach: none answers them, and their metadata stands at offset %d", r.brokers.highestOffset()-1)
	return found
}

func (r *passData) findReformattedVoter() *suspicion {
	if r.quorum == nil {
		return nil
	}
	var names, findings []string
	for _, v := range r.quorum.voters {
		if v.newDirectory != "" {
			names = append(names, v.name())
			findings = append(findings, fmt.Sprintf("%s cannot vote, because it has a new directory id: it runs with %s, but the quorum knows it as %s",
				v.name(), v.newDirectory, v.directory))
		}
	}
	if names == nil {
		return nil
	}
	hazard := Hazard{Kind: ReformattedVoter, Text: strings.Join(findings, "; "), Nodes: names}
	hazard.Explanation = "Its metadata folder was formatted again, as after the loss of a disk. It copies the log only as an observer, " +
		"and a restart does not change that. So the quorum tolerates one failure less."
	return &suspicion{Hazard: hazard, canTell: func(later *passData) bool { return later.quorum != nil }}
}

func (r *passData) findUnfollowedLog() *suspicion {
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
	text := fmt.Sprintf("no broker follows the metadata log: it has reached offset %d, and they stand at %d", committed-1, r.brokers.highestOffset()-1)
	return &suspicion{Hazard: Hazard{Kind: LogNotFollowed, Text: text}, canTell: (*passData).showsQuorum}
}

func (r *passData) findZooKeeperControllerHazard() *suspicion {
	elected := r.zooKeeper.controller
	found := &suspicion{Hazard: Hazard{Kind: NoActiveController}}
	found.canTell = func(later *passData) bool {
		return later.zooKeeperErr == nil && (later.zooKeeper == nil || !later.brokers.isUnread(later.zooKeeper.controller))
	}
	switch {
	case elected < 0:
		found.Text = "there is no active controller: the znode /controller does not exist"
		return found
	case !r.zooKeeper.isRegistered(elected):
		found.Text = fmt.Sprintf("there is no active controller: /controller names broker %d, which is not registered", elected)
		return found
	}
	for _, broker := range r.brokers.sessions {
		if broker.id == elected && broker.controller != elected {
			found.Text = fmt.Sprintf("there is no active controller: /controller names broker %d, which does not claim that role", elected)
			found.Nodes = []string{broker.held.Name}
			return found
		}
	}
	for _, broker := range r.brokers.sessions {
		if claimant := broker.id; claimant != elected && broker.controller == claimant {
			text := fmt.Sprintf("there is more than one active controller: broker %d claims that role, but /controller names broker %d", claimant, elected)
			found.Hazard = Hazard{Kind: SeveralActiveControllers, Text: text, Nodes: []string{broker.held.Name}}
			found.canTell = func(later *passData) bool { return later.zooKeeperErr == nil && !later.brokers.isUnread(claimant) }
			return found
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

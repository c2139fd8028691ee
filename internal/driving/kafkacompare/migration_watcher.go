package kafkacompare

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file follows a migration from pass to pass. It runs the checks of wrong_store.go, rollback_checks.go and
// step_checks.go, and decides when their problems count.

// urgency says whether a problem raises an alarm. Every problem blocks the next step.
type urgency uint8

const (
	// onlyBlocksStep is for a cluster that works, such as one in which a broker is being restarted.
	onlyBlocksStep urgency = iota
	// alarmsIfLasting is for a state that a correct rollback may pass through between two commands. It alarms after MaxDelay.
	alarmsIfLasting
	alarmsAtOnce
)

// problem is what one check has found.
type problem struct {
	Hazard
	urgency urgency
	// patience is how long Kafka may need to end the problem by itself. No problem counts before minNoteworthyDuration, since
	// a pass does not read all copies at the same instant.
	patience time.Duration
	// stopsComparison means that the brokers have no common store with which they could be compared.
	stopsComparison bool
}

// migrationChecks are in the order of a result.
var migrationChecks = []func(*migrationView) *problem{
	(*migrationView).findWrongStore,
	(*migrationView).findEmptyController,
	(*migrationView).findAbandonedQuorum,
	(*migrationView).findControllerLeftover,
	(*migrationView).findMigrationLeftover,
	(*migrationView).findMissingMigrationZnode,
	(*migrationView).findEarlyFinalization,
	(*migrationView).findMixedAuthorizers,
	(*migrationView).findForeignControllers,
	(*migrationView).findMissingControllers,
	(*migrationView).findUnflaggedControllers,
	(*migrationView).findSharedIDs,
	(*migrationView).findOtherZooKeeper,
	(*migrationView).findUnknownListener,
	(*migrationView).findUnusableVersion,
	(*migrationView).findOtherVoters,
	(*migrationView).findLostAuthorizer,
	(*migrationView).findMissingEncoderSecret,
	(*migrationView).findMissingBrokers,
	(*migrationView).findUnfinishedChanges,
	(*migrationView).findUnjoinedBrokers,
	(*migrationView).findUnfinishedCopy,
}

// migrationView is what the checks see: one pass, and the little that they need of earlier ones.
type migrationView struct {
	*passData
	options Options
	inventory
	// advancing has the brokers that have applied records of a metadata log lately.
	advancing map[int32]bool
	// migrationMoves means that a KRaft controller has written to /migration lately.
	migrationMoves bool
	// logGrows means that the controller has committed records lately, which one that is deposed cannot.
	logGrows bool
	// controllerNodes and voters are empty unless the log is in a migration, or a controller still has the flag. voters is
	// also nil if the quorum was not described.
	controllerNodes []controllerNode
	voters          []voter
}

// inventory is what the checks need of all topics. Only a full pass reads those.
type inventory struct {
	// topicsOf has the first few topics that are assigned to each broker, without those that are being deleted.
	topicsOf map[int32][]string
	// deletions has topics, and reassignments partitions.
	deletions, reassignments []string
}

// migrationStatus is what is known of a migration after a pass.
type migrationStatus struct {
	// problems have lasted long enough to count, and unconfirmed have not. hazards are the problems that raise an alarm.
	problems, unconfirmed []problem
	hazards               []Hazard
	// lastingBlockers are the problems that raise no alarm, but have lasted for MaxDelay.
	lastingBlockers []string
	// brokers is nil unless a migration is under way or was asked about.
	brokers []kafkameta.BrokerStatus
	// plan is zero if there is no next step.
	plan
}

func (s *migrationStatus) stopsComparison() bool {
	return slices.ContainsFunc(slices.Concat(s.problems, s.unconfirmed), func(p problem) bool { return p.stopsComparison })
}

// isPending reports whether it is worth waiting for a problem to count. One blocker is enough for the next step.
func (s *migrationStatus) isPending() bool {
	return slices.ContainsFunc(s.unconfirmed, func(p problem) bool { return s.problems == nil || p.urgency != onlyBlocksStep })
}

// isDecided reports whether a problem explains everything else that more passes could find.
func (s *migrationStatus) isDecided() bool {
	return slices.ContainsFunc(s.problems, func(p problem) bool { return p.ExplainsDifferences })
}

// awaitingAlarm returns the problems that raise an alarm if they last.
func (s *migrationStatus) awaitingAlarm() []problem {
	return slices.DeleteFunc(slices.Concat(s.problems, s.unconfirmed), func(p problem) bool {
		return p.urgency == onlyBlocksStep || slices.ContainsFunc(s.hazards, func(h Hazard) bool { return h.Kind == p.Kind })
	})
}

// migrationWatcher keeps what the checks need of earlier passes.
type migrationWatcher struct {
	inventory               inventory
	controllerNodes         []controllerNode
	brokerOffsets           map[int32]progress
	migrationOffset, logEnd progress
	// open has the problems of the previous pass by the positions of their checks, and modes the brokers' modes in that pass.
	open  map[int]openProblem
	modes map[string]kafkameta.BrokerMode
}

type openProblem struct {
	problem
	since time.Duration
}

// progress follows an offset.
type progress struct {
	offset int64
	// grewAt is when the offset was last seen to have grown, or 0.
	grewAt time.Duration
}

func (p progress) after(offset int64, now time.Duration) progress {
	if p.offset > 0 && offset > p.offset {
		p.grewAt = now
	}
	p.offset = offset
	return p
}

func (p progress) isRecent(now time.Duration) bool {
	return p.grewAt > 0 && now-p.grewAt < minNoteworthyDuration
}

func (w *migrationWatcher) next(ctx context.Context, r *passData, o Options) migrationStatus {
	view := w.observe(ctx, r, o)
	modes := map[string]kafkameta.BrokerMode{}
	for _, m := range r.members {
		modes[m.Name] = m.Mode
	}
	// A store that cannot be read may be as wrong as before, unless the brokers have changed.
	keepsAlarms := (r.zooKeeperErr != nil || r.logErr != nil) && maps.Equal(modes, w.modes)
	var s migrationStatus
	open := map[int]openProblem{}
	for position, check := range migrationChecks {
		old, wasOpen := w.open[position]
		found := check(view)
		hasAlarmed := wasOpen && old.raisesAlarm(r.began, o)
		if found == nil && hasAlarmed && keepsAlarms {
			found = &old.problem
		}
		if found == nil || !view.isRelevant(found) {
			continue
		}
		current := openProblem{problem: *found, since: r.ended}
		if wasOpen {
			current.since = old.since
		}
		open[position] = current
		s.add(current, r.began, o)
		if found.stopsComparison { // all else would follow from it
			break
		}
	}
	w.open = open
	w.modes = modes
	if view.isUnderWay() || len(s.hazards) > 0 {
		s.brokers = xslices.ConvertAll(r.members, func(m member) kafkameta.BrokerStatus { return m.BrokerStatus })
	}
	if !s.stopsComparison() && !o.isRun() {
		s.plan = view.makePlan()
	}
	return s
}

// isRelevant leaves out what would only block a step that nobody has asked about.
func (v *migrationView) isRelevant(p *problem) bool {
	if v.options.isRun() {
		return p.urgency == alarmsAtOnce
	}
	return p.urgency != onlyBlocksStep || v.hasNextStep()
}

func (p openProblem) counts(now time.Duration, o Options) bool {
	return now-p.since >= min(max(p.patience, minNoteworthyDuration), o.MaxDelay)
}

func (p openProblem) raisesAlarm(now time.Duration, o Options) bool {
	if p.urgency == alarmsAtOnce {
		return p.counts(now, o)
	}
	return p.urgency == alarmsIfLasting && now-p.since >= o.MaxDelay
}

func (s *migrationStatus) add(p openProblem, now time.Duration, o Options) {
	if !p.counts(now, o) {
		s.unconfirmed = append(s.unconfirmed, p.problem)
		return
	}
	s.problems = append(s.problems, p.problem)
	if p.raisesAlarm(now, o) {
		s.hazards = append(s.hazards, p.Hazard)
	}
	if p.urgency == onlyBlocksStep && now-p.since >= o.MaxDelay {
		s.lastingBlockers = append(s.lastingBlockers, p.Text)
	}
}

// observe takes in a pass, and asks the controllers of a migration for their configs and their voters.
func (w *migrationWatcher) observe(ctx context.Context, r *passData, o Options) *migrationView {
	view := &migrationView{passData: r, options: o, advancing: map[int32]bool{}}
	offsets := map[int32]progress{}
	for _, broker := range r.brokers.sessions {
		offsets[broker.id] = w.brokerOffsets[broker.id].after(broker.held.NextOffset, r.ended)
		view.advancing[broker.id] = offsets[broker.id].isRecent(r.ended)
	}
	w.brokerOffsets = offsets
	if r.zooKeeper != nil {
		w.migrationOffset = w.migrationOffset.after(r.zooKeeper.migrationOffset, r.ended)
		view.migrationMoves = w.migrationOffset.isRecent(r.ended)
	}
	logEnd := r.outdatedLogEnd
	if r.log != nil {
		logEnd = r.log.Copy().NextOffset
	}
	w.logEnd = w.logEnd.after(logEnd, r.ended)
	view.logGrows = w.logEnd.isRecent(r.ended)
	if o.isRun() {
		return view
	}
	if r.scope.isFull {
		w.controllerNodes = xslices.Filter(w.controllerNodes, func(node controllerNode) bool {
			return isDenial(node.configErr) && r.ended-node.readAt < denialLifetime
		})
	}
	if r.hasMigratingControllers() {
		w.controllerNodes = r.readControllerNodes(ctx, w.controllerNodes)
		view.controllerNodes = w.controllerNodes
		view.voters = r.readVoters(ctx)
	}
	if r.scope.isFull {
		w.inventory = inventory{}
	}
	if r.scope.isFull && view.hasNextStep() {
		w.inventory = r.takeInventory()
	}
	view.inventory = w.inventory
	return view
}

func (r *passData) hasMigratingControllers() bool {
	if r.log == nil {
		return false
	}
	hasFlag := func(view controllerView) bool { return view.hasAnswered() && view.supported.ZkMigrationReady }
	isMigrating := r.log.migration == preMigration || r.log.migration == migrating
	hasRegisteredFlag := slices.ContainsFunc(xslices.ValuesByKey(r.log.controllers), func(c controllerRegistration) bool { return c.hasFlag })
	return isMigrating || hasRegisteredFlag || slices.ContainsFunc(r.controllers, hasFlag)
}

// readVoters also asks a quorum that does not govern yet, which readQuorum leaves out.
func (r *passData) readVoters(ctx context.Context) []voter {
	described := r.quorum
	if r.phase.isGovernedByZooKeeper() {
		described, _ = describeQuorum(ctx, r.activeController, r.activeController.supported) // the step is then not known to be safe
	}
	if described == nil {
		return nil
	}
	return described.voters
}

// takeInventory reads the governing store, or else a broker.
func (r *passData) takeInventory() inventory {
	found := inventory{topicsOf: map[int32][]string{}}
	since := newWaitingSince()
	copies := r.brokers.copies
	switch {
	case r.zooKeeper != nil && r.phase.isGovernedByZooKeeper():
		since = r.zooKeeper.since
		copies = []*kafkameta.Copy{&r.zooKeeper.Copy}
	case r.log != nil && !r.phase.isGovernedByZooKeeper():
		since = r.log.since
		copies = []*kafkameta.Copy{r.log.Copy()}
	}
	found.deletions = slices.Sorted(maps.Keys(since.deletions))
	for name := range since.reassignments {
		found.reassignments = append(found.reassignments, name.String())
	}
	slices.Sort(found.reassignments)
	for _, held := range copies {
		for _, name := range slices.Sorted(maps.Keys(held.Topics)) {
			if _, isDeleted := since.deletions[name]; !isDeleted && held.Topics[name] != nil {
				found.addAssignments(name, held.Topics[name])
			}
		}
	}
	return found
}

func (i inventory) addAssignments(name string, topic *kafkameta.Topic) {
	for _, p := range topic.Partitions {
		for _, id := range p.Replicas {
			if len(i.topicsOf[id]) <= maxTopicsNamed {
				i.topicsOf[id] = xslices.AppendNew(i.topicsOf[id], name)
			}
		}
	}
}

// maxTopicsNamed limits the topics that a sentence names for one broker.
const maxTopicsNamed = 3

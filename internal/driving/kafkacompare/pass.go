package kafkacompare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// passStatus is what is known after a pass. It does not change.
type passStatus struct {
	at     time.Duration
	phase  Phase
	isFull bool
	passCoverage
	differences []kafkameta.Difference
	// unknown has the checks that are owed and have no answer. unverified is kafkameta.Result.Unverified.
	unknown    unknownChecks
	unverified map[kafkameta.Item]time.Duration
	// unsettledOwnTopics are the topics of a run that are still being deleted or created.
	unsettledOwnTopics []string
	hazards            []Hazard
	// suspicions are the hazards that have not lasted long enough yet.
	suspicions []suspicion
	stuck      stuckThings
	// lostTopics has the topics that ZooKeeper has lost, or has in an older state.
	lostTopics []kafkameta.SavedTopic
	// unchecked are the checks of the controllers that could not be made, and needsRetry is set if another pass may be able to.
	unchecked  uncheckedControllers
	needsRetry bool
	// areVotersDenied means that the brokers have refused to describe the quorum.
	areVotersDenied bool
	// controller says which controller is active, if that is known. unreadControllers did not say whether they lead too.
	controller        string
	unreadControllers []string
	// brokerAddress is where a broker has answered, if one has.
	brokerAddress string
	// hasQuorum is set if the active controller has described its voters.
	hasQuorum bool
	// openItems are the items that differ, or did when their copies were last read, and whether each is confirmed.
	openItems map[kafkameta.Item]bool
	// openSymptoms are the symptoms of the openItems.
	openSymptoms []kafkameta.Symptom
	// failures say why ZooKeeper, the log or the quorum was not read in this pass, and unreadBrokers why each of some brokers was not asked.
	failures      []error
	unreadBrokers map[int32]string
	// unlisted is what this pass has learned about the brokers that have no address in the roster.
	unlisted  unlistedBrokers
	stall     stallState
	migration migrationStatus
	// copies lists the copies that both this pass and the last full pass have read.
	copies []kafkameta.Source
	// needsFullPass is set if the last full pass has not covered a copy, a phase, a list of logs or a denial that this one has met.
	needsFullPass bool
}

func (s *passStatus) hasRead(source kafkameta.Source) bool { return slices.Contains(s.copies, source) }

func (s *passStatus) hasHazard(kind HazardKind) bool {
	return slices.ContainsFunc(s.hazards, func(h Hazard) bool { return h.Kind == kind })
}

// isPending reports whether something may still turn out to be wrong.
func (s *passStatus) isPending() bool {
	hasPendingHazard := s.stall == offsetMayStand || s.suspicions != nil || s.migration.isPending()
	return hasPendingHazard || slices.ContainsFunc(s.differences, isPendingDifference)
}

func (s *passStatus) pendingDifferences() []kafkameta.Difference {
	return xslices.Filter(s.differences, isPendingDifference)
}

// isPendingDifference leaves out the replicas that are seen to catch up, which may rightly take hours.
func isPendingDifference(d kafkameta.Difference) bool { return !d.IsConfirmed && !d.IsCatchingUp }

// isIncomplete reports whether a node has not answered, which it may do soon.
func (s *passStatus) isIncomplete() bool {
	return s.failures != nil || len(s.unreadBrokers) > 0 || s.needsRetry || len(s.unverified) > 0 || s.awaitsAnswers()
}

// awaitsAnswers reports whether a check has failed lately in a way that may be over soon.
func (s *passStatus) awaitsAnswers() bool {
	for _, unknown := range s.unknown {
		if unknown.deservesRetry(s.at) {
			return true
		}
	}
	return false
}

// comparer does one pass after another.
type comparer struct {
	*copyReaders
	tracker          kafkameta.Tracker
	stall            stallDetector
	hazardWatcher    hazardWatcher
	stuckWatcher     stuckWatcher
	migrationWatcher migrationWatcher
	// newestPartition is kept from the last full pass, because a partial pass reads few partitions.
	newestPartition partitionStamp
	// lostInZooKeeper has the open items that show that ZooKeeper has gone back.
	lostInZooKeeper []kafkameta.Item
	last            passStatus
}

func newComparer(o Options) *comparer {
	return &comparer{copyReaders: newReaders(o), tracker: kafkameta.Tracker{MaxDelay: o.MaxDelay}}
}

// openScope returns the scope of a partial pass.
func (c *comparer) openScope() passScope {
	within := passScope{topics: map[string]bool{}, fields: map[kafkameta.Field]bool{}, partitions: partitionSet{}}
	for item := range c.last.openItems {
		within.fields[item.Field] = true
		if item.Topic != "" {
			within.topics[item.Topic] = true
		}
		if slices.Contains(kafkameta.ReplicaFields(), item.Field) {
			within.partitions[kafkameta.PartitionName{Topic: item.Topic, Index: item.Number}] = true
		}
	}
	for _, suspected := range c.hazardWatcher.open {
		if suspected.topic != "" {
			within.topics[suspected.topic] = true
		}
		if suspected.field != "" {
			within.fields[suspected.field] = true
		}
	}
	for thing := range c.last.stuck {
		if thing.partition.Topic != "" {
			within.topics[thing.partition.Topic] = true
			within.partitions[thing.partition] = true
		}
	}
	for group, unknown := range c.last.unknown {
		isPostponed := unknown.Reason.Weight == kafkameta.NeedsNoMention && group.Topic != ""
		if !isPostponed && !unknown.deservesRetry(c.last.at) {
			continue
		}
		within.fields[group.Field] = true
		if group.Topic != "" {
			within.topics[group.Topic] = true
		}
		for _, index := range unknown.Partitions {
			within.partitions[kafkameta.PartitionName{Topic: group.Topic, Index: index}] = true
		}
	}
	return within
}

// runPass does one pass of a watch.
func (c *comparer) runPass(ctx context.Context, roster Roster, within passScope) *passStatus {
	return c.examine(ctx, c.read(ctx, roster, within))
}

// examine is the second half of a pass. Beyond comparing the copies, it examines the controller and what is stuck.
func (c *comparer) examine(ctx context.Context, r *passData) *passStatus {
	r.readQuorum(ctx)
	r.probe = r.probeController(ctx, c.options, &c.zooKeeperProbe, c.hazardWatcher.brokerOffset)
	if c.log != nil && r.quorum != nil {
		c.controllers.namedByBrokers = r.quorum.leaderAddresses
	}
	migration := c.migrationWatcher.next(ctx, r, c.options)
	if migration.stopsComparison() {
		c.last = c.statusWithoutComparison(r, migration)
		return new(c.last)
	}
	s, result := c.compare(r)
	s.migration = migration
	s.hazards = append(s.hazards, migration.hazards...)
	c.findRestoredZooKeeper(r, s)
	authority := r.buildObservation(c.options).Authority
	for _, suspected := range c.hazardWatcher.next(r, c.options, authority) {
		if suspected.lasted >= c.options.MaxDelay {
			s.hazards = append(s.hazards, suspected.Hazard)
		} else {
			s.suspicions = append(s.suspicions, suspected)
		}
	}
	sortByDepth(s.hazards)
	stuck := r.findStuck(c.options, authority, c.unlisted)
	addCatchingUp(stuck, s.differences)
	addReplicas(stuck, StrayLog, result.StrayLogs)
	addReplicas(stuck, Observer, result.Observers)
	s.stuck = c.stuckWatcher.next(stuck, r)
	s.isFull = r.scope.isFull
	s.unchecked = r.findUncheckedControllers(c.options)
	s.areVotersDenied = errors.Is(r.quorumErr, errQuorumDenied) && r.log == nil
	mayProbeAgain := r.probe.err != nil || s.unchecked.hasTemporaryOmission
	s.needsRetry = r.hasUnexplainedQuorumError() || mayProbeAgain || r.isQuorumBehindBrokers()
	s.controller = r.describeController()
	s.hasQuorum = r.quorum != nil
	if s.hasQuorum && r.log != nil {
		s.unreadControllers = r.controllers.unread()
	}
	if len(r.brokers.sessions) > 0 {
		s.brokerAddress = r.brokers.sessions[0].address
	}
	s.unlisted = *c.unlisted
	c.last = *s
	return s
}

// statusWithoutComparison is for a pass whose brokers have no common store. Alarms about items stay open, and the next
// comparison begins with a full pass.
func (c *comparer) statusWithoutComparison(r *passData, migration migrationStatus) passStatus {
	s := passStatus{at: r.ended, phase: r.phase, migration: migration, hazards: migration.hazards, openItems: c.last.openItems, unlisted: *c.unlisted}
	if r.zooKeeper == nil && r.log == nil && s.phase == PhaseHybrid { // the brokers' modes only look like that phase
		s.phase = PhaseUnknown
	}
	s.openSymptoms = c.last.openSymptoms
	s.finishedAt = c.last.finishedAt
	s.failures = append(r.readFailures(), errors.New("the metadata was not compared, because the brokers do not all follow the store that governs the cluster"))
	return s
}

// findRestoredZooKeeper adds the hazard StoreWentBack for as long as one of the items that have shown it is open.
func (c *comparer) findRestoredZooKeeper(r *passData, s *passStatus) {
	lost := r.findLostInZooKeeper(s.differences)
	if lost == nil {
		lost = slices.DeleteFunc(c.lostInZooKeeper, func(item kafkameta.Item) bool { return !s.openItems[item] })
	}
	c.lostInZooKeeper = lost
	if len(lost) > 0 {
		s.hazards = append(s.hazards, restoredZooKeeperHazard(lost, c.options))
		s.lostTopics = r.brokers.saveTopics(lost, c.last.lostTopics)
	}
}

// compare compares the copies that a pass has read.
func (c *comparer) compare(r *passData) (*passStatus, kafkameta.Result) {
	within := r.scope
	s := passStatus{at: r.ended, phase: r.phase, passCoverage: c.last.passCoverage, unreadBrokers: r.brokers.describeUnread(c.options)}
	c.findHazards(r, &s)
	if s.stall == stalledOrFinalized {
		r.zooKeeper = nil
		r.zooKeeperErr = errors.New("the offset in /migration stands still, so the migration is finalized or has stalled; only the metadata log shows which (--controllers)")
	}
	s.failures = r.readFailures()
	if c.unlisted.err != nil {
		s.failures = append(s.failures, fmt.Errorf("no broker has listed the fenced brokers: %w", c.unlisted.err))
	}
	if r.zooKeeper != nil && c.options.isRun() {
		s.unsettledOwnTopics = slices.DeleteFunc(slices.Sorted(maps.Keys(r.zooKeeper.unsettledTopics)), func(name string) bool { return !c.options.OwnTopics(name) })
	}
	observation := r.buildObservation(c.options)
	result := c.tracker.Next(observation, r.began, r.ended)
	s.differences = result.Differences
	s.unverified = result.Unverified
	s.openItems = c.tracker.OpenItems()
	s.openSymptoms = c.tracker.OpenSymptoms()
	read := xslices.ConvertAll(observation.Copies, func(held *kafkameta.Copy) kafkameta.Source { return held.Source })
	s.unknown = c.last.unknown.after(r, read, result.Unknown)
	// A copy that falls silent takes its unknown checks with it, so it needs a full pass when it is back.
	s.fullyRead = slices.DeleteFunc(slices.Clone(s.fullyRead), func(source kafkameta.Source) bool {
		return !slices.Contains(read, source) && c.last.unknown.isAbout(source)
	})
	if within.isFull {
		s.passCoverage = r.computeCoverage(result)
		s.fullyRead = slices.Clone(read)
	}
	isNew := func(source kafkameta.Source) bool { return !slices.Contains(s.fullyRead, source) }
	canListAgain := s.lacksListing && !r.brokers.lacksListing()
	isNewlyDenied := func(topic string) bool { return !slices.Contains(s.deniedTopics, topic) }
	hidesMore := slices.ContainsFunc(slices.Collect(maps.Keys(r.brokers.deniedTopics)), isNewlyDenied)
	s.needsFullPass = !within.isFull && (s.phase != c.last.phase || slices.ContainsFunc(read, isNew) || canListAgain || hidesMore)
	s.copies = slices.DeleteFunc(read, isNew)
	return &s, result
}

func (c *comparer) findHazards(r *passData, s *passStatus) {
	z := r.zooKeeper
	if z == nil {
		c.stall.pause(r.ended)
		if r.zooKeeperErr != nil { // what was wrong may still be
			s.hazards = slices.DeleteFunc(slices.Clone(c.last.hazards), func(h Hazard) bool { return h.Kind != MigrationStalled && h.Kind != ControllerEpochAhead })
		}
		return
	}
	if r.scope.isFull || z.newestPartition.controllerEpoch > c.newestPartition.controllerEpoch {
		c.newestPartition = z.newestPartition
	}
	if r.phase.writesToBoth() {
		s.stall = c.stall.next(r, c.options.MaxDelay)
	} else {
		c.stall = stallDetector{}
	}
	if s.stall == stalledOrFinalized {
		return
	}
	var found []*Hazard
	if s.stall == offsetStands {
		found = append(found, c.stall.stallHazard(r))
	}
	// The epoch is harmless after the migration is finalized. Without the log, only a moving offset rules that out.
	if r.phase != PhaseDualWrite || r.log != nil || s.stall != offsetMayStand || c.last.hasHazard(ControllerEpochAhead) {
		found = append(found, findEpochAhead(z, c.newestPartition, r.phase))
	}
	for _, hazard := range found {
		if hazard != nil {
			s.hazards = append(s.hazards, *hazard)
		}
	}
}

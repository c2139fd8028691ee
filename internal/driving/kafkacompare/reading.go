package kafkacompare

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// copyReaders has the connections to all copies. zooKeeper, and controllers and log, are nil if the user did not ask for them.
type copyReaders struct {
	options     Options
	start       time.Time
	zooKeeper   *zooKeeperReader
	controllers *controllerFinder
	log         *logReader
	brokers     *brokerReader
	// zooKeeperProbe is used only if zooKeeper is nil.
	zooKeeperProbe zooKeeperProbe
	// unlisted stays empty at the end of a run, which knows all its brokers.
	unlisted *unlistedBrokers
	// duplicates and outsiders are what the previous pass has found.
	duplicates []duplicate
	outsiders  []outsider
	// isZooKeeperRetired means that ZooKeeper has failed to answer after the migration was finalized.
	isZooKeeperRetired bool
}

// passData is what one pass has read.
type passData struct {
	scope        passScope
	began, ended time.Duration
	phase        Phase
	// zooKeeper, log and quorum are nil if they were not asked for, or could not be read. Then their error says why.
	zooKeeper                       *zooKeeperState
	log                             *logState
	quorum                          *quorum
	zooKeeperErr, logErr, quorumErr error
	// activeController is the one among controllers that the log was requested from, or nil.
	controllers      controllerViews
	activeController *controllerView
	probe            controllerProbe
	brokers          *brokerAnswers
	members          members
	duplicates       []duplicate
	// idleLogErr replaces logErr while ZooKeeper governs the cluster. The controllers need not exist then.
	idleLogErr error
	// hasAbandonedZooKeeper means that ZooKeeper has answered after the migration was finalized.
	hasAbandonedZooKeeper bool
	// silentRegistrations are the brokers that are registered, but are not in the roster and do not answer.
	silentRegistrations []int32
	// outdatedLogEnd is the NextOffset of a log that ends before another copy, or 0. Such a log is not compared.
	outdatedLogEnd int64
	// brokersAdvance means that a broker has applied records since the previous pass. hazardWatcher sets it.
	brokersAdvance bool
	// skipsLeaders is Roster.ChoosesLeadersPerClient.
	skipsLeaders bool
}

func newReaders(o Options) *copyReaders {
	r := &copyReaders{options: o, start: time.Now(), unlisted: &unlistedBrokers{}}
	r.brokers = &brokerReader{options: o, connections: map[string]Connection{}, traits: map[int32]*brokerTraits{}}
	if o.ConnectZooKeeper != nil {
		r.zooKeeper = &zooKeeperReader{options: o}
	}
	if o.Controllers != nil {
		r.controllers = newControllerFinder(o)
		r.log = &logReader{state: newLogState()}
	}
	return r
}

func (r *copyReaders) close() {
	r.brokers.closeAllBut(nil)
	r.zooKeeperProbe.close()
	r.closeZooKeeper()
	r.closeLog()
}

// closeZooKeeper leaves ZooKeeper out of all further passes, and closeLog the log.
func (r *copyReaders) closeZooKeeper() {
	if r.zooKeeper != nil {
		r.zooKeeper.close()
		r.zooKeeper = nil
	}
}

func (r *copyReaders) closeLog() {
	if r.log != nil {
		r.controllers.close()
		r.log = nil
	}
}

// setClusterID replaces Options.ClusterID before the first pass.
func (r *copyReaders) setClusterID(id string) {
	r.options.ClusterID = id
	if r.zooKeeper != nil {
		r.zooKeeper.options.ClusterID = id
	}
	if r.log != nil {
		r.controllers.close()
		r.controllers = newControllerFinder(r.options)
	}
}

// read reads the log last, so that it has every record that another copy can reflect. It also reads the log first: the
// first load may take long, and after it the log's history reaches back to the offsets of the other copies.
func (r *copyReaders) read(ctx context.Context, roster Roster, within passScope) *passData {
	result := &passData{scope: within, began: time.Since(r.start), skipsLeaders: roster.ChoosesLeadersPerClient}
	if r.log != nil {
		r.findAndReadLog(ctx, result)
	}
	if r.zooKeeper != nil {
		r.readZooKeeper(ctx, result)
	}
	r.readBrokers(ctx, roster, result)
	result.brokers.discardEmptyListings()
	if result.log != nil {
		result.readLog(ctx, r.log)
		if result.log == nil { // there may have been an election, and a full pass is too costly to waste
			r.findAndReadLog(ctx, result)
		}
	}
	result.members = result.findMembers(r.options, r.outsiders)
	result.phase = result.findPhase(r.options)
	result.dropOutdatedLog()
	result.dropIdleStore()
	// Controllers that come back may have been formatted again, and their new log may have the old one's epoch and length.
	if result.phase.isGovernedByZooKeeper() && result.controllers.areAllAbsent() {
		*r.log = logReader{state: newLogState()}
	}
	result.ended = time.Since(r.start)
	return result
}

// readZooKeeper reads only the registrations once the migration is finalized. ZooKeeper may be gone by then, and each try
// takes seconds, so after a failure only full passes try again.
func (r *copyReaders) readZooKeeper(ctx context.Context, result *passData) {
	if result.log == nil || result.log.migration != postMigration {
		result.zooKeeper, result.zooKeeperErr = r.zooKeeper.read(ctx, result.scope)
		return
	}
	if result.scope.isFull || !r.isZooKeeperRetired {
		var err error
		result.zooKeeper, err = r.zooKeeper.read(ctx, passScope{})
		r.isZooKeeperRetired = err != nil
	}
}

func (r *copyReaders) readBrokers(ctx context.Context, roster Roster, result *passData) {
	expected := result.expectedTopics(r.options)
	if r.options.isRun() { // which knows all its brokers
		result.brokers = r.brokers.read(ctx, roster, result.scope, expected)
		return
	}
	result.brokers = r.brokers.read(ctx, r.unlisted.addTo(roster), result.scope, expected)
	if result.scope.isFull {
		r.unlisted.read(ctx, r.brokers, roster, result)
	}
	r.unlisted.remember(roster, result.brokers)
	result.silentRegistrations = slices.Sorted(maps.Keys(r.unlisted.silent))
	var named []string
	if result.scope.isFull {
		named = r.options.NamedAddresses
	}
	r.duplicates = r.brokers.findDuplicates(ctx, named, r.duplicates, result.brokers)
	result.duplicates = r.duplicates
	earlier := xslices.ConvertAll(r.outsiders, func(o outsider) string { return o.address })
	r.outsiders = nil
	lacksBroker := len(result.brokers.silent)+len(result.brokers.unlocated) > 0
	if lacksBroker && result.brokers.hasKRaftBroker() {
		r.outsiders = r.brokers.findOutsiders(ctx, slices.Concat(named, earlier), result.brokers)
	}
}

func (r *copyReaders) findAndReadLog(ctx context.Context, result *passData) {
	result.controllers = r.controllers.poll(ctx)
	result.activeController, result.logErr = result.controllers.active()
	if result.logErr == nil {
		result.readLog(ctx, r.log)
	}
}

func (r *passData) readLog(ctx context.Context, reader *logReader) {
	r.log = nil
	err := reader.catchUp(ctx, r.activeController)
	if err != nil {
		r.logErr = fmt.Errorf("%s: %w", r.activeController.address, err)
		return
	}
	r.log = reader.state
}

// expectedTopics returns the selected topics that ZooKeeper or the log have, and those that differed before, for a full pass.
func (r *passData) expectedTopics(o Options) map[string]bool {
	names := map[string]bool{}
	maps.Copy(names, r.scope.topics)
	add := func(held *kafkameta.Copy) {
		for name := range held.Topics {
			if o.selects(name) {
				names[name] = true
			}
		}
	}
	if r.scope.isFull && r.zooKeeper != nil {
		add(&r.zooKeeper.Copy)
	}
	if r.scope.isFull && r.log != nil {
		add(r.log.Copy())
	}
	return names
}

// dropOutdatedLog distrusts a log that ends before another copy. A controller that is cut off from the quorum goes on
// serving its log for a while, and everything newer would look like a divergence.
func (r *passData) dropOutdatedLog() {
	if r.log == nil || r.phase.isGovernedByZooKeeper() {
		return
	}
	end := r.log.Copy().NextOffset
	furthest := r.brokers.highestOffset()
	if r.zooKeeper != nil && r.phase.writesToBoth() {
		furthest = max(furthest, r.zooKeeper.migrationOffset+1)
	}
	if furthest > end {
		r.log = nil
		r.outdatedLogEnd = end
		r.logErr = fmt.Errorf("it ends at offset %d on %s, but another copy has reached %d; that controller may have been deposed, or have lost its log",
			end-1, r.activeController.address, furthest-1)
	}
}

// dropIdleStore leaves out the store that the phase does not use. Its contents are no divergence, and its absence is no gap.
func (r *passData) dropIdleStore() {
	switch {
	case r.phase == PhaseFinalized:
		r.hasAbandonedZooKeeper = r.zooKeeper != nil
		r.zooKeeper = nil
		r.zooKeeperErr = nil
	case r.phase.isGovernedByZooKeeper() && (isBrokenStore(r.logErr) || !isUnusable(r.logErr)):
		r.idleLogErr = r.logErr
		r.logErr = nil
	}
}

// readFailures returns why ZooKeeper or the log could not be compared.
func (r *passData) readFailures() (errs []error) {
	if r.zooKeeperErr != nil {
		errs = append(errs, fmt.Errorf("ZooKeeper was not compared: %w", r.zooKeeperErr))
	}
	if r.logErr != nil {
		errs = append(errs, fmt.Errorf("the metadata log was not compared: %w", r.logErr))
	}
	if reachedNoController(r.quorumErr) && r.logErr == nil {
		errs = append(errs, fmt.Errorf("the active controller did not describe its quorum: %w", r.quorumErr))
	}
	return errs
}

// buildObservation chooses the copies to compare, and the authority among them.
func (r *passData) buildObservation(o Options) kafkameta.Observation {
	observation := kafkameta.Observation{
		ComparesReplicas: o.comparesReplicas, SkipsLeaders: r.skipsLeaders, MayHaveProxy: true, ExpectsStrayLogs: !o.isRun(),
		OwesSetting: r.scope.covers, HiddenTopics: r.brokers.deniedTopics,
		Includes: func(topic string) bool { return r.includesTopic(o, topic) },
	}
	for _, id := range slices.Concat(r.brokers.silent, r.brokers.unlocated, r.silentRegistrations) {
		observation.Unread = append(observation.Unread, o.brokerSource(id))
	}
	if r.zooKeeperErr != nil {
		observation.Unread = append(observation.Unread, zooKeeperSource)
	}
	if r.logErr != nil {
		observation.Unread = append(observation.Unread, logSource)
	}
	zooKeeperDecides := r.phase.isGovernedByZooKeeper()
	if r.log != nil && !zooKeeperDecides {
		observation.Authority = r.log.Copy()
		observation.Copies = append(observation.Copies, r.log.Copy())
	}
	if r.zooKeeper != nil {
		held := r.zooKeeper.Copy
		if zooKeeperDecides {
			observation.Authority = &held
		} else {
			held.NextOffset = r.zooKeeper.migrationOffset + 1
			held.Brokers = nil // KRaft brokers do not register there
			held.HasAllBrokers = false
		}
		observation.Copies = append(observation.Copies, &held)
	}
	observation.Copies = append(observation.Copies, r.brokers.copies...)
	return observation
}

func (r *passData) includesTopic(o Options, topic string) bool {
	switch {
	case !r.scope.isFull && !r.scope.topics[topic]:
		return false
	case r.brokers.deniedTopics[topic]:
		return false
	case r.zooKeeper != nil && r.zooKeeper.unsettledTopics[topic]:
		return false
	}
	return o.selects(topic)
}

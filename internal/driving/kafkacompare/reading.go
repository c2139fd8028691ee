package kafkacompare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// copyReaders has the connections to all copies. zooKeeper and log are nil if the user did not ask for them.
type copyReaders struct {
	options   Options
	start     time.Time
	zooKeeper *zooKeeperReader
	log       *logReader
	brokers   *brokerReader
}

// passData is what one pass has read.
type passData struct {
	scope        passScope
	began, ended time.Duration
	phase        Phase
	// zooKeeper and log are nil if they were not asked for, or could not be read. Then their error says why.
	zooKeeper            *zooKeeperState
	log                  *logState
	zooKeeperErr, logErr error
	brokers              *brokerAnswers
}

func newReaders(o Options) *copyReaders {
	r := &copyReaders{options: o, start: time.Now(), brokers: &brokerReader{options: o, connections: map[string]BrokerConnection{}}}
	if o.ConnectZooKeeper != nil {
		r.zooKeeper = &zooKeeperReader{options: o}
	}
	if o.Controllers != nil {
		r.log = newLogReader(o)
	}
	return r
}

func (r *copyReaders) close() {
	r.brokers.closeAllBut(nil)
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
		r.log.close()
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
		r.log.clusterID = id
	}
}

// read reads the log last, so that it has every record that another copy can reflect. It also reads the log first: the
// first load may take long, and after it the log's history reaches back to the offsets of the other copies.
func (r *copyReaders) read(ctx context.Context, addresses map[int32]string, within passScope) *passData {
	result := &passData{scope: within, began: time.Since(r.start)}
	if r.log != nil {
		result.readLog(ctx, r.log)
	}
	isFinalized := result.log != nil && result.log.migration == postMigration
	if r.zooKeeper != nil && !isFinalized {
		result.zooKeeper, result.zooKeeperErr = r.zooKeeper.read(ctx, within)
	}
	result.brokers = r.brokers.read(ctx, addresses, within, result.expectedTopics(r.options))
	if result.log != nil {
		result.readLog(ctx, r.log)
	}
	result.phase = result.findPhase()
	result.dropOutdatedLog(r.log)
	result.dropAbandonedZooKeeper()
	result.ended = time.Since(r.start)
	return result
}

func (r *passData) readLog(ctx context.Context, reader *logReader) {
	r.log = nil
	r.logErr = reader.catchUp(ctx)
	if r.logErr == nil {
		r.log = reader.state
	}
}

// expectedTopics returns the selected topics that ZooKeeper or the log have, for a full pass.
func (r *passData) expectedTopics(o Options) map[string]bool {
	names := map[string]bool{}
	add := func(held *kafkameta.Copy) {
		for name := range held.Topics {
			if o.Topics == nil || o.Topics.MatchString(name) {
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
func (r *passData) dropOutdatedLog(reader *logReader) {
	if r.log == nil {
		return
	}
	end := r.log.Copy().NextOffset
	furthest := end
	for _, broker := range r.brokers.copies {
		furthest = max(furthest, broker.NextOffset)
	}
	if r.zooKeeper != nil && r.phase.writesToBoth() {
		furthest = max(furthest, r.zooKeeper.migrationOffset+1)
	}
	if furthest > end {
		r.log = nil
		r.logErr = fmt.Errorf("it ends at offset %d on %s, but another copy has reached %d; that controller may have been deposed",
			end-1, reader.controllers[0].address, furthest-1)
		reader.tryNextController()
	}
}

// dropAbandonedZooKeeper leaves out a ZooKeeper that the cluster does not use. Its old contents are no divergence.
func (r *passData) dropAbandonedZooKeeper() {
	switch {
	case r.zooKeeper == nil:
	case r.phase == PhaseFinalized:
		r.zooKeeper = nil
	case r.phase == PhaseKRaft || (r.brokers.kraftBroker != nil && !r.phase.writesToBoth()):
		r.zooKeeper = nil
		r.zooKeeperErr = errors.New("the brokers use KRaft, and no migration writes to this ZooKeeper; leave out --zookeeper")
		if r.phase != PhaseKRaft {
			r.phase = PhaseUnknown
		}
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
	return errs
}

// buildObservation chooses the copies to compare, and the authority among them.
func (r *passData) buildObservation(o Options) kafkameta.Observation {
	observation := kafkameta.Observation{
		IsOwn: o.OwnTopics, MayHaveProxy: true, Unread: slices.Clone(r.brokers.unread), Includes: func(topic string) bool { return r.includesTopic(o, topic) },
	}
	if r.zooKeeperErr != nil {
		observation.Unread = append(observation.Unread, zooKeeperSource)
	}
	if r.logErr != nil {
		observation.Unread = append(observation.Unread, logSource)
	}
	zooKeeperDecides := r.phase == PhaseZooKeeper || r.phase == PhaseWaiting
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
	return o.Topics == nil || o.Topics.MatchString(topic)
}

package kafkacompare

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const (
	// settledInterval is the pause between two passes at the end of a run.
	settledInterval = 250 * time.Millisecond
	// maxSettledDifferences limits the size of run.json.
	maxSettledDifferences = 200
	// foreignStoreTimeout is how long a store of somebody else is tried before it counts as out of reach.
	foreignStoreTimeout = 5 * time.Second
)

// Cluster is a cluster at the end of a run.
type Cluster struct {
	// Options need no ClusterID, Interval or MaxDelay.
	Options
	// Brokers has the address of each broker that should be up.
	Brokers map[int32]string
	// Gate has the requests of all connections. CompareSettled closes it.
	Gate *inflight.Gate
	// IsStoreForeign means that nothing shows whether ZooKeeper or the controllers let this program in. One that never
	// answers is then left out, and does not make the result undecided.
	IsStoreForeign bool
	// NotCompared names what is known to be out of reach.
	NotCompared []string
	// VoterCount is how many voters the quorum must have, or 0 if that is not known.
	VoterCount int
}

// settledComparison has the state of one call of CompareSettled.
type settledComparison struct {
	*comparer
	cluster Cluster
	result  kafkameta.Settled
	// ownPartitions has the partitions of the run's own topics that any copy or log has had. Every pass reads them, so a
	// pass without a difference shows that they all agree at once.
	ownPartitions partitionSet
	// answered has the copies that were read at least once.
	answered map[kafkameta.Source]bool
}

// CompareSettled implements kafkameta.Cluster. If the first pass finds that all copies agree, it is the only one.
func CompareSettled(ctx context.Context, cluster Cluster, o kafkameta.SettledOptions) *kafkameta.Settled {
	cluster.MaxDelay = o.MaxDelay
	s := &settledComparison{cluster: cluster, ownPartitions: partitionSet{}, answered: map[kafkameta.Source]bool{}}
	s.result.NotCompared = slices.Clone(cluster.NotCompared)
	s.comparer = newComparer(cluster.Options)
	defer cluster.Gate.Close()
	defer s.close()
	s.tracker.IsHealed = true
	s.tracker.HealedFor = o.HealedFor
	s.learnClusterID(ctx)
	within := passScope{isFull: true}
	for {
		r := s.read(ctx, Roster{Addresses: cluster.Brokers}, within)
		s.noteWhatWasRead(r)
		s.leaveOutUnreachableStores(r)
		status := s.examine(ctx, r)
		if ctx.Err() != nil {
			return nil
		}
		awaited := s.reasonForAnotherPass(r, status)
		if awaited == "" {
			return s.finalResult(r, status)
		}
		if o.Waiting != nil {
			o.Waiting(awaited)
		}
		sleep.For(ctx, settledInterval)
		within = s.openScope()
		within.isFull = status.needsFullPass
		for name := range s.ownPartitions {
			within.topics[name.Topic] = true
			within.partitions[name] = true
		}
	}
}

// learnClusterID asks the brokers for the id that ZooKeeper and the controllers must have too. If no broker answers
// within MaxDelay, the stores are left out, and the passes report the brokers.
func (s *settledComparison) learnClusterID(ctx context.Context) {
	for s.zooKeeper != nil || s.log != nil {
		for _, id := range slices.Sorted(maps.Keys(s.cluster.Brokers)) {
			request := kmsg.NewPtrMetadataRequest()
			request.Version = firstVersionWithEpochs
			request.Topics = topicsByName(nil)
			response, err := request.RequestWith(ctx, s.brokers.connect(s.cluster.Brokers[id]))
			if err == nil && response.ClusterID != nil {
				s.setClusterID(*response.ClusterID)
				return
			}
		}
		if time.Since(s.start) >= s.options.MaxDelay || !sleep.For(ctx, settledInterval) {
			s.result.Gaps = append(s.result.Gaps, "no broker named the cluster's id, so only the brokers were compared")
			s.closeZooKeeper()
			s.closeLog()
		}
	}
}

func (s *settledComparison) noteWhatWasRead(r *passData) {
	for _, held := range r.buildObservation(s.options).Copies {
		s.answered[held.Source] = true
		maps.Copy(s.ownPartitions, held.PartitionsOf(s.options.OwnTopics))
	}
	for _, held := range r.brokers.copies {
		maps.Copy(s.ownPartitions, namesOfLogs(held.Replicas.LogSizes))
	}
}

// leaveOutUnreachableStores stops reading a store that this run has no way to read.
func (s *settledComparison) leaveOutUnreachableStores(r *passData) {
	isOutOfReach := func(source kafkameta.Source, err error) bool {
		if err == nil || s.answered[source] || isBrokenStore(err) {
			return false
		}
		return isUnusable(err) || (s.cluster.IsStoreForeign && r.ended >= foreignStoreTimeout)
	}
	if isOutOfReach(zooKeeperSource, r.zooKeeperErr) {
		s.result.NotCompared = append(s.result.NotCompared, fmt.Sprintf("ZooKeeper (%v)", r.zooKeeperErr))
		r.zooKeeperErr = nil
		s.closeZooKeeper()
	}
	if isOutOfReach(logSource, r.logErr) {
		s.result.NotCompared = append(s.result.NotCompared, fmt.Sprintf("the metadata log (%v)", r.logErr))
		r.logErr = nil
		s.closeLog()
	}
}

// reasonForAnotherPass says why another pass is needed, or returns "".
func (s *settledComparison) reasonForAnotherPass(r *passData, status *passStatus) string {
	// A difference may appear late, or change. The second half of this time lets a late difference be confirmed.
	if status.at >= 2*max(s.options.MaxDelay, kafkameta.MaxISRDelay) {
		return ""
	}
	pending := unconfirmedDifferences(status)
	j := status.judge(s.options, 0)
	gaps := append(j.gaps, j.doubts...)
	switch {
	case len(pending) > 0:
		return "the copies differ on the " + pending[0].Item.String()
	case status.needsFullPass:
		return "a copy has answered for the first time"
	case len(gaps) > 0 && status.at < s.options.MaxDelay:
		return gaps[0]
	case status.at < s.options.MaxDelay && (status.awaitsAnswers() || status.stuck.hasYoungLeaderless()):
		return "a check has no answer yet"
	}
	return cmp.Or(s.awaitedHang(), s.awaitedQuorumProblem(r, status))
}

func unconfirmedDifferences(status *passStatus) []kafkameta.Difference {
	return slices.DeleteFunc(slices.Clone(status.differences), func(d kafkameta.Difference) bool { return d.IsConfirmed })
}

// finalResult returns the result after the last pass.
func (s *settledComparison) finalResult(r *passData, status *passStatus) *kafkameta.Settled {
	result := &s.result
	for _, held := range r.buildObservation(s.options).Copies {
		result.Copies = append(result.Copies, kafkameta.ComparedCopy{Name: held.Name, Kind: held.Kind})
	}
	j := status.judge(s.options, minNoteworthyDuration)
	result.Fields = j.claims
	result.Partitions = status.partitions
	lasting := status.confirmedDifferences()
	slices.SortFunc(lasting, kafkameta.CompareDifferences)
	result.Differences = lasting[:min(len(lasting), maxSettledDifferences)]
	result.MoreDifferences = len(lasting) - len(result.Differences)
	result.Gaps = slices.Concat(result.Gaps, j.gaps, j.doubts)
	// Other users of a busy cluster always cause young differences. Nobody changes the run's own topics any more.
	unconfirmed := slices.DeleteFunc(unconfirmedDifferences(status), func(d kafkameta.Difference) bool {
		return d.For < minNoteworthyDuration && !s.options.OwnTopics(d.Item.Topic)
	})
	if len(unconfirmed) > 0 {
		result.Gaps = append(result.Gaps, "the copies never agreed on the "+unconfirmed[0].Item.String()+", but kept changing")
	}
	result.NotCompared = append(result.NotCompared, j.notes...)
	s.addHangs()
	s.addQuorumResult(r, status)
	return result
}

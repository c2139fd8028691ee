package kafkacompare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const (
	// quorumVersionWithAddresses is the version of DescribeQuorum in Kafka 3.9.
	quorumVersionWithAddresses = 2
	maxBrokersAskedForQuorum   = 2
	// maxVoterDelay is three times as long as a healthy voter takes from one fetch to the next.
	maxVoterDelay = 1500 * time.Millisecond
)

var (
	errQuorumDenied      = errors.New("this user lacks the ACL Describe on the cluster")
	errQuorumUnsupported = errors.New("this Kafka does not say when they last fetched")
)

// quorum is what the leader of the controllers says about its voters.
type quorum struct {
	leader, epoch int32
	// committed is the offset below which all records are committed.
	committed int64
	voters    []voter
	// leaderAddresses are empty before Kafka 3.9.
	leaderAddresses []string
}

// voter is a controller whose vote counts. Its times are by the leader's clock.
type voter struct {
	id int32
	// isGone means that the voter has stopped fetching the log, and isBehind that it fetches but does not reach the end.
	isGone, isBehind bool
	// age is for how long that has been so, at least.
	age time.Duration
	// directory is the id of the metadata folder with which it has joined. newDirectory is set if it is gone, but a node with its
	// id fetches the log into another folder.
	directory, newDirectory string
}

func (v voter) name() string { return fmt.Sprint("controller ", v.id) }

// countVoters returns the number of voters that fetch the log, and of those that also keep up with it.
func (q *quorum) countVoters() (fetching, upToDate int) {
	for _, v := range q.voters {
		if !v.isGone {
			fetching++
		}
		if !v.isGone && !v.isBehind {
			upToDate++
		}
	}
	return fetching, upToDate
}

func (q *quorum) majority() int { return len(q.voters)/2 + 1 }

// describeQuorum asks the active controller, or a broker, which passes the request on. It returns errNoAnswerInTime or
// errNotActive if the request has reached no active controller.
func describeQuorum(ctx context.Context, node Connection, supported *kmsg.ApiVersionsResponse) (*quorum, error) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Version = min(NewestVersion(supported, kmsg.DescribeQuorum), quorumVersionWithAddresses)
	if request.Version < 1 {
		return nil, errQuorumUnsupported
	}
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, node)
	switch {
	case ctx.Err() != nil, inflight.IsUnanswered(err):
		return nil, errNoAnswerInTime
	case err != nil:
		return nil, err
	case response.ErrorCode != 0:
		return nil, explainQuorumCode(response.ErrorCode)
	case len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1:
		return nil, errors.New("the response does not have one partition")
	}
	described := &response.Topics[0].Partitions[0]
	hasFetchTime := func(replica kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
		return replica.LastFetchTimestamp > 0
	}
	switch {
	case described.ErrorCode == kerr.NotLeaderForPartition.Code && described.LeaderEpoch > 0:
		// Kafka's own refusal has no epoch. The brokers of the toy name the leader, and do not pass the request on.
		return nil, errQuorumUnsupported
	case described.ErrorCode != 0:
		return nil, explainQuorumCode(described.ErrorCode)
	case !slices.ContainsFunc(slices.Concat(described.CurrentVoters, described.Observers), hasFetchTime):
		return nil, errQuorumUnsupported
	}
	return convertQuorum(described, response.Nodes), nil
}

func explainQuorumCode(code int16) error {
	switch code {
	case kerr.ClusterAuthorizationFailed.Code:
		return errQuorumDenied
	case kerr.RequestTimedOut.Code:
		return errNoAnswerInTime
	case kerr.NotLeaderForPartition.Code, kerr.NotController.Code:
		return errNotActive
	}
	return kerr.ErrorForCode(code)
}

func reachedNoController(err error) bool {
	return errors.Is(err, errNoAnswerInTime) || errors.Is(err, errNotActive)
}

func convertQuorum(described *kmsg.DescribeQuorumResponseTopicPartition, nodes []kmsg.DescribeQuorumResponseNode) *quorum {
	q := &quorum{leader: described.LeaderID, epoch: described.LeaderEpoch, committed: described.HighWatermark}
	// The leader gives the present time as that of its own last fetch. It is an observer while it is being removed.
	var now int64
	for _, replica := range slices.Concat(described.CurrentVoters, described.Observers) {
		now = max(now, replica.LastFetchTimestamp)
	}
	// A time of -1 means "not under this leader", which may be new.
	since := func(timestamp int64) (age time.Duration, isLate bool) {
		if timestamp < 0 {
			return 0, true
		}
		age = time.Duration(now-timestamp) * time.Millisecond
		return age, age > maxVoterDelay
	}
	for _, replica := range described.CurrentVoters {
		v := voter{id: replica.ReplicaID, directory: kafkameta.FormatTopicID(replica.ReplicaDirectoryID)}
		v.age, v.isGone = since(replica.LastFetchTimestamp)
		if !v.isGone {
			v.age, v.isBehind = since(replica.LastCaughtUpTimestamp)
		}
		for _, observer := range described.Observers {
			_, isGone := since(observer.LastFetchTimestamp)
			isOtherFolder := observer.ReplicaID == v.id && observer.ReplicaDirectoryID != replica.ReplicaDirectoryID
			if v.isGone && isOtherFolder && !isGone {
				v.newDirectory = kafkameta.FormatTopicID(observer.ReplicaDirectoryID)
			}
		}
		q.voters = append(q.voters, v)
	}
	slices.SortFunc(q.voters, func(a, b voter) int { return int(a.id) - int(b.id) })
	for _, node := range nodes {
		for _, listener := range node.Listeners {
			if node.NodeID == q.leader {
				q.leaderAddresses = append(q.leaderAddresses, joinAddress(listener.Host, int32(listener.Port)))
			}
		}
	}
	return q
}

// describeQuorumThrough asks several brokers at once, because one of them may be cut off.
func describeQuorumThrough(ctx context.Context, brokers []*brokerSession) (*quorum, error) {
	brokers = brokers[:min(len(brokers), maxBrokersAskedForQuorum)]
	quorums, errs := background.Try(brokers, func(b *brokerSession) (*quorum, error) { return describeQuorum(ctx, b, b.supported) })
	// Even a refusal comes from the active controller.
	best := max(0, slices.IndexFunc(errs, func(err error) bool { return err == nil || errors.Is(err, errQuorumDenied) }))
	return quorums[best], errs[best]
}

// readQuorum asks the controller that has served the log, or else the brokers. It leaves out a quorum that does not decide yet.
func (r *passData) readQuorum(ctx context.Context) {
	switch {
	case r.log != nil && r.phase != PhaseWaiting && r.phase != PhaseZooKeeper:
		r.quorum, r.quorumErr = describeQuorum(ctx, r.activeController, r.activeController.supported)
	case r.brokers.hasKRaftBroker():
		r.quorum, r.quorumErr = describeQuorumThrough(ctx, r.brokers.kraftBrokers())
	}
	if r.isQuorumBehindBrokers() && r.outdatedLogEnd == 0 {
		r.outdatedLogEnd = r.quorum.committed
	}
}

// isQuorumBehindBrokers reports whether a broker has applied records that the leader has not committed, although the leader was
// asked later. That leader was deposed, or its log has gone back. A new leader may not know yet what is committed.
func (r *passData) isQuorumBehindBrokers() bool {
	return r.quorum != nil && r.quorum.committed > 0 && r.quorum.committed < r.brokers.highestOffset()
}

// describeController says which controller is active, or returns "".
func (r *passData) describeController() string {
	switch {
	case r.quorum != nil:
		_, upToDate := r.quorum.countVoters()
		return fmt.Sprintf("controller %d is active, with %d of %d voters", r.quorum.leader, upToDate, len(r.quorum.voters))
	case r.usesZooKeeperController():
		return fmt.Sprintf("broker %d is the controller", r.zooKeeper.controller)
	case r.log != nil && r.quorumErr != nil:
		return fmt.Sprintf("controller %d is active", r.activeController.leader)
	case errors.Is(r.quorumErr, errQuorumDenied): // brokers pass the request on unchecked
		return "a controller answers the brokers"
	}
	return r.probe.description
}

func (r *passData) usesZooKeeperController() bool {
	return r.zooKeeper != nil && r.zooKeeper.kraftEpoch <= 0 && (r.phase == PhaseZooKeeper || r.phase == PhaseWaiting)
}

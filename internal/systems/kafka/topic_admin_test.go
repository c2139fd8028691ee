package kafka

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// newTestAdmin returns the admin of some brokers, whose clients' topic has three replicas.
func newTestAdmin(brokers int, at map[protocol.ID]string) *topicAdmin {
	admin := &topicAdmin{mode: ZooKeeper, addresses: at, brokerIDs: map[string]int32{}, clientsTopic: Topic, replicationFactor: min(3, brokers), minInSync: 1}
	for _, id := range protocol.IDs(protocol.Broker, brokers) {
		admin.brokerIDs[string(id)] = id.Number()
	}
	return admin
}

// metadataWith returns the answer of a broker that knows some live brokers, and one partition of some topics.
func metadataWith(live []int32, replicasOf map[string][]int32) *kmsg.MetadataResponse {
	response := kmsg.NewPtrMetadataResponse()
	for _, id := range live {
		response.Brokers = append(response.Brokers, kmsg.MetadataResponseBroker{NodeID: id})
	}
	for name, replicas := range replicasOf {
		response.Topics = append(response.Topics, kmsg.MetadataResponseTopic{Topic: &name, Partitions: []kmsg.MetadataResponseTopicPartition{{Replicas: replicas}}})
	}
	return response
}

func TestEveryBrokerHasOneIdleTopicAndLacksAnother(t *testing.T) {
	for brokers := 2; brokers <= 9; brokers++ {
		assignments := newTestAdmin(brokers, nil).idleAssignments()
		for id := int32(1); id <= int32(brokers); id++ {
			held := 0
			for _, replicas := range assignments {
				if slices.Contains(replicas, id) {
					held++
				}
			}
			if held == 0 || held == len(assignments) {
				t.Errorf("of %d brokers, broker %d has replicas of %d of %d topics", brokers, id, held, len(assignments))
			}
		}
	}
}

func TestAMoveTakesOnlyOneBrokerOutAndKeepsEnoughReplicas(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	someBrokers := func(of, count int) (ids []int32) {
		for _, i := range rng.Perm(of)[:count] {
			ids = append(ids, int32(i+1))
		}
		return ids
	}
	partition := protocol.Partition{Topic: Topic}
	replacements := 0
	drops := 0
	for range 2000 {
		brokers := 2 + rng.IntN(5)
		admin := newTestAdmin(brokers, nil)
		admin.minInSync = 1 + rng.IntN(admin.replicationFactor)
		live := someBrokers(brokers, 1+rng.IntN(brokers))
		before := someBrokers(brokers, 1+rng.IntN(brokers))
		from := int32(1 + rng.IntN(brokers))
		move := admin.planMove(brokerView{"b1", metadataWith(live, map[string][]int32{Topic: slices.Clone(before)})}, from)

		kept := slices.DeleteFunc(slices.Clone(before), func(id int32) bool { return id == from })
		if after, isReplaced := move.replaced[partition]; isReplaced {
			replacements++
			added := slices.DeleteFunc(slices.Clone(after), func(id int32) bool { return slices.Contains(kept, id) })
			if len(after) != len(before) || len(added) != 1 || added[0] == from || !slices.Contains(live, added[0]) {
				t.Fatalf("off %d with %v up: %v becomes %v", from, live, before, after)
			}
		}
		if after, isDropped := move.dropped[partition]; isDropped {
			drops++
			if !slices.Equal(after, kept) || len(after) < max(2, admin.minInSync) || !slices.Equal(move.originalReplicas[partition], before) {
				t.Fatalf("off %d with min.insync.replicas=%d: %v becomes %v, and then %v", from, admin.minInSync, before, after, move.originalReplicas[partition])
			}
		}
		isBeingReassigned := len(before) > admin.replicationFactor
		if isBeingReassigned && len(move.replaced)+len(move.dropped) > 0 {
			t.Fatalf("%v is moved during its reassignment", before)
		}
	}
	if replacements == 0 || drops == 0 {
		t.Errorf("only %d replacements and %d drops were tried", replacements, drops)
	}
}

// brokerThatDeletes returns a broker that lists some brokers as up, and answers deletions with a code.
func brokerThatDeletes(live []int32, code int16, asked *atomic.Int32) func(kmsg.Request) kmsg.Response {
	return func(request kmsg.Request) kmsg.Response {
		if _, isDeletion := request.(*kmsg.DeleteTopicsRequest); !isDeletion {
			return metadataWith(live, nil)
		}
		asked.Add(1)
		return &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{Topic: new("t-idle1"), ErrorCode: code}}}
	}
}

// patientAccess keeps a busy machine from making a broker look silent.
func patientAccess() *Access { return &Access{pace: brokerLatency{roundTrip: time.Minute}} }

func TestAChangeReachesTheControllerPastABrokerThatIsCutOff(t *testing.T) {
	var cutOff, follower, controller atomic.Int32
	admin := newTestAdmin(3, brokersThat(t,
		brokerThatDeletes([]int32{1, 2, 3}, 0, &cutOff),
		brokerThatDeletes([]int32{2, 3}, kerr.NotController.Code, &follower),
		brokerThatDeletes([]int32{2, 3}, kerr.RequestTimedOut.Code, &controller), // the deletion waits for b1
	))
	admin.access = patientAccess()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, admin.DeleteIdleTopics(ctx))
	if cutOff.Load() != 0 || controller.Load() != 1 {
		t.Errorf("the broker that is cut off got %d requests, and the controller %d", cutOff.Load(), controller.Load())
	}
}

func TestAChangeThatIsNotAllowedIsNotRepeated(t *testing.T) {
	for _, refusal := range []*kerr.Error{kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TopicDeletionDisabled, kerr.PolicyViolation} {
		var asked atomic.Int32
		admin := newTestAdmin(1, brokersThat(t, brokerThatDeletes([]int32{1}, refusal.Code, &asked)))
		admin.access = patientAccess()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		err := admin.DeleteIdleTopics(ctx)
		cancel()
		if _, isDenied := errors.AsType[*systems.DeniedError](err); !isDenied || asked.Load() != 1 {
			t.Errorf("%s: got %v after %d requests", refusal.Message, err, asked.Load())
		}
	}
}

func TestOverlappingRecreationsDeleteAndCreateOnce(t *testing.T) {
	var deletions atomic.Int32
	deletes := brokerThatDeletes([]int32{1}, 0, &deletions)
	admin := newTestAdmin(1, brokersThat(t, func(request kmsg.Request) kmsg.Response {
		if _, isCreation := request.(*kmsg.CreateTopicsRequest); isCreation {
			return &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{Topic: "t-idle1"}}}
		}
		return deletes(request)
	}))
	admin.access = patientAccess()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, admin.DeleteIdleTopics(ctx))
	if err := admin.DeleteIdleTopics(ctx); !errors.Is(err, errBeingRecreated) {
		t.Errorf("the second deletion returned %v", err)
	}
	must(t, admin.CreateIdleTopics(ctx))
	must(t, admin.DeleteIdleTopics(ctx))
	if deletions.Load() != 2 {
		t.Errorf("Kafka got %d deletions, want 2", deletions.Load())
	}
}

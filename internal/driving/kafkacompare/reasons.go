package kafkacompare

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file turns the error of a request into the reason why its checks are unknown. An error that it does not know leaves
// the result undecided.

var (
	errUnsupported = errors.New("not all brokers can tell")
	errThrottled   = errors.New("a quota throttles this client")
	errLeftOut     = errors.New("the response was empty")
	// A broker does that for a moment when a leader changes, and for good if it has counted the partitions before they grew.
	errOtherCoordinator = errors.New("a broker names other coordinators than the leaders of their partitions")
)

var (
	lacksDescribeOnCluster = reasonForNote(errQuorumDenied.Error())
	lacksDescribeConfigs   = reasonForNote("this user lacks the ACL DescribeConfigs on the cluster and on topics")
	lacksDescribeOnKeys    = reasonForNote("this user lacks the ACL Describe on groups and transactional ids that begin with " + coordinatorKeyPrefix)

	// missingPermissions has the reason for each field whose request was denied.
	missingPermissions = map[kafkameta.Field]kafkameta.Reason{
		kafkameta.FieldReplicaLog:             lacksDescribeOnCluster,
		kafkameta.FieldACL:                    lacksDescribeOnCluster,
		kafkameta.FieldTopicConfig:            lacksDescribeConfigs,
		kafkameta.FieldBrokerConfig:           lacksDescribeConfigs,
		kafkameta.FieldQuota:                  lacksDescribeConfigs,
		kafkameta.FieldReplicaTopicID:         reasonForNote("this user lacks the ACL Read"),
		kafkameta.FieldCoordinator:            lacksDescribeOnKeys,
		kafkameta.FieldGroupCoordinator:       lacksDescribeOnKeys,
		kafkameta.FieldTransactionCoordinator: lacksDescribeOnKeys,
	}
)

func reasonForNote(text string) kafkameta.Reason {
	return kafkameta.Reason{Text: text, Weight: kafkameta.NeedsNote}
}

func isAnyOf(err error, candidates ...error) bool {
	return slices.ContainsFunc(candidates, func(candidate error) bool { return errors.Is(err, candidate) })
}

func isDenial(err error) bool {
	return isAnyOf(err, kerr.ClusterAuthorizationFailed, kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed)
}

func reasonFor(field kafkameta.Field, err error) kafkameta.Reason {
	permission, needsPermission := missingPermissions[field]
	switch {
	case isDenial(err) && needsPermission:
		return permission
	case errors.Is(err, kerr.KafkaStorageError):
		return kafkameta.Reason{Text: "a log folder is offline", Weight: kafkameta.LeavesUndecided}
	case errors.Is(err, inflight.ErrWithheld):
		return kafkameta.Reason{Text: inflight.ErrWithheld.Error(), IsTemporary: true, WasNotAsked: true}
	case errors.Is(err, errThrottled):
		return kafkameta.Reason{Text: err.Error(), Weight: kafkameta.LeavesUndecided}
	case errors.Is(err, errOtherCoordinator):
		return kafkameta.Reason{Text: err.Error(), Weight: kafkameta.NeedsNote, IsTemporary: true}
	case field == kafkameta.FieldACL && errors.Is(err, kerr.SecurityDisabled):
		return kafkameta.Reason{Weight: kafkameta.NeedsNoMention} // there is no authorizer
	case errors.Is(err, errUnsupported), field.IsSetting() && isAnyOf(err, kerr.UnsupportedVersion, kerr.InvalidRequest, kerr.PolicyViolation):
		return reasonForNote(errUnsupported.Error())
	}
	reason := kafkameta.Reason{Text: "the request failed: " + err.Error(), IsTemporary: true}
	if code, isCode := errors.AsType[*kerr.Error](err); isCode {
		reason.Text = "the answer was " + code.Message
	}
	// Kafka gives this answer while it creates a replica, but the followers of other products always do.
	if field == kafkameta.FieldReplicaTopicID && errors.Is(err, kerr.NotLeaderForPartition) {
		reason.Weight = kafkameta.NeedsNote
	}
	return reason
}

// explain records why a broker has not answered about a field of a topic, or of all topics if topic is "". It does nothing
// if err is nil.
func (b *brokerSession) explain(field kafkameta.Field, topic string, err error) {
	if err == nil {
		return
	}
	subject := kafkameta.Subject{Field: field, Topic: topic}
	reason := reasonFor(field, err)
	if earlier, isExplained := b.held.Reasons[subject]; isExplained && earlier.Weight < reason.Weight {
		return
	}
	b.held.Reasons[subject] = reason
	if isDenial(err) && !reason.IsTemporary {
		b.denials[subject] = reason
	}
}

// wasDenied reports whether a request was denied lately. It is then not repeated, and keeps its reason.
func (b *brokerSession) wasDenied(field kafkameta.Field, topic string) bool {
	_, isDenied := b.denials[kafkameta.Subject{Field: field, Topic: topic}]
	return isDenied
}

package kafkacompare

import (
	"context"
	"errors"
	"net"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Options describe the cluster and what to compare.
type Options struct {
	// ClusterID is what the brokers call their cluster. ZooKeeper and the controllers must belong to the same one.
	ClusterID     string
	ConnectBroker func(address string) Connection
	// IdentifyBroker, unless it is nil, is told which broker is about to be asked at an address.
	IdentifyBroker func(id int32, address string)
	// NamedAddresses are those at which the user has said that brokers are.
	NamedAddresses []string
	// HasClientSettings means that the brokers may need TLS or a login.
	HasClientSettings bool
	// BrokerNames has what reports call the brokers, by id. The default is "broker 1" and so on.
	BrokerNames map[int32]string

	// ConnectZooKeeper is nil if ZooKeeper is not compared. Chroot is the path below which Kafka keeps its znodes, or "".
	ConnectZooKeeper func(context.Context) (Session, error)
	Chroot           string
	// ConnectWithoutLogin, unless it is nil, returns a function like ConnectZooKeeper for the value of a broker's zookeeper.connect.
	// If both are nil, the controller's session with ZooKeeper is not checked.
	ConnectWithoutLogin func(zooKeeperConnect string) func(context.Context) (Session, error)
	// Allow has the checks that need not be made for a pass.
	Allow []Allowance
	// ZnodeRate is the maximum number of requests to ZooKeeper per second.
	ZnodeRate float64

	// Controllers are the addresses of KRaft's controllers. Without any, the metadata log is not compared.
	Controllers       []string
	ConnectController func(address string) Connection

	// Topics, if it is not nil, selects the topics to compare.
	Topics *regexp.Regexp
	// OwnTopics is set at the end of a run, and selects the run's topics. The brokers' logs and roles are compared only for these.
	OwnTopics func(name string) bool
	// Interval is the shortest time between two passes.
	Interval time.Duration
	// MaxDelay is how long a difference may last before it raises an alarm.
	MaxDelay time.Duration
}

// ChrootOf returns the path in a value of zookeeper.connect, in the form of Options.Chroot.
func ChrootOf(zooKeeperConnect string) string {
	_, chroot, _ := strings.Cut(zooKeeperConnect, "/")
	return strings.TrimSuffix(path.Clean("/"+chroot), "/")
}

func (o Options) isRun() bool { return o.OwnTopics != nil }

func (o Options) selects(topic string) bool { return o.Topics == nil || o.Topics.MatchString(topic) }

func (o Options) comparesReplicas(topic string) bool {
	return o.selects(topic) && (!o.isRun() || o.OwnTopics(topic))
}

// Connection sends requests to one broker or controller.
type Connection interface {
	kmsg.Requestor
	Versions(context.Context) (*kmsg.ApiVersionsResponse, error)
	Close() error
}

// Session is a session with ZooKeeper. It has no method that writes.
type Session interface {
	Sync(path string) (string, error)
	Get(path string) ([]byte, *zk.Stat, error)
	Children(path string) ([]string, *zk.Stat, error)
	Close() error
}

var (
	zooKeeperSource = kafkameta.Source{Kind: kafkameta.ZooKeeper, Name: "ZooKeeper"}
	logSource       = kafkameta.LiveLog
)

// unusableError says that a copy cannot be compared until the user changes something, as with a wrong chroot. Other
// errors may go away by themselves.
type unusableError struct{ error }

func (e unusableError) Unwrap() error { return e.error }

// brokenStoreError is like unusableError, but says that the store is damaged or not the cluster's. No permission would help.
type brokenStoreError struct{ error }

func isBrokenStore(err error) bool {
	_, isBroken := errors.AsType[brokenStoreError](err)
	return isBroken
}

// isRefused reports whether an error shows that nothing listens at an address, as opposed to a node that fails to answer.
func isRefused(err error) bool {
	failure, _ := errors.AsType[*net.OpError](err)
	return errors.Is(err, protocol.ErrUnreachable) || (failure != nil && failure.Op == "dial")
}

func isUnusable(err error) bool {
	_, unusable := errors.AsType[unusableError](err)
	_, denied := errors.AsType[*systems.DeniedError](err)
	return unusable || denied || isBrokenStore(err)
}

// passScope is what a pass reads, apart from the list of brokers and the state of a migration.
type passScope struct {
	isFull bool
	// topics and fields say what a partial pass reads. Only the fields of settings matter.
	topics map[string]bool
	fields map[kafkameta.Field]bool
	// partitions are asked about even if no metadata has them, as is so for a stray log.
	partitions partitionSet
}

func (s passScope) hasField(field kafkameta.Field) bool { return s.isFull || s.fields[field] }

// covers reports whether a pass makes all checks of a subject.
func (s passScope) covers(subject kafkameta.Subject) bool {
	switch {
	case s.isFull:
		return true
	case subject.Field.IsSetting() && !s.fields[subject.Field]:
		return false
	case subject.Topic != "":
		return s.topics[subject.Topic]
	}
	return subject.Field.IsSetting() && subject.Field != kafkameta.FieldTopicConfig
}

// NewestVersion returns the newest version of a request that a node supports, or -1.
func NewestVersion(supported *kmsg.ApiVersionsResponse, request kmsg.Key) int16 {
	for _, key := range supported.ApiKeys {
		if key.ApiKey == request.Int16() {
			return key.MaxVersion
		}
	}
	return -1
}

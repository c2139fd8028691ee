package kafka

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Existing is a Kafka cluster that somebody else runs, as a system under test. Clients use a
// topic of their own.
type Existing struct {
	Options
	bootstrap        []string
	commandConfig    string
	properties       systems.Repeated
	likeTopic        string
	hasGivenReplicas bool
	unclean          string   // in the cluster that was connected to last
	timeouts         timeouts // of the cluster that was adopted last

	mu       sync.Mutex
	read     *Access // see access
	readFrom []string
	// greetings has what serves has learned at an address, until usable takes it.
	greetings map[string]listenerInfo
}

var _ systems.System = (*Existing)(nil)

// NewExisting returns a system with the settings of NewKRaft for clients. The topic has those of
// the cluster, unless MinInSync or UncleanElection is set.
func NewExisting() *Existing {
	k := &Existing{Options: NewKRaft().Options}
	k.MinInSync, k.UncleanElection = 0, ""
	return k
}

// ownPrefix begins the names of everything that is created in a cluster of somebody else.
const ownPrefix = "stalemate-"

// Describe returns the system's description.
func (k *Existing) Describe() systems.Description {
	inForce := k.Options
	inForce.UncleanElection = cmp.Or(k.UncleanElection, k.unclean)
	leaders, data, mixed := brokerWorkloads()
	var takeover time.Duration
	if k.timeouts != (timeouts{}) {
		takeover = k.timeouts.takeoverTime()
		leaders.Takeover = k.timeouts.moveTakeoverTime()
		mixed.Takeover = leaders.Takeover
	}
	controller, partition := k.failovers()
	return systems.Description{
		Name: "kafka", About: "Test your own Kafka cluster for deposed leaders and lost messages",
		Long: `Test your own Kafka cluster for deposed leaders, and for lost and repeated
messages.

Clients send and poll messages in a topic of their own, which is removed at the
end. The names of the topic, groups and transactions begin with "stalemate-".
Nothing else in the cluster is changed. It needs Kafka 2.8 or newer, with
ZooKeeper or KRaft.

With --workload leadership, clients move the leaders of their topic and ask each
broker who leads. With --workload data, they check whether a fetch returns the
newest value. --workload mixed does both.

Faults need containers, which --compose, --containers, --pods or --ssh names. There
the default is --workload mixed. A cluster that is already running gets only the
faults that you ask for. "stalemate run kafka-kraft" and "stalemate run kafka-zk"
start their own cluster. To check who leads your existing topics, use "stalemate
watch kafka".`,
		Example: `  stalemate run kafka --addr broker1:9092

  # Cut off the leader of a partition in your Compose project, and then the controller.
  stalemate run kafka --compose compose.yml

  # The job for CI: fail if the cluster can lose acknowledged messages.
  stalemate run kafka --compose compose.yml --trouble last-replica

  # The same job, with the replication and the configs of your topic orders.
  stalemate run kafka --compose compose.yml --trouble last-replica --like-topic orders

  # Hold back what the controller tells a broker. With ZooKeeper it diverges; with KRaft it only lags.
  stalemate run kafka --compose compose.yml --trouble reordered-push

  # Use TLS and a login, from the file that Kafka's own tools use.
  stalemate run kafka --addr broker1:9093 --command-config client.properties

  # Test how soon all brokers know a new leader.
  stalemate run kafka --addr broker1:9092 --workload leadership`,
		Places:      []systems.Place{systems.Connected},
		Workloads:   []systems.Workload{inForce.messaging(), leaders, data, mixed},
		Failover:    controller,
		KeyFailover: partition,
		Guarantees:  lexicon.OfKafka(),
		Usual: systems.Usual{
			Clients: 15, Think: 50 * time.Millisecond, Load: 30 * time.Second, Settle: 35 * time.Second, Faults: systems.DefaultFaults, AnySeed: true,
			FaultFor: 12 * time.Second, Healthy: 3 * time.Second, // by default, a broker's session lasts 9 s
			Session: k.timeouts.session, Takeover: takeover,
		},
	}
}

// Settings lists what can be set.
func (k *Existing) Settings() []systems.Setting {
	messages := k.messageSettings()
	for i := range messages {
		if s := &messages[i]; s.To == &k.MinInSync || s.To == &k.UncleanElection {
			s.Usage, s.Unsaid = s.Usage+" (default: the cluster's setting)", true
		}
		if s := &messages[i]; s.To == &k.Replicas {
			s.Given = &k.hasGivenReplicas
		}
	}
	return append([]systems.Setting{
		{Name: "addr", Group: systems.GroupConnection, Usual: true, To: &k.bootstrap, Usage: "host:port of one or more brokers, separated by commas"},
		{Name: "command-config", Group: systems.GroupConnection, To: &k.commandConfig, Usage: "`file` with the client's settings, as for Kafka's own tools"},
		{Name: "property", Group: systems.GroupConnection, Short: "X", To: &k.properties, Usage: "client setting as `key=value`, as for kcat; repeatable; give a secret as ${NAME} of the environment"},
		{Name: known.LikeTopicFlag, Group: systems.GroupCluster, Usual: true, To: &k.likeTopic, Usage: "give the run's topic the replication factor and the configs of your `topic`, which is not changed"},
	}, messages...)
}

// Bear does nothing: the cluster has its own settings.
func (k *Existing) Bear(time.Duration) {}

// secret matches the names of settings whose values nobody else may see.
var secret = regexp.MustCompile(`password|secret|jaas|\.key(\.pem)?$`)

// Check returns what is wrong with the settings.
func (k *Existing) Check(systems.Place) error {
	if len(k.bootstrap) == 0 {
		return errors.New("kafka is an existing cluster, which needs --addr host:port,…, --compose, --containers, --pods or --ssh; kafka-kraft and kafka-zk start their own")
	}
	if err := systems.Foreign(k.bootstrap).Check(); err != nil {
		return err
	}
	for _, p := range k.properties {
		if name, value, _ := strings.Cut(p, "="); secret.MatchString(strings.TrimSpace(name)) && !secrets.HasReference(value) {
			return fmt.Errorf("-X %s: put this setting into the file of --command-config, because other users can see flags; or write its value as '${NAME}', for that environment variable", abbreviateValue(name))
		}
	}
	return k.Options.Check()
}

func (k *Existing) checkFiles() error {
	_, err := k.access()
	return err
}

// access reads the files of the client. It does that only once, since they may be pipes.
func (k *Existing) access() (*Access, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	from := append([]string{k.commandConfig}, k.properties...)
	if slices.Equal(from, k.readFrom) {
		return k.read, nil
	}
	properties := xslices.ConvertAll(k.properties, secrets.Expand)
	access, err := ReadAccess(k.commandConfig, properties)
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	k.read = access
	k.readFrom = from
	return access, nil
}

// Find has nothing to find for a cluster that exists, and there is no other.
func (k *Existing) Find(_ context.Context, p systems.Place, _ systems.Hardware) error {
	if p != systems.Connected {
		return fmt.Errorf("kafka is an existing cluster: expected --on connect, not %s", p)
	}
	return nil
}

// Shape returns the shape of the cluster.
func (k *Existing) Shape(systems.Place) systems.Shape {
	brokers := max(1, len(k.bootstrap))
	return systems.Shape{
		Nodes: len(k.bootstrap), Foreign: true, Leaderless: true, Roles: systems.RoleSizes{Controllers: brokers, Brokers: brokers},
		Updates: k.Mode.updates(), Administered: true,
	}
}

// existing is the cluster. Its nodes are the brokers, by name.
type existing struct {
	systems.Foreign
	options  Options
	access   *Access
	at       map[protocol.ID]string
	versions map[string]string
	roles    bool      // the brokers support requests for the path role
	topic    *ownTopic // the one from Topic or Logs
	unclean  string    // see queryUncleanElection
	admin    *admin
	// model is nil without --like-topic, and defaults is known only then.
	model    *modelTopic
	defaults durability

	insistsOnTransactions bool // the user has asked for them
	keepsTopics           bool // see askKeepsTopics
	ignoresUnclean        bool // see uncleanKRaftRelease
}

// connectTimeout is how long each broker has for its first answer. There is no second try.
const connectTimeout = 10 * time.Second

// Start finds the brokers.
func (k *Existing) Start(ctx context.Context, _ systems.Place, _ string, _ systems.Needs) (systems.Running, error) {
	access, err := k.access()
	if err != nil {
		return nil, err
	}
	e, err := k.connect(ctx, k.bootstrap, access)
	if err != nil {
		return nil, err // not a nil *existing in the interface
	}
	return e, nil
}

// connect finds the brokers, and measures how fast they are.
func (k *Existing) connect(ctx context.Context, bootstrap []string, given *Access) (_ *existing, err error) {
	access := new(*given)
	access.shared = newPool()
	defer func() {
		if err != nil {
			access.shared.close()
		}
	}()
	w, err := NewWatcher(ctx, WatchOptions{Bootstrap: bootstrap, Access: new(*access), FirstTimeout: connectTimeout})
	if err != nil {
		return nil, err
	}
	defer w.Close()
	k.Mode = ZooKeeper
	if w.KRaft {
		k.Mode = KRaft
	}
	o := k.Options
	o.Dir = "." // nothing is written there
	if o, err = o.withDefaults(); err != nil {
		return nil, err
	}
	o.MinInSync, o.UncleanElection = k.MinInSync, k.UncleanElection // without defaults
	e := &existing{
		options: o, access: access, at: map[protocol.ID]string{}, versions: map[string]string{}, roles: true,
		ignoresUnclean:        w.KRaft, // until a newer broker is met
		insistsOnTransactions: k.Messages.Transactions == "true",
	}
	if err := e.meet(ctx, w); err != nil {
		return nil, err
	}
	if len(e.at) == 0 {
		return nil, fmt.Errorf("%s knows no broker that is up: expected at least one", strings.Join(bootstrap, ", "))
	}
	if w.KRaft && len(e.at) == 1 {
		e.roles = false // its partitions never leave epoch 0, in which a broker names no leader
	}
	e.admin = &admin{seeds: slices.Sorted(maps.Values(e.at)), access: access}
	if k.likeTopic == "" {
		e.defaults = e.queryDefaults(ctx)
	} else if err := e.copyTopic(ctx, k.likeTopic, k.hasGivenReplicas); err != nil {
		e.admin.close()
		return nil, err
	}
	k.Replicas = e.options.Replicas // which the run stores
	e.unclean = e.queryUncleanElection(ctx)
	e.keepsTopics = e.askKeepsTopics(ctx)
	k.unclean = e.unclean
	return e, nil
}

// meet adds the brokers that a watcher has found, unless they are down. It asks all at the same time.
func (e *existing) meet(ctx context.Context, w *Watcher) error {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(w.brokers)), func(id int32) bool { return w.brokers[id].address == "" })
	type answer struct {
		pace      brokerLatency
		supported *kmsg.ApiVersionsResponse
		err       error
	}
	answers := background.Map(ids, func(id int32) (a answer) {
		b := brokerAt(w.options.Access, w.brokers[id].address)
		defer b.Close()
		if a.pace, a.supported, a.err = b.measureLatency(ctx); a.err != nil {
			a.err = e.access.explainBrokerFailure(ctx, w.brokers[id].address, a.err)
		}
		return a
	})
	for i, a := range answers {
		b := w.brokers[ids[i]]
		if a.err != nil {
			return fmt.Errorf("broker %d at %s: %w", ids[i], b.address, a.err)
		}
		if err := checkVersion(a.supported); err != nil {
			return fmt.Errorf("broker %d at %s %w", ids[i], b.address, err)
		}
		e.Foreign = append(e.Foreign, brokerName(ids[i]))
		e.at[protocol.ID(brokerName(ids[i]))] = b.address
		e.versions["kafka"] = guessVersion(a.supported)
		e.roles = e.roles && kafkacompare.NewestVersion(a.supported, kmsg.Fetch) >= roleVersion
		e.ignoresUnclean = e.ignoresUnclean && kafkacompare.NewestVersion(a.supported, kmsg.Fetch) < uncleanKRaftFetchVersion
		e.access.pace = e.access.pace.slowerOf(a.pace)
	}
	return nil
}

// Close ends the connections.
func (e *existing) Close() error {
	e.admin.close()
	e.access.shared.close()
	return nil
}

func guessVersion(supported *kmsg.ApiVersionsResponse) string {
	return strings.TrimPrefix(kversion.FromApiVersionsResponse(supported).VersionGuess(), "v")
}

// checkVersion returns an error if a broker is too old.
func checkVersion(supported *kmsg.ApiVersionsResponse) error {
	if newest := kafkacompare.NewestVersion(supported, kmsg.Metadata); newest >= 0 && newest < metadataVersion {
		return fmt.Errorf("has version %s: expected 2.8 or later", guessVersion(supported))
	}
	return nil
}

// ClientAddr returns where clients reach a broker.
func (e *existing) ClientAddr(node string) string { return e.at[protocol.ID(node)] }

// Leader returns an error, because each partition has its own leader.
func (e *existing) Leader(context.Context) (string, error) {
	return "", errors.New("each partition of a Kafka cluster has its own leader")
}

// Versions returns the version that the brokers seem to have.
func (e *existing) Versions() map[string]string { return e.versions }

func (e *existing) request(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	return e.admin.request(ctx, q)
}

// broker returns a broker for a few requests. It has to be closed.
func (e *existing) broker(id protocol.ID) *broker {
	return &broker{newRequests(e.at, e.access, watcherName), id, e.access.scaleTimeout(connectTimeout)}
}

// config returns the settings of a broker.
func (e *existing) config(ctx context.Context, id protocol.ID) (map[string]string, error) {
	b := e.broker(id)
	defer b.Close()
	return b.describeConfig(ctx, id.Number())
}

// denied adds advice to an error if the user lacks a permission.
func denied(err error) error {
	for _, missing := range []error{
		kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed,
	} {
		if errors.Is(err, missing) {
			return &systems.DeniedError{Err: err, Advice: "allow it with: kafka-acls.sh --bootstrap-server … --add --allow-principal User:NAME " +
				"--operation All --topic stalemate- --group stalemate- --transactional-id stalemate- --resource-pattern-type prefixed"}
		}
	}
	return err
}

// ownTopic is a topic that is removed at the end.
type ownTopic struct {
	*logs
	cluster   *existing
	id        [16]byte    // zero if the brokers have none
	groups    []string    // of its consumers
	minInSync string      // see queryMinInSync
	leftOut   string      // says which clients the cluster is too small for
	admin     *topicAdmin // nil unless faults change topics
}

// newTopic creates the topic of a run. It is removed again unless ready returns nil.
func (e *existing) newTopic(ctx context.Context, run string, partitions int, ready func(context.Context, *ownTopic) error) (*ownTopic, error) {
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	name := ownPrefix + run
	t := &ownTopic{cluster: e, logs: newLogs(&logs{
		topic: name, prefix: name + "-", count: partitions, at: e.at, access: e.access, settings: e.options.Messages,
		brokers: slices.Sorted(maps.Keys(e.at)),
	})}
	made, err := e.createTopic(ctx, name, partitions, false)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("creating the topic %s: %w", name, err), t.Close())
	}
	t.id = made.TopicID
	err = systems.Await(ctx, e, "the topic's leaders", func() error {
		leaders, err := t.Leaders(ctx)
		if err == nil && slices.Contains(leaders, "") {
			err = errors.New("some partitions have none")
		}
		return err
	})
	if err == nil {
		t.minInSync = t.queryMinInSync(ctx)
		err = ready(ctx, t)
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), e.access.scaleTimeout(connectTimeout))
		defer cancel()
		return nil, errors.Join(err, t.Remove(ctx), t.Close())
	}
	e.topic = t
	return t, nil
}

// Logs creates a topic.
func (e *existing) Logs(ctx context.Context, run string, partitions int) (systems.Logs, error) {
	return e.newTopic(ctx, run, partitions, func(ctx context.Context, t *ownTopic) error { return t.awaitCoordinators(ctx) })
}

// Topic creates a topic, too.
func (e *existing) Topic(ctx context.Context, run string, partitions int, moved bool) (systems.Topic, error) {
	topic := systems.Topic{IsForRun: true, Paths: Paths(), ReadTimeout: e.access.pace.readTimeout()}
	if !e.roles {
		topic.Paths = []protocol.ReadPath{protocol.ReadBroker}
	}
	t, err := e.newTopic(ctx, run, partitions, func(ctx context.Context, t *ownTopic) error {
		if moved {
			return t.mayMove(ctx)
		}
		return nil
	})
	if err != nil {
		return topic, err
	}
	topic.Leaders = t.Leaders
	topic.Leadership = t.leadershipOf
	topic.Brokers, topic.Controllers, topic.Partitions = t.brokers, t.brokers, protocol.Partitions(t.topic, partitions)
	return topic, nil
}

// Client returns a client of the topic's partitions.
func (e *existing) Client(id protocol.ID) protocol.Caller {
	return &client{newRequests(e.at, e.access, id), e.options.Mode, e.topic.replicas, e.topic.id}
}

// Committed is unsupported: only clients report what happened.
// A change of leader therefore counts from when a client first saw it, and real lags may be longer.
func (e *existing) Committed(context.Context, clock.Moment) ([]protocol.Change, error) {
	return nil, errors.ErrUnsupported
}

// Remove removes the topic that Topic created.
func (e *existing) Remove(ctx context.Context) error {
	return errors.Join(e.topic.Remove(ctx), e.topic.Close())
}

// replicas lists replicas of a partition, starting with the leader.
func (t *ownTopic) replicas(leader int32) (all []int32) {
	first := slices.Index(t.brokers, protocol.Broker(leader))
	for i := range t.cluster.copies() {
		all = append(all, t.brokers[(first+i)%len(t.brokers)].Number())
	}
	return all
}

// copies returns how many replicas each partition has.
func (e *existing) copies() int { return min(e.options.Replicas, len(e.at)) }

// changeMillis returns how long the controller may take to create or remove a topic.
func (e *existing) changeMillis() int32 {
	return int32(e.access.scaleTimeout(10 * time.Second).Milliseconds())
}

// createTopic creates a topic, or only asks what it would be like.
func (e *existing) createTopic(ctx context.Context, name string, partitions int, onlyAsk bool) (kmsg.CreateTopicsResponseTopic, error) {
	of := kmsg.NewCreateTopicsRequestTopic()
	of.Topic, of.NumPartitions, of.ReplicationFactor = name, int32(partitions), int16(e.copies())
	of.Configs = e.topicConfigs()
	return e.sendCreateTopic(ctx, of, onlyAsk)
}

func (e *existing) sendCreateTopic(ctx context.Context, of kmsg.CreateTopicsRequestTopic, onlyAsk bool) (made kmsg.CreateTopicsResponseTopic, err error) {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.TimeoutMillis = e.changeMillis()
	q.ValidateOnly = onlyAsk
	q.Topics = append(q.Topics, of)
	r, err := e.request(ctx, q)
	if err != nil {
		return made, err
	}
	for _, made = range r.(*kmsg.CreateTopicsResponse).Topics {
		if err = kerr.ErrorForCode(made.ErrorCode); err != nil && made.ErrorMessage != nil {
			err = fmt.Errorf("%w: %s", err, *made.ErrorMessage)
		}
	}
	return made, denied(err)
}

// mayMove returns an error if the user may not move leaders. It asks for an election that is not
// needed.
func (t *ownTopic) mayMove(ctx context.Context) error {
	q := kmsg.NewPtrElectLeadersRequest()
	of := kmsg.NewElectLeadersRequestTopic()
	of.Topic, of.Partitions = t.topic, []int32{0}
	q.Topics = append(q.Topics, of)
	r, err := t.cluster.request(ctx, q)
	if err != nil {
		return err
	}
	if code := r.(*kmsg.ElectLeadersResponse).ErrorCode; code == kerr.ClusterAuthorizationFailed.Code {
		return &systems.DeniedError{Err: kerr.ErrorForCode(code), Advice: "clients of the workload leadership move leaders of their topic; " +
			"allow it with: kafka-acls.sh --bootstrap-server … --add --allow-principal User:NAME --operation Alter --cluster"}
	}
	return nil
}

// Remove deletes the topic, the idle topics and the groups of its clients. Kafka forgets names of transactions by
// itself.
func (t *ownTopic) Remove(ctx context.Context) error {
	t.closing.Wait()
	topics := []string{t.topic}
	if t.admin != nil {
		topics = append(topics, t.admin.idleTopicNames()...)
	}
	_, err := t.cluster.remove(ctx, topics, t.groups)
	return err
}

// DataOf implements systems.ClusterAbilities.DataOf.
func (e *existing) DataOf(run string) string {
	return "the topic " + ownPrefix + run + " with its groups"
}

// RemoveData implements systems.ClusterAbilities.RemoveData. It lists the groups, since asking for one by name makes
// Kafka create its topic for groups.
func (e *existing) RemoveData(ctx context.Context, run string) (bool, error) {
	var groups []string
	r, unlisted := e.request(ctx, kmsg.NewPtrListGroupsRequest())
	if unlisted == nil {
		unlisted = kerr.ErrorForCode(r.(*kmsg.ListGroupsResponse).ErrorCode)
		for _, g := range r.(*kmsg.ListGroupsResponse).Groups {
			if strings.HasPrefix(g.Group, ownPrefix+run+"-") {
				groups = append(groups, g.Group)
			}
		}
	}
	idleTopics, unlistedTopics := e.findIdleTopics(ctx, ownPrefix+run)
	found, err := e.remove(ctx, append(idleTopics, ownPrefix+run), groups)
	if errors.Is(err, kerr.NonEmptyGroup) {
		err = fmt.Errorf("%w Kafka drops the clients of a killed run after %v", err, aliveTimeout)
	}
	return found, errors.Join(err, unlisted, unlistedTopics)
}

// askKeepsTopics reports whether the cluster deletes no topics. The controller decides that, and its
// settings cannot be read through a broker. It refuses before it looks for the topic, so it is asked to
// delete one that does not exist.
func (e *existing) askKeepsTopics(ctx context.Context) bool {
	_, err := e.remove(ctx, []string{ownPrefix + "none-" + rand.Text()}, nil)
	return errors.Is(err, errKeepsTopics)
}

// remove deletes topics and groups, and reports whether any of them existed.
func (e *existing) remove(ctx context.Context, names, groupNames []string) (bool, error) {
	topics := kmsg.NewPtrDeleteTopicsRequest()
	topics.TimeoutMillis = e.changeMillis()
	topics.TopicNames = names
	for _, name := range names {
		topic := kmsg.NewDeleteTopicsRequestTopic()
		topic.Topic = &name
		topics.Topics = append(topics.Topics, topic)
	}
	var codes []int16
	r, err := e.request(ctx, topics)
	if err == nil {
		for _, t := range r.(*kmsg.DeleteTopicsResponse).Topics {
			codes = append(codes, t.ErrorCode)
		}
	}
	if groupNames != nil { // without any, Kafka may not have its topic for them yet
		groups := kmsg.NewPtrDeleteGroupsRequest()
		groups.Groups = groupNames
		r, failed := e.request(ctx, groups)
		if failed == nil {
			for _, g := range r.(*kmsg.DeleteGroupsResponse).Groups {
				codes = append(codes, g.ErrorCode)
			}
		}
		err = errors.Join(err, failed)
	}
	kept := false
	for _, code := range codes {
		switch failed := kerr.ErrorForCode(code); {
		case errors.Is(failed, kerr.TopicDeletionDisabled):
			kept = true
		case !errors.Is(failed, kerr.UnknownTopicOrPartition) && !errors.Is(failed, kerr.GroupIDNotFound):
			err = errors.Join(err, denied(failed))
		}
	}
	switch {
	case kept && err == nil:
		err = &systems.DeniedError{Err: errKeepsTopics}
	case kept: // the groups are worth another try
		err = errors.Join(errKeepsTopics, err)
	}
	return slices.Contains(codes, 0), err
}

var errKeepsTopics error = keepsTopicsError{}

// keepsTopicsError is an errors.ErrUnsupported, so nobody is advised to try again.
type keepsTopicsError struct{}

func (keepsTopicsError) Error() string        { return "the cluster has delete.topic.enable=false" }
func (keepsTopicsError) Is(target error) bool { return target == errors.ErrUnsupported }

package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// WatchOptions describes the cluster to watch.
type WatchOptions struct {
	// Bootstrap are addresses (host:port) at which brokers can be found.
	Bootstrap []string
	// Access is how to connect to brokers; nil for plain connections.
	Access *Access
	// Gate has the requests in flight, if others ask the same brokers. The watcher closes it.
	Gate *inflight.Gate
	// Topics, if not nil, selects by name the topics to compare.
	Topics *regexp.Regexp
	// Interval is the time from one round of requests to the next, 1 s by default. On large
	// clusters the topics take turns, so that answers stay below 1 MB/s.
	Interval time.Duration
	// FirstTimeout is how long to wait for a broker before the first round, 1.5 s by default.
	FirstTimeout time.Duration
	// PageAfter is how long a broker may be behind; see watch.Judge.
	PageAfter time.Duration
	// Heard, if not nil, receives the answers of each round before it is judged. They do not
	// change any more.
	Heard func(watch.Round)
	// Retry, if not nil, is called whenever no broker has answered at the start, unless one has refused the client. NewWatcher
	// tries again for as long as it returns true.
	Retry func(error) bool
}

// Watcher asks each broker of a live cluster separately who leads. It only reads.
type Watcher struct {
	options WatchOptions
	judge   watch.Judge
	brokers map[int32]*watched
	turns   turns
	// listsFencedBrokers is set if a bootstrap broker is in a migration to KRaft, in which brokers with ZooKeeper do that.
	listsFencedBrokers bool
	// Began is the moment from which the times of states are measured.
	Began time.Time
	// Cluster is the cluster's id, and KRaft reports whether its metadata is in a log of
	// its own.
	Cluster string
	KRaft   bool
}

// watched is a broker with its own connection for requests.
type watched struct {
	*gatedNode        // whose address is empty if it is unknown
	silence    string // in the last round
	heard      time.Time
	// identified is the connection that was last found to lead to this broker, at identifiedAt.
	identified   *connection
	identifiedAt time.Time
	// isAdvertised means that a broker of the cluster has named this address in the last round.
	isAdvertised bool
	// offset is the last that it has told, and movedAt when that had last changed or was not behind.
	offset  int64
	movedAt time.Time
}

const (
	// watcherName is the client id of a watcher, which appears in the logs of brokers.
	watcherName = "stalemate"
	// watchTimeout is how long to wait for a broker.
	watchTimeout = 1500 * time.Millisecond
	// startTimeout is how long to wait for a bootstrap address if none answers within the first timeout.
	startTimeout = 20 * time.Second
	// goneAfter is the silence after which a broker that no other broker names is considered
	// removed.
	goneAfter = time.Minute
	// partitionSize is the approximate size of an answer per partition, in bytes, and mostBytes
	// the maximum size of all answers per second.
	partitionSize = 48
	mostBytes     = 1 << 20
	// fastest is how many times mostBytes per second the answers about all topics should arrive at
	// least.
	fastest = 10
)

// NewWatcher finds the brokers of a cluster.
func NewWatcher(ctx context.Context, o WatchOptions) (*Watcher, error) {
	o.Interval = cmp.Or(o.Interval, time.Second)
	if o.Gate == nil {
		o.Gate = inflight.New()
	}
	w := &Watcher{options: o, judge: watch.Judge{PageAfter: o.PageAfter}, Began: time.Now(), brokers: map[int32]*watched{}}
	if err := w.findFirst(ctx); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	if w.listsFencedBrokers { // a broker that came back under another id shares its address with its old registration
		return w, nil
	}
	for address, ids := range w.sharing() {
		return nil, errors.Join(fmt.Errorf("brokers %d and %d both have the address %s, as behind a load balancer or a "+
			"port-forward: use a listener that gives each broker an address of its own", ids[0], ids[1], address), w.Close())
	}
	return w, nil
}

// errNoBroker means that no bootstrap address has answered, which may change by itself.
var errNoBroker = errors.New("no broker answers")

// findFirst finds the brokers at the start. All attempts share the gate, so a broker that hangs gets only one request.
func (w *Watcher) findFirst(ctx context.Context) error {
	for {
		err := w.find(ctx, 0)
		// A busy broker, or one with very many partitions, needs longer.
		if errors.Is(err, protocol.ErrTimeout) {
			err = w.find(ctx, startTimeout)
		}
		mayPass := errors.Is(err, errNoBroker) && !errors.Is(err, errControllerListener)
		if !mayPass || w.options.Retry == nil {
			return err
		}
		if !w.options.Retry(err) || !sleep.For(ctx, w.options.Interval) {
			return err
		}
	}
}

// sharing returns addresses that several brokers have. An answer does not say which broker
// sent it.
func (w *Watcher) sharing() map[string][]int32 {
	at := map[string][]int32{}
	for _, id := range slices.Sorted(maps.Keys(w.brokers)) {
		if address := w.brokers[id].address; address != "" {
			at[address] = append(at[address], id)
		}
	}
	maps.DeleteFunc(at, func(_ string, ids []int32) bool { return len(ids) < 2 })
	return at
}

// find asks the bootstrap addresses for the brokers. It waits for up to patience for the late responses to an earlier
// call, and at least as long for its own.
func (w *Watcher) find(ctx context.Context, patience time.Duration) error {
	answers, errs := background.Try(w.options.Bootstrap, func(address string) (*told, error) {
		w.options.Gate.AwaitIdle(ctx, address, patience)
		b := w.newBroker(address)
		b.timeout = max(b.timeout, patience)
		defer b.Close()
		answer, err := b.everything(ctx, nil)
		if err != nil {
			err = fmt.Errorf("%s: %w", address, w.options.Access.explainBrokerFailure(ctx, address, err))
		}
		return answer, err
	})
	found := false
	for i, address := range w.options.Bootstrap {
		r := answers[i]
		if r == nil {
			continue
		}
		found = true
		id := ""
		if r.metadata.ClusterID != nil {
			id = *r.metadata.ClusterID
		}
		if w.Cluster != "" && id != w.Cluster {
			return fmt.Errorf("%s belongs to the cluster %s, not to %s like the others: watch one cluster at a time", address, id, w.Cluster)
		}
		w.Cluster, w.KRaft = id, r.kraft
		w.listsFencedBrokers = w.listsFencedBrokers || r.supported.ZkMigrationReady
		if w.turns.names == nil { // the first round needs to know how much there is
			w.turns.total = 0
			for _, t := range r.metadata.Topics {
				w.turns.total += len(t.Partitions)
			}
		}
		w.meet(r)
	}
	if found {
		return nil
	}
	for _, err := range errs {
		if _, denied := errors.AsType[*systems.DeniedError](err); denied {
			return err
		}
	}
	return fmt.Errorf("%w: %w", errNoBroker, errors.Join(errs...))
}

func (w *Watcher) newBroker(address string) *gatedNode {
	return newGatedNode(w.options.Gate, address, w.options.Access, cmp.Or(w.options.FirstTimeout, watchTimeout))
}

// meet adds the brokers that an answer names, and returns all of them.
func (w *Watcher) meet(t *told) map[int32]bool {
	named := maps.Clone(t.replicas)
	for id := range named {
		w.know(id, "")
	}
	for _, b := range t.metadata.Brokers {
		named[b.NodeID] = true
		w.know(b.NodeID, joinHostPort(b))
		if known := w.brokers[b.NodeID]; known.address == joinHostPort(b) && t.isOfCluster(w.Cluster) {
			known.isAdvertised = true
		}
	}
	return named
}

// know records the address of a broker. The address of a broker that answers is kept.
func (w *Watcher) know(id int32, address string) {
	b := w.brokers[id]
	if b == nil {
		b = &watched{gatedNode: w.newBroker(address), heard: time.Now()}
		w.brokers[id] = b
	}
	if address != "" && address != b.address && (b.address == "" || b.silence != "") {
		_ = b.Close() // no broker answers there
		b.gatedNode = w.newBroker(address)
	}
}

// AddBroker tells the watcher of a broker that the others may not name, such as a fenced one. While Run is running, call it
// only from the function that Run was given.
func (w *Watcher) AddBroker(id int32, address string) { w.know(id, address) }

// Addresses returns the address of each broker that the watcher knows, or "" for a broker that did not answer in the
// last round. While Run is running, call it only from the function that Run was given.
func (w *Watcher) Addresses() map[int32]string {
	addresses := map[int32]string{}
	for id, b := range w.brokers {
		addresses[id] = ""
		if b.silence == "" {
			addresses[id] = b.address
		}
	}
	return addresses
}

// BrokerAt returns the broker that the watcher asks at an address. While Run is running, call it only from the function that
// Run was given.
func (w *Watcher) BrokerAt(address string) (id int32, isKnown bool) {
	for id, b := range w.brokers {
		if b.address == address {
			return id, true
		}
	}
	return 0, false
}

// Run asks all brokers in rounds, until each returns true or ctx is over.
func (w *Watcher) Run(ctx context.Context, each func(*watch.State) (done bool)) {
	for {
		began := time.Now()
		s, size := w.round(ctx)
		if ctx.Err() != nil || each(s) {
			return // canceled answers show nothing
		}
		if !sleep.For(ctx, max(w.options.Interval, duration(size))-time.Since(began)) {
			return
		}
	}
}

// round asks every broker once, all at the same time, and judges the answers. It also returns the
// approximate size of the answers for which the next round has to wait.
func (w *Watcher) round(ctx context.Context) (s *watch.State, size int) {
	perPartition := partitionSize * max(1, len(w.brokers))
	room := int(w.options.Interval.Seconds()*mostBytes) / perPartition
	part := w.turns.part(time.Now(), room, w.judge.Urgent(func(id int32) bool { return w.brokers[id] != nil && w.brokers[id].silence == "" }))
	for name := range part {
		size += w.turns.sizes[name] * perPartition
	}
	timeout := watchTimeout
	if part == nil { // answers of all brokers at once may be too much for the network
		timeout += duration(w.turns.total*perPartition) / fastest
	}
	asked := time.Since(w.Began)
	ids := slices.Sorted(maps.Keys(w.brokers))
	answers, told := make([]watch.Answer, len(ids)), make([]*told, len(ids))
	shared := w.sharing()
	q := roundRequest{part: part, doubted: w.judge.Urgent(func(int32) bool { return false }), topics: w.options.Topics, highestOffset: w.highestOffset()}
	// If no broker of the cluster is left, the whole cluster may have been set up again.
	if slices.ContainsFunc(ids, func(id int32) bool { return w.brokers[id].isAdvertised }) {
		q.cluster = w.Cluster
	}
	var wg sync.WaitGroup
	for i, id := range ids {
		b, suspects := w.brokers[id], w.judge.Suspects(id)
		suspects = slices.DeleteFunc(suspects, func(s watch.Suspect) bool { return part != nil && !part[s.Topic] })
		b.timeout = timeout
		answers[i] = watch.Answer{Broker: id, Offset: watch.None}
		switch others := shared[b.address]; {
		case b.address == "":
			answers[i].Silence = "no other broker tells its address"
			answers[i].NotAsked = true
		case others != nil:
			answers[i].Silence = fmt.Sprintf("brokers %d and %d have the same address", others[0], others[1])
			answers[i].NotAsked = true
		default:
			wg.Go(func() { told[i] = b.tell(ctx, &answers[i], q, suspects) })
		}
	}
	wg.Wait()
	arrived := time.Since(w.Began)
	if w.options.Heard != nil && ctx.Err() == nil {
		w.options.Heard(watch.Round{Asked: asked, Arrived: arrived, Answers: answers})
	}
	s = w.judge.RoundAbout(part, asked, arrived, answers)
	if !w.follow(ids, answers, told, part == nil) {
		_ = w.find(ctx, 0) // all brokers may have moved; the state reports that none answers
		size = w.turns.total * perPartition
	} else {
		w.turns.heard(time.Now(), part, answers, perPartition)
	}
	return s, size
}

// follow finds new brokers and new addresses, and forgets brokers that were removed: those that
// neither answer nor are named by others, if those were asked about all topics. It reports whether
// any broker answered.
func (w *Watcher) follow(ids []int32, answers []watch.Answer, told []*told, whole bool) (answered bool) {
	for i, id := range ids {
		b := w.brokers[id]
		b.isAdvertised = false
		if b.silence = answers[i].Silence; b.silence == "" {
			b.heard = time.Now()
		}
	}
	named := map[int32]bool{}
	for _, t := range told {
		if t != nil {
			answered = true
			maps.Copy(named, w.meet(t))
		}
	}
	for id, b := range w.brokers {
		if answered && whole && !named[id] && time.Since(b.heard) > goneAfter {
			_ = b.Close()
			delete(w.brokers, id)
		}
	}
	return answered
}

// told is what a broker reports about the cluster.
type told struct {
	metadata  *kmsg.MetadataResponse
	replicas  map[int32]bool // the brokers of all partitions, also those that are down
	supported *kmsg.ApiVersionsResponse
	offset    int64
	kraft     bool
}

// everything asks a broker for everything that it knows about a part of the topics.
func (b *gatedNode) everything(ctx context.Context, part watch.Part) (*told, error) {
	v, err := requestVersions(ctx, b)
	if err != nil {
		return nil, err
	}
	t := &told{supported: v, offset: watch.None, replicas: map[int32]bool{}}
	// Only brokers with a metadata log can describe its quorum.
	if t.kraft = kafkacompare.NewestVersion(v, kmsg.DescribeQuorum) >= 0; t.kraft {
		t.offset = v.FinalizedFeaturesEpoch
	}
	q := metadataRequest(min(max(0, kafkacompare.NewestVersion(v, kmsg.Metadata)), 12), slices.Collect(maps.Keys(part))...)
	if t.metadata, err = q.RequestWith(ctx, b); err != nil {
		return nil, err
	}
	for _, x := range t.metadata.Topics {
		for _, p := range x.Partitions {
			for _, id := range p.Replicas {
				t.replicas[id] = true
			}
		}
	}
	return t, nil
}

func (t *told) isOfCluster(id string) bool {
	return id == "" || t.metadata.ClusterID == nil || *t.metadata.ClusterID == id
}

// roundRequest is what all brokers are asked in one round.
type roundRequest struct {
	part   watch.Part
	topics *regexp.Regexp
	// doubted are the topics on which some broker is wrong.
	doubted []string
	// cluster is the id that the answers must have, or "".
	cluster string
	// highestOffset is from the earlier rounds.
	highestOffset int64
}

// tell asks a broker and records its answer in a.
func (b *watched) tell(ctx context.Context, a *watch.Answer, q roundRequest, suspects []watch.Suspect) *told {
	t, err := b.everything(ctx, q.part)
	if err == nil {
		b.observe(a.Broker, t, q)
		err = b.checkIdentity(ctx, a, t, q.cluster)
	}
	if err == nil && q.part == nil {
		err = b.addUnlistedTopics(ctx, t, q.doubted)
	}
	if err == nil && len(suspects) > 0 && kafkacompare.NewestVersion(t.supported, kmsg.ListOffsets) >= 4 {
		err = b.addRoles(ctx, a, kafkacompare.NewestVersion(t.supported, kmsg.ListOffsets), suspects)
	}
	if err != nil {
		a.Silence = err.Error()
		return nil
	}
	a.Version, a.Offset = t.metadata.Version, t.offset
	for _, x := range t.metadata.Topics {
		if x.ErrorCode != 0 && x.ErrorCode != kerr.UnknownTopicOrPartition.Code && x.Topic != nil {
			a.FailedTopics = append(a.FailedTopics, *x.Topic)
		}
		if x.ErrorCode != 0 || x.Topic == nil || q.topics != nil && !q.topics.MatchString(*x.Topic) {
			continue
		}
		topic := watch.Topic{ID: x.TopicID, Name: *x.Topic}
		for _, p := range x.Partitions {
			for len(topic.Partitions) <= int(p.Partition) {
				topic.Partitions = append(topic.Partitions, watch.Partition{Leader: watch.None, Epoch: watch.None})
			}
			topic.Partitions[p.Partition] = watch.Partition{Leader: p.Leader, Epoch: p.LeaderEpoch}
		}
		a.Topics = append(a.Topics, topic)
	}
	t.metadata.Topics = nil // what all brokers say together can be hundreds of MB
	return t
}

// Close ends all connections.
func (w *Watcher) Close() (err error) {
	for _, b := range w.brokers {
		err = errors.Join(err, b.Close())
	}
	w.options.Gate.Close()
	return err
}

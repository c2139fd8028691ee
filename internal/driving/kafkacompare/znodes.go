package kafkacompare

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// zooKeeperState is what one pass has read from ZooKeeper.
type zooKeeperState struct {
	kafkameta.Copy
	// hasMigration says whether /migration exists. migrationOffset is its offset, which is -1 until the metadata is copied.
	hasMigration    bool
	migrationOffset int64
	// kraftEpoch is the epoch of the KRaft controller that holds /controller. It is not positive if none does.
	kraftEpoch      int32
	controllerEpoch int32 // in /controller_epoch
	// controller is the node that /controller names, or -1.
	controller      int32
	newestPartition partitionStamp
	// electedAt is the transaction that has created /controller, and registeredAt the one that has registered each broker.
	electedAt    int64
	registeredAt map[int32]int64
	// unsettledTopics are being deleted, or wait for their first live replica. Brokers need not know them.
	unsettledTopics map[string]bool
	// hidden has an error for each kind of setting that an ACL hides.
	hidden []error
	// since is guarded by mu while topics and partitions are read concurrently.
	mu    sync.Mutex
	since waitingSince
}

// partitionStamp is the controller epoch in the znode of a partition.
type partitionStamp struct {
	partition       string
	controllerEpoch int32
}

// readKafkaZnodes reads /migration first, so that its offset is a lower bound for all that follows. It reads
// /controller_epoch last, so that no partition can have a newer epoch merely because the controller changed meanwhile.
func readKafkaZnodes(ctx context.Context, t *znodeTree, o Options, within passScope) (*zooKeeperState, error) {
	err := t.syncWithLeader()
	if err == nil {
		err = checkClusterID(ctx, t, o.ClusterID)
	}
	if err != nil {
		return nil, err
	}
	s := &zooKeeperState{unsettledTopics: map[string]bool{}, since: newWaitingSince()}
	s.since.now = time.Now()
	s.Copy = kafkameta.Copy{Source: zooKeeperSource, Topics: map[string]*kafkameta.Topic{}, HasAllTopics: within.isFull}
	err = s.readMigration(ctx, t)
	if err == nil {
		err = s.readBrokers(ctx, t)
	}
	if err == nil {
		err = s.readTopics(ctx, t, o, within)
	}
	if err == nil {
		err = s.readSettings(ctx, t, within)
	}
	if err == nil {
		s.controllerEpoch, _, err = readJSON[int32](ctx, t, "/controller_epoch")
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// isCopiedToLog reports whether /migration says that a KRaft controller has taken over the metadata.
func (s *zooKeeperState) isCopiedToLog() bool { return s.hasMigration && s.migrationOffset >= 0 }

// isClaimedByKRaft reports whether /controller names a KRaft controller. That znode outlives its controller.
func (s *zooKeeperState) isClaimedByKRaft() bool { return s.kraftEpoch > 0 }

type clusterZnode struct {
	ID string `json:"id"`
}

func checkClusterID(ctx context.Context, t *znodeTree, expected string) error {
	cluster, stat, err := readJSON[clusterZnode](ctx, t, "/cluster/id")
	switch {
	case err != nil:
		return err
	case stat == nil:
		return brokenStoreError{fmt.Errorf("%s/cluster/id does not exist, so no Kafka keeps its metadata there; %s", t.chroot, suggestChroot(ctx, t, expected))}
	case cluster.ID != expected:
		return brokenStoreError{fmt.Errorf("%s/cluster/id names the cluster %s, but the brokers are in %s; %s", t.chroot, cluster.ID, expected, suggestChroot(ctx, t, expected))}
	}
	return nil
}

// suggestChroot looks for the cluster at the root of ZooKeeper, and directly below it.
func suggestChroot(ctx context.Context, t *znodeTree, clusterID string) string {
	const maxCandidates = 50
	whole := &znodeTree{session: t.session, requestInterval: t.requestInterval}
	isThere := func(chroot string) bool {
		cluster, _, err := readJSON[clusterZnode](ctx, whole, chroot+"/cluster/id")
		return err == nil && cluster.ID == clusterID
	}
	if isThere("") {
		return "the cluster is at the root, so leave out the chroot"
	}
	names, _ := whole.listChildren(ctx, "/") // without them, the general advice remains
	for _, name := range names[:min(len(names), maxCandidates)] {
		if isThere("/" + name) {
			return "the cluster is below /" + name + ", so end --zookeeper with that chroot"
		}
	}
	return "give --zookeeper the value of zookeeper.connect in the brokers' settings, with its chroot"
}

func (s *zooKeeperState) readMigration(ctx context.Context, t *znodeTree) error {
	migration, stat, err := readJSON[struct {
		Version int    `json:"version"`
		Offset  *int64 `json:"kraft_metadata_offset"`
	}](ctx, t, "/migration")
	if err != nil {
		return err
	}
	if stat != nil {
		if migration.Version != 0 || migration.Offset == nil {
			return t.unexpectedData("/migration")
		}
		s.hasMigration = true
		s.migrationOffset = *migration.Offset
	}
	controller, stat, err := readJSON[struct {
		ID         int32 `json:"brokerid"`
		KRaftEpoch int32 `json:"kraftControllerEpoch"`
	}](ctx, t, "/controller")
	s.kraftEpoch = controller.KRaftEpoch
	s.controller = -1
	if stat != nil {
		s.controller = controller.ID
		s.electedAt = stat.Czxid
	}
	return err
}

func (s *zooKeeperState) readBrokers(ctx context.Context, t *znodeTree) error {
	names, err := t.listChildren(ctx, "/brokers/ids")
	if err != nil {
		return err
	}
	s.HasAllBrokers = true
	s.Brokers = map[int32]kafkameta.Registration{}
	s.registeredAt = map[int32]int64{}
	for _, name := range names {
		path := "/brokers/ids/" + name
		broker, stat, err := readJSON[struct {
			Endpoints []string `json:"endpoints"`
		}](ctx, t, path)
		if err != nil {
			return err
		}
		id, err := strconv.ParseInt(name, 10, 32)
		if err != nil {
			return t.unexpectedData(path)
		}
		if stat == nil {
			continue
		}
		s.Brokers[int32(id)] = kafkameta.Registration{Addresses: parseEndpoints(broker.Endpoints)}
		s.registeredAt[int32(id)] = stat.Czxid
		if stat.EphemeralOwner == 0 {
			s.since.registrations[int32(id)] = time.UnixMilli(stat.Ctime)
		}
	}
	return nil
}

// parseEndpoints reads texts such as PLAINTEXT://host:9092.
func parseEndpoints(endpoints []string) map[string]string {
	addresses := map[string]string{}
	for _, endpoint := range endpoints {
		listener, address, _ := strings.Cut(endpoint, "://")
		colon := strings.LastIndexByte(address, ':')
		if colon >= 0 {
			addresses[listener] = net.JoinHostPort(strings.Trim(address[:colon], "[]"), address[colon+1:])
		}
	}
	return addresses
}

func (s *zooKeeperState) readTopics(ctx context.Context, t *znodeTree, o Options, within passScope) (err error) {
	names := slices.Collect(maps.Keys(within.topics))
	if within.isFull {
		names, err = t.listChildren(ctx, "/brokers/topics")
		if err != nil {
			return err
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !o.selects(name) })
	slices.Sort(names)
	topics := make([]*kafkameta.Topic, len(names))
	err = forEach(ctx, len(names), func(ctx context.Context, i int) (err error) {
		topics[i], err = s.readAssignment(ctx, t, names[i])
		return err
	})
	if err != nil {
		return err
	}
	for i, name := range names {
		s.Topics[name] = topics[i]
	}
	err = s.readPartitionStates(ctx, t, names)
	if err != nil {
		return err
	}
	return s.readDeletions(ctx, t, o)
}

func (s *zooKeeperState) readDeletions(ctx context.Context, t *znodeTree, o Options) error {
	const parent = "/admin/delete_topics"
	deleted, err := t.listChildren(ctx, parent)
	if err != nil {
		return err
	}
	for _, name := range deleted {
		if o.selects(name) {
			s.unsettledTopics[name] = true
		}
		if s.Topics[name] == nil {
			continue
		}
		_, stat, err := t.read(ctx, parent+"/"+name)
		if err != nil {
			return err
		}
		if stat != nil {
			s.since.deletions[name] = time.UnixMilli(stat.Ctime)
		}
	}
	return nil
}

// readAssignment returns a topic with the replicas of its partitions, or nil if it does not exist.
func (s *zooKeeperState) readAssignment(ctx context.Context, t *znodeTree, name string) (*kafkameta.Topic, error) {
	assignment, stat, err := readJSON[struct {
		ID       string            `json:"topic_id"`
		Replicas map[int32][]int32 `json:"partitions"`
		Adding   map[int32][]int32 `json:"adding_replicas"`
		Removing map[int32][]int32 `json:"removing_replicas"`
	}](ctx, t, "/brokers/topics/"+name)
	if stat == nil {
		return nil, err
	}
	topic := &kafkameta.Topic{ID: cmp.Or(assignment.ID, kafkameta.NoTopicID), PartitionCount: len(assignment.Replicas)}
	for _, index := range slices.Sorted(maps.Keys(assignment.Replicas)) {
		p := kafkameta.NewPartition(index)
		p.Replicas = assignment.Replicas[index]
		topic.SetPartition(p)
		move := reassignment{began: time.UnixMilli(stat.Mtime), adding: assignment.Adding[index], removing: assignment.Removing[index]}
		if len(move.adding)+len(move.removing) > 0 {
			s.mu.Lock()
			s.since.reassignments[kafkameta.PartitionName{Topic: name, Index: index}] = move
			s.mu.Unlock()
		}
	}
	return topic, nil
}

func (s *zooKeeperState) readPartitionStates(ctx context.Context, t *znodeTree, topics []string) error {
	type stateRead struct {
		topic           string
		partition       *kafkameta.Partition
		controllerEpoch int32
	}
	var reads []stateRead
	for _, name := range topics {
		topic := s.Topics[name]
		for i := 0; topic != nil && i < len(topic.Partitions); i++ {
			reads = append(reads, stateRead{topic: name, partition: &topic.Partitions[i]})
		}
	}
	err := forEach(ctx, len(reads), func(ctx context.Context, i int) (err error) {
		reads[i].controllerEpoch, err = s.readPartitionState(ctx, t, reads[i].topic, reads[i].partition)
		return err
	})
	for _, read := range reads {
		if read.controllerEpoch > s.newestPartition.controllerEpoch {
			s.newestPartition = partitionStamp{fmt.Sprintf("%s-%d", read.topic, read.partition.Index), read.controllerEpoch}
		}
		// A controller with ZooKeeper writes the first state only once a replica is alive.
		if read.partition.Leader == kafkameta.NoState && !s.isCopiedToLog() && !slices.ContainsFunc(read.partition.Replicas, s.isRegistered) {
			s.unsettledTopics[read.topic] = true
		}
	}
	return err
}

func (s *zooKeeperState) isRegistered(broker int32) bool {
	_, exists := s.Brokers[broker]
	return exists
}

// readPartitionState completes a partition, and returns the epoch of the controller that wrote its state.
func (s *zooKeeperState) readPartitionState(ctx context.Context, t *znodeTree, topic string, p *kafkameta.Partition) (controllerEpoch int32, err error) {
	path := fmt.Sprintf("/brokers/topics/%s/partitions/%d/state", topic, p.Index)
	state, stat, err := readJSON[struct {
		Leader          *int32  `json:"leader"`
		LeaderEpoch     *int32  `json:"leader_epoch"`
		ControllerEpoch int32   `json:"controller_epoch"`
		ISR             []int32 `json:"isr"`
	}](ctx, t, path)
	if stat == nil {
		p.Leader = kafkameta.NoState
		return 0, err
	}
	if state.Leader == nil || state.LeaderEpoch == nil || state.ISR == nil {
		return 0, t.unexpectedData(path)
	}
	p.Leader = max(*state.Leader, kafkameta.NoLeader)
	p.LeaderEpoch = *state.LeaderEpoch
	p.PartitionEpoch = stat.Version
	p.ISR = state.ISR
	if p.Leader == kafkameta.NoLeader {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.since.leaderless[kafkameta.PartitionName{Topic: topic, Index: p.Index}] = time.UnixMilli(stat.Mtime)
	}
	return state.ControllerEpoch, nil
}

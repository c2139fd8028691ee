package push

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// cluster is an active controller's copy of what is in the store, like Kafka's
// ControllerContext. Elections use its live brokers and assignments, but read the state of
// partitions from the store again.
type cluster struct {
	live         []int32 // sorted
	epochs       map[int32]int64
	shuttingDown []int32
	topics       []*topic // in the order of the store, by name
	partitions   []*partition
	byID         map[protocol.Partition]*partition
	channels     map[int32]*channel
}

type topic struct {
	name       string
	version    int32 // of the topic's node
	partitions []*partition
	deleted    bool // pushes say that the partitions are deleted
}

// partition is the controller's cache of one partition.
type partition struct {
	id        protocol.Partition
	key       string
	statePath string
	topic     *topic
	// replicas is the assignment. During a reassignment it contains the old and the new
	// replicas.
	replicas, adding, removing []int32
	known                      bool // has a state in the store
	state                      State
	version                    int32
	// batch is the last batch that contains the partition's metadata, and place the index
	// there.
	batch *batch
	place int
}

func newCluster() *cluster {
	return &cluster{
		epochs:   map[int32]int64{},
		byID:     map[protocol.Partition]*partition{},
		channels: map[int32]*channel{},
	}
}

func (k *cluster) isLive(broker int32) bool { return contains(k.live, broker) }

// serving reports whether a broker is live and not about to stop.
func (k *cluster) serving(broker int32) bool {
	return k.isLive(broker) && !contains(k.shuttingDown, broker)
}

func (k *cluster) liveOf(brokers []int32) []int32 {
	return xslices.Filter(brokers, k.isLive)
}

func (k *cluster) addLive(broker int32, epoch int64) {
	if !k.isLive(broker) {
		live := append(slices.Clone(k.live), broker)
		slices.Sort(live)
		k.live = live
	}
	k.epochs[broker] = epoch
}

func (k *cluster) removeLive(broker int32) {
	k.live = without(k.live, broker)
	k.shuttingDown = without(k.shuttingDown, broker)
	delete(k.epochs, broker)
}

func (k *cluster) topic(name string) *topic {
	return xslices.Find(k.topics, func(t *topic) bool { return t.name == name })
}

// addTopic adds a topic, given the content of its node.
func (k *cluster) addTopic(name string, n topicNode, version int32) {
	t := &topic{name: name, version: version}
	for index, replicas := range n.Partitions {
		id := protocol.Partition{Topic: name, Index: atoi(index)}
		t.partitions = append(t.partitions, &partition{
			id: id, key: id.String(), statePath: StatePath(id), topic: t, replicas: replicas,
			adding: n.AddingReplicas[index], removing: n.RemovingReplicas[index],
		})
	}
	slices.SortFunc(t.partitions, func(a, b *partition) int { return int(a.id.Index) - int(b.id.Index) })
	k.topics = append(k.topics, t)
	for _, p := range t.partitions {
		k.partitions = append(k.partitions, p)
		k.byID[p.id] = p
	}
}

// removeTopic forgets a topic.
func (k *cluster) removeTopic(t *topic) {
	k.topics = slices.DeleteFunc(k.topics, func(o *topic) bool { return o == t })
	k.partitions = slices.DeleteFunc(k.partitions, func(p *partition) bool { return p.topic == t })
	for _, p := range t.partitions {
		delete(k.byID, p.id)
	}
}

// node returns the payload of the topic's node.
func (t *topic) node() topicNode {
	n := topicNode{
		Partitions:       map[string][]int32{},
		AddingReplicas:   map[string][]int32{},
		RemovingReplicas: map[string][]int32{},
	}
	for _, p := range t.partitions {
		index := itoa(p.id.Index)
		n.Partitions[index] = p.replicas
		if len(p.adding) > 0 {
			n.AddingReplicas[index] = p.adding
		}
		if len(p.removing) > 0 {
			n.RemovingReplicas[index] = p.removing
		}
	}
	return n
}

// knownPartitions lists the partitions that have a state in the store, and that match.
func (k *cluster) knownPartitions(matches func(*partition) bool) []*partition {
	return xslices.Filter(k.partitions, func(p *partition) bool { return p.known && matches(p) })
}

// leaderless lists the partitions whose leader is not live.
func (k *cluster) leaderless() []*partition {
	return k.knownPartitions(func(p *partition) bool { return !k.isLive(p.state.Leader) })
}

// hosted lists the partitions that have a replica on the broker.
func (k *cluster) hosted(broker int32) []*partition {
	return k.knownPartitions(func(p *partition) bool { return contains(p.replicas, broker) })
}

// target returns the assignment without the replicas that a reassignment removes.
func (p *partition) target() []int32 { return minus(p.replicas, p.removing) }

func (p *partition) reassigning() bool { return len(p.adding)+len(p.removing) > 0 }

// push returns the partition's state as sent to brokers.
func (p *partition) push(isNew bool) PartitionState {
	s := PartitionState{
		Partition:       p.id,
		ControllerEpoch: p.state.ControllerEpoch,
		Leader:          p.state.Leader,
		LeaderEpoch:     p.state.LeaderEpoch,
		ISR:             p.state.ISR,
		Version:         p.version,
		Replicas:        p.replicas,
		Adding:          p.adding,
		Removing:        p.removing,
		IsNew:           isNew,
	}
	if p.topic.deleted {
		s.Leader = protocol.Deleted
	}
	return s
}

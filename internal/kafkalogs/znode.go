package kafkalogs

import "strings"

// znodeKind says what Kafka keeps in a znode.
type znodeKind uint8

const (
	otherZnode      znodeKind = iota
	topicsZnode               // /brokers/topics
	topicZnode                // /brokers/topics/T
	partitionsZnode           // /brokers/topics/T/partitions
	stateZnode                // /brokers/topics/T/partitions/N/state
	brokersZnode              // /brokers/ids
	brokerZnode               // /brokers/ids/N
	deletionsZnode            // /admin/delete_topics
	controllerZnode           // /controller
)

// znode is a path without its chroot.
type znode struct {
	kind  znodeKind
	topic string
	// number is the index of a partition or the id of a broker.
	number int32
}

func parseZnode(path string) znode {
	path = strings.TrimRight(path, "/:")
	_, below, isOfBrokers := strings.Cut(path, "/brokers/")
	parts := strings.Split(below, "/")
	switch {
	case !isOfBrokers && strings.HasSuffix(path, "/admin/delete_topics"):
		return znode{kind: deletionsZnode}
	case !isOfBrokers && strings.HasSuffix(path, "/controller"):
		return znode{kind: controllerZnode}
	case below == "ids":
		return znode{kind: brokersZnode}
	case below == "topics":
		return znode{kind: topicsZnode}
	case len(parts) == 2 && parts[0] == "ids" && number(parts[1]) >= 0:
		return znode{kind: brokerZnode, number: number(parts[1])}
	case parts[0] != "topics":
		return znode{}
	case len(parts) == 2:
		return znode{kind: topicZnode, topic: parts[1]}
	case len(parts) == 3 && parts[2] == "partitions":
		return znode{kind: partitionsZnode, topic: parts[1]}
	case len(parts) == 5 && parts[2] == "partitions" && parts[4] == "state" && number(parts[3]) >= 0:
		return znode{kind: stateZnode, topic: parts[1], number: number(parts[3])}
	}
	return znode{}
}

// isFolder reports whether only the children of a znode matter.
func (z znode) isFolder() bool {
	return z.kind == topicsZnode || z.kind == partitionsZnode || z.kind == brokersZnode || z.kind == deletionsZnode
}

// kindOfData tells from its keys to which kind of znode some JSON belongs.
func kindOfData(text string) znodeKind {
	switch {
	case strings.Contains(text, `"leader_epoch"`):
		return stateZnode
	case strings.Contains(text, `"partitions"`):
		return topicZnode
	case strings.Contains(text, `"brokerid"`):
		return controllerZnode
	case strings.Contains(text, `"endpoints"`) || (strings.Contains(text, `"host"`) && strings.Contains(text, `"port"`)):
		return brokerZnode
	}
	return otherZnode
}

// znodeData has the fields of all kinds of znodes that are read.
type znodeData struct {
	Leader          *int32  `json:"leader"`
	LeaderEpoch     *int32  `json:"leader_epoch"`
	ControllerEpoch int32   `json:"controller_epoch"`
	ISR             []int32 `json:"isr"`

	Partitions map[int32][]int32 `json:"partitions"`
	TopicID    string            `json:"topic_id"`

	Endpoints []string `json:"endpoints"`
	Host      string   `json:"host"`
	Port      int      `json:"port"`

	BrokerID             *int32 `json:"brokerid"`
	KRaftControllerEpoch int32  `json:"kraftControllerEpoch"`
}

package push

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// The paths of Kafka's nodes in ZooKeeper.
const (
	controllerPath      = "/controller"
	controllerEpochPath = "/controller_epoch"
	brokersPath         = "/brokers"
	brokerIDsPath       = "/brokers/ids"
	topicsPath          = "/brokers/topics"
	isrChangesPath      = "/isr_change_notification"
	isrChangePrefix     = isrChangesPath + "/isr_change_"
)

// topLevelPaths are created by the first node that needs them. Parents come before
// children.
var topLevelPaths = []string{brokersPath, brokerIDsPath, topicsPath, isrChangesPath}

func brokerPath(id int32) string    { return brokerIDsPath + "/" + itoa(id) }
func topicPath(topic string) string { return topicsPath + "/" + topic }
func partsPath(topic string) string { return topicPath(topic) + "/partitions" }
func partitionDir(p protocol.Partition) string {
	return partsPath(p.Topic) + "/" + itoa(p.Index)
}
func itoa(n int32) string { return strconv.Itoa(int(n)) }

// StatePath returns the path of the node that stores a partition's state:
// /brokers/topics/T/partitions/P/state.
func StatePath(p protocol.Partition) string { return partitionDir(p) + "/state" }

// IsStatePath reports whether a node of the store holds the state of a
// partition.
func IsStatePath(path string) bool {
	_, ok := parseStatePath(path)
	return ok
}

// parseStatePath is the inverse of StatePath.
func parseStatePath(path string) (protocol.Partition, bool) {
	rest, ok := strings.CutPrefix(path, topicsPath+"/")
	if !ok {
		return protocol.Partition{}, false
	}
	parts := strings.Split(rest, "/")
	if len(parts) != 4 || parts[1] != "partitions" || parts[3] != "state" {
		return protocol.Partition{}, false
	}
	i, err := strconv.ParseInt(parts[2], 10, 32)
	if err != nil || i < 0 {
		return protocol.Partition{}, false
	}
	return protocol.Partition{Topic: parts[0], Index: int32(i)}, true
}

// badPayload returns the error for a node whose content cannot be decoded.
func badPayload(path string, data []byte, err error) error {
	return fmt.Errorf("store node %s holds %q, not the JSON Kafka keeps there: %w", path, data, err)
}

// State is the payload of a partition's state node. The partition epoch is not part of it:
// it is the version of the node.
type State struct {
	Leader          int32   `json:"leader"`
	LeaderEpoch     int32   `json:"leader_epoch"`
	ControllerEpoch int32   `json:"controller_epoch"`
	ISR             []int32 `json:"isr"`
}

// Encode returns the JSON of Kafka's partition state, always the same bytes
// for the same state.
func (s State) Encode() []byte {
	b := make([]byte, 0, 96)
	b = append(b, `{"controller_epoch":`...)
	b = strconv.AppendInt(b, int64(s.ControllerEpoch), 10)
	b = append(b, `,"leader":`...)
	b = strconv.AppendInt(b, int64(s.Leader), 10)
	b = append(b, `,"version":1,"leader_epoch":`...)
	b = strconv.AppendInt(b, int64(s.LeaderEpoch), 10)
	b = append(b, `,"isr":[`...)
	for i, r := range s.ISR {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, int64(r), 10)
	}
	return append(b, `]}`...)
}

// DecodeState reads what Encode or Kafka wrote at path.
func DecodeState(path string, data []byte) (State, error) {
	if s, ok := decodeOwnState(data); ok {
		return s, nil
	}
	var s State
	if err := json.Unmarshal(data, &s); err != nil {
		return State{}, badPayload(path, data, err)
	}
	return s, nil
}

// decodeOwnState reads exactly what Encode writes, without reflection, since a controller
// reads states more often than anything else.
func decodeOwnState(data []byte) (s State, ok bool) {
	rest := string(data)
	ok = true
	integer := func(prefix string) int32 {
		text, found := strings.CutPrefix(rest, prefix)
		n := 0
		for n < len(text) && (text[n] == '-' || text[n] >= '0' && text[n] <= '9') {
			n++
		}
		v, err := strconv.ParseInt(text[:n], 10, 32)
		rest = text[n:]
		ok = ok && found && err == nil
		return int32(v)
	}
	s.ControllerEpoch = integer(`{"controller_epoch":`)
	s.Leader = integer(`,"leader":`)
	s.LeaderEpoch = integer(`,"version":1,"leader_epoch":`)
	separator := `,"isr":[`
	for ok && rest != separator+"]}" && rest != "]}" {
		s.ISR = append(s.ISR, integer(separator))
		separator = ","
	}
	return s, ok
}

// topicNode is the payload of /brokers/topics/T. Partitions and the replicas
// being added and removed are listed by partition index.
type topicNode struct {
	Version          int                `json:"version"`
	Partitions       map[string][]int32 `json:"partitions"`
	AddingReplicas   map[string][]int32 `json:"adding_replicas"`
	RemovingReplicas map[string][]int32 `json:"removing_replicas"`
}

// encode sorts by partition, as encoding/json does with maps.
func (t topicNode) encode() []byte {
	t.Version = 3
	if t.AddingReplicas == nil {
		t.AddingReplicas = map[string][]int32{}
	}
	if t.RemovingReplicas == nil {
		t.RemovingReplicas = map[string][]int32{}
	}
	b, _ := json.Marshal(t) // maps of slices of integers always marshal
	return b
}

func decodeTopic(path string, data []byte) (topicNode, error) {
	t, err := decodeNode[topicNode](path, data)
	if err != nil {
		return t, err
	}
	for p, replicas := range t.Partitions {
		if _, err := strconv.ParseUint(p, 10, 31); err != nil {
			return t, badPayload(path, data, err)
		}
		if len(minus(replicas, t.RemovingReplicas[p])) == 0 {
			return t, badPayload(path, data, fmt.Errorf("partition %s has no replicas, or none that stays", p))
		}
	}
	return t, nil
}

// brokerNode is the payload of /brokers/ids/N. Only the timestamp differs between two
// registrations of a broker.
type brokerNode struct {
	Version   int      `json:"version"`
	Host      string   `json:"host"`
	Port      int      `json:"port"`
	Endpoints []string `json:"endpoints"`
	JMXPort   int      `json:"jmx_port"`
	Timestamp string   `json:"timestamp"`
}

func (n brokerNode) encode() []byte {
	b, _ := json.Marshal(n) // strings and integers always marshal
	return b
}

// controllerNode is the payload of /controller.
type controllerNode struct {
	Version   int    `json:"version"`
	BrokerID  int32  `json:"brokerid"`
	Timestamp string `json:"timestamp"`
	KRaft     int    `json:"kraftControllerEpoch"`
}

func (n controllerNode) encode() []byte {
	n.Version, n.KRaft = 2, -1
	b, _ := json.Marshal(n) // strings and integers always marshal
	return b
}

// controllerIn returns the controller named in /controller, or noController if the content
// cannot be decoded.
func controllerIn(data []byte) int32 {
	n, err := decodeNode[controllerNode](controllerPath, data)
	if err != nil {
		return noController
	}
	return n.BrokerID
}

func decodeEpoch(data []byte) (int32, error) {
	n, err := strconv.ParseInt(string(data), 10, 32)
	if err != nil {
		return 0, badPayload(controllerEpochPath, data, err)
	}
	return int32(n), nil
}

// isrChangeNode is the payload of a notification about in-sync sets that
// leaders changed themselves.
type isrChangeNode struct {
	Version    int                  `json:"version"`
	Partitions []isrChangePartition `json:"partitions"`
}

type isrChangePartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

func (n isrChangeNode) encode() []byte {
	n.Version = 1
	b, _ := json.Marshal(n) // strings and integers always marshal
	return b
}

// decodeNode decodes the JSON payload of the node at path.
func decodeNode[T any](path string, data []byte) (T, error) {
	var n T
	if err := json.Unmarshal(data, &n); err != nil {
		return n, badPayload(path, data, err)
	}
	return n, nil
}

package wire

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
)

// keyPlain is the key of requests in the nodes' own protocol. Kafka does not use it.
const keyPlain = 0x7374

// messages lists all messages of this protocol by the name of their type. A message is
// encoded as its name, a line feed, and its JSON.
var messages = func() map[string]reflect.Type {
	byName := map[string]reflect.Type{}
	for _, m := range []node.Message{
		&protocol.MetadataRequest{}, &protocol.MetadataResponse{}, &node.ClusterRequest{}, &node.ClusterResponse{},
		&protocol.ElectLeadersRequest{}, &protocol.AlterReassignmentRequest{}, &protocol.AdminResponse{},
		&protocol.CreateTopicRequest{}, &protocol.DeleteTopicRequest{},
		&protocol.ProduceRequest{}, &protocol.ProduceResponse{}, &protocol.FetchRequest{}, &protocol.FetchResponse{},

		&push.LeaderAndISRRequest{}, &push.LeaderAndISRResponse{}, &push.UpdateMetadataRequest{}, &push.UpdateMetadataResponse{},
		&push.StopReplicaRequest{}, &push.StopReplicaResponse{}, &push.AlterPartitionRequest{}, &push.AlterPartitionResponse{},
		&push.ControlledShutdownRequest{}, &push.ControlledShutdownResponse{}, &push.ReplicaFetchRequest{}, &push.ReplicaFetchResponse{},

		&raft.VoteRequest{}, &raft.VoteResponse{}, &raft.BeginQuorumEpochRequest{}, &raft.BeginQuorumEpochResponse{},
		&raft.EndQuorumEpochRequest{}, &raft.EndQuorumEpochResponse{}, &raft.FetchRequest{}, &raft.FetchResponse{},
		&raft.FetchSnapshotRequest{}, &raft.FetchSnapshotResponse{},

		&kraft.BrokerRegistrationRequest{}, &kraft.BrokerRegistrationResponse{}, &kraft.BrokerHeartbeatRequest{}, &kraft.BrokerHeartbeatResponse{},
		&kraft.AlterPartitionRequest{}, &kraft.AlterPartitionResponse{}, &kraft.ReplicaFetchRequest{}, &kraft.ReplicaFetchResponse{},
	} {
		byName[nameOf(m)] = reflect.TypeOf(m).Elem()
	}
	return byName
}()

func nameOf(m node.Message) string { return fmt.Sprintf("%T", m) }

func appendMessage(to []byte, m node.Message) ([]byte, error) {
	if messages[nameOf(m)] == nil {
		return to, fmt.Errorf("%T cannot be sent: expected a message of a toy system", m)
	}
	text, err := json.Marshal(m)
	return append(append(append(to, nameOf(m)...), '\n'), text...), err
}

func parseMessage(p []byte) (node.Message, error) {
	name, text, _ := bytes.Cut(p, []byte{'\n'})
	kind := messages[string(name)]
	if kind == nil {
		return nil, fmt.Errorf("message %.40q: expected one of a toy system", name)
	}
	m := reflect.New(kind)
	if err := json.Unmarshal(text, m.Interface()); err != nil {
		return nil, fmt.Errorf("message %s: %w", name, err)
	}
	return m.Interface(), nil
}

// AppendRequest appends the frame of a node's request.
func (*Protocol) AppendRequest(to []byte, id int32, from node.ID, m node.Message) ([]byte, error) {
	start := len(to)
	to = append(to, 0, 0, 0, 0)
	to = binary.BigEndian.AppendUint32(to, keyPlain<<16) // and version 0
	to = binary.BigEndian.AppendUint32(to, uint32(id))
	to = binary.BigEndian.AppendUint16(to, uint16(len(from)))
	to, err := appendMessage(append(to, from...), m)
	return finish(to, start), err
}

// RequestName returns the bytes by which AppendRequest names the type of a message, and their offset in its frame.
func RequestName(from node.ID, m node.Message) (name []byte, offset int) {
	const header = 4 + 4 + 4 + 2 // the length, the key and version, the id, and the length of from
	return []byte(nameOf(m) + "\n"), header + len(from)
}

// ResponseID returns the id of the request that a frame answers.
func (*Protocol) ResponseID(frame []byte) (int32, error) {
	if len(frame) < 4 {
		return 0, fmt.Errorf("answer of %d bytes: expected at least 4", len(frame))
	}
	return int32(binary.BigEndian.Uint32(frame)), nil
}

// ParseResponse parses the answer to a request of AppendRequest.
func (*Protocol) ParseResponse(frame []byte) (node.Message, error) { return parseMessage(frame[4:]) }

// caller is a client that uses the nodes' own protocol.
type caller struct {
	protocol.Connections
	self protocol.ID
}

// NewCaller returns a client of the nodes at the given addresses.
func NewCaller(self protocol.ID, addresses map[protocol.ID]string) protocol.Caller {
	return &caller{protocol.Connections{Addresses: addresses}, self}
}

// Call implements protocol.Caller.
func (c *caller) Call(ctx context.Context, to protocol.ID, m protocol.Message, timeout time.Duration) (protocol.Message, error) {
	var p *Protocol
	frame, err := p.AppendRequest(nil, 1, c.self, m)
	if err != nil {
		return nil, err
	}
	answer, err := c.Exchange(ctx, to, frame, timeout)
	if err != nil {
		return nil, err
	}
	if _, err := p.ResponseID(answer); err != nil {
		return nil, err
	}
	return p.ParseResponse(answer)
}

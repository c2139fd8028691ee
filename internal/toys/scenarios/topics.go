package scenarios

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// topicTimeout is long, since creating a topic takes several writes to the store, one after
// the other.
const topicTimeout = 10 * time.Second

// changeTopic creates or deletes a topic.
func (p *player) changeTopic(s Step) error {
	var request node.Message = &protocol.DeleteTopicRequest{Topic: s.Topic}
	if s.Verb == "create" {
		create := &protocol.CreateTopicRequest{Topic: s.Topic}
		for range s.Value {
			create.Replicas = append(create.Replicas, s.Brokers)
		}
		request = create
	}
	to := p.named(roleActive)
	text, err := p.call(to, request, topicTimeout,
		histories.Event{F: "write", Key: histories.String(s.Topic), Value: histories.String(english.Count(int(s.Value), "partition"))},
		func(m node.Message) (protocol.Code, string, histories.Event) {
			return m.(*protocol.AdminResponse).Error, "done", histories.Event{}
		})
	what := s.Verb + " topic " + s.Topic
	if s.Value > 0 {
		what += " with " + english.Count(int(s.Value), "partition")
	}
	fmt.Fprintf(p.out, "  > a client asks %s to %s: %s\n", to, what, text)
	return errors.Join(err, p.lanes.flush(p.out))
}

// describe asks brokers how many partitions a topic has.
func (p *player) describe(topic string, of ...int32) error {
	err := p.each(of, "how many partitions does "+topic+" have?", func(b node.ID) (string, error) {
		return p.call(b, &node.ClusterRequest{Topics: []string{topic}}, time.Second,
			histories.Event{F: "read", Key: histories.String(topic), Node: string(b), Path: string(protocol.ReadBroker)},
			func(m node.Message) (protocol.Code, string, histories.Event) {
				n := len(m.(*node.ClusterResponse).Partitions)
				return m.(*node.ClusterResponse).Error, strconv.Itoa(n), histories.Event{Value: histories.String(english.Count(n, "partition"))}
			})
	})
	if err == nil {
		fmt.Fprintln(p.out)
	}
	return err
}

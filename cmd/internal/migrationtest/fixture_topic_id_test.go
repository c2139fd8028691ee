package migrationtest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
)

const topicIDField = "topic_id"

// topicZnode keeps every field undecoded, so that rewriting the znode changes only the topic id.
type topicZnode map[string]json.RawMessage

// removeTopicID rewrites a topic's znode without its id, as tools from before Kafka 2.8 do. It is for
// the ZooKeeper phase. It confirms that all brokers keep the id, and returns it in Kafka's notation.
//
// The state lasts until restoreTopicID, or until another broker becomes the controller: a new
// controller gives the topic a new id.
func (c *cluster) removeTopicID(topic string) string {
	c.t.Helper()
	path := "/brokers/topics/" + topic
	fields := awaitZnode[topicZnode](c, path)
	var id string
	c.must("decode the id of "+topic, json.Unmarshal(fields[topicIDField], &id))
	delete(fields, topicIDField)
	c.writeTopicZnode(path, fields)

	c.awaitOnAllBrokers("the old id of "+topic, func(ctx context.Context, b *broker) error {
		described, err := b.topic(ctx, topic)
		if err != nil {
			return err
		}
		if got := base64.RawURLEncoding.EncodeToString(described.TopicID[:]); got != id {
			return fmt.Errorf("it has the id %s instead of %s", got, id)
		}
		return nil
	})
	if stored, found := awaitZnode[topicZnode](c, path)[topicIDField]; found {
		c.t.Fatalf("%s has the id %s again", path, stored)
	}
	return id
}

// restoreTopicID undoes removeTopicID.
func (c *cluster) restoreTopicID(topic, id string) {
	c.t.Helper()
	path := "/brokers/topics/" + topic
	encodedID, err := json.Marshal(id)
	c.must("encode the id of "+topic, err)
	fields := awaitZnode[topicZnode](c, path)
	fields[topicIDField] = encodedID
	c.writeTopicZnode(path, fields)
}

func (c *cluster) writeTopicZnode(path string, fields topicZnode) {
	c.t.Helper()
	data, err := json.Marshal(fields)
	c.must("encode "+path, err)
	_, err = c.zooKeeper.Set(c.znodePath(path), data, anyVersion)
	c.must("write "+path, err)
}

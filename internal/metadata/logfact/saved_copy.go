package logfact

import "github.com/stalemate-io/stalemate/internal/metadata/kafkameta"

// SavedCopy is a copy of Kafka's metadata as a file shows it, such as one answer of a broker.
type SavedCopy struct {
	// Copy has no name yet.
	kafkameta.Copy
	File      string
	FirstLine int
	// Broker is the broker that answered, or kafkameta.Unknown.
	Broker int32
	// Host is the server that was asked, or the prefix of the lines. It may be empty.
	Host string
	// Heading is the name that tail printed above the copy, if several files were joined.
	Heading string
	// IsFromAnyBroker means that the tool used Host only to find the cluster, and then asked a broker of its own choice.
	IsFromAnyBroker bool
	// IsList means that the copy has only the names of topics.
	IsList bool
	// Controller is the broker that the copy names as controller, kafkameta.NoLeader or kafkameta.Unknown.
	Controller int32

	// AssumedTopics have an entry in Topics, although the copy does not show that they exist. For example, a missing
	// znode for a partition's state says nothing about the znode of its topic.
	AssumedTopics map[string]bool
	// RefusedTopics has the error that came in place of a topic.
	RefusedTopics map[string]string
	// DeletingTopics are marked for deletion. Brokers drop such a topic before ZooKeeper does.
	DeletingTopics []string
	// IsMigrating means that a controller of KRaft has taken over this ZooKeeper. Brokers of KRaft do not register there.
	IsMigrating bool
	// IsEdited means that the copy begins with a "set" in ZooKeeper's shell that kept the leader epoch.
	IsEdited bool

	// Lines has the evidence for each subject.
	Lines map[Subject]Line

	// unsorted has the position of each partition in the topics that SortPartitions has yet to sort.
	unsorted map[*kafkameta.Topic]map[int32]int
}

// Subject is what a line of a saved copy is about: a partition, a topic, a broker or a whole list.
type Subject struct {
	Topic  string
	Number int32
}

// The subjects of the lines that list all topics and all brokers, and of the line that names the controller.
var (
	AllTopics     = Subject{Number: -1}
	AllBrokers    = Subject{Number: -2}
	TheController = Subject{Number: -3}
)

// TopicSubject returns the subject of a topic.
func TopicSubject(name string) Subject { return Subject{name, -1} }

// BrokerSubject returns the subject of a broker.
func BrokerSubject(id int32) Subject { return Subject{Number: id} }

// NewSavedCopy returns an empty copy that begins at a line of a file.
func NewSavedCopy(kind kafkameta.Kind, file string, line int) *SavedCopy {
	return &SavedCopy{
		Copy: kafkameta.Copy{
			Source: kafkameta.Source{Kind: kind}, Topics: map[string]*kafkameta.Topic{}, Brokers: map[int32]kafkameta.Registration{},
			AbsentBrokers: map[int32]bool{},
		},
		File: file, FirstLine: line, Broker: kafkameta.Unknown, Controller: kafkameta.Unknown,
		AssumedTopics: map[string]bool{}, RefusedTopics: map[string]string{}, Lines: map[Subject]Line{},
	}
}

// AddTopic records that a topic exists, and returns it. What is already known of the topic stays.
func (c *SavedCopy) AddTopic(name string) *kafkameta.Topic {
	if c.Topics[name] == nil {
		c.Topics[name] = &kafkameta.Topic{}
	}
	delete(c.AssumedTopics, name)
	return c.Topics[name]
}

// RemoveTopic records that the copy lacks a topic.
func (c *SavedCopy) RemoveTopic(name string, line Line) {
	c.Topics[name] = nil
	c.Lines[TopicSubject(name)] = line
	delete(c.AssumedTopics, name)
}

// SetPartition records the state of a partition.
func (c *SavedCopy) SetPartition(topic string, p kafkameta.Partition, line Line) {
	c.PutPartition(topic, p)
	c.Lines[Subject{topic, p.Index}] = line
}

// SetBroker records that a broker is registered.
func (c *SavedCopy) SetBroker(id int32, addresses map[string]string, line Line) {
	c.Brokers[id] = kafkameta.Registration{Addresses: addresses}
	c.Lines[BrokerSubject(id)] = line
	delete(c.AbsentBrokers, id)
}

// SetController records which broker the copy names as controller.
func (c *SavedCopy) SetController(id int32, line Line) {
	c.Controller = id
	c.Lines[TheController] = line
}

// RemoveBroker records that a broker is not registered.
func (c *SavedCopy) RemoveBroker(id int32, line Line) {
	delete(c.Brokers, id)
	c.Lines[BrokerSubject(id)] = line
	c.AbsentBrokers[id] = true
}

// LineOf returns the line that best shows the copy's value for an item.
func (c *SavedCopy) LineOf(item kafkameta.Item) (line Line, found bool) {
	partition := Subject{item.Topic, item.Number}
	subjects := []Subject{TopicSubject(item.Topic), AllTopics, partition}
	switch item.Field {
	case kafkameta.FieldBroker:
		subjects = []Subject{BrokerSubject(item.Number), AllBrokers}
	case kafkameta.FieldLeader, kafkameta.FieldISR:
		subjects = []Subject{partition}
	case kafkameta.FieldReplicas:
		subjects = []Subject{partition, TopicSubject(item.Topic)}
		if c.Kind == kafkameta.ZooKeeper { // it keeps the replicas in the topic's znode
			subjects = []Subject{TopicSubject(item.Topic), partition}
		}
	}
	for _, subject := range subjects {
		line, found = c.Lines[subject]
		if found {
			return line, true
		}
	}
	return Line{}, false
}

package kafkalogs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkameta"
	"github.com/stalemate-io/stalemate/internal/logfact"
)

// znodeCopies builds copies of Kafka's metadata from the answers in a transcript of ZooKeeper's shell.
//
// Within one session, a later answer replaces an earlier one. Otherwise a repeated znode begins another copy, because the
// two answers may be from different servers that both call themselves localhost.
type znodeCopies struct {
	server string
	// session counts the sessions so far. It is 0 if no banner or prompt has shown one.
	session  int
	byServer map[string]*serverCopy
	// lastState is the partition to which a stat that follows belongs, or nil.
	lastState *kafkameta.Partition
}

// serverCopy is the newest copy of one server.
type serverCopy struct {
	*logfact.Detail
	// sessions has the session in which each znode was read.
	sessions map[znode]int
}

func (z *znodeCopies) beginSession(server string) {
	z.server = server
	z.session++
}

// copyFor returns the copy to which an answer about a znode belongs, and makes f a fact of it.
func (z *znodeCopies) copyFor(node znode, f *Fact) *logfact.SavedCopy {
	current := z.byServer[z.server]
	if current == nil {
		current = z.beginCopy(f)
	}
	session, isRepeated := current.sessions[node]
	if isRepeated && (session == 0 || session != z.session) {
		current = z.beginCopy(f)
	}
	current.sessions[node] = z.session
	f.Kind = logfact.Saved
	f.Detail = current.Detail
	return current.Copy
}

func (z *znodeCopies) beginCopy(f *Fact) *serverCopy {
	next := &serverCopy{newCopyDetail(kafkameta.ZooKeeper, cmp.Or(f.Source, z.server), f), map[znode]int{}}
	switch previous := z.byServer[z.server]; {
	case previous != nil && previous.Copy.Host == next.Copy.Host:
		next.Place = previous.Place
	case z.byServer == nil:
		next.Place = f.File
		z.byServer = map[string]*serverCopy{}
	default:
		next.Place = fmt.Sprintf("%s:%d", f.File, f.Line)
	}
	z.byServer[z.server] = next
	return next
}

// recordData reads the JSON in a line as the content of a znode. isSet means that the line writes it.
func (z *znodeCopies) recordData(node znode, text string, isSet bool, f *Fact) lineResult {
	z.lastState = nil
	if node.kind == otherZnode || node.kind != kindOfData(text) {
		return lineResult{kind: shellCommands}
	}
	var data znodeData
	start := strings.IndexByte(text, '{')
	err := json.NewDecoder(strings.NewReader(text[start:])).Decode(&data)
	if err != nil || (node.kind == stateZnode && (data.Leader == nil || data.LeaderEpoch == nil)) {
		return damagedResult
	}
	quote := text
	if strings.Contains(text[:start], "addauth ") || strings.Contains(text[:start], "password") {
		quote = text[start:]
	}
	line := quoteLine(f, quote)
	switch node.kind {
	case stateZnode:
		z.recordState(node, data, isSet, line, f)
	case topicZnode:
		setAssignment(z.copyFor(node, f), node.topic, data, line)
	case brokerZnode:
		z.copyFor(node, f).SetBroker(node.number, data.addresses(), line)
	case controllerZnode:
		z.copyFor(node, f).IsMigrating = data.KRaftControllerEpoch > 0
	}
	return lineResult{isFact: true, quote: quote}
}

func (z *znodeCopies) recordState(node znode, data znodeData, isSet bool, line logfact.Line, f *Fact) {
	if isSet && z.changesLeaderWithinEpoch(node, data) {
		z.beginCopy(f).Copy.IsEdited = true
	}
	saved := z.copyFor(node, f)
	p := partitionWithReplicas(saved, node)
	p.Leader = *data.Leader
	p.LeaderEpoch = *data.LeaderEpoch
	p.ISR = data.ISR
	saved.SetPartition(node.topic, p, line)
	z.lastState = saved.Topics[node.topic].Partition(node.number)

	f.Kind = Decided
	f.Partition = partitionName(node.topic, node.number)
	f.State = State{p.Leader, p.LeaderEpoch, data.ControllerEpoch, Unknown, p.ISR}
	f.ControllerEpoch = data.ControllerEpoch
}

// changesLeaderWithinEpoch reports whether a new state has another leader than the one that was read before, in the same epoch.
// Kafka never writes such a state, so the earlier one is kept for the comparison.
func (z *znodeCopies) changesLeaderWithinEpoch(node znode, data znodeData) bool {
	current := z.byServer[z.server]
	if current == nil {
		return false
	}
	old := current.Copy.Topics[node.topic].Partition(node.number)
	return old != nil && old.LeaderEpoch == *data.LeaderEpoch && old.Leader != *data.Leader
}

// partitionWithReplicas returns a partition without a state. Its replicas are in another znode, and so they stay.
func partitionWithReplicas(saved *logfact.SavedCopy, node znode) kafkameta.Partition {
	p := kafkameta.NewPartition(node.number)
	if old := saved.Topics[node.topic].Partition(node.number); old != nil {
		p.Replicas = old.Replicas
	}
	return p
}

// setVersion records the version of the znode that was read last.
func (z *znodeCopies) setVersion(version int32) {
	z.lastState.PartitionEpoch = version
	z.lastState = nil
}

func setAssignment(saved *logfact.SavedCopy, name string, data znodeData, line logfact.Line) {
	topic := saved.AddTopic(name)
	topic.ID = cmp.Or(data.TopicID, kafkameta.NoTopicID)
	topic.PartitionCount = len(data.Partitions)
	for _, index := range slices.Sorted(maps.Keys(data.Partitions)) {
		p := kafkameta.NewPartition(index)
		if old := topic.Partition(index); old != nil {
			p = *old
		}
		p.Replicas = data.Partitions[index]
		topic.SetPartition(p)
	}
	saved.Lines[logfact.TopicSubject(name)] = line
}

// addresses returns a broker's addresses by listener. Before Kafka 0.9, a broker had only one.
func (d *znodeData) addresses() map[string]string {
	if len(d.Endpoints) == 0 {
		return map[string]string{"PLAINTEXT": fmt.Sprintf("%s:%d", d.Host, d.Port)}
	}
	addresses := map[string]string{}
	for _, endpoint := range d.Endpoints {
		listener, address, _ := strings.Cut(endpoint, "://")
		addresses[listener] = withoutBrackets.Replace(address)
	}
	return addresses
}

// withoutBrackets writes an address of IPv6 as kcat does.
var withoutBrackets = strings.NewReplacer("[", "", "]", "")

// recordChildren reads the answer to "ls".
func (z *znodeCopies) recordChildren(node znode, names []string, text string, f *Fact) lineResult {
	if !node.isFolder() {
		return lineResult{}
	}
	z.lastState = nil
	saved := z.copyFor(node, f)
	line := quoteLine(f, text)
	switch node.kind {
	case topicsZnode:
		setTopicList(saved, names, line)
	case brokersZnode:
		setBrokerList(saved, numbers(strings.Join(names, ",")), line)
	case deletionsZnode:
		saved.DeletingTopics = names
	case partitionsZnode:
		topic := saved.AddTopic(node.topic)
		if topic.ID == "" { // otherwise the assignment was read, which has new partitions first
			topic.PartitionCount = len(names)
			saved.Lines[logfact.TopicSubject(node.topic)] = line
		}
	}
	return factResult
}

func setTopicList(saved *logfact.SavedCopy, names []string, line logfact.Line) {
	earlier := saved.Topics
	saved.Topics = map[string]*kafkameta.Topic{}
	clear(saved.AssumedTopics)
	for _, name := range names {
		saved.Topics[name] = cmp.Or(earlier[name], &kafkameta.Topic{})
	}
	saved.HasAllTopics = true
	saved.Lines[logfact.AllTopics] = line
}

func setBrokerList(saved *logfact.SavedCopy, ids []int32, line logfact.Line) {
	earlier := saved.Brokers
	saved.Brokers = map[int32]kafkameta.Registration{}
	clear(saved.AbsentBrokers)
	for _, id := range ids {
		saved.Brokers[id] = earlier[id]
	}
	saved.HasAllBrokers = true
	saved.Lines[logfact.AllBrokers] = line
}

// recordMissing records that a znode does not exist.
func (z *znodeCopies) recordMissing(node znode, text string, f *Fact) lineResult {
	z.lastState = nil
	line := quoteLine(f, text)
	switch node.kind {
	case topicZnode:
		z.copyFor(node, f).RemoveTopic(node.topic, line)
	case brokerZnode:
		z.copyFor(node, f).RemoveBroker(node.number, line)
	case stateZnode:
		removeState(z.copyFor(node, f), node, line)
	default:
		return lineResult{kind: shellCommands}
	}
	return factResult
}

func removeState(saved *logfact.SavedCopy, node znode, line logfact.Line) {
	topic, isKnown := saved.Topics[node.topic]
	if topic == nil && (isKnown || saved.HasAllTopics) {
		return // the whole topic is missing
	}
	isAssumed := topic == nil || saved.AssumedTopics[node.topic]
	p := partitionWithReplicas(saved, node)
	p.Leader = kafkameta.NoState
	saved.SetPartition(node.topic, p, line)
	if isAssumed {
		saved.AssumedTopics[node.topic] = true
	}
}

// recordRefusal records that the shell was not allowed to read a znode.
func (z *znodeCopies) recordRefusal(node znode, message string, f *Fact) lineResult {
	if node.topic == "" {
		return lineResult{kind: shellCommands}
	}
	z.copyFor(node, f).RefusedTopics[node.topic] = message
	return factResult
}

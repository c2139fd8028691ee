package kafkalogs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// znodeCopies reconstructs Kafka's metadata from a transcript of ZooKeeper's shell. zooKeeperShell
// parses the transcript, and calls a record… method for each response to a command such as get or
// ls. The responses are collected in copies, each of which is the metadata as one ZooKeeper server
// showed it. The copies are later compared with each other, and with the brokers' views.
//
// A transcript may read the same znode twice:
//
//	session 1 at localhost  get /brokers/ids/1    goes into the first copy
//	session 1 at localhost  get /brokers/ids/1    replaces the earlier response in that copy
//	session 2 at localhost  get /brokers/ids/1    begins a second copy
//
// The second session gets its own copy, because the user may have logged in to another machine,
// whose server is also called localhost.
//
// Each record… method also fills in f, the Fact for the current line. Its parameter node is the
// parsed path of the znode. node.number is the partition's index or the broker's id in that path.
type znodeCopies struct {
	server string // of the current session
	// session is the number of the current session. It is 0 until a banner or prompt has shown one.
	session  int
	byServer map[string]*serverCopy
	// lastState is the partition whose state was just read, or nil. The znode's version may follow
	// in the next lines.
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

// copyFor returns the copy that a response about node belongs to, and makes f refer to that copy.
// It begins a new copy if the current one already has the znode, unless both responses are known to
// be from the same session.
func (z *znodeCopies) copyFor(node znode, f *Fact) *logfact.SavedCopy {
	current := z.byServer[z.server]
	if current == nil {
		current = z.beginCopy(f)
	}
	earlierSession, isRepeated := current.sessions[node]
	isKnownSameSession := earlierSession != 0 && earlierSession == z.session
	if isRepeated && !isKnownSameSession {
		current = z.beginCopy(f)
	}
	current.sessions[node] = z.session
	f.Kind = logfact.Saved
	f.Detail = current.Detail
	return current.Copy
}

// beginCopy begins a new copy for the current server. It also sets the field Place, which tells the
// reader of a report where to find the server's responses. That is the file's name for the first
// server in the file, and "file:line" for any later server.
func (z *znodeCopies) beginCopy(f *Fact) *serverCopy {
	next := &serverCopy{newCopyDetail(kafkameta.ZooKeeper, cmp.Or(f.Source, z.server), f), map[znode]int{}}
	switch previous := z.byServer[z.server]; {
	case previous != nil && previous.Copy.Host == next.Copy.Host: // a further copy of the same server
		next.Place = previous.Place
	case z.byServer == nil: // the first copy in the file
		next.Place = f.File
		z.byServer = map[string]*serverCopy{}
	default:
		next.Place = fmt.Sprintf("%s:%d", f.File, f.Line)
	}
	z.byServer[z.server] = next
	return next
}

// recordData parses the JSON in text as the content of a znode. isSet means that the line is a
// "set" command, which writes the content.
func (z *znodeCopies) recordData(node znode, text string, isSet bool, f *Fact) lineResult {
	z.lastState = nil
	if node.kind == otherZnode || node.kind != kindOfData(text) { // not Kafka's metadata, or not this znode's
		return lineResult{kind: shellCommands}
	}
	var data znodeData
	start := strings.IndexByte(text, '{')
	err := json.NewDecoder(strings.NewReader(text[start:])).Decode(&data)
	if err != nil || (node.kind == stateZnode && (data.Leader == nil || data.LeaderEpoch == nil)) {
		return damagedResult
	}
	// Do not quote the text before the JSON if it may contain a password.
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
		saved := z.copyFor(node, f)
		saved.IsMigrating = data.KRaftControllerEpoch > 0 // from ZooKeeper to KRaft
		saved.SetController(valueOr(data.BrokerID, Unknown), line)
	}
	return lineResult{isFact: true, quote: quote}
}

// recordState records the content of a partition's state znode: its leader, epochs and ISR.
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
	z.lastState = saved.Partition(node.topic, node.number)

	f.Kind = Decided
	f.Partition = partitionName(node.topic, node.number)
	f.State = State{Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, ControllerEpoch: data.ControllerEpoch, PartitionEpoch: Unknown, ISR: p.ISR}
	f.ControllerEpoch = data.ControllerEpoch
}

// changesLeaderWithinEpoch reports whether data has another leader than the state that was read
// before, but the same leader epoch. Kafka never makes such a change, so it is a manual edit. The
// caller then begins a new copy, to keep the earlier state for the comparison.
func (z *znodeCopies) changesLeaderWithinEpoch(node znode, data znodeData) bool {
	current := z.byServer[z.server]
	if current == nil {
		return false
	}
	old := current.Copy.Partition(node.topic, node.number)
	return old != nil && old.LeaderEpoch == *data.LeaderEpoch && old.Leader != *data.Leader
}

// partitionWithReplicas returns a partition that has no state yet, but keeps the replicas that are
// already known. They come from the topic's znode, so a new state does not affect them.
func partitionWithReplicas(saved *logfact.SavedCopy, node znode) kafkameta.Partition {
	p := kafkameta.NewPartition(node.number)
	if old := saved.Partition(node.topic, node.number); old != nil {
		p.Replicas = old.Replicas
	}
	return p
}

// setVersion records the version of the state znode that was just read. Kafka uses that version as
// the partition epoch.
func (z *znodeCopies) setVersion(version int32) {
	z.lastState.PartitionEpoch = version
	z.lastState = nil
}

// setAssignment records the content of a topic's znode: its id, and the replicas of each partition.
func setAssignment(saved *logfact.SavedCopy, name string, data znodeData, line logfact.Line) {
	topic := saved.AddTopic(name)
	topic.ID = cmp.Or(data.TopicID, kafkameta.NoTopicID)
	topic.PartitionCount = len(data.Partitions)
	for _, index := range slices.Sorted(maps.Keys(data.Partitions)) {
		p := kafkameta.NewPartition(index)
		if old := saved.Partition(name, index); old != nil {
			p = *old
		}
		p.Replicas = data.Partitions[index]
		saved.PutPartition(name, p)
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

// withoutBrackets removes the brackets around an IPv6 address, so that it is spelled as kcat prints
// it.
var withoutBrackets = strings.NewReplacer("[", "", "]", "")

// recordChildren records the response to "ls", which lists the names of a znode's children.
func (z *znodeCopies) recordChildren(node znode, names []string, text string, f *Fact) lineResult {
	if !node.isFolder() {
		return lineResult{kind: shellOtherLines}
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
		// Prefer the count from the topic's znode, where new partitions appear first.
		hasReadTopicZnode := topic.ID != ""
		if !hasReadTopicZnode {
			topic.PartitionCount = len(names)
			saved.Lines[logfact.TopicSubject(node.topic)] = line
		}
	}
	return factResult
}

// setTopicList makes names the complete list of topics. It keeps what is known about each of them.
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

// setBrokerList is like setTopicList for the registered brokers.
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
	case controllerZnode:
		z.copyFor(node, f).SetController(NoLeader, line)
	default:
		return lineResult{kind: shellCommands}
	}
	return factResult
}

// removeState records that a partition has no state znode. The partition can only be stored under
// an entry for its topic, but the missing znode does not show whether the topic exists. So if the
// topic is not known otherwise, its new entry is marked in AssumedTopics. If the topic is known not
// to exist, there is nothing to record.
func removeState(saved *logfact.SavedCopy, node znode, line logfact.Line) {
	topic, isKnown := saved.Topics[node.topic]
	// A nil entry means that the topic does not exist. So does no entry in a complete list.
	isTopicMissing := topic == nil && (isKnown || saved.HasAllTopics)
	if isTopicMissing {
		return
	}
	isAssumed := topic == nil || saved.AssumedTopics[node.topic]
	p := partitionWithReplicas(saved, node)
	p.Leader = kafkameta.NoState
	saved.SetPartition(node.topic, p, line)
	if isAssumed {
		saved.AssumedTopics[node.topic] = true
	}
}

// recordRefusal records that the shell was not allowed to read a znode of a topic.
func (z *znodeCopies) recordRefusal(node znode, message string, f *Fact) lineResult {
	z.copyFor(node, f).RefusedTopics[node.topic] = message
	return factResult
}

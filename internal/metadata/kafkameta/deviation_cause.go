package kafkameta

// deviationCause is the evidence from which a deviation gets its class.
type deviationCause uint8

const (
	twoLeadersInEpoch deviationCause = iota
	neverInLog
	outlastedDelay
	twoISRsInVersion
	neverCaughtUp
	neverInSync
	neverApplied
	ignored
	olderEpoch
	olderVersion
	earlierInLog
	behindInLog
	beforeLogStart
	aheadOfAuthority
	outOfSync
	notApplied
	mayBeIgnored
	orderUnknown
)

var causes = [...]struct {
	class  Class
	reason string
}{
	twoLeadersInEpoch: {Divergent, "one leader epoch has two leaders"},
	neverInLog:        {Divergent, "the log has not had this value since the offset that the copy has reached"},
	outlastedDelay:    {Divergent, "the difference has lasted longer than Kafka needs to pass on a change"},
	twoISRsInVersion:  {Divergent, "one version of the znode has two ISRs"},
	neverCaughtUp:     {Divergent, "the copy has stayed behind, although all faults were healed"},
	neverInSync:       {Divergent, "the replica copies no records, although its broker and the leader are up"},
	neverApplied:      {Divergent, "the broker knows the right value, but uses another"},
	ignored:           {Divergent, "the broker has read the stored value, but does not accept it"},
	mayBeIgnored:      {Undecided, "the broker may be about to use the stored value"},
	notApplied:        {Undecided, "the broker may be about to use the value that it knows"},
	outOfSync:         {Undecided, "the replica may still be catching up"},
	olderVersion:      {Lag, "the version of the znode is an older one"},
	olderEpoch:        {Lag, "the leader epoch is an older one"},
	earlierInLog:      {Lag, "the log had this value earlier"},
	behindInLog:       {Lag, "the copy lacks records of the metadata log"},
	beforeLogStart:    {Undecided, "the log has been replaced by a snapshot, so it no longer shows whether it once had this value"},
	aheadOfAuthority:  {Undecided, "the leader epoch is newer than it should be, but the copy may only have been read later"},
	orderUnknown:      {Undecided, "nothing shows which value is newer"},
}

// findCause returns the best evidence for why a value disagrees with the reference.
func (c *comparison) findCause(item Item, v, reference copyValue) deviationCause {
	hasEpochs := v.leaderEpoch() != Unknown && reference.leaderEpoch() != Unknown
	if item.Field == FieldLeader && hasEpochs && namesAnotherLeaderInSameEpoch(v, reference) {
		return twoLeadersInEpoch
	}
	if v.Unapplied[item] != "" && reference.Unapplied[item] == "" {
		return notApplied
	}
	inLog := orderUnknown
	if reference.Copy == c.Authority && reference.history != nil {
		inLog = c.findCauseInLog(item, v, reference.history)
	}
	switch {
	case causes[inLog].class != Undecided:
		return inLog
	case hasEpochs && v.leaderEpoch() < reference.leaderEpoch():
		return olderEpoch
	case hasEpochs && v.leaderEpoch() > reference.leaderEpoch():
		return aheadOfAuthority
	case item.Field == FieldISR && hasEpochs && v.znodeVersion() != Unknown && reference.znodeVersion() != Unknown:
		if v.znodeVersion() == reference.znodeVersion() {
			return twoISRsInVersion
		}
		return olderVersion
	case v.IsBehind && v.NextOffset < reference.NextOffset && inLog != beforeLogStart:
		return behindInLog
	}
	return inLog
}

// znodeVersion returns the version of a partition's znode, which orders the copies of ZooKeeper's servers among each
// other. It cannot be compared with the partition epoch in the log, because one write of a znode may stand for several changes.
func (v copyValue) znodeVersion() int32 {
	if v.Kind != ZooKeeper || v.partition == nil {
		return Unknown
	}
	return v.partition.PartitionEpoch
}

// namesAnotherLeaderInSameEpoch needs the topic's id on both sides, because epochs start again at 0 when a topic is
// deleted and created again.
func namesAnotherLeaderInSameEpoch(a, b copyValue) bool {
	return a.topic.hasID() && a.topic.ID == b.topic.ID && a.leaderEpoch() == b.leaderEpoch() && a.partition.Leader >= 0 && b.partition.Leader >= 0
}

// findCauseInLog looks for a value in the log's past. A copy that has reached an offset may hold any value that the
// item had from there on. For example, /migration says 10, and records 11 and 12 set a quota to 1 and then to 2.
// ZooKeeper may then have the quota of offset 10, or 1, or 2, but not a quota that record 9 removed.
func (c *comparison) findCauseInLog(item Item, v copyValue, past *replacedValues) deviationCause {
	isMissingBrokerConfig := item.Field == FieldBrokerConfig && v.value == Missing
	switch {
	case past.hadSince(item, v.value, c.listener, v.NextOffset):
		return earlierInLog
	case v.NextOffset == 0 && c.offsetOfZooKeeper() < past.start:
		// A broker without an offset is told of a change only after ZooKeeper has it, so it may be as far behind.
		return beforeLogStart
	case v.NextOffset == 0:
		return orderUnknown
	case item.Topic != "" && past.changedSince(Item{Field: FieldTopic, Topic: item.Topic}, v.NextOffset):
		// The topic is being created or deleted, so the copy may have any part of the old topic or the new one.
		return behindInLog
	case v.partition != nil && past.changedSince(Item{Field: FieldPartitionCount, Topic: item.Topic}, v.NextOffset):
		// ZooKeeper gets the assignment of a new partition before its state.
		return behindInLog
	case v.Kind == Broker && isMissingBrokerConfig && v.NextOffset >= past.start:
		return mayBeIgnored
	case v.Kind == Broker && item.Field.IsSetting():
		// A broker reports an offset before it has applied the settings up to that offset, so this is no proof yet.
		return orderUnknown
	case v.NextOffset < past.start:
		return beforeLogStart
	}
	return neverInLog
}

// offsetOfZooKeeper returns ZooKeeper's NextOffset, or 0 if ZooKeeper is not among the copies.
func (c *comparison) offsetOfZooKeeper() int64 {
	for _, held := range c.Copies {
		if held.Kind == ZooKeeper {
			return held.NextOffset
		}
	}
	return 0
}

package kafkalogs

import (
	"cmp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// rule is one of Kafka's messages that concern leadership.
type rule struct {
	// pattern is matched against the message without its sender; see match.
	pattern string
	// fact builds a fact from the texts matched by the stars.
	fact func(s speaker, found []string, f *Fact) bool
}

// rules are the messages of state-change.log, controller.log and server.log, by the
// version that writes them. The first match is used. The patterns come from Kafka's source:
// testdata/wordings.tsv lists every log statement of the classes that concern leadership.
var rules = []rule{
	// What a controller decides. 1.0 to 3.9; 0.8 has no epoch there.
	{"changed partition * from * to * with state *", func(s speaker, v []string, f *Fact) bool {
		f.New = v[1] == "NewPartition"
		return fillDecided(s, v[0], v[3], f)
	}},
	{"changed partition * state from * to * with assigned replicas *", func(s speaker, v []string, f *Fact) bool {
		f.Kind, f.Partition = Created, partition(v[0])
		return f.Partition != ""
	}},
	{"partition * state changed to * after removing replica *", func(s speaker, v []string, f *Fact) bool {
		return fillDecided(s, v[0], v[1], f)
	}},

	// What it sends. With a state for each partition up to 2.5.
	{"sending become-* LeaderAndIsr request * with correlationId * to broker * for partition *", func(s speaker, v []string, f *Fact) bool {
		f.Correlation = number(v[2])
		return fillSent(SentRole, s, v[1], v[3], v[4], f)
	}},
	{"sending become-* LeaderAndIsr request * to broker * for partition *", func(s speaker, v []string, f *Fact) bool {
		return fillSent(SentRole, s, v[1], v[2], v[3], f)
	}},
	{"sending UpdateMetadata request * with correlationId * to broker * for partition *", func(s speaker, v []string, f *Fact) bool {
		f.Correlation = number(v[1])
		return fillSent(SentCache, s, v[0], v[2], v[3], f)
	}},
	{"sending UpdateMetadata request * to brokers * for partition *", func(s speaker, v []string, f *Fact) bool {
		return fillSent(SentCache, s, v[0], v[1], v[2], f)
	}},

	// What brokers refuse: the guards.
	{"ignoring * request from controller * with correlation id * since its controller epoch * is old. Latest known controller epoch is *", func(s speaker, v []string, f *Fact) bool {
		return fillFenced(v[1], v[3], v[2], "its controller epoch is old; the latest known is "+v[4], f)
	}},
	{"ignoring LeaderAndIsr request from controller * with correlation id * epoch * for partition * since its associated leader epoch * current leader epoch *", parseRefusal},
	{"ignoring LeaderAndIsr request from controller * with correlation id * for partition * since its associated leader epoch * current leader epoch *", func(s speaker, v []string, f *Fact) bool {
		return parseRefusal(s, []string{v[0], v[1], "", v[2], v[3], v[4]}, f)
	}},
	{"received invalid LeaderAndIsr request with correlation id * from controller * epoch * with an older leader epoch * for partition * current leader epoch is *", func(s speaker, v []string, f *Fact) bool {
		how := " is older than the"
		if number(v[3]) == number(v[5]) { // Kafka calls that older too
			how = " is the same as the"
		}
		return parseRefusal(s, []string{v[1], v[0], v[2], v[4], v[3] + how, v[5]}, f)
	}},
	{"received update metadata request with correlation id * from an old controller * with epoch *. Latest known controller epoch is *", func(s speaker, v []string, f *Fact) bool {
		return fillFenced(v[1], v[2], v[0], "its controller epoch is old; the latest known is "+v[3], f)
	}},
	{"received * request with broker epoch * smaller than the current broker epoch * from controller * with epoch *", func(s speaker, v []string, f *Fact) bool {
		return fillFenced(v[3], v[4], "", "it is meant for the broker's life before: broker epoch "+v[1]+", now "+v[2], f)
	}},

	{"received * request with broker epoch * smaller than the current broker epoch *", func(_ speaker, v []string, f *Fact) bool { // up to 3.3
		return fillFenced("", "", "", "it is meant for the broker's life before: broker epoch "+v[1]+", now "+v[2], f)
	}},
	{"received stop replica request from an old controller epoch *. Latest known controller epoch is *", func(_ speaker, v []string, f *Fact) bool {
		return fillFenced("", v[0], "", "its controller epoch is old; the latest known is "+v[1], f)
	}},

	// What brokers receive and do.
	{"received LeaderAndIsr request * correlation id * from controller * epoch *", func(s speaker, v []string, f *Fact) bool {
		epoch, name, _ := strings.Cut(v[3], " for partition ")
		f.Kind, f.Correlation, f.Controller, f.ControllerEpoch = Received, number(v[1]), number(v[2]), number(epoch)
		return fillPartitionState(v[0], name, f)
	}},
	{"cached leader info * for partition * in response to UpdateMetadata request sent by controller * epoch * with correlation id *", func(s speaker, v []string, f *Fact) bool {
		f.Kind, f.Controller, f.ControllerEpoch, f.Correlation = Cached, number(v[2]), number(v[3]), number(v[4])
		return fillPartitionState(v[0], v[1], f)
	}},
	{"deleted partition * from metadata cache in response to UpdateMetadata request sent by controller * epoch * with correlation id *", func(s speaker, v []string, f *Fact) bool {
		f.Kind, f.Partition, f.Controller, f.ControllerEpoch, f.Correlation = Dropped, partition(v[0]), number(v[1]), number(v[2]), number(v[3])
		return f.Partition != ""
	}},
	{"handling LeaderAndIsr request correlationId * from controller *", func(s speaker, v []string, f *Fact) bool {
		controller, _, _ := strings.Cut(v[1], " ")
		f.Kind, f.Correlation, f.Controller = Handling, number(v[0]), number(controller)
		return f.Correlation != Unknown
	}},
	{"add * partitions and deleted * partitions from metadata cache in response to UpdateMetadata request sent by controller * epoch * with correlation id *", func(s speaker, v []string, f *Fact) bool {
		f.Kind, f.Controller, f.ControllerEpoch, f.Correlation = Commanded, number(v[2]), number(v[3]), number(v[4])
		return f.ControllerEpoch != Unknown
	}},
	{"leader * starts at leader epoch * from offset *", func(s speaker, v []string, f *Fact) bool {
		ok := fillRole(s.id, v[0], v[1], v[2], f)
		f.To = parseRemovingReplicas(v[2])
		if more, told := match(v[2], "* with partition epoch *, high watermark *, ISR [*]*"); told { // from 3.3
			f.State.PartitionEpoch, f.State.ISR = number(more[1]), numbers(more[3])
		}
		return ok
	}},
	{"follower * starts at leader epoch * from offset *", func(s speaker, v []string, f *Fact) bool {
		_, after, _ := strings.Cut(v[2], "Current leader is ")
		leader, _, _ := strings.Cut(after, ".")
		return fillRole(number(leader), v[0], v[1], v[2], f)
	}},
	{"* starts at Leader Epoch * from offset *", parseLegacyLeaderRole},
	{"* starts at leader epoch * from offset *", parseLegacyLeaderRole},
	{"creating new partition * with topic id *", func(_ speaker, v []string, f *Fact) bool {
		f.Kind, f.Partition = Opened, partition(v[0])
		f.TopicID, _, _ = strings.Cut(v[1], ".")
		return f.Partition != ""
	}},

	// What KRaft's controllers replay. Clean changes are logged only at the level DEBUG.
	{"created partition * and PartitionRegistration(*)*", parseReplayedPartition}, // up to 3.5
	{"replayed PartitionRecord for new partition * and PartitionRegistration(*)*", parseReplayedPartition},
	{"replayed PartitionRecord for existing partition * and PartitionRegistration(*)*", parseReplayedPartition},
	{changeMessage, parseReplayedChange},
	{"uNCLEAN " + changeMessage, parseReplayedChange},
	{"replayed partition change * for topic *. (*)*", parseReplayedChangeRecord},
	{"replayed partition assignment change * for topic *. (*)*", parseReplayedChangeRecord},

	// A leader whose state has been replaced. Up to 2.7 it tells so itself, later at the level
	// DEBUG. The controller's lines follow.
	{"cached zkVersion * not equal to that in zookeeper*", func(s speaker, v []string, f *Fact) bool {
		f.State.PartitionEpoch = number(strings.Trim(v[0], "[]"))
		return fillStale(s.id, s.partition, "its zkVersion "+strings.Trim(v[0], "[]")+" was not the one in ZooKeeper", f)
	}},
	{"controller failed to update ISR to * since we sent an old leader epoch*", parseOldLeaderEpoch},
	{"failed to update ISR to * since we sent an old leader epoch*", parseOldLeaderEpoch},
	{"failed to update ISR to * since the leader epoch is old*", parseOldLeaderEpoch},
	{"failed to alter partition to * since the leader epoch is old*", parseOldLeaderEpoch},
	{"controller failed to update ISR to * due to invalid zk version*", parseOldVersion},
	{"failed to update ISR to * due to invalid version*", parseOldVersion},
	{"failed to update ISR to * because the version is invalid*", parseOldVersion},
	{"failed to alter partition to * because the partition epoch is invalid*", parseOldVersion},
	{"failed to update ISR to * for partition *, bad ZK version*", func(_ speaker, v []string, f *Fact) bool {
		f.State, _ = state(v[0])
		return fillStale(f.State.Leader, v[1], "its zkVersion was not the one in ZooKeeper", f)
	}},
	{"rejecting * request from node * for * because the current leader epoch is *, not *.*", func(_ speaker, v []string, f *Fact) bool {
		f.State.LeaderEpoch = number(v[4])
		return number(v[4]) < number(v[3]) && fillStale(number(v[1]), v[2], "its leader epoch was "+v[4]+", and the controller's "+v[3], f)
	}},
	{"rejecting * request from node * for * because the current partition epoch is *, not *.*", func(_ speaker, v []string, f *Fact) bool {
		f.State.PartitionEpoch = number(v[4])
		return number(v[4]) < number(v[3]) && fillStale(number(v[1]), v[2], "its partition epoch was "+v[4]+", and the controller's "+v[3], f)
	}},
	{"rejecting * request from node * for * because the current leader is *.*", func(_ speaker, v []string, f *Fact) bool {
		return fillStale(number(v[1]), v[2], "the controller had leader "+v[3], f)
	}},
	{"skipped the become-leader state change for * with topic id * since it is already the leader *", func(_ speaker, v []string, f *Fact) bool {
		f.Kind, f.Partition = Accepted, partition(v[0])
		f.State, _ = state(v[1])
		f.To = parseRemovingReplicas(v[1])
		return f.Partition != ""
	}},
	{"iSR updated *ersion updated to *", func(s speaker, v []string, f *Fact) bool {
		f.Kind, f.Partition, f.State.PartitionEpoch = Accepted, s.partition, number(strings.Trim(v[1], "[]"))
		f.State.ISR = numbers(v[0])
		return f.Partition != ""
	}},

	// What followers and their fetchers do. Up to 3.0 only the log itself tells that it is truncated.
	{"truncating partition * with TruncationState(offset=*,*", parseFetcherTruncation},
	{"truncating partition * to local high watermark *", parseTruncationToWatermark},
	{"truncating log * to offset *", parseTruncationToWatermark},
	{"truncated log segment * to target offset *", parseSegmentTruncation},
	{"truncating to offset *", parseLogTruncation},
	{"truncating to * has no effect *", func(s speaker, v []string, f *Fact) bool { return fillNotTruncated(s.partition, v[0], f) }},
	{"failed to truncate * at offset *", parseTruncationFailed},
	{"unexpected error occurred during truncation for * at offset *", parseTruncationFailed},
	{"current offset * for partition * *out of range* offset to *", func(s speaker, v []string, f *Fact) bool { return fillOffsetReset(s, v[1], v[0], v[4], f) }},
	{"reset fetch offset for partition * from * to current leader's latest offset *", func(s speaker, v []string, f *Fact) bool {
		return fillOffsetReset(s, v[0], v[1], v[2], f)
	}},
	{"replica * for partition * reset its fetch offset from * to current leader *'s latest offset *", func(_ speaker, v []string, f *Fact) bool {
		f.Node = number(v[0])
		return fillTruncated(v[1], v[4], f)
	}},
	{"truncating * to offset * below high watermark *", parseTruncationBelowWatermark},
	{"exiting because log truncation is not allowed for *", parseTruncationRefused},
	{"halting because log truncation is not allowed for *", parseTruncationRefused},
	{"retrying leaderEpoch request for partition * as the leader reported an error: UNKNOWN_LEADER_EPOCH*", func(s speaker, v []string, f *Fact) bool {
		return fillFetchRefused(LeaderBehind, s, v[0], f)
	}},
	{"retrying leaderEpoch request for partition * as the leader reported an error: FENCED_LEADER_EPOCH*", func(s speaker, v []string, f *Fact) bool {
		return fillFetchRefused(FollowerBehind, s, v[0], f)
	}},
	{"partition * has an older epoch (*) than the current leader*", func(s speaker, v []string, f *Fact) bool {
		f.State.LeaderEpoch = number(v[1])
		return fillFetchRefused(FollowerBehind, s, v[0], f)
	}},
	{"created log for partition * in *", func(_ speaker, v []string, f *Fact) bool {
		f.Kind = LogCreated
		f.Partition = partition(v[0])
		return f.Partition != ""
	}},
	{"shrinking ISR *", func(s speaker, v []string, f *Fact) bool {
		if own, ok := match(v[0], "*Leader: (highWatermark: *, endOffset: *"); ok { // from 2.2
			f.LogOffset = parseOffset(own[2])
		}
		f.Kind = Leading
		f.Partition = s.partition
		return f.Partition != "" && s.id != Unknown
	}},

	// Whether a broker is registered, with ZooKeeper and with KRaft.
	{"session expired.*", parseSessionExpired},
	{"zK expired; shut down all controller components*", parseControllerSessionExpired}, // up to 0.10
	{"re-registering broker info in ZK for broker *", parseReregistration},
	{"client session timed out, have not heard from server *", parseZooKeeperTimeout},
	{"error while creating ephemeral at /brokers/ids/*", func(_ speaker, v []string, f *Fact) bool {
		return fillUnregistered(v[0], "it could not register in ZooKeeper", f)
	}},
	{"registered broker * at path /brokers/ids/*", parseRegistered},
	{"unable to send a heartbeat because *", parseHeartbeatFailed},
	{"unable to send broker heartbeat for *", parseHeartbeatFailed},
	{"unable to register broker * because the controller returned error *", func(_ speaker, v []string, f *Fact) bool {
		if strings.HasPrefix(v[1], inconsistentClusterID) {
			f.Detail = mismatchDetail(logfact.ClusterOfPeer, "", "")
		}
		return fillUnregistered(v[0], "it could not register with the controller, which answered "+v[1], f)
	}},
	{"successfully registered broker * with broker epoch *", parseRegistered},

	// When a broker starts and stops, and when one of its replicas does.
	{"transition from SHUTDOWN to STARTING*", brokerEventParser(logfact.Started)},
	{"shutting down*", brokerEventParser(logfact.Stopped)},
	{"starting controlled shutdown*", brokerEventParser(logfact.Stopped)},
	{"shut down completed*", brokerEventParser(logfact.Stopped)},
	{"log loaded for partition * with *", func(_ speaker, v []string, f *Fact) bool {
		f.HighWatermark = parseHighWatermark(v[1])
		return fillPartitionLoaded(v[0], f)
	}},
	{"recovering unflushed segment *", func(s speaker, _ []string, f *Fact) bool { return fillPartitionLoaded(s.partition, f) }},
	{"loading producer state till offset *", func(s speaker, _ []string, f *Fact) bool {
		return s.role == "LogLoader" && fillPartitionLoaded(s.partition, f)
	}},
	{"completed load of Log(*topic=*, partition=*,*", func(_ speaker, v []string, f *Fact) bool { return fillPartitionLoaded(v[1]+"-"+v[2], f) }},
	{"completed load of log *with *", func(s speaker, v []string, f *Fact) bool { return fillPartitionLoaded(cmp.Or(s.partition, v[0]), f) }}, // up to 2.5
	{"log for partition * is *renamed to *", parsePartitionRemoved},
	{"handling stop replica * for partition *", parseRoleGivenUp},
	{"received LeaderAndIsrRequest * for partition * *but cannot become follower *", parseRoleGivenUp},
	{"ignoring LeaderAndIsr request * for partition * as *", parseRoleGivenUp},
	{"skipped the become-* for partition * *since the replica for the partition is offline *", parseRoleGivenUp},
	{"stopping serving replicas in dir *", parseReplicasStopped},
	{"handling StopReplica request *", parseReplicasStopped},
	{"deleting * partition(s)*", parseReplicasStopped},

	// Which cluster a broker belongs to, with ZooKeeper and with KRaft.
	{"cluster ID = *", func(_ speaker, v []string, f *Fact) bool { return fillJoined(v[0], f) }},
	{"starting SharedServer*", func(s speaker, _ []string, f *Fact) bool {
		f.Kind = Joined
		return s.id != Unknown
	}},
	{"incarnation * of broker * in cluster * is now STARTING*", func(_ speaker, v []string, f *Fact) bool { return fillJoined(v[2], f) }},

	// Who is elected, in ZooKeeper mode and in the metadata quorum.
	{"* successfully elected as the controller. Epoch incremented to * and *", func(s speaker, v []string, f *Fact) bool {
		return fillElected(number(v[0]), v[1], f)
	}},
	{"epoch incremented to *", func(s speaker, v []string, f *Fact) bool { return fillElected(s.id, v[0], f) }}, // 1.1 and 2.0
	{"incremented epoch to *", func(s speaker, v []string, f *Fact) bool { return fillElected(s.id, v[0], f) }}, // 1.0
	{"controller * incremented epoch to *", func(s speaker, v []string, f *Fact) bool {
		return fillElected(number(v[0]), v[1], f)
	}},
	{"becoming the active controller at epoch *", parseQuorumElection},
	{"becoming active at controller epoch *", parseQuorumElection}, // 2.8
	{"completed transition to Leader(*", func(s speaker, v []string, f *Fact) bool {
		epoch, ok := field(v[0], "epoch")
		return ok && parseQuorumElection(s, []string{epoch}, f)
	}},
	{"completed transition to FollowerState(*", func(_ speaker, v []string, f *Fact) bool {
		epoch, _ := field(v[0], "epoch")
		f.PreviousEpoch = parseEpochLed(v[0])
		return fillFollowing(epoch, f)
	}},
	{"completed transition to * from Leader(*", parseTransitionFromLeader},
	{"completed transition to ResignedState(*", parseFormerLeader},
	{"in the new epoch *, the leader is *", func(_ speaker, v []string, f *Fact) bool { return fillFollowing(v[0], f) }},
	{"renouncing the leadership *", parseResignation},
	{"* Renouncing leadership and reverting *", parseResignation},
	{"* Reverting to last committed offset *", parseResignation}, // up to 3.2

	// Unclean elections. With ZooKeeper, 1.1 to 3.1 log none, so only the ISRs show them.
	{"no broker in ISR is alive for *. Elect leader * from *", func(_ speaker, v []string, f *Fact) bool { return fillUncleanElection(v[0], number(v[1]), f) }},
	{"setting new leader for topicId *, partition * to * using an unclean election*", func(_ speaker, v []string, f *Fact) bool {
		f.TopicID = v[0]
		return fillUncleanElection(v[0]+"-"+v[1], number(v[2]), f)
	}},
	{"the topic partition * was marked as RECOVERING*", func(s speaker, v []string, f *Fact) bool { return fillUncleanElection(v[0], s.id, f) }},
}

// beginnings has the text before the first star of each rule.
var beginnings = func() (all []string) {
	for _, r := range rules {
		text, _, _ := strings.Cut(r.pattern, "*")
		all = append(all, text)
	}
	return all
}()

// rulesByInitial has the indexes of the rules that may match a message, by its first byte.
var rulesByInitial = func() (all [256][]int) {
	for initial := range all {
		for i, text := range beginnings {
			if text == "" || text[0] == byte(initial) {
				all[initial] = append(all[initial], i)
			}
		}
	}
	return all
}()

// said builds a fact from a speaker and the rest of its message; ok is false if the message does not concern
// leadership.
func said(s speaker, rest string, f *Fact) bool {
	f.Node = s.id
	if rest == "" {
		return false
	}
	for _, i := range rulesByInitial[rest[0]] {
		r := rules[i]
		if !strings.HasPrefix(rest, beginnings[i]) {
			continue // most rules fail here, which is much faster than to match them
		}
		v, ok := match(rest, r.pattern)
		if !ok {
			continue
		}
		blank := *f
		if r.fact(s, v, f) {
			if f.Kind == Role {
				f.TopicID = parseTopicID(rest)
				f.New = f.State.LeaderEpoch == 0 && f.PreviousEpoch == -1
			}
			return true
		}
		*f = blank
	}
	return false
}

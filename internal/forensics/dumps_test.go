package forensics

import (
	"fmt"
	"strings"
	"testing"
)

func record(recordType, data string) string {
	return fmt.Sprintf(`{"type":"%s_RECORD","version":0,"data":{%s}}`, recordType, data)
}

var (
	payTopic = record("TOPIC", `"name":"pay","topicId":"A"`)
	noOp     = record("NO_OP", "")
)

func payPartition(leader, epoch int) string {
	return record("PARTITION", fmt.Sprintf(`"partitionId":0,"topicId":"A","replicas":[1,2],"isr":[1,2],"leader":%d,"leaderEpoch":%d`, leader, epoch))
}

func payMoves(leader int) string {
	return record("PARTITION_CHANGE", fmt.Sprintf(`"partitionId":0,"topicId":"A","leader":%d`, leader))
}

func batch(offset, epoch int, records ...string) string {
	text := fmt.Sprintf("baseOffset: %d count: %d partitionLeaderEpoch: %d x", offset, len(records), epoch)
	for i, payload := range records {
		text += fmt.Sprintf("\n| offset: %d CreateTime: %d keySize: -1 payload: %s", offset+i, 1000+epoch, payload)
	}
	return text
}

func dumpedLog(offset, epoch int, records ...string) string {
	return lines(fmt.Sprint("Log starting offset: ", offset), batch(offset, epoch, records...))
}

func dumpedSnapshot(end int, records ...string) string {
	return lines(fmt.Sprintf("Snapshot end offset: %d, epoch: 1", end), `| offset: 0 keySize: 4 SnapshotHeader {"version":0}`,
		batch(1, 1, records...), fmt.Sprintf(`| offset: %d keySize: 4 SnapshotFooter {"version":0}`, len(records)+1))
}

func TestOffsetsOfDumps(t *testing.T) {
	const conflict = "divergent conflict:1"
	start := dumpedLog(0, 1, payTopic, payPartition(1, 0))
	with := func(batches ...string) string { return lines(start, lines(batches...)) }
	fence := func(broker int) string { return record("FENCE_BROKER", fmt.Sprint(`"id":`, broker)) }
	withoutBatches := func(time int, payload string) string {
		return fmt.Sprintf("| offset: 7 CreateTime: %d payload: %s", time, payload)
	}
	play(t, []scene{
		{"one is shorter", texts(start, with(batch(2, 1, payMoves(2)))), "ordered-lag behind:1", ""},
		{"records of brokers", texts(with(batch(2, 1, fence(1))), with(batch(2, 1, fence(2)))), conflict, "offset 2"},
		{"no partition at all", texts(dumpedLog(5, 1, fence(1)), dumpedLog(5, 1, noOp)), conflict, "offset 5"},
		{"both in one file", texts(lines(with(batch(2, 1, fence(1))), with(batch(2, 1, noOp)))), conflict, ""},
		{"an uncommitted change", texts(with(batch(2, 1, payMoves(2))), with(batch(2, 2, payMoves(3)))), "undecided differ:1 behind:1", "records of t0 from offset 2"},
		{"an uncommitted heartbeat", texts(with(batch(2, 1, noOp)), with(batch(2, 2, noOp, noOp))), OneOrder, ""},
		{"both go on in one epoch", texts(with(batch(2, 1, noOp), batch(3, 3, noOp)), with(batch(2, 2, noOp), batch(3, 3, noOp))), conflict, ""},
		{"after grep", texts(withoutBatches(1, payPartition(1, 0)), withoutBatches(2, payPartition(2, 1))), oneDifference, "whole output"},
		{"a cut record", texts(start, start[:len(start)-9]), Undecided, "t1:4"},
	})
}

func TestStatesOfDumps(t *testing.T) {
	first := dumpedSnapshot(2, payTopic, payPartition(1, 0))
	audit := record("TOPIC", `"name":"audit","topicId":"B"`)
	whole := dumpedLog(0, 1, payTopic, payPartition(1, 0), payMoves(2), payMoves(1))
	registers := func(broker int) string {
		return record("REGISTER_BROKER", fmt.Sprintf(`"brokerId":%d,"endPoints":[{"name":"P","host":"b%[1]d","port":9092}],"fenced":false`, broker))
	}
	cluster := []string{registers(1), registers(2), payTopic, payPartition(1, 0)}
	withAnswer := func(more ...string) []*log {
		return texts(dumpedLog(0, 1, cluster...)+"\n"+batch(4, 1, more...), kcatAnswer(1, payOnBroker))
	}
	play(t, []scene{
		{"one dump alone", texts(whole), OneOrder, "only copy of the metadata is in t0&what could be compared"},
		{"a later snapshot", texts(first, dumpedSnapshot(9, audit, payTopic, payPartition(1, 0))), "ordered-lag behind:1", "topic audit"},
		{"another order", texts(dumpedSnapshot(9, payTopic, payPartition(1, 0), audit), dumpedSnapshot(9, audit, payTopic, payPartition(1, 0))), OneOrder, ""},
		{"the same offset", texts(first, dumpedSnapshot(2, audit, payTopic, payPartition(1, 0))), "divergent conflict:1", "same offset"},
		{"a snapshot of this log", texts(first, whole), "ordered-lag behind:1", ""},
		{"a snapshot of another log", texts(dumpedSnapshot(2, audit, payTopic, payPartition(1, 0)), whole), "divergent conflict:1 behind:1", "at offset 2"},
		{"the log is printed after its snapshot", texts(lines(dumpedSnapshot(4, payTopic, payPartition(1, 2)), whole)), OneOrder, ""},
		{"a segment continues a snapshot", texts(first, dumpedLog(2, 1, payMoves(2)), payDescribed), oneDifference, "2 (epoch 1) in metadata log"},
		{"a segment continues another", texts(dumpedLog(0, 1, payTopic, payPartition(2, 0)), dumpedLog(2, 1, payMoves(1)), payDescribed), OneOrder, ""},
		{"the newer dump lacks the item", texts(dumpedSnapshot(2, payTopic, payPartition(2, 0)), dumpedLog(50, 1, noOp), payDescribed), "undecided differ:1", ""},
		{"a broker agrees", withAnswer(noOp), OneOrder, "brokers"},
		{"it lacks a topic", withAnswer(audit), oneDifference, "topic audit"},
		{"the topic was aborted", withAnswer(record("BEGIN_TRANSACTION", ""), audit, record("ABORT_TRANSACTION", "")), OneOrder, ""},
		{"it keeps a deleted topic", withAnswer(record("REMOVE_TOPIC", `"topicId":"A"`)), oneDifference, "missing in metadata log"},
		{"it keeps a broker", withAnswer(record("UNREGISTER_BROKER", `"brokerId":2`)), oneDifference, "broker 2"},
		{"a partial dump", texts(dumpedLog(30, 1, payTopic, payPartition(1, 0)), kcatAnswer(1, payOnBroker, strings.ReplaceAll(payOnBroker, "pay", "x"))), OneOrder, ""},
	})
}

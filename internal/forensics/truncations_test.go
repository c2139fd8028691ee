package forensics

import (
	"strings"
	"testing"
)

func TestWhatATruncationProves(t *testing.T) {
	const (
		ofLog    = "[UnifiedLog partition=t-0, dir=/d] Truncating "
		below    = "t-0 to offset 120 below high watermark 123"
		noEffect = ofLog + "to 120 has no effect as the largest offset in the log is 119"
	)
	role := strings.Replace(followerFrom(1, 2, 4, 123), "watermark 0", "watermark 120", 1)
	play(t, []scene{
		{"the watermark was raised just before", one(role, "1s|"+fetcher(1, 2, "Truncating "+below)), "undecided dropped-records:1", "dropped 3 records"},
		{"or long after the role", one(role, "1h|"+fetcher(1, 2, "Truncating "+below)), "divergent lost-records:1", ""},
		{"a loss of either broker", one(leaderFrom(2, 4, 120), truncates(1, 120), ofLog+below), "divergent lost-records:1", "a broker truncated"},
		{"a copy on another disk", one(leaderFrom(1, 3, 0), leaderFrom(1, 4, 0), ofLog+"future "+below), OneOrder, ""},
		{"taken back", one(truncates(1, 120), "1ms|"+noEffect), Undecided, ""},
		{"taken back by either broker", one(leaderFrom(2, 4, 120), "0s|"+truncates(1, 120), "1ms|"+noEffect), Undecided, ""},
		{"it failed", one(truncates(1, 120), "1ms|"+fetcher(1, 2, "Failed to truncate t-0 at offset 120")), Undecided, ""},
		{"only the second had no effect", one(truncates(1, 120), "1m|"+truncates(1, 120), "1m|"+noEffect), "undecided dropped-records:1", ""},
		{"neither had any", one(truncates(1, 120), "1ms|"+noEffect, "1m|"+truncates(1, 120), "1m|"+noEffect), Undecided, ""},
		{"one of two brokers dropped records", one(truncates(1, 120), "0s|"+truncates(3, 120), "1ms|"+noEffect, "1ms|"+ofLog+"to offset 120"), "undecided dropped-records:1", ""},
		{"expired records", one(leaderFrom(2, 4, 0), fetcher(1, 2, "Current offset 5 for partition t-0 is out of range. Reset fetch offset to 90")), Undecided, ""},
	})
}

func TestWhichElectionsAreUnclean(t *testing.T) {
	marked := func(change string) []*log {
		return one("[QuorumController id=9] UNCLEAN partition change for t-0 with topic ID A: "+change+", leaderEpoch: 3 -> 4", leaderFrom(2, 4, 0))
	}
	decided := func(isrBefore string) []*log {
		return one("[Partition t-0 broker=1] ISR updated to "+isrBefore+" and version updated to [5]", leaderFrom(2, 4, 0),
			"[Controller id=1 epoch=7] Changed partition t-0 from OfflinePartition to OnlinePartition with state LeaderAndIsr(leader=2, leaderEpoch=4, isr=List(2), zkVersion=6)")
	}
	const found = "one-order unclean-election:1"
	play(t, []scene{
		{"KRaft", marked("isr: [1] -> [2], leader: 1 -> 2"), found, "Once broker 1 is back"},
		{"a reassignment", marked("replicas: [2, 1] -> [2], isr: [1] -> [2], leader: 1 -> 2"), OneOrder, ""},
		{"an eligible replica", marked("isr: [] -> [2], elr: [2] -> [], leader: -1 -> 2"), OneOrder, ""},
		{"ZooKeeper", decided("1"), found, "Once broker 1 is back"},
		{"from the ISR", decided("1,2"), OneOrder, ""},
		{"a migration has two kinds of epochs", one(active(9, 3), active(9, 3), "[Controller id=1] Epoch incremented to 3"), OneOrder, ""},
	})
}

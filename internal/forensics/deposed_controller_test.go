package forensics

import (
	"fmt"
	"testing"
)

func TestDeposedControllers(t *testing.T) {
	transition := func(node int, to, from string) string {
		return fmt.Sprintf("[RaftManager id=%d] Completed transition to %s from %s", node, to, from)
	}
	const (
		leader    = "Leader(localId=1, epoch=2, epochStartOffset=10)"
		follower  = "FollowerState(fetchTimeoutMs=2000, epoch=3, leaderId=2)"
		resigned  = "ResignedState(localId=1, epoch=2)"
		renounces = "[QuorumController id=1] Renouncing the leadership due to a metadata log event. We were the leader at epoch 2, but in the new epoch 3, the leader is 2."
		fences    = "[QuorumController id=1] Fencing broker 11 because its session has timed out."
		found     = "ordered-lag deposed-leader:1"
	)
	wins := transition(1, leader, "CandidateState(localId=1, epoch=2)")
	follows := transition(1, follower, leader)
	successor := timeline("c2", "[QuorumController id=2] In the new epoch 2, the leader is 1.",
		"10m|"+transition(2, "Leader(localId=2, epoch=3, epochStartOffset=90)", "CandidateState(localId=2, epoch=3)"),
		"10m|[QuorumController id=2] Becoming the active controller at epoch 3, committed offset 89")
	with := func(messages ...string) []*log { return []*log{timeline("c1", messages...), successor} }
	play(t, []scene{
		{"it is cut off", with(wins, "10m40s|"+follows, "10m40s|"+renounces), found, "controller 1&about 40s&controller 2"},
		{"its election is no longer in the log", with("10m40s|" + renounces), found, "about 40s"},
		{"its clock is ahead", with("2h|"+wins, "2h10m40s|"+follows), found, "about 40s"},
		{"its clock is behind", with("-2h|"+wins, "-1h49m20s|"+follows), found, "about 40s"},
		{"only its clock is ahead", with("40s|"+wins, "10m40s|"+follows), OneOrder, ""},
		{"only its time zone may differ", with("1h10m|" + follows), OneOrder, ""},
		{"an ordinary change", with(wins, "10m0.3s|"+follows), OneOrder, ""},
		{"it resigns in time", with(wins, "10m|"+transition(1, resigned, leader), "10m2s|"+renounces), OneOrder, ""},
		{"it has crashed", with(wins, "12m|"+transition(1, resigned, "null"), "12m|"+transition(1, follower, resigned)), OneOrder, "!gave up"},
		{"before 3.3", with(wins, "10m40s|[Controller 1] Renouncing the leadership at oldEpoch 2 due to a metadata log event."), found, "about 40s&KAFKA-15489"},
		{"a write fails", with(wins, "10m40s|[Controller 1] x: failed with unknown server exception E at epoch 2 in 5 us.  Renouncing leadership and reverting to 4."), found, ""},
		{"it is killed", with(wins, "10m30s|"+fences, "12m|"+transition(1, resigned, "null")), found, "about 30s&may have led for longer&!paused"},
		{"it is killed before 3.5", with(wins, "10m30s|"+fences, "12m|[RaftManager nodeId=1] Completed transition to "+resigned), found, "about 30s"},
		{"it is killed in time", with(wins, "9m|"+fences, "12m|"+transition(1, resigned, "null")), OneOrder, ""},
		{"it only starts", with(wins, "12m|[RaftManager id=1] Reading KRaft snapshot and log", "12m|"+transition(1, resigned, "null")), OneOrder, ""},
		{"it is active", with(wins, "10m30s|"+fences, "10m40s|"+follows), found, "KAFKA-15489&!paused"},
		{"a version with the fix", with(wins, "10m40s|"+transition(1, follower, "Leader(localReplicaKey=ReplicaKey(id=1), epoch=2)")), found, "paused&!KAFKA-15489"},
		{"its lines end first", with(wins, "11m|[RaftManager id=1] Node 2 disconnected."), "ordered-lag behind:1", "no line shows that controller 1 gave up"},
		{"its lines end soon", with(wins, "10m30s|[RaftManager id=1] Node 2 disconnected."), OneOrder, "no line shows that controller 1 gave up"},
	})
}

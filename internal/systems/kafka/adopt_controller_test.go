package kafka

import "testing"

func TestANewControllerIsNoticedWithoutAMajority(t *testing.T) {
	const silent = noController
	type round struct {
		answers []int32 // of the brokers 1, 2 and so on
		want    int32
	}
	for name, rounds := range map[string][]round{
		"the controller is killed": {
			{[]int32{1, 1}, 1}, {[]int32{silent, 1}, 1}, {[]int32{silent, 2}, 2}, {[]int32{silent, 2}, 2}, {[]int32{2, 2}, 2},
			{[]int32{1, silent}, 1},
		},
		"the deposed controller still names itself": {
			{[]int32{1, 1}, 1}, {[]int32{1, 2}, 2}, {[]int32{1, 2}, 2}, {[]int32{1, silent}, silent}, {[]int32{2, 2}, 2},
		},
		"the controller may have been deposed unseen": {{[]int32{1, 1}, 1}, {[]int32{1, silent}, silent}},
		"the brokers disagree from the start":         {{[]int32{1, 2}, silent}},
		"three brokers need a majority": {
			{[]int32{1, 1, 1}, 1}, {[]int32{1, 2, silent}, silent}, {[]int32{1, 2, 1}, 1}, {[]int32{1, 2, 2}, 2},
		},
		"four brokers are split in the middle": {{[]int32{1, 1, 1, 1}, 1}, {[]int32{1, 1, 3, 3}, 3}, {[]int32{1, 1, 3, 3}, 3}},
	} {
		var known *knownController
		for i, r := range rounds {
			votes := controllerVotes{}
			for index, id := range r.answers {
				votes[int32(index+1)] = id
			}
			got := noController
			if found := votes.decideController(known, len(r.answers)); found != nil {
				known = found
				got = found.id
			}
			if got != r.want {
				t.Errorf("%s, round %d: got controller %d, want %d", name, i, got, r.want)
			}
		}
	}
}

func TestTheFirstOfTwoBrokersCannotConfirmTheController(t *testing.T) {
	known := &knownController{id: 2, namedBy: map[int32]bool{2: true}}
	if found := (controllerVotes{2: 2}).decideController(known, 2); found != nil {
		t.Errorf("got %+v before the other broker has answered", found)
	}
}

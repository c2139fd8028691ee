package scale

import "testing"

func TestCountsAndFloorsFollowTheSetting(t *testing.T) {
	for _, c := range []struct {
		setting              string
		inFull, count, floor int
	}{
		{setting: "", inFull: 300, count: 6, floor: 0},
		{setting: "100", inFull: 300, count: 300, floor: 300},
		{setting: "10", inFull: 300, count: 30, floor: 30},
		{setting: "10", inFull: 3, count: 1, floor: 1},
		{setting: "1", inFull: 300, count: 3, floor: 0},
		{setting: "500", inFull: 300, count: 1500, floor: 300},
	} {
		t.Setenv(Variable, c.setting)
		if got := Count(t, c.inFull); got != c.count {
			t.Errorf("%q: the count for %d is %d, want %d", c.setting, c.inFull, got, c.count)
		}
		if got := Floor(t, c.inFull); got != c.floor {
			t.Errorf("%q: the floor for %d is %d, want %d", c.setting, c.inFull, got, c.floor)
		}
	}
}

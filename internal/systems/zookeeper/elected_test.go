package zookeeper

import (
	"testing"
	"time"
)

func TestASessionIDTellsForHowLongItsServerHasServed(t *testing.T) {
	const began = 11 * time.Hour
	id := uint64(3)<<56 | uint64(began.Milliseconds())<<16 | 27
	for _, test := range []struct {
		name    string
		id      uint64
		age     time.Duration
		isKnown bool
	}{
		{"a server on this machine", id, 1500 * time.Millisecond, true},
		{"a clock that is ahead", id, -time.Second, false},
		{"a clock that is far behind", id, time.Hour, false},
	} {
		if age, isKnown := servingFor(test.id, began+test.age); age != test.age || isKnown != test.isKnown {
			t.Errorf("%s: got %v, %v", test.name, age, isKnown)
		}
	}
	if _, isKnown := servingFor(0, time.Second); isKnown {
		t.Error("the age is known without a session")
	}
}

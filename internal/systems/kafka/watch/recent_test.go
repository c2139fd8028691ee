package watch

import (
	"slices"
	"testing"
	"time"
)

func TestRecentForgetsTopicsThatWereDeletedLongAgo(t *testing.T) {
	recent := Recent{Keep: time.Minute}
	kept := Topic{ID: ID{255}, Partitions: []Partition{{1, 1}}}
	const minutes = 24 * 60
	for n := range minutes {
		shortLived := Topic{ID: ID{1, byte(n), byte(n >> 8)}, Partitions: []Partition{{1, 1}}}
		recent.Add(Round{Asked: time.Duration(n) * time.Minute, Answers: []Answer{{Topics: []Topic{kept, shortLived}}}})
	}
	if _, isKnown := recent.Before(Place{ID: kept.ID}); !isKnown || len(recent.before) > 3*int(forgetAfter.Minutes()) {
		t.Errorf("it has %d topics, and the one that exists: %t", len(recent.before), isKnown)
	}
}

func TestAStoryNamesABrokerThatWasMostlySilent(t *testing.T) {
	var story Story
	judge := &Judge{}
	for _, round := range append(slices.Repeat([]string{"1@5 1@5 -"}, 599), "1@5 1@5 1@5") {
		_, state := talk(t, judge, 12, round)
		story.Next(state)
	}
	if got := story.Silences(); !slices.Equal(got, []string{"broker 3 for 9m59s of 9m59s, in which it gave no answer"}) {
		t.Errorf("got %q", got)
	}
}

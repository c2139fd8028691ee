package watch

import (
	"fmt"
	"testing"
	"time"
)

// BenchmarkRound judges a round of 100 brokers, 1,000 topics and 10,000 partitions.
func BenchmarkRound(b *testing.B) {
	answers := make([]Answer, 100)
	for i := range answers {
		answers[i] = Answer{Broker: int32(i), Version: 12, Offset: None}
		for n := range 1000 {
			t := Topic{ID: ID{byte(n), byte(n >> 8), 1}, Name: fmt.Sprint("topic-", n)}
			for p := range int32(10) {
				t.Partitions = append(t.Partitions, Partition{p, 5})
			}
			answers[i].Topics = append(answers[i].Topics, t)
		}
	}
	var j Judge
	now := time.Duration(0)
	for b.Loop() {
		now += time.Second
		j.Round(now, now, answers)
	}
}

package hunt

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestALastingDifferenceIsASymptomUnlessNothingIsRequired(t *testing.T) {
	difference := kafkameta.Difference{
		Item: kafkameta.Item{Field: kafkameta.FieldTopic, Topic: "x"}, Differing: []kafkameta.Source{{Kind: kafkameta.Broker, Name: "b3"}},
	}
	for level, want := range map[checker.Level]string{checker.None: "", checker.OrderedLag: "divergence: a lasting difference in topics"} {
		v := &checker.Verdict{
			Additions: verdicts.Additions{Metadata: &kafkameta.Settled{Differences: []kafkameta.Difference{difference}}},
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{
					Verdict: checker.ClassLinearizable, Promise: level, Kept: checker.Holds,
					Levels: map[checker.Level]checker.Answer{level: checker.Holds},
				},
			},
		}
		var byPromises *policy.Policy
		got := ""
		for _, s := range Symptoms("kafka-zk", v, byPromises.Judge(v, "kafka-zk", time.Time{}), false) {
			got += s.String()
		}
		if got != want {
			t.Errorf("with the level %q: got %q, want %q", level, got, want)
		}
	}
}

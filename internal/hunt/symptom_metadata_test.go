package hunt

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestALastingDifferenceIsASymptomUnlessNothingIsRequired(t *testing.T) {
	difference := kafkameta.Difference{
		Item: kafkameta.Item{Field: kafkameta.FieldTopic, Topic: "x"}, Differing: []kafkameta.Source{{Kind: kafkameta.Broker, Name: "b3"}},
	}
	for level, want := range map[verdicts.Level]string{verdicts.None: "", verdicts.OrderedLag: "divergence: a lasting difference in topics"} {
		v := &verdicts.Verdict{
			Additions: verdicts.Additions{Metadata: &kafkameta.Settled{Differences: []kafkameta.Difference{difference}}},
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{
					Class: verdicts.ClassLinearizable, Promise: level, Kept: verdicts.Holds,
					Levels: map[verdicts.Level]verdicts.Answer{level: verdicts.Holds},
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

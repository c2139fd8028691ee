package hunt

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/policy"
)

func TestALastingDifferenceIsASymptomIfAFaultRequiresAgreement(t *testing.T) {
	difference := kafkameta.Difference{
		Item: kafkameta.Item{Field: kafkameta.FieldTopic, Topic: "x"}, Differing: []kafkameta.Source{{Kind: kafkameta.Broker, Name: "b3"}},
	}
	for fault, want := range map[string]string{"": "", "recreate-topic": "divergence: a lasting difference in topics"} {
		v := &checker.Verdict{
			Verdict: checker.ClassLinearizable, Promise: checker.None, Kept: checker.Holds, Levels: map[checker.Level]checker.Answer{checker.None: checker.Holds},
			Metadata: &kafkameta.Settled{RequiredBy: fault, Differences: []kafkameta.Difference{difference}},
		}
		var byPromises *policy.Policy
		got := ""
		for _, s := range Symptoms("kafka-zk", v, byPromises.Judge(v, "kafka-zk", time.Time{}), false) {
			got += s.String()
		}
		if got != want {
			t.Errorf("with the fault %q: got %q, want %q", fault, got, want)
		}
	}
}

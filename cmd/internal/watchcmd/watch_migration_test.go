package watchcmd

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

func TestEveryReportHasTheBrokersAndJudgesTheNextStep(t *testing.T) {
	t.Parallel()
	migration := kafkacompare.Migration{
		Brokers: []kafkameta.BrokerStatus{
			{Name: "broker 1", Mode: kafkameta.ModeKRaft}, {Name: "broker 2", Mode: kafkameta.ModeMigrating}, {Name: "broker 3", Mode: kafkameta.ModeMigrating},
		},
		Next: kafkameta.Step{Kind: kafkameta.MoveBroker, Text: "restart broker 2"},
		Back: kafkameta.Step{Kind: kafkameta.ReturnBroker, Text: "restart broker 1"},
	}
	for judged, v := range map[string]watchVerdict{
		"the next step is safe":                 {holds: []string{"all agree"}, migration: migration},
		"the next step is blocked":              {violations: []string{"broker 3 is down"}, migration: migration},
		"the next step is not known to be safe": {undecided: []string{"give --zookeeper"}, migration: migration},
	} {
		for _, format := range []string{"html", "junit", "markdown"} {
			report := string(writeWatchReport(t, format, v))
			for _, want := range []string{"2, 3", "ZooKeeper, migration enabled", "next step: restart broker 2", judged, "to roll back instead: restart broker 1"} {
				if !strings.Contains(report, want) {
					t.Errorf("%s lacks %q:\n%s", format, want, report)
				}
			}
		}
		if r := v.result(); r.NextStep.Answer != r.Answer {
			t.Errorf("the step is %s, but the result %s", r.NextStep.Answer, r.Answer)
		}
	}
}

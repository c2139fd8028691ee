package watch

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestMetrics(t *testing.T) {
	_, s := talk(t, &Judge{}, 12, "1@5+10 1@5+10 1@5+10 -", "2@6+12 1@5+10 2@6+12 -", "63x 2@6+15 1@5+10 2@6+15 -")
	var text strings.Builder
	if err := s.WriteMetrics(&text, `c"1`); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(text.String()), "\n")
	for _, want := range []string{
		`stalemate_kafka_broker_up{cluster="c\"1",broker="1"} 1`,
		`stalemate_kafka_broker_up{cluster="c\"1",broker="4"} 0`,
		`stalemate_kafka_broker_behind_seconds{cluster="c\"1",broker="1"} 0`,
		`stalemate_kafka_broker_behind_seconds{cluster="c\"1",broker="2"} 62`,
		`stalemate_kafka_broker_lag_seconds{cluster="c\"1",broker="2"} 62.9`,
		`stalemate_kafka_broker_lag_records{cluster="c\"1",broker="2"} 5`,
		`stalemate_kafka_broker_partitions{cluster="c\"1",broker="2",state="behind"} 1`,
		`stalemate_kafka_partitions_two_leaders{cluster="c\"1"} 0`,
		`stalemate_kafka_topics_visible{cluster="c\"1"} 1`,
		`stalemate_kafka_findings_total{cluster="c\"1",kind="behind"} 1`,
		`# TYPE stalemate_kafka_findings_total counter`,
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("no %s in\n%s", want, text.String())
		}
	}
	form := regexp.MustCompile(`^(# (HELP|TYPE) \w+ .+|\w+\{\w+="(\\.|[^"\\])*"(,\w+="[^"]*")*\} [0-9.e+]+)$`)
	for _, line := range lines {
		if !form.MatchString(line) {
			t.Errorf("no line of Prometheus's format: %s", line)
		}
	}
}

package hunt

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/nemesis"
)

func TestAHuntOfKafkaAimsAtRolesAndKeys(t *testing.T) {
	h := huntOf("kafka-zk")
	var all strings.Builder
	for n := range 40 {
		trial, err := h.generateTrial(t.Context(), 1, n, scheduleSize{moves: 12}, true)
		must(t, err)
		x, err := h.prepareExperiment(trial.Flags)
		must(t, err)
		shape, err := x.Shape(t.Context())
		must(t, err)
		settings := settingsOf(x)
		settings.Shape = &shape
		if _, err := nemesis.ParseScript([]byte(trial.scheduleText()), "", settings); err != nil {
			t.Fatalf("%v with%s in\n%s", err, formatFlags(trial.Flags), trial.scheduleText())
		}
		all.WriteString(trial.scheduleText())
	}
	for _, target := range []string{"-key-leader", "-broker", "-store-leader", "-controller"} {
		if !strings.Contains(all.String(), target) {
			t.Errorf("no fault ends with %s", target)
		}
	}
}

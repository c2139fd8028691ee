package hunt

import (
	"regexp"
	"strings"
	"testing"
)

func TestATrialOfKafkaCutsThePowerOfOneBrokerAtMost(t *testing.T) {
	lastStanding := regexp.MustCompile(`(at .*-node b\d\n){2}at .*power-loss-node b\d\nat .* await recovery\n$`)
	h, sends, seen := huntOf("kafka-kraft"), 0, false
	h.findDisks.Do(func() { h.disks = true })
	for n := range 60 {
		trial, err := h.generateTrial(t.Context(), 1, n, scheduleSize{moves: 12}, true)
		must(t, err)
		flags, text := formatFlags(trial.Flags), trial.scheduleText()
		if !strings.Contains(flags, "--workload=log") {
			continue
		}
		sends++
		if losses := strings.Count(text, "power-loss"); losses > 1 || losses != strings.Count(text, "power-loss-node b") || !strings.Contains(flags, "--min-insync-replicas=2") {
			t.Errorf("Kafka may lose messages by design with%s\n%s", flags, text)
		}
		seen = seen || lastStanding.MatchString(text)
	}
	if sends < 15 || sends > 45 || !seen {
		t.Errorf("%d of 60 trials send messages; the last broker in sync loses power: %v", sends, seen)
	}
}

func TestTheUserDecidesOnKafkasPowerLossesAndSize(t *testing.T) {
	h := huntOf("kafka-kraft")
	h.findDisks.Do(func() { h.disks = true })
	h.Flags, h.Faults = []Flag{{Name: "workload", Value: "log"}, {Name: "size", Value: "1"}}, "power-loss-all,kill"
	trial, err := h.generateTrial(t.Context(), 1, 0, scheduleSize{moves: firstMoves}, false)
	must(t, err)
	if flags, text := formatFlags(trial.Flags), trial.scheduleText(); strings.Contains(flags, "min-insync") || !strings.Contains(text, "power-loss-all") {
		t.Errorf("drew%s\n%s", flags, text)
	}
}

func TestKafkaOfAnImpossibleSizeIsRefused(t *testing.T) {
	for _, n := range []string{"-1", "50000000"} {
		h := huntOf("kafka-kraft")
		h.Flags = []Flag{{Name: "size", Value: n}}
		if _, err := h.generateTrial(t.Context(), 1, 0, scheduleSize{moves: firstMoves}, false); err == nil || !strings.Contains(err.Error(), "expected 1 to 9") {
			t.Errorf("%s brokers: got %v", n, err)
		}
	}
}

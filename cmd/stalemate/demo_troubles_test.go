package main

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestTheDemoRefusesReportsThatItCannotWrite(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{"demo --report junit=x": "expected html or markdown", "demo kraft --report html=x": "needs one of the scenes"} {
		if out, code := stalemate(t, "", strings.Fields(line)...); code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d: %s", line, code, out)
		}
	}
}

func TestTheSceneOfKafkaOnRealServers(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	if out, code := stalemate(t, "", "demo", "kafka", "--store", runtest.Store(t)); code != exitHolds || !strings.Contains(out, "divergent") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

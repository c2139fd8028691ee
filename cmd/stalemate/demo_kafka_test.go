package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestTheSceneOfKafkaSaysOnlyWhatItSaw(t *testing.T) {
	t.Parallel()
	schedule := filepath.Join(t.TempDir(), "schedule.txt")
	if err := os.WriteFile(schedule, []byte(lateLog), 0o600); err != nil {
		t.Fatal(err)
	}
	pushed, fetched := kafkaActs(schedule)
	for _, a := range []*act{pushed, fetched} {
		if err := a.Check(); err != nil && runtime.GOOS == "linux" {
			t.Error(err)
		}
		a.verdict = &checker.Verdict{Verdict: checker.ClassDivergent, Paths: map[string]*checker.Verdict{"broker": {}}}
	}
	if got := kafkaMoral(pushed, fetched); got != "" || pushed.lacks() == "" {
		t.Errorf("without results: %q, and lacks %q", got, pushed.lacks())
	}
	read := func(value string, at float64) checker.Witness {
		return checker.Witness{F: "read", Key: "t-0", Node: "b3", Value: histories.String(value), ReturnMS: &at}
	}
	pushed.verdict.Paths["broker"].Anomalies = []checker.Anomaly{{Kind: checker.KindRegress, Witness: []checker.Witness{{F: "write"}, read("b3/26", 3900), read("b2/7", 4100)}}}
	fetched.verdict.Verdict = checker.ClassOrderedLag
	want := "set b3 back. At 3.9 s it said that t-0 is led by b3 in epoch 26, and at 4.1 s by b2 in epoch 7. With KRaft, brokers were behind"
	if got := kafkaMoral(pushed, fetched); !strings.Contains(got, want) || pushed.lacks() != "" {
		t.Errorf("got %q, and lacks %q", got, pushed.lacks())
	}
}

func TestTheSceneOfKafkaOnRealServers(t *testing.T) {
	if os.Getenv("STALEMATE_KAFKA") == "" {
		t.Skip("needs Kafka: make test-kafka")
	}
	if out, code := stalemate(t, "", "demo", "kafka", "--store", runtest.Store(t)); code != exitHolds || !strings.Contains(out, "a late push set") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

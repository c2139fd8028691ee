package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestEveryReportTellsTheEpisodeBeforeItsProof(t *testing.T) {
	t.Parallel()
	const (
		file    = "../../examples/stale-leader.jsonl"
		episode = "n1 still answered as leader: 2 stale reads on path leader, up to 1490 ms old."
	)
	commands := [][]string{{"check", file, "--verbose"}}
	for _, format := range []string{"html", "markdown", "junit", "sarif"} {
		commands = append(commands, []string{"report", file, "--format", format, "-o", "-"})
	}
	for _, args := range commands {
		out, _ := stalemate(t, "", args...)
		out = strings.Join(strings.Fields(out), " ")
		if at := strings.Index(out, episode); at < 0 || at > strings.Index(out, "returned 1 by client 1") {
			t.Errorf("%v does not begin with the episode: %.2000s", args, out)
		}
		if !strings.Contains(out, "violations on path leader confirmed by porcupine") {
			t.Errorf("%v does not name porcupine", args)
		}
	}
}

func TestADivergenceThatPassesComesWithItsProof(t *testing.T) {
	t.Parallel()
	store := runtest.Store(t)
	out, code := stalemate(t, "", "run", "push", "--trouble", "reordered-push", "--seed", "7", "--partitions", "3", "--time", "14s", "--require", "none", "--store", store)
	if code != exitHolds || !strings.Contains(out, "PASS: broker b1 went back") {
		t.Fatalf("exit code %d: %s", code, out)
	}
	for format, mark := range map[string]string{"html": ", which is allowed", "markdown": ", which is allowed", "junit": ", which is allowed", "sarif": `"warning"`} {
		out, _ := stalemate(t, "", "report", filepath.Join(store, "latest"), "--format", format, "-o", "-")
		if !strings.Contains(out, mark) || !strings.Contains(out, "went back: read of") {
			t.Errorf("%s lacks %s or the proof", format, mark)
		}
	}
}

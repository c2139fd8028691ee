package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAComparisonGoesOnAfterARunThatFailsAndReportsIt(t *testing.T) {
	machine(t, false, false, false)
	t.Chdir(t.TempDir())
	write(t, ".", "stalemate.yaml", "version: 1\n")
	out, code := stalemate(t, "", "compare", "--on=docker", "--systems=zookeeper,kraft", "--seeds=2",
		"--report=junit=junit.xml", "--report=markdown=summary.md", "--report=json=table.json")
	if code != exitFailed || !strings.Contains(out, "ERROR kraft, seed 2: no Docker engine") {
		t.Errorf("exit code %d: %s", code, out)
	}
	for file, want := range map[string]string{"junit.xml": `errors="4"`, "summary.md": "ERROR, every run failed"} {
		if text, err := os.ReadFile(file); !strings.Contains(string(text), want) || !strings.Contains(string(text), "no Docker engine") {
			t.Errorf("%s lacks %q or the error: %s%v", file, want, text, err)
		}
	}
	var c reports.Comparison
	text, _ := os.ReadFile("table.json")
	if err := json.Unmarshal(text, &c); err != nil || len(c.Failed) != 4 || c.Ruling.Answer == verdicts.Holds {
		t.Errorf("want four failed runs, and a policy that did not hold: %s%v", text, err)
	}
}

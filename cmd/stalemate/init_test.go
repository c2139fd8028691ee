package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// A new user writes an experiment, tries it and runs it, without a change.
func TestWhatInitWritesRunsAtOnce(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	for language, interpreter := range map[string]string{"python": "python3", "javascript": "node", "go": "go", "java": "java", "bash": "curl"} {
		t.Run(language, func(t *testing.T) {
			if _, err := exec.LookPath(interpreter); err != nil {
				t.Skip("the client needs ", interpreter, ": ", err)
			}
			if language != "python" { // the language of the manual
				needs.Declare(t, needs.Long)
			}
			t.Parallel()
			c := program(t, "init", language)
			if out, said, code := outcome(t, c); code != exitHolds || !strings.Contains(out, "stalemate run experiment.yaml --try") {
				t.Fatalf("exit code %d\n%s%s", code, out, said)
			}
			dir := c.Dir
			again := program(t, "init", language)
			again.Dir = dir
			if _, said, code := outcome(t, again); code != exitUsage || !strings.Contains(said, "experiment.yaml already exists") {
				t.Errorf("written over: exit code %d, %s", code, said)
			}
			try := program(t, "run", "experiment.yaml", "--try")
			try.Dir = dir
			out, said, code := outcome(t, try)
			if code != exitHolds || strings.Count(out, "answered  {") != 4 || strings.Count(strings.ReplaceAll(out, " ", ""), `"value":7`) != 5 {
				t.Errorf("exit code %d\n%s%s", code, out, said)
			}
		})
	}
	if _, code := stalemate(t, "", "init", "cobol"); code != exitUsage {
		t.Errorf("exit code %d for a language that is not there", code)
	}
}

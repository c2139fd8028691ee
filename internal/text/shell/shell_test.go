package shell

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestAShellReadsEachWordBack(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("needs sh")
	}
	words := []string{"", "plain", "a=b,c", `"don't know"`, "a b; echo x", "$HOME", "`id`", "*", "~", "#x", "a|b", "line\nbreak", `back\slash`, "é", "''"}
	script := `printf '%s\0'`
	for _, w := range words {
		script += " " + Word(w)
	}
	out, err := exec.Command("sh", "-c", script).Output()
	if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); err != nil || !slices.Equal(got, words) {
		t.Errorf("%s gives %q, %v", script, got, err)
	}
}

package inprocess_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestToDebug(t *testing.T) {
	switch os.Getenv("TO_DEBUG") {
	case "node":
		withInvariant("kill").Hunt(t, time.Minute)
	case "program":
		c := serverWith("file", "panic")
		c.Controllers = []string{"c1"}
		c.Faults = "kill-broker"
		c.Hunt(t, time.Minute)
	default:
		needs.Declare(t, needs.Caller) // the tests of breakpoints run it
	}
}

// debugFinding hunts, and gives some commands to the debugger of the finding. It returns the output of both.
func debugFinding(t *testing.T, kind, arguments, commands string) (hunted, debugged string) {
	needs.Declare(t, needs.Delve)
	t.Setenv("TO_DEBUG", kind)
	t.Setenv(testreports.Variable, t.TempDir()+"/it's here")
	t.Setenv("XDG_CONFIG_HOME", t.TempDir()) // for the history of Delve
	out, _ := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestToDebug$").CombinedOutput()
	hunted = string(out)
	found := regexp.MustCompile(`\n\s*debug +(.+)`).FindStringSubmatch(hunted)
	if found == nil {
		t.Fatal(hunted)
	}
	delve := exec.CommandContext(t.Context(), "sh", "-c", found[1]+" "+arguments+" --allow-non-terminal-interactive")
	delve.Stdin = strings.NewReader(commands)
	out, err := delve.CombinedOutput()
	t.Logf("%s\n%s", hunted, out)
	if err != nil {
		t.Error(err)
	}
	return hunted, string(out)
}

func TestABreakpointInANodeIsHitInTheFailingRun(t *testing.T) {
	needs.Declare(t, needs.Slow)
	hunted, out := debugFinding(t, "node", "", `break inprocess_test.(*primary).load if runtime.historySeconds > 0
continue
print workload
clearall
continue
restart
continue
quit
`)
	if when := regexp.MustCompile(`broken at [\d.]+ s`).FindString(hunted); !strings.Contains(out, `"register"`) || strings.Count(out, when) != 2 {
		t.Errorf("expected a variable of a node, and %q before and after the restart", when)
	}
}

func TestABreakpointInAProgramOutlastsItsKill(t *testing.T) {
	needs.Declare(t, needs.Slow)
	_, out := debugFinding(t, "program", "", "break server/main.go:65 if runtime.historySeconds > 0\ncontinue\nprint hostOfInit\ncontinue\nquit\n")
	if !strings.Contains(out, `"n1"`) || !strings.Contains(out, "unrecovered-panic") || strings.Contains(out, "is optimized") {
		t.Error("expected a variable of the second start of n1, and then its panic")
	}
}

func TestABreakpointIsHitInTheNamedNode(t *testing.T) {
	needs.Declare(t, needs.Slow)
	_, out := debugFinding(t, "program", "c1", "break server/main.go:65\ncontinue\nprint hostOfInit\ncontinue\nquit\n")
	if !strings.Contains(out, `"c1"`) || !strings.Contains(out, "n1 ends: panic") {
		t.Error("expected a variable of c1, and then the end of n1")
	}
}

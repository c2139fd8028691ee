package inprocess_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testreports"
)

func TestToDebug(t *testing.T) {
	if os.Getenv("TO_DEBUG") == "" {
		t.Skip("TestABreakpointInANodeIsHitInTheFailingRun runs it")
	}
	withInvariant("kill").Hunt(t, time.Minute)
}

func TestABreakpointInANodeIsHitInTheFailingRun(t *testing.T) {
	if os.Getenv("STALEMATE_DELVE") == "" {
		t.Skip("make test-debugger runs it")
	}
	t.Setenv("TO_DEBUG", "1")
	t.Setenv(testreports.Variable, t.TempDir()+"/it's here")
	t.Setenv("XDG_CONFIG_HOME", t.TempDir()) // for the history of Delve
	hunted, _ := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestToDebug$").CombinedOutput()
	found := regexp.MustCompile(`(?s)(broken at [\d.]+ s).*\n\s*debug +([^\n]+)`).FindStringSubmatch(string(hunted))
	if found == nil {
		t.Fatalf("%s", hunted)
	}
	delve := exec.CommandContext(t.Context(), "sh", "-c", found[2]+" --allow-non-terminal-interactive")
	delve.Stdin = strings.NewReader(`break inprocess_test.(*primary).load if runtime.historySeconds > 0
continue
print workload
clearall
continue
restart
continue
quit
`)
	out, err := delve.CombinedOutput()
	if err != nil || !strings.Contains(string(out), `"register"`) || strings.Count(string(out), found[1]) != 2 {
		t.Errorf("expected a variable of a node, and %q before and after the restart: %v", found[1], err)
	}
	t.Logf("%s\n%s", hunted, out)
}

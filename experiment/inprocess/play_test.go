package inprocess_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestOfAUser(t *testing.T) {
	c := unsynced()
	switch os.Getenv("STORE") {
	case "":
		needs.Declare(t, needs.Caller) // TestAPlayLeavesItsFindingAlone runs it
	case "mended":
		c.Do = primaries("register", false).Do
	}
	c.Faults = "power-loss-all"
	c.Settings = map[string]string{"rate": "10"}
	c.Hunt(t, time.Minute)
}

func TestAPlayLeavesItsFindingAlone(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	reports := t.TempDir()
	cacheLog := filepath.Join(t.TempDir(), "testlog.txt")
	test := func(store string, want int, flags ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), os.Args[0], append(flags, "-test.run=^TestOfAUser$", "-stalemate.shrink=false")...)
		cmd.Env = append(cmd.Environ(), "STORE="+store, testreports.Variable+"="+reports)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != want {
			t.Fatalf("%s %v: %v: %s", store, flags, cmd.ProcessState, out)
		}
		return string(out)
	}
	test("broken", 1, "-test.testlogfile="+cacheLog)
	if _, err := os.Stat(cacheLog); err == nil && filepath.Separator == '/' {
		t.Error("go test could cache the result")
	}
	for _, step := range []struct {
		folder, store string
		flags         []string
		want          int
	}{
		{"TestOfAUser", "mended", []string{"-stalemate.time=100ms"}, 0},
		{"TestOfAUser", "broken", nil, 1},
		{"TestOfAUser.play", "broken", nil, 1},
	} {
		schedules, _ := filepath.Glob(filepath.Join(reports, step.folder, "hunt/findings/*/schedule.txt"))
		if len(schedules) == 0 {
			t.Fatalf("%v: no finding is left", step)
		}
		before, _ := os.Stat(schedules[0])
		play := "-stalemate.schedule=" + schedules[0]
		out := test(step.store, step.want, append(step.flags, play)...)
		if after, err := os.Stat(schedules[0]); err != nil || !after.ModTime().Equal(before.ModTime()) || (step.want == 1 && !strings.Contains(out, play)) {
			t.Errorf("%v: expected the same schedule, in the file and in the text: %v: %s", step, err, out)
		}
	}
}

func TestAPowerLossThatCouldDropNothingIsNoTest(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := primaries("register", false)
	c.Nodes = []string{"n1"}
	c.Settings = map[string]string{"rate": "10", "time": "20s"}
	start := c.Start
	root := t.TempDir()
	c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
		name, err := afero.ReadFile(n.Files, "dir")
		if err != nil {
			dir, _ := os.MkdirTemp(root, "")
			name = []byte(dir)
			_ = afero.WriteFile(n.Files, "dir", name, 0o600)
		}
		n.Files = afero.NewBasePathFs(afero.NewOsFs(), string(name))
		return start(ctx, n)
	}
	if r := c.Run(t, "power-loss-all"); r.Answer != stalemate.Undecided || !strings.Contains(r.Reason, "nothing could be dropped") {
		t.Error(r)
	}
}

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestFaultsAtTheControllerOfAnExperimentFile(t *testing.T) {
	needs.Declare(t, needs.Servers, needs.Long)
	if err := places.FindDisks(t.Context(), systems.Processes); err != nil {
		t.Skip(err)
	}
	dir := runtest.Store(t)
	file, err := planted.BuildISR(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	schedule, err := filepath.Abs("../internal/dev/planted/schedules/isr-no-repush.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []struct {
		bug   planted.Bug
		flags []string
		code  int
		says  string
	}{
		{planted.None, []string{"--faults", "kill-controller", "--dry-run"}, exitHolds, "c is killed"},
		{planted.None, []string{"--schedule", schedule}, exitHolds, "kill-controller c"},
		{"no-repush", []string{"--schedule", schedule}, exitUndecided, "no write succeeded after the faults had ended"},
	} {
		c := program(t, append([]string{"run", file}, want.flags...)...)
		c.Dir = dir
		c.Env = append(c.Environ(), want.bug.Env(), "ISR_TRACE="+os.DevNull)
		out, said, code := outcome(t, c)
		if code != want.code || !strings.Contains(strings.Join(strings.Fields(out), " "), want.says) {
			t.Errorf("%+v: exit code %d\n%s%s", want, code, out, said)
		}
	}
}

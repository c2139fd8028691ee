package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAnAnswerFitsOneScreen(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run := filepath.Join(dir, storeAgain(t, dir, "testdata/tutorial/zookeeper/20261226T060101.015Z"))
	for _, test := range []struct {
		name  string
		lines int
		says  string
	}{
		{"../../examples/stale-leader.jsonl", 24, "the deposed leader n1 served stale reads."},
		{run, 40, "74 of the 189 stale reads on path sync"},
	} {
		out, _ := stalemate(t, "", "check", test.name)
		text := strings.Join(strings.Fields(out), " ")
		if strings.Count(out, "\n") > test.lines || strings.Count(text, "called s") != 1 || !strings.Contains(text, test.says) {
			t.Errorf("want at most %d lines, one proof and %q:\n%s", test.lines, test.says, out)
		}
	}
}

func TestHelpExplainsEveryLevelAndGuard(t *testing.T) {
	t.Parallel()
	for _, level := range verdicts.Levels() {
		if rootcmd.LevelMeanings[level] == "" {
			t.Errorf("the level %s has no meaning", level)
		}
	}
	for _, guard := range slices.Concat(push.GuardNames(), kraft.GuardNames(), kraft.ExtraGuardNames()) {
		if rootcmd.GuardMeanings[guard] == "" {
			t.Errorf("the guard %s has no meaning", guard)
		}
	}
}

//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestTheTimeLimitEndsReading(t *testing.T) {
	t.Parallel()
	small := timedOperation(0, 1, "write", 1) + timedOperation(0, 2, "read", 1)
	var large strings.Builder
	for second := 0; large.Len() < 4*cli.MinBytesBeforeTimeout; second++ {
		large.WriteString(timedOperation(0, second, "write", second))
	}
	dir := folderWith(t, map[string]string{"small.jsonl": small, "large.jsonl": large.String()})
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	run := copyOfRun(t, "testdata/stored/b33a7ff/zookeeper")
	write(t, run, runs.HistoryFile, large.String())
	for _, c := range []struct{ args, stdin, says string }{
		{"check large.jsonl --timeout 1ns", "", ""},
		{"check " + run + " --timeout 1ns", "", ""},
		{"check . --timeout 1ns", "", ""},
		{"check pipe --timeout 50ms", "", ""},
		{"check - --timeout 50ms", "", ""},
		{"check - --timeout 50ms", small, ""},
		{"check - --timeout 300ms", large.String(), ""},
		{"report - --timeout 50ms", small, ""},
		{"check small.jsonl --log pipe --timeout 50ms", "", ""},
		{"check pipe small.jsonl --timeout 500ms", "", "[small.jsonl]"}, // each history has the time anew
	} {
		stdin, writer, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		go func() { _, _ = writer.WriteString(c.stdin) }() // and then the pipe stays open
		command := program(t, strings.Fields(c.args)...)
		command.Dir = dir
		command.Stdin = stdin
		out, said, code := outcome(t, command)
		if code != exitUndecided || !strings.Contains(said, "--timeout") || !strings.Contains(out, c.says) {
			t.Errorf("%s: exit code %d:\n%s%s", c.args, code, out, said)
		}
		_ = stdin.Close()
		_ = writer.Close()
	}
	if out, _ := stalemate(t, "", "check", filepath.Join(dir, "small.jsonl"), "--timeout=1ns"); strings.Contains(out, "while reading") {
		t.Errorf("a small file has no verdict: %s", out)
	}
}

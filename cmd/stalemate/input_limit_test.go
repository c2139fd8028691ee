//go:build unix

package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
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
	if out, _ := stalemate(t, "", "check", filepath.Join(dir, "small.jsonl"), "--timeout=1ns"); strings.Contains(out, "before there was a result") {
		t.Errorf("a small file has no verdict: %s", out)
	}
}

// checkEndlessLog feeds a command lines until it stops reading, and returns its errors and its exit code.
func checkEndlessLog(t *testing.T, command *exec.Cmd, line func(number int) string) (said string, code int) {
	t.Helper()
	stdin, writer := io.Pipe()
	defer stdin.Close()
	go func() {
		var err error
		for number := 0; err == nil; number++ {
			_, err = io.WriteString(writer, line(number))
		}
	}()
	command.Stdin = stdin
	_, said, code = outcome(t, command)
	return said, code
}

func largeWrite(number int) string {
	value := strings.Repeat("x", 10_000) + strconv.Itoa(number)
	return `{"process":0,"type":"invoke","f":"write","value":"` + value + `"}` + "\n" + `{"process":0,"type":"ok","f":"write"}` + "\n"
}

func TestTheMemoryLimitEndsReading(t *testing.T) {
	t.Parallel()
	kafkaLine := func(epoch int) string {
		return fmt.Sprintf("[2026-03-02 10:00:00,000] INFO [Broker id=1] Follower t-0 starts at leader epoch %d from offset 0 with high watermark 0. "+
			"Previous leader epoch was 0. (state.change.logger)\n", epoch)
	}
	for name, line := range map[string]func(int) string{"a history": largeWrite, "Kafka's log": kafkaLine} {
		said, code := checkEndlessLog(t, program(t, "check", "-", "--memory", "20"), line)
		if code != exitUndecided || !strings.Contains(said, "more than 20 MB of memory") {
			t.Errorf("%s: exit code %d: %.500s", name, code, said)
		}
	}
}

func TestRunningOutOfMemoryEndsWithAMessage(t *testing.T) {
	t.Parallel()
	const kilobytes = 3 << 19
	said, code := checkEndlessLog(t, limited(t, kilobytes, program(t, "check", "-")), largeWrite)
	if code != exitUndecided || !strings.Contains(said, "all that this machine allows") {
		t.Errorf("exit code %d: %.500s", code, said)
	}
}

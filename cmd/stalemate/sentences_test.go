package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The files client-go-VERSION-* are recordings of that library with a lock in a file, a lease of 4 s and a deadline of
// 2 s, behind the prefix of kubectl. The other files are constructed. All right answers are model-labelled.
const sentencesFolder = "testdata/sentences/"

const (
	putPattern = `(?P<op>PUT) (?P<key>\S+) (?P<value>\d+) in (?P<duration>\S+)`
	getPattern = `(?P<op>GET) (?P<key>\S+) -> (?P<value>\d+) in (?P<duration>\S+)`
)

// timedLines puts a time and a level before each sentence.
func timedLines(sentences ...string) (text string) {
	for i, sentence := range sentences {
		text += fmt.Sprintf("2026-03-02 10:00:%02d,%03d INFO %s\n", i, 100+i, sentence)
	}
	return text
}

var (
	suggestedPattern = regexp.MustCompile(`--pattern '([^']*)'`)
	unnamedPart      = regexp.MustCompile(`NAME`)
)

// namedPatterns returns the flags for the patterns that a refusal suggests, as a user would complete them. names has
// the names of all variable parts, in their order.
func namedPatterns(t *testing.T, refusal, names string) (flags []string) {
	t.Helper()
	remaining := strings.Fields(names)
	for _, found := range suggestedPattern.FindAllStringSubmatch(refusal, -1) {
		flags = append(flags, "--pattern", unnamedPart.ReplaceAllStringFunc(found[1], func(string) (name string) {
			if len(remaining) == 0 {
				t.Fatalf("expected only the parts %s, found:\n%s", names, refusal)
			}
			name, remaining = remaining[0], remaining[1:]
			return name
		}))
	}
	return flags
}

func TestSuggestedPatternsReadALogOnceTheirPartsAreNamed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		healthy, broken []string
		names           string
	}{
		{
			healthy: []string{"PUT k1 1 in 3ms", "PUT k1 2 in 3ms", "GET k1 -> 2 in 3ms"},
			broken:  []string{"PUT k1 1 in 3ms", "PUT k1 2 in 3ms", "GET k1 -> 1 in 3ms"},
			names:   "key value duration key value duration",
		},
		{
			healthy: []string{"set x1 to 1 (took=3ms)", "get x1 returned 1 (took=3ms)", "get x2 returned nil (took=3ms)"},
			broken:  []string{"set x1 to 1 (took=3ms)", "get x1 returned 1 (took=3ms)", "get x1 returned nil (took=3ms)"},
			names:   "key value key value",
		},
		{
			healthy: []string{`{"msg":"put(x1, 1) [3ms]"}`, `{"msg":"get(x1) => 1 [3ms]"}`},
			broken:  []string{`{"msg":"put(x1, 1) [3ms]"}`, `{"msg":"get(x1) => 7 [3ms]"}`},
			names:   "key value duration key value duration",
		},
		{
			healthy: []string{"app-1 acquired the lock", "app-1 released the lock", "app-2 acquired the lock", "app-2 released the lock"},
			broken:  []string{"app-1 acquired the lock", "app-2 acquired the lock", "app-1 released the lock", "app-2 released the lock"},
			names:   "instance instance",
		},
		{
			healthy: []string{"enqueued job 1", "enqueued job 2", "worker-1 finished job 1", "worker-1 finished job 2"},
			broken:  []string{"enqueued job 1", "enqueued job 2", "worker-1 finished job 1", "worker-1 finished job 2", "worker-2 finished job 2"},
			names:   "value client value",
		},
	} {
		for want, lines := range map[int][]string{exitHolds: c.healthy, exitViolated: c.broken} {
			text := timedLines(lines...)
			refusal, _ := stalemate(t, text, "check", "-")
			args := append([]string{"check", "-"}, namedPatterns(t, refusal, c.names)...)
			if out, code := stalemate(t, text, args...); code != want {
				t.Errorf("expected exit code %d, found %d:\n%s%s%s", want, code, text, refusal, out)
			}
		}
	}
}

func TestALineThatThePatternsMissIsRefusedIfItMayMatter(t *testing.T) {
	t.Parallel()
	args := []string{"check", "-", "--pattern", putPattern, "--pattern", getPattern}
	for line, want := range map[string]int{
		"GET k -> nil in 2ms": exitUsage, "write of 2 to k timed out after 900ms (password=hunter)": exitUsage, "k has vanished": exitUsage,
		"starting 3 workers": exitHolds, "connected to db1": exitHolds, "summary: 1 put, 1 get": exitHolds,
	} {
		text := timedLines("PUT k 1 in 2ms", line, "GET k -> 1 in 2ms")
		if out, code := stalemate(t, text, args...); code != want || strings.Contains(out, "hunter") {
			t.Errorf("expected exit code %d and no password, found %d:\n%s%s", want, code, text, out)
		}
		if out, code := stalemate(t, text, append(args, "--pattern", regexp.QuoteMeta(line))...); code != exitHolds {
			t.Errorf("with a pattern that leaves it out, exit code %d:\n%s%s", code, text, out)
		}
	}
}

func TestWordsThatAPatternDoesNotCaptureAreNotDropped(t *testing.T) {
	t.Parallel()
	for _, failedWrite := range []string{"PUT k 2 in 2ms FAILED: timeout", "failed to PUT k 2 in 2ms", "PUT k 2 in 2ms (error=timeout)"} {
		text := timedLines("PUT k 1 in 2ms", failedWrite, "GET k -> 1 in 2ms")
		if out, code := stalemate(t, text, "check", "-", "--pattern", putPattern, "--pattern", getPattern); code == exitViolated {
			t.Errorf("a correct history fails:\n%s%s", text, out)
		}
	}
}

func TestPatternsWorkWithEveryWayToRead(t *testing.T) {
	t.Parallel()
	patterns := []string{"--pattern", putPattern, "--pattern", strings.Replace(getPattern, `\d+`, `\d{1,3}`, 1)}
	lines := strings.SplitAfter(timedLines("PUT k 1 in 2ms", "PUT k 2 in 2ms", "GET k -> 1 in 2ms"), "\n")
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	if _, err := writer.Write([]byte(lines[2])); err != nil || writer.Close() != nil {
		t.Fatal("cannot compress")
	}
	dir := folderWith(t, map[string]string{"writes.log": lines[0] + lines[1], "reads.log.gz": compressed.String()})
	saved := filepath.Join(t.TempDir(), "mapping.yaml")
	text := strings.Join(lines, "")
	for _, step := range []struct {
		args []string
		code int
		says string
	}{
		{append([]string{"check", filepath.Join(dir, "writes.log"), filepath.Join(dir, "reads.log.gz"), "--merge"}, patterns...), exitViolated, `--pattern='(?P<op>GET) (?P<key>\S+) -> (?P<value>\d{1,3})`},
		{append([]string{"check", dir, "--merge"}, patterns...), exitViolated, ""},
		{append([]string{"convert", "-"}, patterns...), exitHolds, `"f":"read"`},
		{append([]string{"check", "-", "--explain-input"}, patterns...), exitHolds, "duration"},
		{append([]string{"check", "-", "--save-mapping", saved}, patterns...), exitHolds, ""},
		{[]string{"check", "-", "--mapping", saved}, exitViolated, ""},
		{[]string{"check", "-", "--pattern", "(?P<op>GET"}, exitUsage, "missing closing )"},
		{[]string{"check", "-", "--pattern", "PUT|GET"}, exitUsage, "--pattern"},
		{[]string{"check", "-", "--pattern", `PUT (?P<NAME>\S+)`}, exitUsage, "replace each NAME"},
	} {
		if out, code := stalemate(t, text, step.args...); code != step.code || !strings.Contains(out, step.says) {
			t.Errorf("%q: expected exit code %d and %q, found %d:\n%s", step.args, step.code, step.says, code, out)
		}
	}
}

func TestSentencesThatNoPatternCanReadGetNone(t *testing.T) {
	t.Parallel()
	listings, err := os.ReadFile(sentencesFolder + "zkcli-on-each-server.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{string(listings), "the drill went well\n"} {
		if out, code := stalemate(t, text, "check", "-"); code != exitUsage || !strings.Contains(out, "no --pattern can") || strings.Contains(out, "(?P<") {
			t.Errorf("exit code %d:\n%s%s", code, text, out)
		}
	}
}

func TestTheMappingForClientGo(t *testing.T) {
	t.Parallel()
	for files, want := range map[string]int{
		"kubectl-one-leader.log": exitHolds, "kubectl-two-leaders.log": exitViolated,
		"client-go-*-cut-off.log": exitHolds, "client-go-*-paused.log": exitViolated,
		// These leaders log no loss.
		"client-go-*-killed.log": exitUndecided, "client-go-*-released.log": exitUndecided, "client-go-*-restarted.log": exitUndecided,
	} {
		paths, _ := filepath.Glob(sentencesFolder + files)
		if len(paths) == 0 {
			t.Errorf("found no file %s", files)
		}
		for _, path := range paths {
			if out, code := stalemate(t, "", "check", path, "--mapping", recipesFolder+"client-go.yaml"); code != want {
				t.Errorf("%s: expected exit code %d, found %d:\n%s", path, want, code, out)
			}
		}
	}
	for _, name := range []string{"kubectl-one-leader.log", "client-go-0.28-cut-off.log"} {
		if out, code := stalemate(t, "", "check", sentencesFolder+name); code != exitUsage || !strings.Contains(out, "--mapping examples/logs/client-go.yaml") {
			t.Errorf("%s: without the mapping, exit code %d:\n%s", name, code, out)
		}
	}
}

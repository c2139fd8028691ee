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
	quotedWord   = regexp.MustCompile(`(?:'[^']*'|\\'|[^\s'])+`)
	adviceToRead = regexp.MustCompile(`(?:run:\n  stalemate check \S+|and add:\n ) (.*)`)
)

// suggestedFlags returns the flags that a refusal shows for reading its lines, as a shell would split them.
func suggestedFlags(t *testing.T, refusal string) (flags []string) {
	t.Helper()
	found := adviceToRead.FindStringSubmatch(refusal)
	if found == nil {
		t.Fatalf("expected patterns, found:\n%s", refusal)
	}
	for _, word := range quotedWord.FindAllString(found[1], -1) {
		flags = append(flags, strings.NewReplacer(`'\''`, "'", "'", "").Replace(word))
	}
	return flags
}

// expectAnswerWithSuggestedPatterns checks a text with the command that its refusal shows.
func expectAnswerWithSuggestedPatterns(t *testing.T, text string, want int) {
	t.Helper()
	refusal, _ := stalemate(t, text, "check", "-")
	flags := suggestedFlags(t, refusal)
	if out, code := stalemate(t, text, append([]string{"check", "-"}, flags...)...); code != want || strings.Contains(refusal, "hunter") {
		t.Errorf("expected exit code %d and no password, found %d:\n%s%s%s", want, code, text, refusal, out)
	}
}

func TestSuggestedPatternsReadRequests(t *testing.T) {
	t.Parallel()
	for _, style := range []struct{ write, read, readOfNothing, timeout string }{
		{"[c1] PUT k # ok in 3ms", "[c2] GET k -> # in 3ms", "[c2] GET k -> nil in 3ms", "[c1] PUT k # timed out after 3ms"},
		{"client 1 wrote # to x (took 3 ms)", "client 2 read # from x (took 3 ms)", "client 2 read None from x (took 3 ms)", "client 1 failed to write # to x: i/o timeout (took 3 ms)"},
		{"worker-1: set x=# (3ms)", "worker-2: get x=# (3ms)", "worker-2: get x not found (3ms)", "worker-1: set x=# failed: connection reset (3ms)"},
		{`PUT /kv/x 200 "v#" 3ms`, `GET /kv/x 200 "v#" 3ms`, `GET /kv/x 404 "" 3ms`, `PUT /kv/x 504 "v#" 3ms`},
		{"Wrote key x with value # on db1 in 3 ms", "Read key x from db2, got # in 3 ms", "Read key x from db2, got null in 3 ms", "Timeout writing key x with value # after 3 ms"},
		{"client A wrote # to x in 3ms", "client B read x and got # in 3ms", "client B read x and got nil in 3ms", "client A tried to write # to x but timed out after 3ms"},
		{"writer-1: set x to # (3ms)", "auditor: read # from x (3ms)", "auditor: read nil from x (3ms)", "writer-1: set x to # timed out (3ms)"},
		{"put(x, #) => OK [3ms]", "get(x) => # [3ms]", "get(x) => None [3ms]", "put(x, #) => TimeoutError [3ms]"},
		{"wrote # to x took=3ms", "read # from x took=3ms", "read nil from x took=3ms", "write # to x timed out took=3ms"},
		{"write key=x value=# in 0.003s with password hunter", "read key=x returned # in 0.003s", "read key=x returned nothing in 0.003s", "write key=x value=# failed in 0.003s"},
		{"smoke: Set x to # (took 3 ms)", "smoke: Got # for x (took 3 ms)", "smoke: Got None for x (took 3 ms)", "smoke: Timed out setting x to # after 3 ms"},
		{`{"msg":"SET x to #, took 3ms"}`, `{"msg":"GET x returned #, took 3ms"}`, `{"msg":"GET x returned (nil), took 3ms"}`, `{"msg":"SET x to # failed, took 3ms"}`},
		{`msg="put x = #" took=3ms secret=hunter`, `msg="get x = #" took=3ms`, `msg="get x = <nil>" took=3ms`, `msg="put x = #" took=3ms err="deadline exceeded"`},
	} {
		with := func(sentence, value string) string { return strings.ReplaceAll(sentence, "#", value) }
		for last, want := range map[string]int{with(style.read, "3"): exitHolds, with(style.read, "1"): exitViolated, style.readOfNothing: exitViolated} {
			text := timedLines(with(style.write, "1"), with(style.read, "1"), with(style.write, "2"), with(style.timeout, "3"), with(style.read, "3"), last)
			expectAnswerWithSuggestedPatterns(t, text, want)
		}
	}
}

func TestSuggestedPatternsReadTwoTimesAndAmounts(t *testing.T) {
	t.Parallel()
	expectAnswerWithSuggestedPatterns(t, "10:00:00.101 10:00:00.105 PUT k 1\n10:00:00.201 10:00:00.205 PUT k 2\n10:00:00.301 10:00:00.305 GET k 1\n", exitViolated)
	expectAnswerWithSuggestedPatterns(t, timedLines("PUT k 1, started at 2026-03-02 10:00:00.051", "GET k -> 1, started at 2026-03-02 10:00:01.051"), exitHolds)
	expectAnswerWithSuggestedPatterns(t, timedLines("INCR hits by 5 -> 5 (2ms)", "INCR hits by 2 -> 7 (2ms)", "GET hits -> 7 (2ms)"), exitHolds)
}

func TestSuggestedPatternsLeaveOutWhatOnlyAnnouncesARequest(t *testing.T) {
	t.Parallel()
	for last, want := range map[string]int{"blue": exitHolds, "red": exitViolated} {
		text := timedLines("Setting color to red", "Set color to red (took 3 ms)", "Setting color to blue", "Set color to blue (took 3 ms)",
			"Reading color from db2", "Got "+last+" for color (took 3 ms)", "Done. 3 operations")
		expectAnswerWithSuggestedPatterns(t, text, want)
	}
}

func TestSuggestedPatternsReadTransfers(t *testing.T) {
	t.Parallel()
	for last, want := range map[string]int{"80": exitHolds, "50": exitViolated} {
		text := timedLines("SNAPSHOT alice=100 bob=100", "TRANSFER alice -> bob 30 COMMITTED", "TRANSFER bob -> alice 50 COMMITTED",
			"TRANSFER bob -> alice 20 ABORTED", "SNAPSHOT alice=120 bob="+last)
		expectAnswerWithSuggestedPatterns(t, text, want)
		text = timedLines("SEED balances={alice=100, bob=100}", "Transfer[from=bob, to=alice, amount=20] -> COMMITTED", "AUDIT balances={alice=120, bob="+last+"}")
		expectAnswerWithSuggestedPatterns(t, text, want)
	}
}

func TestSuggestedPatternsLeaveOutStackTracesAndSummaries(t *testing.T) {
	t.Parallel()
	const trace = "java.net.SocketTimeoutException: Read timed out\n\tat com.example.Store.put(Store.java:88)\n"
	for last, want := range map[string]int{"2": exitHolds, "3": exitViolated} {
		text := timedLines("PUT k 1 in 2ms", "PUT k 2 timed out after 2ms", "GET k -> "+last+" in 2ms", "Finished: ok=2, failed=1")
		expectAnswerWithSuggestedPatterns(t, strings.Replace(text, "after 2ms\n", "after 2ms\n"+trace, 1), want)
	}
}

func TestAnElectionInSentencesNeedsTimes(t *testing.T) {
	t.Parallel()
	out, code := stalemate(t, "n1 became leader in term 1\nno leader was elected in term 2\nn2 became leader in term 3\n", "check", "-")
	if code != exitUsage || !strings.Contains(out, "cannot be checked without times") || strings.Contains(out, "(?P<event>elected)") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestSuggestedPatternsReadTimesSinceTheStart(t *testing.T) {
	t.Parallel()
	const text = "[00:58.100] node-a became leader\n[%s] node-a stepping down\n[01:00.100] node-b became leader\n[01:02.100] node-b stepping down\n"
	expectAnswerWithSuggestedPatterns(t, fmt.Sprintf(text, "00:59.900"), exitHolds)
	expectAnswerWithSuggestedPatterns(t, fmt.Sprintf(text, "01:01.900"), exitViolated)
}

func TestSuggestedPatternsReadALeaseInWords(t *testing.T) {
	t.Parallel()
	for lease, want := range map[string]int{"1 second": exitHolds, "15 seconds": exitViolated} {
		text := timedLines("app-1 acquired lock on orders for "+lease, "app-2 waiting for lock on orders", "app-2 waiting for lock on orders",
			"app-2 acquired lock on orders for "+lease, "app-2 released lock on orders")
		expectAnswerWithSuggestedPatterns(t, text, want)
	}
}

func TestSuggestedPatternsReadLocks(t *testing.T) {
	t.Parallel()
	for _, style := range []struct{ takes, waits, releases string }{
		{"@ acquired lock on orders", "@ waiting for lock on orders", "@ released lock on orders"},
		{"[@] I am now the leader", "[@] new leader is app-1", "[@] I am no longer the leader"},
		{"@: Lock 'orders' acquired", "@: Failed to acquire lock 'orders'", "@: Lock 'orders' released"},
		{"lock orders granted to @", "lock orders is held, @ must wait", "lock orders released by @"},
		{"@ won the election", "@ granted vote to app-1", "@ lost contact with quorum, stepping down"},
		{"@ is now leader", "@ lost heartbeat from leader", "@ stepped down"},
		{"[@] became leader", "[@] starting election", "[@] lost leadership, stepping down"},
	} {
		first := strings.NewReplacer("@", "app-1").Replace
		second := strings.NewReplacer("@", "app-2").Replace
		expectAnswerWithSuggestedPatterns(t, timedLines(first(style.takes), second(style.waits), first(style.releases), second(style.takes), second(style.releases)), exitHolds)
		expectAnswerWithSuggestedPatterns(t, timedLines(first(style.takes), second(style.waits), second(style.takes), first(style.releases), second(style.releases)), exitViolated)
	}
	for name, want := range map[string]int{"4-lock-ok.log": exitHolds, "4-lock-bad.log": exitViolated} {
		text, err := os.ReadFile(sentencesFolder + name)
		if err != nil {
			t.Fatal(err)
		}
		expectAnswerWithSuggestedPatterns(t, string(text), want)
	}
}

func TestSuggestedPatternsReadJobsAndMessages(t *testing.T) {
	t.Parallel()
	for _, style := range []struct{ sent, received string }{
		{"enqueued job %d", "worker-1 finished job %d in 20ms"},
		{"[producer] sent message m-%d to orders partition 0 offset %[1]d", "[consumer-1] received message m-%d from orders partition 0 offset %[1]d"},
		{"Published order #%d", "Consumer 1 processed order #%d"},
		{"job-%d queued", "job-%d done"},
	} {
		lines := []string{"worker-1 started", fmt.Sprintf(style.sent, 1), fmt.Sprintf(style.sent, 2), fmt.Sprintf(style.received, 1), fmt.Sprintf(style.received, 2)}
		expectAnswerWithSuggestedPatterns(t, timedLines(lines...), exitHolds)
		expectAnswerWithSuggestedPatterns(t, timedLines(append(lines, fmt.Sprintf(style.received, 2))...), exitViolated)
	}
}

func TestALineThatThePatternsMissIsRefusedIfItMayMatter(t *testing.T) {
	t.Parallel()
	args := []string{"check", "-", "--pattern", putPattern, "--pattern", getPattern}
	for _, test := range []struct {
		line, lastRead string
		want           int // with the suggested pattern
	}{
		{"GET k -> nil in 2ms", "1", exitViolated},
		{"write of 2 to k timed out after 900ms (password=hunter)", "2", exitHolds},
	} {
		text := timedLines("PUT k 1 in 2ms", test.line, "GET k -> "+test.lastRead+" in 2ms")
		refusal, code := stalemate(t, text, args...)
		if code != exitUsage || !strings.Contains(refusal, ":2: ") || strings.Contains(refusal, "hunter") {
			t.Fatalf("exit code %d:\n%s%s", code, text, refusal)
		}
		if out, code := stalemate(t, text, append(args, suggestedFlags(t, refusal)...)...); code != test.want {
			t.Errorf("expected exit code %d, found %d:\n%s%s%s", test.want, code, text, refusal, out)
		}
	}
	for line, want := range map[string]int{
		"request 7 failed: i/o timeout": exitUsage, "k has vanished": exitUsage, "MISMATCH": exitUsage,
		"starting 3 workers": exitHolds, "connected to db1": exitHolds, "connection lost, reconnecting": exitHolds, "summary: 1 put, 1 get": exitHolds,
	} {
		text := timedLines("PUT k 1 in 2ms", line, "GET k -> 1 in 2ms")
		if out, code := stalemate(t, text, args...); code != want {
			t.Errorf("expected exit code %d, found %d:\n%s%s", want, code, text, out)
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
		{[]string{"check", "-", "--pattern", "PUT|GET"}, exitUsage, "no line matches a --pattern with named groups"},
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

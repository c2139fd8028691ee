package serverlog

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const ms = time.Millisecond

func logWith(text []byte) Log { return In(fstest.MapFS{runs.ServersFile: {Data: text}}, "run") }

func logOf(lines ...Line) Log {
	slices.SortStableFunc(lines, func(a, b Line) int { return int((a.At - b.At) / ms) })
	var text []byte
	for _, l := range lines {
		text = l.Append(text)
	}
	return logWith(text)
}

func linesOf(t *testing.T, g Log) (all []Line) {
	t.Helper()
	if err := g.Each(func(l Line) bool { all = append(all, l); return true }); err != nil {
		t.Fatal(err)
	}
	return all
}

func printTo(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
}

// look makes a follower see the files now, so that a test need not wait for it.
func look(f *Follower) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.openNewLogs(f.dir, 2)
	f.poll(clock.Now())
}

// Text is written in random pieces. Each line must come out whole, once, and with a time between the
// write of its end and the next look.
func TestLinesAreStampedWhenTheyArrive(t *testing.T) {
	dir := t.TempDir()
	var out bytes.Buffer
	f := Follow(dir, &out, Options{Mask: func(s string) string { return strings.ReplaceAll(s, "hunter2", "${TOKEN}") }})
	files := map[string]string{"n1": "n1/server.log", "zk1": "zookeeper/zk1/server.log", "n1/clients": "n1/clients.log"}
	nodes := []string{"n1", "zk1", "n1/clients"}
	type expected struct {
		text             string
		earliest, latest time.Duration
	}
	want := map[string][]expected{}
	random := rand.New(rand.NewPCG(1, 2))
	var zero time.Duration
	for i := range 200 {
		if i == 50 {
			zero = clock.Now()
			f.Begin(zero)
		}
		node := nodes[random.IntN(len(nodes))]
		text := fmt.Sprintf("1999-01-01 line\t%d has hunter2 \xff%s\r\n", i, strings.Repeat("x", random.IntN(300)))
		split := random.IntN(len(text))
		printTo(t, filepath.Join(dir, files[node]), text[:split])
		look(f)
		earliest := clock.Now()
		printTo(t, filepath.Join(dir, files[node]), text[split:])
		look(f)
		masked := strings.ReplaceAll(strings.TrimRight(text, "\r\n"), "hunter2", "${TOKEN}")
		want[node] = append(want[node], expected{masked, earliest, clock.Now()})
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	all := linesOf(t, logWith(out.Bytes()))
	if len(all) != 200 || !slices.IsSortedFunc(all, func(a, b Line) int { return int(a.At - b.At) }) {
		t.Fatalf("%d lines, or they are not in the order of time", len(all))
	}
	for _, l := range all {
		w := want[l.Node][0]
		want[l.Node] = want[l.Node][1:]
		if l.Text != w.text || l.At < w.earliest-zero-ms || l.At > w.latest-zero+ms {
			t.Fatalf("%v %q; expected %v to %v, %q", l.At, l.Text, w.earliest-zero, w.latest-zero, w.text)
		}
	}
}

func TestUnusualFilesAreFollowed(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "n1", "server.log")
	var out bytes.Buffer
	phrases := map[verdicts.QuoteKind][]*regexp.Regexp{verdicts.QuoteStepDown: {regexp.MustCompile(`Follower (\S+) starts`)}}
	f := Follow(dir, &out, Options{Phrases: phrases})
	f.Begin(clock.Now())
	printTo(t, path, "\x1b[31mred\x1b[0m\n"+strings.Repeat("é", 100_000)+"\nFollower t-1 starts\n")
	look(f)
	if err := os.Truncate(path, 0); err != nil {
		t.Fatal(err)
	}
	printTo(t, path, "emptied\n")
	look(f)
	printTo(t, path, "no end")
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, l := range linesOf(t, logWith(out.Bytes())) {
		got = append(got, fmt.Sprintf("%s|%s|%s", l.Mark, l.Key, strings.ReplaceAll(l.Text, "é", "")))
	}
	if want := []string{"||red", "||…", "step-down|t-1|Follower t-1 starts", "||emptied", "||no end"}; !slices.Equal(got, want) {
		t.Errorf("%q, expected %q", got, want)
	}
}

func TestADamagedLogIsRefusedWithItsPlace(t *testing.T) {
	for _, second := range []string{"2.0 n1 text\n", "NaN\tn1\t\ttext\n", "1e300\tn1\t\ttext\n"} {
		err := logWith([]byte("1.0\tn1\t\tfine\n" + second)).Each(func(Line) bool { return true })
		if err == nil || !strings.Contains(err.Error(), runs.ServersFile+":2") {
			t.Errorf("%q: %v", second, err)
		}
	}
	if all := linesOf(t, logWith([]byte("1.0\tn1\t\tfine\n2.0\tn"))); len(all) != 1 {
		t.Errorf("a log that a kill cut off has the lines %v", all)
	}
}

// routine returns a line of each node every period for 30 s.
func routine(every time.Duration) (all []Line) {
	for at := time.Duration(0); at < 30*time.Second; at += every {
		for _, node := range []string{"n1", "n2"} {
			all = append(all, Line{At: at, Node: node, Text: fmt.Sprintf("served request %d in %dus", at, at%77)})
		}
	}
	return all
}

var deposed = Focus{Node: "n1", From: 10 * time.Second, To: 12 * time.Second, Successor: "n2", Since: 5 * time.Second, TookOver: 9900 * ms}

func quoted(t *testing.T, x Focus, lines ...Line) (got []string) {
	t.Helper()
	quotes, err := logOf(append(routine(10*ms), lines...)...).Quotes([]Focus{x})
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range quotes[0] {
		got = append(got, fmt.Sprintf("%s %s: %s", q.Node, q.Kind, q.Text))
	}
	return got
}

func TestPhrasesAreQuotedForTheirNodeKeyAndTime(t *testing.T) {
	x := deposed
	x.Key = "t-1"
	down, over := verdicts.QuoteStepDown, verdicts.QuoteTakeOver
	got := quoted(t, x,
		Line{3000 * ms, "n1", down, "t-1", "an earlier change"},
		Line{9800 * ms, "n2", over, "t-1", "leads"},
		Line{9900 * ms, "n2", over, "t-12", "another partition"},
		Line{11000 * ms, "n2", "", "", "FATAL disk is full"},
		Line{12000 * ms, "n2", down, "t-1", "another node"},
		Line{12010 * ms, "n1", down, "", "the controller"},
		Line{12020 * ms, "n1", down, "t-1", "follows"},
		Line{20000 * ms, "n1", down, "t-1", "a later change"},
	)
	if want := []string{"n2 take-over: leads", "n2 fatal: FATAL disk is full", "n1 step-down: follows"}; !slices.Equal(got, want) {
		t.Errorf("%q, expected %q", got, want)
	}
}

func TestWithoutPhrasesRareLinesAreQuoted(t *testing.T) {
	got := quoted(t, deposed,
		Line{At: 2000 * ms, Node: "n1", Text: "rare, but far away"},
		Line{At: 5500 * ms, Node: "n1", Text: "no quorum, stepping down"},
		Line{At: 9850 * ms, Node: "n2", Text: "won term 2"},
		Line{At: 12040 * ms, Node: "n1", Text: "saw term 2, following"},
		Line{At: 12040 * ms, Node: "n1", Text: "\tat some.Frame"},
	)
	if want := []string{"n1 rare: no quorum, stepping down", "n2 rare: won term 2", "n1 rare: saw term 2, following"}; !slices.Equal(got, want) {
		t.Errorf("%q, expected %q", got, want)
	}
}

func TestAFloodHidesNoOtherLine(t *testing.T) {
	rare := Line{At: 25 * time.Second, Node: "n1", Text: "once only"}
	g := logOf(append(routine(5*ms), rare)...)
	const room = 40_000
	x, err := g.Excerpt(Request{Bytes: room, Moments: []time.Duration{10 * time.Second}})
	if err != nil {
		t.Fatal(err)
	}
	size, nearMoment, lines := 0, 0, len(x.Entries)
	for _, e := range x.Entries {
		size += len(e.Text) + overhead
		if (e.At - 10*time.Second).Abs() < 100*ms {
			nearMoment++
		}
	}
	for _, n := range x.LeftOut {
		lines += n
	}
	if size > room || size < room*9/10 || lines != 12_001 || x.Lines != lines || nearMoment < 40 {
		t.Errorf("%d bytes, %d of %d lines are accounted for, %d are near the moment", size, lines, x.Lines, nearMoment)
	}
	if !slices.ContainsFunc(x.Entries, func(e Entry) bool { return e.Line == rare && e.Rare }) {
		t.Error("the excerpt lacks the rare line")
	}
	rarest, leftOut, err := g.Rarest(20*time.Second, 26*time.Second, 5)
	if err != nil || len(rarest) != 5 || !slices.Contains(rarest, rare) || leftOut != 2*1201+1-5 {
		t.Errorf("the rarest are %v, without %d: %v", rarest, leftOut, err)
	}
}

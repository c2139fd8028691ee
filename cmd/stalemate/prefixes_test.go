package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

func TestTheLogsBehindPrefixesGetTheirAnswers(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]int{
		"journald-new-year.log": exitHolds, "journald-short-full.log": exitViolated, "go-test-fullpath.log": exitViolated, "go-log.log": exitViolated,
	} {
		if out, code := stalemate(t, "", "check", sentencesFolder+name); code != want {
			t.Errorf("%s: expected exit code %d, found %d:\n%s", name, want, code, out)
		}
	}
}

// A drillRequest is a request of a generated history, which ends at some time and has taken 2 ms.
type drillRequest struct {
	client, value int
	op            string
	end           time.Time
}

// generateDrill returns requests that cross New Year, and of which the last read may be stale.
func generateDrill(random *rand.Rand, isStale bool) (all []drillRequest) {
	count := 3 + random.IntN(5)
	at := time.Date(2026, 12, 31, 23, 59, 59, 0, time.UTC).Add(-time.Duration(random.IntN(count)) * time.Second)
	add := func(op string, value int) {
		at = at.Add(time.Duration(500+random.IntN(900)) * time.Millisecond)
		all = append(all, drillRequest{client: 1 + random.IntN(2), value: value, op: op, end: at})
	}
	for value := 1; value <= count; value++ {
		add("put", value)
		add("get", value)
	}
	if isStale {
		add("get", count-1)
	}
	return all
}

// Each of these is a layout for package time, in which @ stands for the name of a source.
var (
	collectorPrefixes = []string{
		"", "[pod/@/main] ", "@  | ", "\x1b[m@ |\x1b[m ", "@ | 2006-01-02T15:04:05.000000000Z ", "2006-01-02T15:04:05.000000000Z stdout F ",
		"Jan 02 15:04:05 @ drill[88]: ", "Jan _2 15:04:05.000000 drill[88]: ", "Jan 02 15:04:05 @ drill: ", "Mon 2006-01-02 15:04:05 UTC @ drill.service[88]: ",
		"2006-01-02T15:04:05-07:00 @ drill[88]: ", "[   88.000005] @ drill[88]: ", "    /src/kv/kv_test.go:88: ", "@: ", "[@] ", "@ > ", "logs/@.log:",
	}
	loggerPrefixes = []string{
		"2006/01/02 15:04:05.000000 ", "2006-01-02 15:04:05,000 INFO [@] ", "2006-01-02 15:04:05,000 - drill - INFO - ", "I0102 15:04:05.000000       8 main.go:88] ",
		"15:04:05.000 [@] INFO  c.e.Drill - ", "[2006-01-02T15:04:05.000Z] [info] ", "[15:04:05.000] @: ", "Mon Jan _2 15:04:05.000 UTC 2006 @ ",
		"2006-01-02T15:04:05.000Z\tINFO\tdrill/main.go:88\t", "2006-01-02T15:04:05.000000Z  INFO drill::client: ", "INFO 2006-01-02 15:04:05.000 ",
	}
)

// drillSyntaxes write a request. Its times are all in the line if the format has a start, and otherwise the prefix has its end.
var drillSyntaxes = []struct{ header, format, pattern string }{
	{format: `{"client":%d,"op":"%s","key":"k","value":%d,"start_ms":%d,"end_ms":%d}`},
	{format: "client=%d op=%s key=k value=%d start_ms=%d end_ms=%d"},
	{format: "%d,%s,k,%d,%d,%d", header: "client,op,key,value,start_ms,end_ms"},
	{format: "client %d did %s k %d from %d to %d", pattern: `^client (?P<client>\d) did (?P<op>\w+) (?P<key>\w+) (?P<value>\d+) from (?P<start_ms>\d+) to (?P<end_ms>\d+)`},
	{format: `{"client":%d,"op":"%s","key":"k","value":%d,"took":"2ms"}`},
	{format: "client=%d op=%s key=k value=%d took=2ms"},
	{format: "client %d: %s k %d (took=2ms)", pattern: `client (?P<client>\d): (?P<op>\w+) (?P<key>\w+) (?P<value>\d+)`},
}

func TestAPrefixChangesNoAnswer(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	for seed := range uint64(300 + scale.Count(t, 3000)) {
		random := rand.New(rand.NewPCG(seed, 0))
		syntax := drillSyntaxes[random.IntN(len(drillSyntaxes))]
		hasOwnTimes := !strings.Contains(syntax.format, "took")
		layout := collectorPrefixes[random.IntN(len(collectorPrefixes))]
		if !hasOwnTimes || random.IntN(2) == 0 {
			layout += loggerPrefixes[random.IntN(len(loggerPrefixes))]
		}
		if syntax.header != "" && strings.Contains(layout, "\t") { // which may separate cells
			continue
		}
		want := []int{exitHolds, exitViolated}[random.IntN(2)]
		var text strings.Builder
		for i, r := range generateDrill(random, want == exitViolated) {
			prefix := strings.ReplaceAll(r.end.Format(layout), "@", "app-1")
			if i == 0 && syntax.header != "" {
				text.WriteString(prefix + syntax.header + "\n")
			}
			line := fmt.Sprintf(syntax.format, r.client, r.op, r.value, r.end.UnixMilli()-2, r.end.UnixMilli())
			line, _, _ = strings.Cut(line, "%!") // the times that the format does not use
			text.WriteString(prefix + line + "\n")
		}
		args := []string{"check", "-"}
		if syntax.pattern != "" {
			args = append(args, "--pattern", syntax.pattern)
		}
		if out, code := stalemate(t, text.String(), args...); code != want {
			t.Errorf("seed %d: expected exit code %d, found %d:\n%s%s", seed, want, code, &text, out)
		}
	}
}

func TestMergedFilesAndUnorderedLinesMayCrossNewYearAndMidnight(t *testing.T) {
	t.Parallel()
	for _, times := range [][4]string{
		{"I1231 23:59:58.100000 1 a.go:1]", "I1231 23:59:59.100000 1 a.go:1]", "I0101 00:00:00.100000 1 a.go:1]", "I0101 00:00:01.100000 1 a.go:1]"},
		{"Dec 31 23:59:58.100", "Dec 31 23:59:59.100", "Jan  1 00:00:00.100", "Jan  1 00:00:01.100"},
		{"Feb 28 23:59:59.100", "Feb 29 23:59:59.100", "Mar  1 00:00:00.100", "Mar  1 00:00:01.100"},
		{"23:59:58.100", "23:59:59.100", "00:00:00.100", "00:00:01.100"},
	} {
		line := func(at int, op string, value int) string {
			return fmt.Sprintf("%s client=%d op=%s key=k value=%d took=2ms\n", times[at], at, op, value)
		}
		for lastRead, want := range map[int]int{2: exitHolds, 1: exitViolated} {
			before := line(0, "put", 1) + line(1, "get", 1)
			after := line(2, "put", 2) + line(3, "get", lastRead)
			dir := folderWith(t, map[string]string{"before.log": before, "after.log": after})
			if out, code := stalemate(t, "", "check", filepath.Join(dir, "after.log"), filepath.Join(dir, "before.log"), "--merge"); code != want {
				t.Errorf("expected exit code %d, found %d:\n%s%s%s", want, code, before, after, out)
			}
			unordered := line(0, "put", 1) + line(2, "put", 2) + line(1, "get", 1) + line(3, "get", lastRead)
			if out, code := stalemate(t, unordered, "check", "-"); code != want {
				t.Errorf("expected exit code %d, found %d:\n%s%s", want, code, unordered, out)
			}
		}
	}
}

func TestTheFirstRecordMayBeLong(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	for _, syntax := range []struct {
		header, format string
		size           int
	}{
		{"", `{"trace":"%s","op":"%s","value":%d,"start_ms":%d,"end_ms":%d}`, 70_000},
		{"", `{"trace":"%s","op":"%s","value":%d,"start_ms":%d,"end_ms":%d}`, 5_000_000},
		{"", `a-1  | {"trace":"%s","op":"%s","value":%d,"start_ms":%d,"end_ms":%d}`, 70_000},
		{"", "trace=%s op=%s value=%d start_ms=%d end_ms=%d", 900_000},
		{"", `2026/03/02 10:00:00 INFO done trace="a %s" op=%s value=%d start_ms=%d end_ms=%d`, 70_000},
		{"trace,op,value,start_ms,end_ms\n", "%s,%s,%d,%d,%d", 900_000},
	} {
		format := syntax.format + "\n"
		text := syntax.header + fmt.Sprintf(format, strings.Repeat("x", syntax.size), "put", 1, 0, 1)
		text += fmt.Sprintf(format, "y", "put", 2, 2, 3) + fmt.Sprintf(format, "z", "get", 1, 4, 5)
		if out, code := stalemate(t, text, "check", "-"); code != exitViolated {
			t.Errorf("%s: exit code %d:\n%.500s", cmp.Or(syntax.header, syntax.format), code, out)
		}
	}
}

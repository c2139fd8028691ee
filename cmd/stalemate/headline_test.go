package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var flagInHeadline = regexp.MustCompile(`Add (--[a-z-]+ [a-z-]+) to `)

// headlineOf returns the first paragraph of a command's output in one line, and the exit code.
func headlineOf(t *testing.T, command string) (headline string, code int) {
	t.Helper()
	out, code := stalemate(t, "", strings.Fields(command)...)
	headline, _, _ = strings.Cut(out, "\n\n")
	return strings.Join(strings.Fields(headline), " "), code
}

func TestTheFlagInAHeadlineDoesWhatItSays(t *testing.T) {
	example, err := os.ReadFile("../../examples/stale-leader.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	write(t, ".", "leader.jsonl", string(example))
	const header = "client,op,key,value,start_ms,end_ms,node,path\n0,write,k,1,0,5,a,\n0,write,k,2,10,15,a,\n"
	write(t, ".", "paths.csv", header+"1,read,k,1,20,25,b,near\n2,read,k,1,30,35,c,far\n3,read,k,2,40,45,a,main\n")
	write(t, ".", "back.csv", header+"1,read,k,2,20,25,b,near\n1,read,k,1,30,35,b,near\n1,read,k,2,40,45,b,near\n")
	write(t, ".", "limit.yaml", "version: 1\nrequire: {'*': {'*': {max-staleness: 2s}}}\n")
	write(t, ".", "conditions.yaml", "version: 1\nfail-on: [divergence]\n")
	const lowered = "held, and only the default promise (linearizable) failed. Add --require "
	for _, test := range []struct {
		command, says string
		before, after int
	}{
		{"check leader.jsonl --max-staleness 2s", `Your requirement "staleness at most 2s" ` + lowered + "ordered-lag", exitViolated, exitHolds},
		{"check leader.jsonl --fail-on divergence", lowered + "ordered-lag", exitViolated, exitHolds},
		{"check leader.jsonl --policy limit.yaml", lowered + "ordered-lag", exitViolated, exitHolds},
		{"check paths.csv --max-staleness 2s", lowered + "ordered-lag to allow stale reads on every path", exitViolated, exitHolds},
		{"check paths.csv --policy conditions.yaml", lowered + "ordered-lag", exitViolated, exitHolds},
		{"check leader.jsonl --require ordered-lag", "PASS: the deposed leader n1", exitHolds, exitViolated},
		{"check back.csv --require none", "PASS: b went back", exitHolds, exitViolated},
		{deposingRun + "--fail-on divergence", "PASS: the deposed leader ", exitHolds, exitViolated},
		{"run push --trouble write-then-crash --require none", ", which is allowed", exitHolds, exitViolated},
	} {
		headline, code := headlineOf(t, test.command)
		flag := flagInHeadline.FindStringSubmatch(headline)
		if code != test.before || !strings.Contains(headline, test.says) || flag == nil {
			t.Errorf("%s: want exit code %d, a flag and %q, got %d: %s", test.command, test.before, test.says, code, headline)
			continue
		}
		if headline, code = headlineOf(t, test.command+" "+flag[1]); code != test.after {
			t.Errorf("%s %s: want exit code %d, got %d: %s", test.command, flag[1], test.after, code, headline)
		}
	}

	// A lower promise would not help these, or the user has chosen the level.
	for _, command := range []string{
		"check leader.jsonl",
		"check leader.jsonl --max-staleness 1s",
		"check leader.jsonl --max-staleness 2s --fail-on stale-leader",
		"check leader.jsonl --max-staleness 2s --require linearizable",
		"check back.csv --max-outage 1s",
		"check back.csv --max-outage 1s --fail-on divergence",
	} {
		if headline, code := headlineOf(t, command); code != exitViolated || strings.Contains(headline, "Add --require") {
			t.Errorf("%s: exit code %d: %s", command, code, headline)
		}
	}
}

package main

import (
	"html"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// drawnRequirement is one line of a random policy, and what the ruling must call it.
type drawnRequirement struct{ system, path, key, value, asked string }

// drawRequirement returns a random requirement. A level may weaken another, unless strict is set.
func drawRequirement(r *rand.Rand, strict bool) drawnRequirement {
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	d := drawnRequirement{system: pick("'*'", "'*'", "'*'", "etcd", "mine"), path: pick("a", "b", "'*'", "together", "unread", "togehter")}
	limit := pick("100ms", "1m0s")
	if strict {
		limit = "100ms"
	}
	switch d.key = pick("level", "level", "max-staleness", "p99-staleness", "max-outage", "max-overlap", "fail-on"); d.key {
	case "level":
		d.value = pick("linearizable", "ordered-lag", "monotonic-reads", "none")
		if strict {
			d.value = "linearizable"
		}
		d.asked = d.value
	case "fail-on":
		d.path = ""
		d.value = pick("stale-leader", "divergence", "lost-writes", "untested")
		d.asked = d.value
	default:
		d.value = limit
		d.asked = " at most " + limit
		if !strings.HasSuffix(d.key, "staleness") {
			d.path = ""
		}
	}
	return d
}

// policyText returns the file with some requirements. Of two with the same place, it takes the first.
func policyText(all []drawnRequirement) (text string, taken []drawnRequirement) {
	tree := map[string][]string{} // the children of each node, whose names are paths from the root
	add := func(parent, child string) bool {
		known := slices.Contains(tree[parent], child)
		if !known {
			tree[parent] = append(tree[parent], child)
		}
		return !known
	}
	for _, d := range all {
		names := []string{"require", d.system, d.path, d.key}
		if d.path == "" {
			names = []string{d.key, d.system}
		}
		isNew := false
		for i, name := range names {
			isNew = add(strings.Join(names[:i], "/"), name)
		}
		if isNew {
			add(strings.Join(names, "/"), d.value)
			taken = append(taken, d)
		}
	}
	var write func(names []string)
	write = func(names []string) {
		for _, child := range tree[strings.Join(names, "/")] {
			below := append(slices.Clone(names), child)
			text += strings.Repeat("  ", len(names)) + child
			if tree[strings.Join(below, "/")] != nil {
				text += ":"
			}
			text += "\n"
			write(below)
		}
	}
	write(nil)
	return text, taken
}

// finalOf checks a history, and returns the final answer.
func finalOf(t *testing.T, args ...string) verdicts.Final {
	t.Helper()
	dir := t.TempDir()
	out, code := stalemate(t, "", append(args, "--report", "json="+filepath.Join(dir, "json"))...)
	if code > exitUndecided {
		t.Fatalf("%v: exit code %d: %s", args, code, out)
	}
	v, err := migrate.ParseVerdict([]byte(fileIn(t, dir, "json")), "json")
	if err != nil || v.Final.ExitCode != code {
		t.Fatalf("%v: exit code %d, and %v", args, code, err)
	}
	return *v.Final
}

func TestAnotherRequirementNeverImprovesTheAnswer(t *testing.T) {
	t.Parallel()
	worsened := 0
	for seed := range uint64(scale.Count(t, 3000)) {
		r := rand.New(rand.NewPCG(seed, 1))
		args := randomCheck(t, r)[:2]
		all := []drawnRequirement{{"'*'", "'*'", "level", "ordered-lag", "ordered-lag"}}[:r.IntN(2)]
		for range r.IntN(4) {
			all = append(all, drawRequirement(r, false))
		}
		less, _ := policyText(all)
		more, taken := policyText(append(all, drawRequirement(r, true)))
		before := finalOf(t, append(args, "--policy", policyFile(t, less))...)
		after := finalOf(t, append(args, "--policy", policyFile(t, more))...)
		if policy.Worse(before.Answer, after.Answer) {
			t.Fatalf("seed %d: %s with\n%sand %s with\n%s", seed, before.Answer, less, after.Answer, more)
		}
		if before.Answer != after.Answer {
			worsened++
		}
		for _, d := range taken {
			lists := func(r verdicts.Requirement) bool {
				return r.From != policy.Promise && r.Why != "" && (strings.HasSuffix(r.Asked, d.asked) || string(r.About) == d.asked || r.About == verdicts.AboutEntry)
			}
			if !slices.ContainsFunc(after.Requirements, lists) {
				t.Fatalf("seed %d: %+v of\n%sis not in %+v", seed, d, more, after.Requirements)
			}
		}
	}
	if worsened < scale.Floor(t, 100) {
		t.Errorf("only %d requirements made a difference", worsened)
	}
}

// failover returns a history file in which n1 leads and is cut off at 2 s. more is its story from 3 s on.
func failover(t *testing.T, more string) string {
	t.Helper()
	text := script.JSONL(t, "default lasts=100ms; 0s n1 leads; 1s 1: n1 write 1; 2s start-isolate n1", more)
	return filepath.Join(folderWith(t, map[string]string{"history.jsonl": text}), "history.jsonl")
}

func TestWhatEachConditionFailsOn(t *testing.T) {
	t.Parallel()
	const elected = "3s n2 leads; 4s 2: n2 write 2; "
	flags := []string{"--fail-on=stale-leader", "--fail-on=divergence", "--fail-on=lost-writes", "--fail-on=untested", "--max-overlap=1s", "--max-overlap=3s"}
	for name, test := range map[string]struct {
		file  string
		codes []int // for each of the flags
	}{
		"a deposed leader answers":    {failover(t, elected+"6s 1: n1 read 1; 7s 1: n1 read fail"), []int{1, 0, 0, 0, 1, 0}},
		"it answers until the end":    {failover(t, elected+"6s 1: n1 read 1"), []int{1, 0, 0, 0, 1, 2}},
		"only a follower lags":        {failover(t, elected+"5s 1: n1 read fail; 6s 3: n3 read 1"), []int{0, 0, 0, 0, 0, 0}},
		"nobody asks the old leader":  {failover(t, elected+"6s 3: n3 read 1"), []int{0, 0, 0, 1, 0, 0}},
		"the leader stays":            {failover(t, "3s 1: n1 write 2; 4s 3: n3 read 1; 5s 3: n3 read 2"), []int{0, 0, 0, 1, 0, 0}},
		"only a cut-off node has it":  {failover(t, "3s 1: n1 write 2; 4s 3: n3 read 1"), []int{0, 2, 2, 1, 0, 0}},
		"a node goes back":            {failover(t, elected+"5s 3: n3 read 2; 6s 3: n3 read 1; 7s 3: n3 read 2; 8s 1: n1 read fail"), []int{0, 1, 2, 0, 0, 0}},
		"a write appears lost":        {failover(t, "3s 1: n1 write 2; 4s n2 leads; 6s 2: n2 read 1; 7s 2: n2 write 3; 8s 1: n1 read fail"), []int{0, 2, 2, 0, 0, 0}},
		"a write is lost":             {"testdata/exit-codes/set-lost-final.jsonl", []int{2, 1, 1, 2, 2, 2}},
		"lag, and no word of leaders": {"testdata/exit-codes/one-path.jsonl", []int{2, 0, 0, 2, 2, 2}},
	} {
		check := []string{"check", test.file, "--require", "none"}
		if final := finalOf(t, check...); final.ExitCode != exitHolds {
			t.Errorf("%s: without a condition: %+v", name, final)
		}
		for i, flag := range flags {
			byFlag := finalOf(t, append(check, flag)...)
			// No allowance excuses a condition.
			file := policyFile(t, strings.Replace(flag[2:], "=", ": ", 1)+"\n"+allowing(verdicts.Kinds()...))
			if byPolicy := finalOf(t, append(check, "--policy", file)...); byFlag.ExitCode != test.codes[i] || byPolicy.ExitCode != test.codes[i] {
				t.Errorf("%s, %s: want %d, got %+v and %+v", name, flag, test.codes[i], byFlag, byPolicy)
			}
		}
	}
}

func TestWhatBecomesOfEntriesThatDoNotMatch(t *testing.T) {
	t.Parallel()
	const lagAllowed = "'*': {'*': ordered-lag"
	for entries, want := range map[string]struct {
		code   int
		status verdicts.Status
	}{
		lagAllowed + ", other: linearizable}":                   {exitHolds, verdicts.StatusNotChecked},
		lagAllowed + ", quorum2: linearizable}":                 {exitHolds, verdicts.StatusNotChecked},
		lagAllowed + ", Quorum: linearizable}":                  {exitUndecided, verdicts.StatusNotChecked},
		lagAllowed + ", togehter: linearizable}":                {exitUndecided, verdicts.StatusNotChecked},
		lagAllowed + "}, kraft: {quorum: linearizable}":         {exitHolds, verdicts.StatusOtherSystem},
		lagAllowed + "}, mine: {local: linearizable}":           {exitHolds, verdicts.StatusOtherSystem},
		"'*': {'*': linearizable, quorum: {max-staleness: 1m}}": {exitViolated, verdicts.StatusMet},
	} {
		final := finalOf(t, "check", "testdata/exit-codes/stale-quorum.jsonl", "--policy", policyFile(t, "require: {"+entries+"}"))
		if last := final.Requirements[len(final.Requirements)-1]; final.ExitCode != want.code || last.Status != want.status {
			t.Errorf("%s: want %v, got %+v", entries, want, final)
		}
	}
}

func TestEveryReportListsEveryRequirement(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := policyFile(t, "require: {'*': {'*': ordered-lag, unread: monotonic-writes}, etcd: {any: eventual}}\nmax-overlap: 1m\n")
	args := []string{"check", "../../examples/stale-leader.jsonl", "--policy", file, "--fail-on", "untested,stale-leader"}
	formats := []string{"html", "json", "junit", "markdown", "sarif"}
	for _, format := range formats {
		args = append(args, "--report", format+"="+filepath.Join(dir, format))
	}
	text, code := stalemate(t, "", args...)
	texts := map[string]string{"text": text}
	for _, format := range formats {
		texts[format] = html.UnescapeString(fileIn(t, dir, format))
	}
	for format, text := range texts {
		for _, want := range []string{"unread", "etcd", "overlap at most 1m0s", "no stale-leader reads", "a test of stale-leader reads"} {
			if code != exitViolated || !strings.Contains(text, want) {
				t.Errorf("exit code %d, and %s lacks %q", code, format, want)
			}
		}
	}
	_, first, _ := strings.Cut(texts["junit"], "<testcase ")
	first, _, _ = strings.Cut(first, "</testcase>")
	if !strings.Contains(first, `<failure type="stale-leader" message="At 2.0 s n1 was cut off`) || !strings.Contains(first, "--fail-on untested,stale-leader") {
		t.Errorf("the first case does not lead with the incident, or cannot be repeated: %s", first)
	}
	if strings.Contains(texts["junit"], "<skipped") {
		t.Errorf("what nobody required is a case:\n%s", texts["junit"])
	}
}

func TestDiffSeesEveryLimitThatBroke(t *testing.T) {
	t.Parallel()
	const elected = "3s n2 leads; 4s 2: n2 write 2; "
	good := failover(t, elected+"5s 3: n3 read 1; 6s 1: n1 read fail; 7s 2: n2 read 2")
	bad := failover(t, elected+"6s 2: n2 read fail; 9s 2: n2 read fail; 12s 2: n2 read fail; 13s 1: n1 read 1")
	for _, limit := range []string{
		"max-outage: 5s", "max-overlap: 1s", "fail-on: [stale-leader]",
		"require: {'*': {'*': {max-staleness: 2s}}}", "require: {'*': {'*': {p99-staleness: 2s}}}", "require: {'*': {together: {max-staleness: 2s}}}",
	} {
		dir := t.TempDir()
		file := policyFile(t, limit)
		verdict := func(name, history, policy string) string {
			stalemate(t, "", "check", history, "--require", "ordered-lag", "--policy", policy, "--report", "json="+filepath.Join(dir, name))
			return filepath.Join(dir, name)
		}
		old := verdict("old", good, "none")
		plain := verdict("plain", bad, "none")
		limited := verdict("limited", bad, file)
		for _, test := range []struct {
			args []string
			code int
		}{
			{[]string{old, plain}, exitHolds},
			{[]string{limited, limited}, exitHolds},
			{[]string{limited, old}, exitHolds},
			{[]string{old, limited}, exitViolated},
			{[]string{old, plain, "--policy", file}, exitViolated},
		} {
			reports := []string{"--report", "junit=" + filepath.Join(dir, "junit"), "--report", "markdown=" + filepath.Join(dir, "markdown")}
			out, code := stalemate(t, "", slices.Concat([]string{"diff", "--levels-only"}, test.args, reports)...)
			isWorse := strings.HasPrefix(fileIn(t, dir, "markdown"), "## FAIL")
			if code != test.code || answerOfJUnit(t, fileIn(t, dir, "junit")).ExitCode() != code || isWorse != (code == exitViolated) {
				t.Errorf("%s, %v: exit code %d, want %d:\n%s", limit, test.args, code, test.code, out)
			}
		}
	}
}

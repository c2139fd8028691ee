package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	rootpackage "github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/cmd/internal/checkcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/reports/serve"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The properties in this file are about random runs with random requirements. STALEMATE_SCALE=4000 tries 20,000.

func anyOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// drawnRun is an experiment that only writes its files.
type drawnRun struct {
	info         runs.Info
	history, log string
}

func (d drawnRun) Record(context.Context, *rootpackage.Requirements) (string, error) {
	run, err := runs.Create("store", d.info)
	if err != nil {
		return "", err
	}
	if d.log != "" {
		err = os.WriteFile(run.Path(runs.LogFile), []byte(d.log), 0o600)
	}
	return run.Dir, errors.Join(err, os.WriteFile(run.Path(runs.HistoryFile), []byte(d.history), 0o600), run.End(d.info.Outcome, nil))
}

// drawRun returns a run in which n2 may take over from n1, any node may answer with an old value, and the system's log may
// lack a write.
func drawRun(r *rand.Rand) drawnRun {
	var lines []string
	var at time.Duration
	event := func(format string, a ...any) {
		at += anyOf(r, time.Millisecond, 10*time.Millisecond, 300*time.Millisecond)
		lines = append(lines, fmt.Sprintf(`{"time":%d,`, at)+fmt.Sprintf(format, a...)+"}\n")
	}
	d := drawnRun{info: runs.Info{
		Name: "drawn", System: anyOf(r, "zookeeper", "mystore"), Deployment: "local", Model: "register", Settings: map[string]string{"time": "1m"},
		Promises: map[string]string{"get": "ordered-lag", "sync": anyOf(r, "linearizable", "linearizable", "ordered-lag", "none")},
		Outcome:  anyOf(r, append(slices.Repeat([]runs.Outcome{runs.Finished}, 12), runs.Interrupted, runs.Running, runs.Broken)...),
	}}
	leader := "n1"
	failover := r.IntN(4)
	unlogged := r.IntN(8)
	event(`"process":"cluster","type":"info","f":"leads","node":"n1","epoch":1`)
	for value := 1; value <= 3; value++ {
		for _, step := range []string{"invoke", "ok"} {
			event(`"process":0,"type":%q,"f":"write","key":"k","value":%d,"node":%q`, step, value, leader)
		}
		if value != unlogged {
			d.log += fmt.Sprintf(`{"order":%d,"key":"k","value":%[1]d}`+"\n", value)
		}
		for client, node := range []string{"n1", "n2", "n3"} {
			read := `"process":%d,"type":%q,"f":"read","key":"k","value":%v,"node":%q,"path":%q`
			path := anyOf(r, "get", "sync")
			event(read, client+1, "invoke", "null", node, path)
			event(read, client+1, "ok", max(1, value-anyOf(r, 0, 0, 0, 1)), node, path)
		}
		if value == failover {
			leader = "n2"
			event(`"process":"cluster","type":"info","f":"leads","node":"n2","epoch":2`)
		}
	}
	if leader == "n2" && r.IntN(4) > 0 {
		event(`"process":"cluster","type":"info","f":"resigns","node":"n1"`)
	}
	d.history = strings.Join(lines, "") + fmt.Sprintf(`{"end":true,"events":%d}`+"\n", len(lines))
	d.log = anyOf(r, "", "", d.log+fmt.Sprintf(`{"end":true,"writes":%d,"complete":true}`+"\n", strings.Count(d.log, "\n")))
	return d
}

// drawRequirements returns what the command run can require. It writes the policy to the working directory.
func drawRequirements(t *testing.T, r *rand.Rand) rootpackage.Options {
	o := rootpackage.Options{
		FailOn:     anyOf(r, "", "", "stale-leader", "stale-leader,untested", "lost-writes,divergence"),
		MaxOverlap: anyOf(r, 0, 0, 0, time.Millisecond, time.Second),
		Policy:     anyOf(r, "", "", "none", "given.yaml"),
	}
	text := "version: 1\n" + anyOf(r, "", "", "", "fail-on: [stale-leader]\n", "max-outage: 1ms\n") + anyOf(r,
		`require: {"*": {"*": none}}`, `require: {"*": {get: linearizable}}`, `require: {zookeeper: {quorum: linearizable}}`,
		`require: {"*": {"*": {max-staleness: 100ms}}}`, `require: {"*": {together: sequential}}`,
		"allow: [{anomaly: stale, reason: known, expires: 2999-01-01}, {anomaly: not-linearizable, reason: known, expires: 2999-01-01}]")
	write(t, ".", "given.yaml", text)
	if r.IntN(2) == 0 {
		write(t, ".", "stalemate.yaml", text)
	}
	return o
}

// eachDrawnRun calls try with the results of new runs, each alone in the working directory.
func eachDrawnRun(t *testing.T, count int, try func(seed int, r *rand.Rand, made *rootpackage.Result) (counts bool)) {
	t.Chdir(t.TempDir())
	for seed := 0; count > 0 && !t.Failed(); seed++ {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		made, err := rootpackage.Run(t.Context(), drawRun(r), drawRequirements(t, r))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if try(seed, r, made) {
			count--
		}
		removeFiles(t, "store", "stalemate.yaml")
	}
}

func removeFiles(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := os.RemoveAll(name); err != nil {
			t.Fatal(err)
		}
	}
}

var answerOfWord = map[string]verdicts.Answer{
	"PASS": verdicts.Holds, "FAIL": verdicts.Violated, "UNDECIDED": verdicts.Undecided,
	"holds": verdicts.Holds, "violated": verdicts.Violated, "undecided": verdicts.Undecided,
}

var answerInText = regexp.MustCompile(`\b(PASS|FAIL|UNDECIDED)\b|"final": \{\s+"answer": "(\w+)"`)

// firstAnswerIn returns the answer with which a report or a page begins.
func firstAnswerIn(text string) verdicts.Answer {
	found := answerInText.FindStringSubmatch(text)
	if found == nil {
		return ""
	}
	return answerOfWord[found[1]+found[2]]
}

// waysToAsk returns every way to learn the answer about a run in the folder store.
func waysToAsk(t *testing.T, run string) map[string]func() verdicts.Answer {
	report := func(format string) string {
		if out, code := stalemate(t, "", "report", run, "--format", format); code != exitHolds {
			t.Fatal(out)
		}
		return fileIn(t, run, cli.ReportFormats[format].File)
	}
	served := func(path string) verdicts.Answer {
		server, err := serve.New(serve.Options{Store: "store", Report: checkcmd.StoredReport})
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		page := httptest.NewRecorder()
		server.ServeHTTP(page, httptest.NewRequest("GET", "http://localhost"+path, nil))
		return firstAnswerIn(page.Body.String())
	}
	checked := func(args ...string) verdicts.Answer {
		out, code := stalemate(t, "", append([]string{"check"}, args...)...)
		if firstAnswerIn(out).ExitCode() != code {
			t.Errorf("exit code %d after %s", code, out)
		}
		return firstAnswerIn(out)
	}
	address := "/run" + filepath.ToSlash(strings.TrimPrefix(run, "store")) + "/"
	return map[string]func() verdicts.Answer{
		"check":           func() verdicts.Answer { return checked(run) },
		"check --json":    func() verdicts.Answer { return checked(run, "--json", "--timeout=1h") },
		"check of store":  func() verdicts.Answer { return checked("store") },
		"report html":     func() verdicts.Answer { return firstAnswerIn(report("html")) },
		"report markdown": func() verdicts.Answer { return firstAnswerIn(report("markdown")) },
		"report json":     func() verdicts.Answer { return firstAnswerIn(report("json")) },
		"report junit": func() verdicts.Answer {
			switch text := report("junit"); {
			case strings.Contains(text, "<failure"):
				return verdicts.Violated
			case strings.Contains(text, "<error"):
				return verdicts.Undecided
			}
			return verdicts.Holds
		},
		"serve, the list":   func() verdicts.Answer { return served("/") },
		"serve, the run":    func() verdicts.Answer { return served(address) },
		"serve, the report": func() verdicts.Answer { return served(address + "report.html") },
		"diff": func() verdicts.Answer {
			c := checkcmd.NewDiff()
			c.SetContext(t.Context())
			v, err := checkcmd.LoadVerdict(c, run)
			if err != nil {
				t.Fatal(err)
			}
			return v.Final.Answer
		},
		"the library": func() verdicts.Answer {
			r, err := rootpackage.CheckFile(t.Context(), run, rootpackage.Options{})
			if err != nil {
				t.Fatal(err)
			}
			return r.Answer
		},
	}
}

// forgetRequirements makes a run look as if release f523b8e had written it.
func forgetRequirements(t *testing.T, dir string) {
	run, err := runs.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	run.Info.Required = nil
	if err := run.SetInfo(run.Info); err != nil {
		t.Fatal(err)
	}
	replaceInFile(t, dir, runs.InfoFile, fmt.Sprintf(`"version": %d`, runs.Version), `"version": 2`)
}

func TestEveryCommandGivesTheAnswerOfTheRun(t *testing.T) {
	beyondPromises := map[verdicts.Answer]int{}
	eachDrawnRun(t, scale.Count(t, 500), func(seed int, r *rand.Rand, made *rootpackage.Result) bool {
		if made.Answer != made.Verdict.Answer() {
			beyondPromises[made.Answer]++
		}
		removeFiles(t, "given.yaml")
		switch r.IntN(4) {
		case 0:
			forgetRequirements(t, made.Dir)
			removeFiles(t, "stalemate.yaml")
		case 1:
			removeFiles(t, "stalemate.yaml")
		case 2:
			if made.Verdict.Final.Policy != "" && made.Answer != verdicts.Holds {
				write(t, ".", "stalemate.yaml", "version: 1\n"+`require: {"*": {"*": none}}`)
			}
		}
		ways := waysToAsk(t, made.Dir)
		ask := func() {
			way := anyOf(r, slices.Sorted(maps.Keys(ways))...)
			if got := ways[way](); got != made.Answer {
				t.Errorf("seed %d: the run's answer is %s, and %s gives %q", seed, made.Answer, way, got)
			}
		}
		ask()
		other := anyOf(r, "check --require none", "check --max-staleness 0s", "check --max-outage 1ms", "check --policy none",
			"check --model cas-register", "report --policy none --format json,markdown", "report --fail-on untested --format json,markdown")
		stalemate(t, "", append(strings.Fields(other), made.Dir)...)
		for _, file := range []string{runs.VerdictFile, "report.md"} {
			if text, err := os.ReadFile(filepath.Join(made.Dir, file)); err == nil && firstAnswerIn(string(text)) != made.Answer {
				t.Errorf("seed %d: %s has changed the answer in %s", seed, other, file)
			}
		}
		ask()
		ask()
		return true
	})
	t.Logf("answers that differ from that to the promises: %v", beyondPromises)
	for _, answer := range []verdicts.Answer{verdicts.Holds, verdicts.Violated, verdicts.Undecided} {
		if beyondPromises[answer] < scale.Floor(t, 5) {
			t.Errorf("requirements made only %d runs %s", beyondPromises[answer], answer)
		}
	}
}

func TestAFailedRunDoesNotPassByLosingAFile(t *testing.T) {
	eachDrawnRun(t, scale.Count(t, 500), func(seed int, r *rand.Rand, made *rootpackage.Result) bool {
		if made.Answer != verdicts.Violated {
			return false
		}
		removeFiles(t, "given.yaml", "stalemate.yaml")
		const end = "the end of the history"
		lost := anyOf(r, runs.VerdictFile, runs.HistoryFile, runs.InfoFile, end)
		if made.Verdict.WithLog != nil {
			lost = anyOf(r, lost, runs.LogFile)
		}
		if lost == end {
			history := fileIn(t, made.Dir, runs.HistoryFile)
			write(t, made.Dir, runs.HistoryFile, history[:r.IntN(len(history))])
		} else {
			removeFiles(t, filepath.Join(made.Dir, lost))
		}
		if out, code := stalemate(t, "", "check", made.Dir); code == exitHolds {
			t.Errorf("seed %d: without %s: %s", seed, lost, out)
		}
		if lost != runs.InfoFile && readVerdict(t, made.Dir).Final.Answer != verdicts.Violated {
			t.Errorf("seed %d: without %s, check has replaced the stored answer", seed, lost)
		}
		return true
	})
}

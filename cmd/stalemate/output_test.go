package main

import (
	"encoding/json"
	"go/ast"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// hostileName would be obeyed by a terminal or a CI runner, wherever it stands in a line.
const hostileName = "::error::a\n::error::b \x1b[35m\x1b]0;t\a\r\u009b\u202e ##[error] ##vso[task.complete]\n ::error::c"

var obeyed = regexp.MustCompile(`(?m)^\s*::|##\[|##vso\[|[\x00-\x09\x0b-\x1f\x7f-\x9f\x{202e}]`)

// hostileRun stores a run in which every name and value is hostile. A leader is deposed, and one of two
// paths is stale during a fault and goes back after it.
func hostileRun(t *testing.T) *runs.Run {
	t.Helper()
	quoted, _ := json.Marshal(hostileName)
	history := strings.ReplaceAll(`{"time":1,"process":"nemesis","type":"info","f":"leader","value":"1@"}
{"time":2,"process":0,"type":"invoke","f":"write","key":"k@","value":"1@"}
{"time":3,"process":0,"type":"ok","f":"write","key":"k@","value":"1@","node":"1@"}
{"time":1000000000,"process":"nemesis","type":"info","f":"start-@","value":["1@"]}
{"time":1500000000,"process":"nemesis","type":"info","f":"leader","value":"2@"}
{"time":2000000000,"process":0,"type":"invoke","f":"write","key":"k@","value":"2@"}
{"time":2010000000,"process":0,"type":"ok","f":"write","key":"k@","value":"2@","node":"2@"}
{"time":3000000000,"process":1,"type":"invoke","f":"read","key":"k@","node":"1@","path":"@"}
{"time":3010000000,"process":1,"type":"ok","f":"read","key":"k@","value":"1@"}
{"time":4000000000,"process":2,"type":"invoke","f":"read","key":"k@","node":"1@","path":"q@"}
{"time":4010000000,"process":2,"type":"ok","f":"read","key":"k@","value":"2@"}
{"time":5000000000,"process":"nemesis","type":"info","f":"stop-@","value":["1@"]}
{"time":6000000000,"process":2,"type":"invoke","f":"read","key":"k@","node":"1@","path":"q@"}
{"time":6010000000,"process":2,"type":"ok","f":"read","key":"k@","value":"1@"}
{"time":7000000000,"process":1,"type":"invoke","f":"read","key":"k@","node":"2@","path":"@"}
{"time":7010000000,"process":1,"type":"fail","f":"read","key":"k@","error":"@"}
{"end":true,"events":16}
`, "@", string(quoted[1:len(quoted)-1]))
	run, err := runs.Create(filepath.Join(t.TempDir(), hostileName), runs.Info{
		Name: "run", System: hostileName, Deployment: hostileName, Model: "register", Settings: map[string]string{hostileName: hostileName},
		Notes: []verdicts.Note{{Code: verdicts.CodeOther, Text: hostileName}}, Activity: map[string]int{hostileName: 1},
		NotRestarted: []runs.NotRestarted{{Node: hostileName, Fault: hostileName, Why: hostileName, Log: hostileName}},
		Crashes:      []runs.Crash{{Node: hostileName, Fault: hostileName, Exit: hostileName, Line: hostileName}},
	})
	if err == nil {
		err = run.WriteFile(runs.HistoryFile, []byte(history))
	}
	if err == nil {
		err = run.End(runs.Finished, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestNoCommandPrintsWhatATerminalOrARunnerObeys(t *testing.T) {
	run := hostileRun(t)
	t.Chdir(t.TempDir())
	names := strings.NewReplacer("RUN", run.Dir, "HISTORY", run.Path(runs.HistoryFile), "NAME", hostileName)
	for _, test := range []struct {
		command string
		code    int
	}{
		{"check RUN", exitViolated}, {"check RUN --verbose", exitViolated}, {"check RUN --json", exitViolated},
		{"check HISTORY --verbose", exitViolated}, {"check RUN HISTORY", exitViolated},
		{"report RUN --format html,json,junit,markdown,sarif", exitHolds},
		{"report RUN -o - --format markdown", exitHolds}, {"report RUN -o - --format junit", exitHolds},
		{"report RUN -o - --format sarif", exitHolds}, {"report RUN -o - --format json", exitHolds},
		{"diff RUN RUN --all", exitUndecided}, {"diff RUN RUN --json", exitUndecided},
		{"policy init RUN", exitHolds}, {"policy check", exitHolds}, {"check RUN --policy stalemate.yaml", exitUndecided},
		{"check NAME", exitUsage}, {"convert NAME", exitUsage}, {"run NAME", exitUsage}, {"init NAME", exitUsage}, {"demo NAME", exitUsage},
		{"lab replay NAME", exitUsage}, {"hunt merge NAME", exitUsage}, {"check RUN --model NAME", exitUsage}, {"NAME", exitUsage},
	} {
		args := strings.Fields(test.command)
		for i := range args {
			args[i] = names.Replace(args[i])
		}
		out, code := stalemate(t, "", args...)
		if found := obeyed.FindString(out); found != "" || code != test.code || !strings.Contains(out, "error") {
			t.Errorf("%s: exit code %d, %q in\n%.1500q", test.command, code, found, out)
		}
	}
}

func TestColoursSurviveTheEscaping(t *testing.T) {
	t.Parallel()
	run := hostileRun(t)
	stalemate(t, "", "check", run.Dir)
	var plain, coloured strings.Builder
	for out, color := range map[*strings.Builder]bool{&plain: false, &coloured: true} {
		root := rootcmd.New(nil)
		cli.EscapeOutput(root, out, out)
		if err := reports.Text(root.OutOrStdout(), hostileName, readVerdict(t, run.Dir), reports.TextOptions{Color: color, Verbose: true}); err != nil {
			t.Fatal(err)
		}
	}
	ours := regexp.MustCompile("\x1b\\[(0|1|31|32|33)m")
	if got := coloured.String(); !strings.HasPrefix(got, "\x1b[31mFAIL\x1b[0m: ") || ours.ReplaceAllString(got, "") != plain.String() || obeyed.MatchString(plain.String()) {
		t.Errorf("with colours:\n%q\nwithout:\n%q", got, plain.String())
	}
}

func TestOutputForMachinesStaysIntact(t *testing.T) {
	t.Parallel()
	run := hostileRun(t)
	out, _ := stalemate(t, "", "check", run.Dir, "--json")
	if v, err := migrate.ParseVerdict([]byte(out), "the output"); err != nil || v.Paths[hostileName] == nil {
		t.Errorf("check --json has lost the name of a path: %v", err)
	}
	converted, _, _ := outcome(t, program(t, "convert", run.Path(runs.HistoryFile)))
	if h, err := histories.ReadHistory(strings.NewReader(converted), histories.ReadOptions{}); err != nil || h.Keys[0] != histories.String("k"+hostileName) {
		t.Errorf("convert has lost the name of a key: %v", err)
	}
	if out, _ := stalemate(t, "", "__complete", "chec"); !strings.HasPrefix(out, "check\t") {
		t.Errorf("a shell cannot split %q", out)
	}
	var script strings.Builder
	if err := rootcmd.New(nil).GenFishCompletion(&script, true); err != nil {
		t.Fatal(err)
	}
	if got, _, _ := outcome(t, program(t, "completion", "fish")); got != script.String() {
		t.Errorf("the completion script has changed:\n%s", got)
	}
}

func TestNothingWritesAroundTheEscaping(t *testing.T) {
	t.Parallel()
	direct := regexp.MustCompile(`^(os\.Std(out|err)|fmt\.Print(f|ln)?)$`)
	escaped := map[ast.Node]bool{}
	forbid(t, "write to the command's outputs, or to an inert.Writer", func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			f := types.ExprString(n.Fun)
			for _, arg := range n.Args {
				escaped[arg] = f == "cli.EscapeOutput" || f == "inert.NewWriter"
			}
			return f == "print" || f == "println"
		case *ast.SelectorExpr:
			return !escaped[n] && direct.MatchString(types.ExprString(n))
		}
		return false
	}, "internal/experiment/watchdog.go", "internal/places/internal/disk/wrapper.go", "internal/places/internal/netns/inside_linux.go", // whose output is a log file
		"internal/machine/outfile/stream.go",                                                      // which writes to /dev/stdout what it would write to a file
		"internal/places/internal/helper/serve_linux.go", "experiment/inprocess/internal/bubble/", // whose output only this program reads
		"internal/toys/guards/") // a program for development
}

package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// runner does with a composite action what GitHub's does, as far as action.yml
// goes: it fills in expressions, runs shell steps one after the other, skips those
// after one that failed unless they are always run, and reads the files of outputs
// and summary. Steps that use other actions are noted, and imitated by use.
type runner struct {
	t       *testing.T
	dir     string // the workflow's working directory
	context map[string]string
	env     []string
	used    []string
	failed  int // the exit code of the first step that failed

	path      []string        // what steps have put before PATH, the first in front
	exported  []string        // the variables that steps have set for later steps, as NAME=value
	artifacts map[string]bool // of the workflow, by name
	caches    string          // a folder with those of the repository, by key

	refusesUploads bool // as GitHub Enterprise Server does
}

// use does what other actions do to later steps, and reports whether it succeeded.
func (r *runner) use(action, id string, with map[string]string) bool {
	name := r.fill(with["name"])
	folder := r.fill(with["path"])
	cache := filepath.Join(r.caches, r.fill(with["key"]))
	repository, _, _ := strings.Cut(action, "@")
	switch repository {
	case "actions/cache/restore":
		if _, err := os.Stat(cache); err == nil {
			return os.CopyFS(folder, os.DirFS(cache)) == nil
		}
	case "actions/cache/save":
		return os.CopyFS(cache, os.DirFS(folder)) == nil
	case "actions/setup-go":
		if version := r.fill(with["go-version"]); !regexp.MustCompile(`^1\.\d+\.x$`).MatchString(version) {
			r.t.Errorf("the action asks for Go %q, expected the newest patch of a version", version)
		}
		r.exported = append(r.exported, "GOTOOLCHAIN=local")
		r.path = slices.Insert(r.path, 0, filepath.Join(r.context["runner.temp"], "another-go"))
	case "actions/upload-artifact":
		if r.artifacts[name] || r.refusesUploads {
			return false
		}
		r.artifacts[name] = true
		r.context["steps."+id+".outputs.artifact-id"] = fmt.Sprint(len(r.artifacts))
	default:
		r.t.Fatalf("an action that this runner does not know: %s", action)
	}
	return true
}

// give prepares a use of an action with some inputs.
func (r *runner) give(a *action, inputs map[string]string) {
	maps.DeleteFunc(r.context, func(name, _ string) bool { return strings.HasPrefix(name, "steps.") })
	for name, in := range a.Inputs {
		if in.Default != nil {
			r.context["inputs."+name] = *in.Default
		}
	}
	for name, value := range inputs {
		r.context["inputs."+name] = value
	}
}

var expression = regexp.MustCompile(`\$\{\{ ([a-z._-]+) \}\}`)

// fill puts values in place of expressions; what nobody set is empty.
func (r *runner) fill(s string) string {
	return expression.ReplaceAllStringFunc(s, func(e string) string { return r.context[expression.FindStringSubmatch(e)[1]] })
}

var (
	condition = regexp.MustCompile(`^\$\{\{ (always\(\) && )?(.*) \}\}$`)
	equality  = regexp.MustCompile(`^([a-z.-]+) ([!=]=) '([a-z]*)'$`)
)

// wanted reports whether a step is to be run.
func (r *runner) wanted(when string) bool {
	if when == "" {
		return r.failed == 0
	}
	m := condition.FindStringSubmatch(when)
	if m == nil {
		r.t.Fatalf("a condition that this runner does not know: %s", when)
	}
	c := equality.FindStringSubmatch(m[2])
	if c == nil {
		r.t.Fatalf("a comparison that this runner does not know: %s", m[2])
	}
	return (m[1] != "" || r.failed == 0) && (r.context[c[1]] == c[3]) == (c[2] == "==")
}

// run runs the steps of an action and gives its outputs and the job's summary.
func (r *runner) run(a *action) (outputs map[string]string, summary string) {
	for i, s := range a.Runs.Steps {
		if !r.wanted(s.If) {
			continue
		}
		if s.Uses != "" {
			r.used = append(r.used, s.Uses+" "+r.fill(s.With["path"]))
			if !r.use(s.Uses, s.ID, s.With) {
				if r.context["steps."+s.ID+".outcome"] = "failure"; !s.ContinueOnError {
					r.failed = cmp.Or(r.failed, 1)
				}
			}
			continue
		}
		if s.Shell != "bash" {
			r.t.Fatalf("step %q: a shell that this runner does not know: %s", s.Name, s.Shell)
		}
		script := filepath.Join(r.context["runner.temp"], "step.sh")
		files := map[string]string{}
		for _, name := range []string{"GITHUB_OUTPUT", "GITHUB_STEP_SUMMARY", "GITHUB_PATH", "GITHUB_ENV"} {
			files[name] = filepath.Join(r.dir, fmt.Sprint(".", name, i))
			os.Remove(files[name]) // of an earlier use
		}
		if err := os.WriteFile(script, []byte(r.fill(s.Run)), 0o666); err != nil {
			r.t.Fatal(err)
		}
		c := exec.CommandContext(r.t.Context(), "bash", "--noprofile", "--norc", "-e", "-o", "pipefail", script)
		c.Dir = r.dir
		c.Env = slices.Concat(os.Environ(), r.env, r.exported)
		for name, file := range files {
			c.Env = append(c.Env, name+"="+file)
		}
		for name, value := range s.Env {
			c.Env = append(c.Env, name+"="+r.fill(value))
		}
		out, err := c.CombinedOutput()
		if code := c.ProcessState.ExitCode(); code != 0 {
			r.t.Logf("step %q: %v: %s", s.Name, err, out)
			if r.failed == 0 {
				r.failed = code
			}
		}
		written, _ := os.ReadFile(files["GITHUB_OUTPUT"])
		for line := range strings.Lines(string(written)) {
			name, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
			if !ok {
				r.t.Errorf("step %q: no output: %q", s.Name, line)
			}
			r.context["steps."+s.ID+".outputs."+name] = value
		}
		added, _ := os.ReadFile(files["GITHUB_PATH"])
		for line := range strings.Lines(string(added)) {
			r.path = slices.Insert(r.path, 0, strings.TrimSpace(line))
		}
		exported, _ := os.ReadFile(files["GITHUB_ENV"])
		r.exported = append(r.exported, strings.Fields(string(exported))...)
		text, _ := os.ReadFile(files["GITHUB_STEP_SUMMARY"])
		summary += string(text)
	}
	outputs = map[string]string{}
	for name, out := range a.Outputs {
		outputs[name] = r.fill(out.Value)
	}
	return outputs, summary
}

// expectNoBuild uses an action again, and fails unless it passes without Go.
func (r *runner) expectNoBuild(a *action, inputs map[string]string) {
	before := len(r.used)
	r.give(a, inputs)
	outputs, _ := r.run(a)
	if outputs["exit-code"] != "0" || slices.ContainsFunc(r.used[before:], func(s string) bool { return strings.HasPrefix(s, "actions/setup-go@") }) {
		r.t.Errorf("used %q with the outputs %v, expected the program to be at hand", r.used[before:], outputs)
	}
}

// TestTheStepsOfTheAction runs the action as a job would, with a binary built by
// its own step.
func TestTheStepsOfTheAction(t *testing.T) {
	needs.Declare(t, needs.Long)
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the runner's shell is missing: ", err)
	}
	source, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	a := readAction(t)
	// Most cases are not about the program's build, and find it done.
	built := *a
	built.Runs.Steps = slices.Clone(a.Runs.Steps)
	for i, s := range built.Runs.Steps {
		if s.ID == "build" {
			built.Runs.Steps[i].Run = `mkdir "$BIN" && ln "$BUILT" "$BIN/stalemate" || cp "$BUILT" "$BIN/stalemate"`
		}
	}
	program, err := build()
	if err != nil {
		t.Fatal(err)
	}
	binary, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	const archive = "stalemate_linux_amd64.tar.gz"
	released := archived(t, "stalemate", binary)
	releases := releasesAt(t, map[string]map[string][]byte{
		"download/v1.2.3": {archive: released},
		"download/v1.2.4": {archive: released, "checksums.txt": []byte(strings.Repeat("0", 64) + "  " + archive + "\n")},
		"latest/download": {archive: released},
	})
	env := []string{"RUNNER_OS=Linux", "RUNNER_ARCH=X64", "STALEMATE_RELEASES=" + releases, "BUILT=" + program, "GOTOOLCHAIN=path"}
	verdict := filepath.Join(t.TempDir(), "verdict.json")
	stalemate(t, lagging, "check", "-", "--report", "json="+verdict)
	reports := map[string]string{"junit": "stalemate-reports/junit.xml", "sarif": "stalemate-reports/report.sarif"}
	for _, test := range []struct {
		name   string
		inputs map[string]string
		// released is whether the program is downloaded, for which Go is not needed.
		released bool
		// builds is whether the action really builds the program.
		builds bool
		// The job's exit code, and what it leaves.
		code    int
		outputs map[string]string
		summary string
		// kept are the folders of the artifact; empty if there is none.
		kept string
		// runs is a folder that the command has to make.
		runs string
	}{
		{name: "what held passes", builds: true,
			inputs:  map[string]string{"command": "check good*.jsonl --require ordered-lag"},
			outputs: map[string]string{"exit-code": "0", "answer": "held"}, summary: "## PASS", kept: "stalemate-reports\nstore\n"},
		{name: "what was broken fails, after the artifact was kept",
			inputs: map[string]string{"command": "check good.jsonl --require linearizable"},
			code:   1, outputs: map[string]string{"exit-code": "1", "answer": "broken"}, summary: "## FAIL: ", kept: "stalemate-reports\nstore\n"},
		{name: "unless the workflow decides for itself",
			inputs:  map[string]string{"command": "check good.jsonl --require linearizable", "fail": "false", "artifact": ""},
			outputs: map[string]string{"exit-code": "1", "answer": "broken"}, summary: "## FAIL: "},
		{name: "logs of Kafka's have reports too",
			inputs: map[string]string{"command": "check answer-1.txt answer-2.txt"},
			code:   2, outputs: map[string]string{"exit-code": "2", "answer": "undecided"}, summary: "## UNDECIDED: the copies differ on the leader of o-0: ", kept: "stalemate-reports\nstore\n"},
		{name: "reports go where the workflow says",
			inputs:  map[string]string{"command": "check good.jsonl --require ordered-lag", "reports": "out of the way", "store": "runs"},
			outputs: map[string]string{"exit-code": "0", "answer": "held", "junit": "out of the way/junit.xml", "sarif": "out of the way/report.sarif"}, summary: "## PASS", kept: "out of the way\nruns\n"},
		{name: "an input is no script",
			inputs: map[string]string{"command": "check $(touch${IFS}hacked) `touch hacked`; touch hacked", "artifact": "a\"; touch hacked; \""},
			code:   254, outputs: map[string]string{"exit-code": "254", "answer": "usage"}, summary: "ERROR", kept: "stalemate-reports\nstore\n"},
		{name: "without reports no output names one",
			inputs: map[string]string{"command": "check good.jsonl --nonsense"},
			code:   254, outputs: map[string]string{"exit-code": "254", "answer": "usage", "junit": "", "sarif": ""}, kept: "stalemate-reports\nstore\n"},
		{name: "an experiment file",
			inputs: map[string]string{"command": "run own.yaml", "store": "my runs"}, runs: "my runs",
			outputs: map[string]string{"exit-code": "0", "answer": "held"}, summary: "## PASS", kept: "stalemate-reports\nmy runs\n"},
		{name: "a comparison has no lines to point at",
			inputs:  map[string]string{"command": "compare --seeds 1 --time 5s --settle 5s"},
			outputs: map[string]string{"exit-code": "0", "answer": "held", "sarif": ""}, summary: "every promise held", kept: "stalemate-reports\nstore\n"},
		{name: "a diff has reports of its own",
			inputs:  map[string]string{"command": "diff " + verdict + " " + verdict},
			outputs: map[string]string{"exit-code": "0", "answer": "held", "junit": "stalemate-reports/diff-junit.xml", "sarif": ""}, summary: "Result: the same", kept: "stalemate-reports\nstore\n"},
		{name: "a hunt",
			inputs: map[string]string{"command": "hunt own.yaml --time 1s --faults pause --seed 1"}, runs: "hunts",
			outputs: map[string]string{"exit-code": "0", "answer": "held"}, summary: "## PASS", kept: "stalemate-reports\nstore\n"},
		{name: "any other command has no reports",
			inputs:  map[string]string{"command": "version"},
			outputs: map[string]string{"exit-code": "0", "answer": "held", "junit": "", "sarif": ""}, kept: "stalemate-reports\nstore\n"},
		{name: "a released version", released: true,
			inputs:  map[string]string{"command": "check good.jsonl --require ordered-lag", "version": "v1.2.3"},
			outputs: map[string]string{"exit-code": "0", "answer": "held"}, summary: "## PASS", kept: "stalemate-reports\nstore\n"},
		{name: "the newest release", released: true,
			inputs: map[string]string{"command": "check good.jsonl --require linearizable", "version": "latest"},
			code:   1, outputs: map[string]string{"exit-code": "1", "answer": "broken"}, summary: "## FAIL: ", kept: "stalemate-reports\nstore\n"},
		{name: "a version with a wrong checksum is not run", released: true,
			inputs: map[string]string{"command": "check good.jsonl", "version": "v1.2.4"},
			code:   1, outputs: map[string]string{"exit-code": "", "answer": "", "junit": "", "sarif": ""}, kept: "stalemate-reports\nstore\n"},
		{name: "a version that does not exist is a failed run", released: true,
			inputs: map[string]string{"command": "check good.jsonl", "version": "v0.0.0"},
			code:   22, outputs: map[string]string{"exit-code": "", "answer": "", "junit": "", "sarif": ""}, kept: "stalemate-reports\nstore\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.builds {
				needs.Declare(t, needs.Long)
			}
			dir := t.TempDir()
			for name, text := range map[string]string{
				"good.jsonl": lagging, "own.yaml": ownFile, "answer-1.txt": "\tTopic: o\tPartition: 0\tLeader: 1\tReplicas: 1,2\tIsr: 1,2\n", "answer-2.txt": "\tTopic: o\tPartition: 0\tLeader: 2\tReplicas: 1,2\tIsr: 1,2\n",
			} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
					t.Fatal(err)
				}
			}
			r := &runner{t: t, dir: dir, env: env, caches: t.TempDir(), artifacts: map[string]bool{}, context: map[string]string{"github.action_path": source, "runner.temp": t.TempDir()}}
			a := a
			if !test.builds && !test.released {
				a = &built
			}
			r.give(a, test.inputs)
			outputs, summary := r.run(a)
			if r.failed != test.code {
				t.Errorf("the job ended with %d, expected %d", r.failed, test.code)
			}
			want := maps.Clone(reports)
			maps.Copy(want, test.outputs)
			want["artifact"] = r.context["inputs.artifact"]
			if !maps.Equal(outputs, want) {
				t.Errorf("outputs %q, expected %q", outputs, want)
			}
			if (summary == "") != (test.summary == "") || !strings.Contains(summary, test.summary) {
				t.Errorf("the summary is %q, expected %q", summary, test.summary)
			}
			for _, name := range []string{"junit", "sarif"} {
				if file := outputs[name]; file != "" {
					if _, err := os.Stat(filepath.Join(dir, file)); err != nil {
						t.Errorf("output %s: %v", name, err)
					}
				}
			}
			if got := slices.ContainsFunc(r.used, func(s string) bool { return strings.HasPrefix(s, "actions/setup-go@") }); got == test.released {
				t.Errorf("used %q, expected Go only where the program is built", r.used)
			}
			if !test.released && r.path[0] != strings.TrimSpace(string(goroot))+"/bin" {
				t.Errorf("later steps have %q before their PATH, expected the job's Go first", r.path)
			}
			if n := len(r.exported); n > 0 && r.exported[n-1] != "GOTOOLCHAIN=path" {
				t.Errorf("later steps get %q, expected the job's own GOTOOLCHAIN last", r.exported)
			}
			if bin := filepath.Join(r.context["runner.temp"], "stalemate-bin"); outputs["exit-code"] != "" && !slices.Contains(r.path, bin) {
				t.Errorf("later steps have %q before their PATH, expected the program", r.path)
			}
			if test.builds {
				r.expectNoBuild(a, test.inputs)
				r.context["runner.temp"] = t.TempDir() // the next job
				r.expectNoBuild(a, test.inputs)
			}
			if test.runs != "" {
				if _, err := os.Stat(filepath.Join(dir, test.runs)); err != nil {
					t.Error(err)
				}
			}
			kept := slices.IndexFunc(r.used, func(s string) bool { return strings.HasPrefix(s, "actions/upload-artifact@") })
			if (kept >= 0) != (test.kept != "") || kept >= 0 && !strings.Contains(r.used[kept], " "+test.kept+"hunts\n") {
				t.Errorf("used %q, expected to keep %q", r.used, test.kept)
			}
			if _, err := os.Stat(filepath.Join(dir, "hacked")); err == nil {
				t.Error("an input was given to a shell")
			}
		})
	}
}

func TestEveryUseOfTheActionKeepsItsOwnArtifact(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the runner's shell is missing: ", err)
	}
	a := readAction(t)
	for a.Runs.Steps[0].ID != "names" { // the steps before have no part in it
		a.Runs.Steps = a.Runs.Steps[1:]
	}
	workflow := map[string]bool{}
	for _, job := range [][]string{{`^stalemate$`, `^stalemate-2$`}, {`^stalemate-test-\w{8}$`}, {`^stalemate-test-\w{8}$`}} {
		r := &runner{t: t, dir: t.TempDir(), env: []string{"GITHUB_JOB=test"}, artifacts: workflow, context: map[string]string{"runner.temp": t.TempDir()}}
		for _, want := range job {
			r.give(a, map[string]string{"fail": "false"})
			outputs, _ := r.run(a)
			if name := outputs["artifact"]; r.failed != 0 || !workflow[name] || !regexp.MustCompile(want).MatchString(name) {
				t.Errorf("the job ended with %d and names the artifact %q, expected %s among %v", r.failed, name, want, workflow)
			}
		}
	}
	if len(workflow) != 4 {
		t.Errorf("four uses kept %v", workflow)
	}
}

func TestOnlyCommandsThatKeepRunsAreGivenTheStore(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	for command, want := range map[string]bool{
		"run kraft": true, "compare --on local": true, "compare --seeds 1 --on=docker --systems etcd": true,
		"run kraft --store mine": false, "run kraft --store=mine": false, "compare": false, "compare --on sim": false, "check run": false,
	} {
		c := exec.CommandContext(t.Context(), "sh", filepath.Join(root, "scripts/run-in-ci"))
		c.Env = []string{"PATH=" + os.Getenv("PATH"), "STALEMATE=echo", "STALEMATE_COMMAND=" + command, "STALEMATE_STORE=runs", "STALEMATE_REPORTS=" + t.TempDir()}
		if out, err := c.Output(); err != nil || strings.Contains(string(out), " --store runs ") != want {
			t.Errorf("%s runs as %q, %v", command, out, err)
		}
	}
}

// releasesAt serves releases as GitHub does: files by the path of their release. Checksums
// are those of the files, unless there are others.
func releasesAt(t *testing.T, releases map[string]map[string][]byte) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		release, file := path.Split(strings.TrimPrefix(r.URL.Path, "/"))
		files := releases[path.Clean(release)]
		text, ok := files[file]
		if !ok && file == "checksums.txt" && files != nil {
			for name, content := range files {
				text = fmt.Appendf(text, "%x  %s\n", sha256.Sum256(content), name)
			}
			ok = true
		}
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Write(text)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// archived is a tar.gz with one program in it.
func archived(t *testing.T, name string, program []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.NoCompression)
	w := tar.NewWriter(z)
	err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(program))})
	if err == nil {
		_, err = w.Write(program)
	}
	if err := errors.Join(err, w.Close(), z.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestEveryPlatformGetsItsRelease downloads what .goreleaser.yaml calls the archives.
func TestEveryPlatformGetsItsRelease(t *testing.T) {
	for _, command := range []string{"curl", "unzip"} {
		if _, err := exec.LookPath(command); err != nil {
			t.Skip(err)
		}
	}
	config, err := os.ReadFile(filepath.Join(root, ".goreleaser.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(config), `name_template: "{{ .ProjectName }}_{{ .Os }}_{{ .Arch }}"`) {
		t.Error("the archives have other names now: see scripts/fetch-release")
	}
	files := map[string][]byte{}
	for _, system := range []string{"linux", "darwin"} {
		for _, processor := range []string{"amd64", "arm64"} {
			files["stalemate_"+system+"_"+processor+".tar.gz"] = archived(t, "stalemate", []byte(system+" "+processor))
		}
	}
	for _, processor := range []string{"amd64", "arm64"} {
		var b bytes.Buffer
		z := zip.NewWriter(&b)
		w, err := z.Create("stalemate.exe")
		if err == nil {
			_, err = w.Write([]byte("windows " + processor))
		}
		if err := errors.Join(err, z.Close()); err != nil {
			t.Fatal(err)
		}
		files["stalemate_windows_"+processor+".zip"] = b.Bytes()
	}
	releases := releasesAt(t, map[string]map[string][]byte{"latest/download": files})
	for _, test := range []struct{ system, processor, file, want string }{
		{"Linux", "X64", "stalemate", "linux amd64"},
		{"Linux", "ARM64", "stalemate", "linux arm64"},
		{"macOS", "X64", "stalemate", "darwin amd64"},
		{"macOS", "ARM64", "stalemate", "darwin arm64"},
		{"Windows", "X64", "stalemate.exe", "windows amd64"},
		{"Windows", "ARM64", "stalemate.exe", "windows arm64"},
	} {
		dir := t.TempDir()
		c := exec.CommandContext(t.Context(), filepath.Join(root, "scripts/fetch-release"), "latest", dir)
		c.Env = append(os.Environ(), "RUNNER_OS="+test.system, "RUNNER_ARCH="+test.processor, "STALEMATE_RELEASES="+releases)
		if out, err := c.CombinedOutput(); err != nil {
			t.Errorf("%s on %s: %v: %s", test.system, test.processor, err, out)
			continue
		}
		if got, err := os.ReadFile(filepath.Join(dir, test.file)); string(got) != test.want {
			t.Errorf("%s on %s got %q, %v", test.system, test.processor, got, err)
		}
	}
}

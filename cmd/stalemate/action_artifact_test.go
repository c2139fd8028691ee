package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// isUploaded applies the patterns of upload-artifact to a file. A pattern also matches all below a folder, and the last
// one that matches decides.
func isUploaded(patterns, file string) (uploaded bool) {
	wildcards := strings.NewReplacer(`\*\*/`, `(?:.*/)?`, `\*`, `[^/]*`)
	for _, line := range strings.Fields(patterns) {
		pattern, excludes := strings.CutPrefix(line, "!")
		if regexp.MustCompile("^" + wildcards.Replace(regexp.QuoteMeta(pattern)) + "(?:/|$)").MatchString(file) {
			uploaded = !excludes
		}
	}
	return uploaded
}

// uploadSteps returns the action without the steps that build and run the program, and a runner for it.
func uploadSteps(t *testing.T) (*action, *runner) {
	t.Helper()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the runner's shell is missing: ", err)
	}
	a := readAction(t)
	for a.Runs.Steps[0].ID != "names" {
		a.Runs.Steps = a.Runs.Steps[1:]
	}
	r := &runner{t: t, dir: t.TempDir(), artifacts: map[string]bool{}, context: map[string]string{"runner.temp": t.TempDir()}}
	r.give(a, nil)
	return a, r
}

func TestTheActionUploadsLogsButNoDataOfServers(t *testing.T) {
	t.Parallel()
	const (
		run     = "store/nodes/20270109T180825.511Z/" // an experiment may have any name
		huntRun = "hunts/etcd/runs/20270109T180825.511Z-3/"
	)
	files := map[string]bool{
		"stalemate-reports/junit.xml": true, run + "history.jsonl": true, run + "servers.tsv": true, run + "schedule.txt": true,
		run + "nodes/commands.log": true, run + "nodes/experiment.yaml": true, run + "nodes/clocks.jsonl": true,
		run + "nodes/e1/server.log": true, run + "nodes/b1/trace.jsonl": true, run + "nodes/zookeeper/zk1/server.log": true,
		"hunts/etcd/findings/lost/crash-image.zip": true, huntRun + "history.jsonl": true, huntRun + "nodes/n1/server.log": true,

		run + "nodes/e1/data/member/wal/0.tmp": false, run + "nodes/b1/data/t-0/00000000000000000000.log": false,
		run + "nodes/r1/dump.rdb": false, run + "nodes/zookeeper/zk1/data/version-2/log.1": false,
		run + "nodes/n1.data/000003.log": false, huntRun + "nodes/n1.data/db": false,
		"store/latest/history.jsonl": false, "store/etcd/latest/nodes/e1/server.log": false,
	}
	a, r := uploadSteps(t)
	r.artifacts["stalemate"] = true // so that both uploads are tried
	r.run(a)
	if len(r.used) != 2 {
		t.Fatalf("used %q, expected two uploads", r.used)
	}
	for _, used := range r.used {
		_, patterns, _ := strings.Cut(used, " ")
		for file, want := range files {
			if isUploaded(patterns, file) != want {
				t.Errorf("%s is uploaded: %t, expected %t", file, !want, want)
			}
		}
	}
}

func TestARefusedUploadDoesNotChangeTheResultOfAJob(t *testing.T) {
	t.Parallel()
	for exitCode, want := range map[string]int{"0": exitHolds, "2": exitUndecided} {
		a, r := uploadSteps(t)
		r.refusesUploads = true
		r.context["steps.stalemate.outputs.exit-code"] = exitCode
		if outputs, _ := r.run(a); r.failed != want || outputs["artifact"] != "" {
			t.Errorf("the job ended with %d and the artifact %q, expected %d and none", r.failed, outputs["artifact"], want)
		}
	}
}

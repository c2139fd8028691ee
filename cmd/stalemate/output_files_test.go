package main

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
)

// filesBelow returns the content and the time of each regular file in or below a folder.
func filesBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		files[name] = info.ModTime().String() + fileIn(t, dir, name)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// expectNoChange is expectOutcome for a command that must leave everything below the working directory as it is.
func expectNoChange(t *testing.T, line string, want int, says string) {
	t.Helper()
	before := filesBelow(t, ".")
	expectOutcome(t, line, want, says)
	if !maps.Equal(before, filesBelow(t, ".")) {
		t.Errorf("%s has changed files", line)
	}
}

const (
	briefRun = "run kraft --seed 7 --time 1s --faults none "
	kafkaLog = "[2024-01-01 10:00:00,000] INFO [Broker id=1] Leader t-0 starts at leader epoch 1 from offset 0 with high watermark 0 (state.change.logger)\n"
)

// enterFolderWithInputs changes to a new folder that has a run, and one file of each kind that commands read.
func enterFolderWithInputs(t *testing.T) {
	t.Helper()
	t.Chdir(t.TempDir())
	expectOutcome(t, briefRun, exitHolds, "PASS")
	for name, text := range map[string]string{
		"h.jsonl": lagging, "b.jsonl": lagging, "histories/h.jsonl": lagging, "logs/state-change.log": kafkaLog,
		"baseline/old.json": fileIn(t, "store/latest", "verdict.json"),
		"stalemate.yaml":    "version: 1\n", "p.yaml": "version: 1\n", "m.yaml": "ignore: [x]\n", "writes.jsonl": "{}\n",
		"schedule.txt": "1s kill leader\n", "client.properties": "ssl.truststore.location=trust.pem\n", "trust.pem": "certificate",
		"own/x.yaml":    "addresses: {n1: '127.0.0.1:1'}\nclient: python3 client.py # writes out.xml\nreads: {get: linearizable}\n",
		"own/client.py": "print()\n", "case.txt": "system kraft\n",
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			t.Fatal(err)
		}
		write(t, ".", name, text)
	}
}

func TestNoOutputReplacesAnInput(t *testing.T) {
	enterFolderWithInputs(t)
	if err := os.Link("histories/h.jsonl", "hard"); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"check h.jsonl --report json=h.jsonl",
		"check h.jsonl --report junit=new.xml --report json=logs/../h.jsonl",
		"check h.jsonl b.jsonl --merge --report json=b.jsonl",
		"check histories --report json=histories/h.jsonl",
		"check histories --report json=hard",
		"check logs --report markdown=logs/state-change.log",
		"check h.jsonl --report json=stalemate.yaml",
		"check h.jsonl --policy p.yaml --report json=p.yaml",
		"check h.jsonl --mapping m.yaml --report json=m.yaml",
		"check h.jsonl --log writes.jsonl --report json=writes.jsonl",
		"check store/latest --report json=store/latest/history.jsonl",
		"check store --require none --report json=store/latest/verdict.json",
		"report h.jsonl -o h.jsonl",
		"report store/latest -o store/latest/run.json",
		"convert h.jsonl -o h.jsonl",
		"convert store/latest -o store/latest/history.jsonl",
		"diff h.jsonl b.jsonl --report json=h.jsonl",
		"diff baseline store/latest --report json=baseline/old.json",
		"compare --policy p.yaml --report json=p.yaml",
		"run kraft --schedule schedule.txt --report json=schedule.txt",
		"run kraft --report json=store/latest/history.jsonl",
		"run own/x.yaml --report json=own/x.yaml",
		"run own/x.yaml --report json=own/client.py",
		"hunt kraft --policy p.yaml --report json=p.yaml",
		"watch kafka --addr 127.0.0.1:1 --once --command-config client.properties --report json=client.properties",
		"watch kafka --addr 127.0.0.1:1 --once --command-config client.properties --report json=trust.pem",
		"lab replay case.txt --history case.txt",
	} {
		expectNoChange(t, line, exitUsage, "write to another file")
	}
	expectNoChange(t, "check h.jsonl --report json=out --report junit=./out", exitUsage, "name the same file")
	expectNoChange(t, "check h.jsonl --save-mapping m.yaml", exitUsage, "already exists")
	expectNoChange(t, "policy init store/latest", exitUsage, "already exists")
}

func TestNoOutputReplacesTheStandardInput(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "h.jsonl", lagging)
	path := filepath.Join(dir, "h.jsonl")
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	args := []string{"convert", "-", "--to", "edn", "-o", path}
	command := rootcmd.New(args)
	command.SetArgs(args)
	command.SetIn(file)
	if err := command.ExecuteContext(t.Context()); err == nil || fileIn(t, dir, "h.jsonl") != lagging {
		t.Errorf("expected an error and the history as it was, found %v", err)
	}
}

func TestNamedOutputsAreReplacedAgainAndAgain(t *testing.T) {
	enterFolderWithInputs(t)
	write(t, ".", "notes.md", "the user has named this file")
	for range 2 {
		expectOutcome(t, "check h.jsonl --report markdown=notes.md --report markdown=notes.md", exitViolated, "FAIL")
		expectOutcome(t, "check h.jsonl --report json="+os.DevNull+" --report junit="+os.DevNull, exitViolated, "FAIL")
		expectOutcome(t, "check histories --report json=histories/a --report junit=histories/b --report sarif=histories/c "+
			"--report html=histories/d --report svg=histories/e", exitViolated, "FAIL")
		expectOutcome(t, briefRun+"--report html=store/latest/report.html --report markdown=store/latest/summary.md", exitHolds, "PASS")
		expectOutcome(t, "diff baseline store/latest --report markdown=baseline/diff.md", exitHolds, "the same")
		expectOutcome(t, "convert h.jsonl -o b.jsonl", exitHolds, "")
		out, code := stalemate(t, "", "check", "logs", "--report", "json=logs/a", "--report", "junit=logs/b", "--report", "markdown=logs/c")
		if code == exitUsage || code == exitFailed {
			t.Errorf("exit code %d: %s", code, out)
		}
	}
	if !strings.HasPrefix(fileIn(t, ".", "notes.md"), "## FAIL") {
		t.Error("the named file was not replaced")
	}
}

func TestAFileThatNobodyNamedIsReplacedOnlyIfItIsOurs(t *testing.T) {
	enterFolderWithInputs(t)
	const allFormats = " --format html,json,junit,markdown,sarif,svg"
	for name, theirs := range map[string]string{
		"report.md":    "## FAIL: what went wrong on Friday\n\nWe ran stalemate check.\n",
		"report.html":  "<!doctype html>\n<html lang=\"en\">\n<title>Coverage of stalemate</title>",
		"junit.xml":    "<?xml version=\"1.0\"?>\n<testsuites name=\"pytest\">",
		"report.sarif": `{"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "runs": [{"tool": {"driver": {"name": "CodeQL"`,
		"incident.svg": `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1 1"></svg>`,
		"verdict.json": `{"verdict": "guilty"}`,
	} {
		write(t, ".", name, theirs)
		expectNoChange(t, "report h.jsonl"+allFormats, exitUsage, name+" already exists")
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		expectOutcome(t, "report h.jsonl"+allFormats, exitHolds, "report.md")
		expectOutcome(t, "report store/latest"+allFormats, exitHolds, "report.md")
	}
	expectNoChange(t, "report verdict.json --format json", exitUsage, "is an input")
	write(t, ".", "report.md", fileIn(t, ".", "report.md")+"My own notes.\n")
	expectNoChange(t, "report h.jsonl"+allFormats, exitUsage, "report.md already exists")

	write(t, "store", "troubles.html", "mine")
	expectNoChange(t, "demo", exitUsage, "troubles.html already exists")
}

func TestThePagesOfEarlierReleasesAreOurs(t *testing.T) {
	run := copyOfRun(t, "testdata/stored/b33a7ff/kraft")
	old := fileIn(t, run, "report.html")
	t.Chdir(t.TempDir())
	write(t, ".", "report.html", old)
	expectOutcome(t, "report "+run, exitHolds, "report.html")
	if fileIn(t, ".", "report.html") == old || fileIn(t, run, "report.html") != old {
		t.Error("expected a new page in the working directory, and the old one in the run")
	}
}

func TestNoOutputReplacesWhatComposeOrKubectlRead(t *testing.T) {
	enterFolderWithInputs(t)
	for name, text := range map[string]string{
		".env": "A=1\n", "own/.env": "B=2\n", "own/compose.override.yml": "services: {}\n", "own/app.env": "C=3\n",
		"own/compose.yml": "services: {zk: {image: zookeeper, env_file: app.env}}\n",
		"first.conf":      "kind: Config\n", "second.conf": "users: [{user: {client-key: own/key.pem}}]\n", "own/key.pem": "key",
	} {
		write(t, ".", name, text)
	}
	t.Setenv("KUBECONFIG", "first.conf"+string(os.PathListSeparator)+"second.conf")
	for _, input := range []string{".env", "own/.env", "own/compose.override.yml", "own/app.env"} {
		expectNoChange(t, "run zookeeper --compose own/compose.yml --report junit="+input, exitUsage, "write to another file")
	}
	for _, input := range []string{"first.conf", "second.conf", "own/key.pem"} {
		expectNoChange(t, "run zookeeper --pods app=zk --report junit="+input, exitUsage, "write to another file")
	}
}

func TestASearchReplacesOnlyItsOwnSummary(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, ".", "summary.json", `{"system": "mine"}`)
	expectNoChange(t, "lab explore kraft --runs 1 --out .", exitUsage, "summary.json already exists")
	for range 2 {
		expectOutcome(t, "lab explore kraft --runs 1 --out shard", exitHolds, "")
		expectOutcome(t, "lab merge shard --out shard/merged", exitHolds, "")
	}
	expectNoChange(t, "lab merge shard --out shard", exitUsage, "is an input")
}

func TestOneReportThatFailsDoesNotPreventTheOthers(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, ".", "h.jsonl", lagging)
	for _, command := range []string{"check h.jsonl --require ordered-lag", "diff h.jsonl h.jsonl", briefRun} {
		write(t, ".", "junit.xml", "")
		expectOutcome(t, command+" --report markdown=missing/summary.md --report junit=junit.xml", exitFailed, "missing/summary.md")
		if !strings.Contains(fileIn(t, ".", "junit.xml"), "<testsuites") {
			t.Errorf("%s: the second report is missing", command)
		}
	}
}

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const pipelinesPage = "examples/pipelines/README.md"

// manualBlock returns the YAML of a page that begins with a line.
func manualBlock(t *testing.T, page, first string) string {
	t.Helper()
	_, rest, found := strings.Cut(fileIn(t, root, page), "```yaml\n"+first+"\n")
	if !found {
		t.Fatalf("%s has no block that begins with %q", page, first)
	}
	block, _, _ := strings.Cut(rest, "```")
	return first + "\n" + block
}

// manualPipelines returns the commands that the manual gives to the action, and the script of its job for GitLab.
func manualPipelines(t *testing.T) (commands, script []string) {
	var github struct {
		Jobs map[string]struct {
			Steps []struct{ With struct{ Command string } }
		}
	}
	var gitlab struct{ Consistency struct{ Script []string } }
	if err := yaml.Unmarshal([]byte(manualBlock(t, pipelinesPage, "name: consistency")), &github); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal([]byte(manualBlock(t, pipelinesPage, "consistency:")), &gitlab); err != nil {
		t.Fatal(err)
	}
	for _, step := range github.Jobs["zookeeper"].Steps {
		if step.With.Command != "" {
			commands = append(commands, step.With.Command)
		}
	}
	return commands, gitlab.Consistency.Script
}

func TestThePipelinesOfTheManualInContainers(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	if exec.CommandContext(t.Context(), "docker", "image", "inspect", "stalemate-zookeeper").Run() != nil {
		t.Fatal("the image stalemate-zookeeper is missing: see make images")
	}
	binary, err := build()
	if err != nil {
		t.Fatal(err)
	}
	runInCI, err := filepath.Abs(filepath.Join(root, "scripts/run-in-ci"))
	if err != nil {
		t.Fatal(err)
	}
	dir := folderWith(t, map[string]string{"docker-compose.yml": fileIn(t, root, "examples/zookeeper/docker-compose.yml")})
	expect := func(code int, says, script string) {
		t.Helper()
		c := exec.CommandContext(t.Context(), "sh", "-ec", script)
		c.Dir = dir
		c.Env = append(os.Environ(), "ZOOKEEPER_IMAGE=stalemate-zookeeper", "PATH="+filepath.Dir(binary)+string(os.PathListSeparator)+os.Getenv("PATH"))
		out, _ := c.CombinedOutput()
		t.Logf("%s\n%s", script, out)
		if c.ProcessState.ExitCode() != code || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), says) {
			t.Errorf("exit code %d, want %d and %q", c.ProcessState.ExitCode(), code, says)
		}
	}
	action := func(command string) string { return "STALEMATE_COMMAND='" + command + "' '" + runInCI + "'" }
	commands, script := manualPipelines(t)
	job := strings.Join(script[1:], "\n") // the first line builds the program

	expect(exitHolds, "PASS", job)
	expect(exitHolds, "PASS", action(commands[0]))
	expect(exitViolated, "still answered as leader", action(strings.Replace(commands[0], "--allow stale:sync", "--read sync", 1)))
	expect(exitViolated, "the leader never changed", action(commands[0]+" --faults isolate-follower --time 15s --fail-on untested"))
}

func TestEveryEntryOfTheManualsPolicyHasAnEffect(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run := filepath.Join(dir, storeAgain(t, dir, "testdata/tutorial/zookeeper/20261226T060101.015Z"))
	text := strings.ReplaceAll(manualBlock(t, "docs/reference/policies.md", "version: 1"), "2027-", "2999-")
	// That run read only get, sync and check.
	entries := slices.DeleteFunc(strings.SplitAfter(text, "\n"), func(line string) bool { return strings.Contains(line, `"*"`) })
	file := policyFile(t, strings.Join(entries[1:], ""))
	if out, code := stalemate(t, "", "policy", "check", file, run); code != exitHolds || !strings.Contains(out, "Every entry for this system has an effect") || strings.Contains(out, "warning") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	idle := policyFile(t, strings.Replace(strings.Join(entries[1:], ""), "sync: linearizable", "sync: ordered-lag\n    watch: none", 1))
	out, _ := stalemate(t, "", "policy", "check", idle, run)
	for _, want := range []string{"the entry for the path watch has no effect", "allowing stale has no effect"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q in\n%s", want, out)
		}
	}
}

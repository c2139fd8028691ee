package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// holdings describes the containers, networks and volumes that have the name of a folder's project.
func holdings(t *testing.T, dir string) string {
	t.Helper()
	project := projectFilter(dir)
	all := strings.Fields(dockerSays(t, "ps", "--all", "--filter", project, "--format", "{{.Names}}/{{.ID}}/{{.State}}") + " " +
		dockerSays(t, "network", "ls", "--quiet", "--filter", project) + " " + dockerSays(t, "volume", "ls", "--quiet", "--filter", project))
	slices.Sort(all)
	return strings.Join(all, " ")
}

// runLeavingAll runs etcd briefly, and checks its exit code, what it says, and that it changes nothing.
func runLeavingAll(t *testing.T, dir, args string, code int, wants ...string) string {
	t.Helper()
	if !strings.Contains(args, "--faults") && !strings.Contains(args, "--schedule") {
		args += " --faults none"
	}
	before := holdings(t, dir)
	out, said, got := outcome(t, in(t, dir, strings.Fields("run etcd --time 2s --rate 50 "+args)...))
	text := strings.Join(strings.Fields(said+out), " ")
	if got != code || slices.ContainsFunc(wants, func(want string) bool { return !strings.Contains(text, want) }) {
		t.Errorf("%s: exit code %d, want %d and %q\n%s%s", args, got, code, wants, said, out)
	}
	if after := holdings(t, dir); after != before {
		t.Errorf("%s: the project had %s, and now has %s", args, before, after)
	}
	return text
}

// withServices returns the project of three members with more services.
func withServices(lines ...string) string {
	return strings.Replace(etcdProject(), "services:\n", "services:\n  "+strings.Join(lines, "\n  ")+"\n", 1)
}

func TestAnotherComposeFileInContainersIsRefused(t *testing.T) {
	dir, compose := members(t)
	compose("create", "e1")
	write(t, dir, "b.yml", etcdProject())
	runLeavingAll(t, dir, "--compose b.yml", exitFailed, "docker-compose.yml, not from", "--project-name")
}

func TestComposeProjectBesideAnother(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	write(t, dir, "b.yml", "services:\n  more: {image: stalemate-etcd, command: etcd}\n")
	compose("-f", "b.yml", "create")
	t.Cleanup(func() { compose("-f", "b.yml", "down") })
	t.Setenv("COMPOSE_REMOVE_ORPHANS", "true")
	runLeavingAll(t, dir, "--compose docker-compose.yml", exitHolds, "not started: webapp")

	write(t, dir, "net.yml", "networks: {default: {labels: {a: b}}}\n")
	runLeavingAll(t, dir, "--compose docker-compose.yml --compose net.yml", exitFailed, "Compose would replace it")
	runLeavingAll(t, dir, "--compose docker-compose.yml --compose net.yml --project-name "+filepath.Base(dir)+"-2", exitHolds)
}

func TestComposeProjectThatRunsInPart(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	write(t, dir, "docker-compose.yml", withServices("job: {image: stalemate-etcd, command: etcd --version}"))
	const override = "networks: {default: {labels: {price: $$1 & <more>}}}\nservices:\n  e3: {depends_on: {job: {condition: service_completed_successfully}}}\n"
	write(t, dir, "docker-compose.override.yml", override)
	compose("up", "--detach", "e1", "e2", "e3")
	compose("stop", "e3")
	said := runLeavingAll(t, dir, "--compose docker-compose.yml", exitHolds, "added", "starting the services e3 ", "not started again: job")
	if strings.Contains(said, "older than") {
		t.Error(said)
	}
	write(t, dir, "docker-compose.override.yml", override+"  e1: {environment: {A: b}}\n")
	runLeavingAll(t, dir, "--compose docker-compose.yml", exitHolds, "the containers of e1 are older")
}

func TestComposeProjectWithProfilesAndVariables(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	text := strings.ReplaceAll(etcdProject(), "    image:", "    profiles: [cluster]\n    image:")
	write(t, dir, "p.yml", strings.ReplaceAll(text, "stalemate-etcd", "${ETCD:?}"))
	write(t, dir, "test.env", "ETCD=stalemate-etcd\n")
	runLeavingAll(t, dir, "--compose p.yml --env-file test.env", exitFailed, "expected --profile with cluster")
	runLeavingAll(t, dir, "--compose p.yml --env-file test.env --profile clutser", exitFailed, `no profile "clutser"`)
	runLeavingAll(t, dir, "--compose p.yml --env-file test.env --profile cluster", exitHolds)

	for _, suffix := range []string{"-a", "-b"} {
		flags := []string{"-f", "p.yml", "--env-file", "test.env", "--profile", "cluster", "-p", filepath.Base(dir) + suffix}
		compose(append(flags, "create")...)
		t.Cleanup(func() { compose(append(flags, "down", "--volumes")...) })
		if suffix == "-a" {
			runLeavingAll(t, dir, "--compose p.yml", exitHolds, "found the Compose project "+filepath.Base(dir)+"-a")
		}
	}
	runLeavingAll(t, dir, "--compose p.yml", exitFailed, "several projects")
}

func TestComposeProjectWithABrokenDependency(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, _ := members(t)
	write(t, dir, "docker-compose.yml", withServices(
		"sick: {image: stalemate-etcd, command: etcd, profiles: [x], healthcheck: {test: [CMD, etcd, --nonsense], interval: 100ms, retries: 1}}",
		"job: {image: stalemate-etcd, command: etcd --nonsense, profiles: [x]}"))
	for dependency, want := range map[string]string{
		"sick: {condition: service_healthy}":               "e1 depends on sick, which is unhealthy",
		"job: {condition: service_completed_successfully}": "e1 depends on job, which has ended with exit status",
	} {
		write(t, dir, "more.yml", "services:\n  e1: {depends_on: {"+dependency+"}}\n")
		runLeavingAll(t, dir, "--compose docker-compose.yml --compose more.yml --profile x --services e1", exitFailed, want)
	}
}

func TestComposeProjectThatFailsToStartKeepsItsLogs(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, _ := members(t)
	write(t, dir, "docker-compose.yml", withServices("job: {image: stalemate-etcd, command: etcd --nonsense, profiles: [x]}"))
	for failing, override := range map[string]string{
		"e1":  "{e1: &broken {command: etcd --nonsense, restart: 'no'}, e2: *broken, e3: *broken}",
		"job": "{e1: {depends_on: {job: {condition: service_completed_successfully}}}}",
	} {
		write(t, dir, "more.yml", "services: "+override+"\n")
		runLeavingAll(t, dir, "--compose docker-compose.yml --compose more.yml --profile x --services e1,e2,e3 --name "+failing, exitFailed)
		log, err := os.ReadFile(filepath.Join(dir, "store", failing, "latest", "nodes", failing, runfolder.ServerLog))
		if !strings.Contains(string(log), "-nonsense") {
			t.Errorf("the log of %s is %q: %v", failing, log, err)
		}
	}
}

func TestComposeProjectWithItsDataOnTmpfs(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	write(t, dir, "docker-compose.yml", strings.Replace(etcdProject(), "volumes: {e1: ,", "volumes: {e1: {driver_opts: {type: tmpfs, device: tmpfs}},", 1))
	write(t, dir, "docker-compose.override.yml", "services:\n  e2: {tmpfs: [/run, /tmp]}\n  e3: {tmpfs: /data/member}\n")
	write(t, dir, "kill.txt", "at 1s for 1s kill-node e1\n")
	const args = "--compose docker-compose.yml --schedule kill.txt --time 20s"
	compose("up", "--detach")
	runLeavingAll(t, dir, args, exitUsage, "(/data of e1, /data/member of e3)", "--yes")
	compose("down", "--volumes")
	if err := os.Remove(filepath.Join(dir, "docker-compose.override.yml")); err != nil {
		t.Fatal(err)
	}
	said := runLeavingAll(t, dir, args, exitUndecided, "emptied the tmpfs /data of e1")
	if v := latestVerdict(t, dir); strings.Contains(said, "had a crash") || v.Doubts[0].Code != verdicts.CodeTmpfsEmptied {
		t.Error(said)
	}
}

func TestAMemberThatRunsOutsideTheStartedServicesNeedsAConfirmation(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	write(t, dir, "docker-compose.override.yml", "services: {e3: {profiles: [extra]}}\n")
	compose("up", "--detach", "e3")
	t.Cleanup(func() { compose("--profile", "extra", "down", "--volumes", "--timeout", "0") })
	write(t, dir, "pause.txt", "at 1s for 500ms pause-node e3\n")
	runLeavingAll(t, dir, "--compose docker-compose.yml --schedule pause.txt", exitUsage, "did not start", "--yes")
}

func TestComposeProjectIsRestoredAfterAKill(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	write(t, dir, "long.txt", "at 1s for 5m pause-node e3\n")
	killWhen := func(status string) {
		t.Helper()
		before := holdings(t, dir)
		run := in(t, dir, "run", "etcd", "--compose", "docker-compose.yml", "--schedule", "long.txt", "--yes")
		if err := run.Start(); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() string {
			if !strings.Contains(holdings(t, dir), "/"+status) {
				return "no container is " + status
			}
			return ""
		})
		_ = run.Process.Kill()
		_ = run.Wait()
		eventually(t, func() string {
			left, _ := filepath.Glob(filepath.Join(dir, "store", "latest", "nodes", "to-restore*"))
			if after := holdings(t, dir); after != before || left != nil {
				return fmt.Sprintf("the project had %s, and now has %s %v", before, after, left)
			}
			return ""
		})
	}
	killWhen("") // most likely while Compose still works
	compose("up", "--detach", "e1", "e2", "e3")
	compose("stop", "e3")
	killWhen("paused")
}

func TestComposeProjectOfAReleasedVersionIsCleaned(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	file := filepath.Join(dir, "docker-compose.yml")
	clean := func(record string) {
		t.Helper()
		nodes := filepath.Join(dir, "store", "etcd", "1", "nodes")
		if err := os.MkdirAll(nodes, 0o755); err != nil {
			t.Fatal(err)
		}
		write(t, nodes, "to-restore.jsonl", "{\"engine\":\"\"}\n"+record+"\n")
		if out, said, code := outcome(t, in(t, dir, "clean")); code != exitHolds || !strings.Contains(out, "as they were found") {
			t.Errorf("exit code %d\n%s%s", code, out, said)
		}
	}
	compose("up", "--detach")
	running := holdings(t, dir)
	clean(fmt.Sprintf(`{"engine":"","compose":%q}`, file))
	if got := holdings(t, dir); got != strings.ReplaceAll(running, "/running", "/exited") {
		t.Errorf("after a start: %s", got)
	}
	name := strings.ToLower(filepath.Base(dir))
	clean(fmt.Sprintf(`{"engine":"","compose":%q,"project":%q,"volumes":["%[2]s_e1"]}`, file, name))
	if got := holdings(t, dir); got != name+"_e1" {
		t.Errorf("after a creation: %s", got)
	}
}

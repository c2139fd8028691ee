package kubernetes_test

import (
	"bufio"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// programVariable names the built program. scripts/with-images sets it.
const programVariable = "STALEMATE_CONTAINER_PROGRAM"

const examples = "../../../examples/kubernetes/"

// lab is a namespace, and a user who has only the Role of the examples there.
type lab struct {
	*testing.T
	namespace, dir string
}

// newLab applies a manifest, in which it first replaces some pairs of texts, and waits for the pods.
func newLab(t *testing.T, manifest string, replacements ...string) lab {
	needs.Declare(t, needs.Kubernetes)
	l := lab{t, "test-" + strings.ToLower(rand.Text()[:6]), t.TempDir()}
	l.kubectl("create namespace", l.namespace)
	t.Cleanup(func() { l.kubectl("delete namespace --wait=false", l.namespace) })
	l.kubectl("apply -f", examples+"role.yaml")
	l.kubectl("create rolebinding stalemate --role stalemate --user tester")
	l.write("kubeconfig", l.kubectl("config view --raw"))
	l.kubectl("config set users.admin.act-as tester --kubeconfig", l.path("kubeconfig"))
	l.kubectl("config set-context --current --kubeconfig", l.path("kubeconfig"))
	l.write("manifest.yaml", strings.NewReplacer(replacements...).Replace(l.read(manifest)))
	l.kubectl("apply -f", l.path("manifest.yaml"))
	l.kubectl("rollout status --timeout 2m", l.kubectl("get statefulsets,deployments -o name"))
	return l
}

func (l lab) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l lab) path(name string) string { return filepath.Join(l.dir, name) }

func (l lab) write(name, text string) { l.must(os.WriteFile(l.path(name), []byte(text), 0o600)) }

// read returns the only file that matches a pattern.
func (l lab) read(pattern string) string {
	l.Helper()
	files, _ := filepath.Glob(pattern)
	if len(files) != 1 {
		l.Fatalf("%s matches %q", pattern, files)
	}
	text, err := os.ReadFile(files[0])
	l.must(err)
	return string(text)
}

// kubectl acts as the administrator.
func (l lab) kubectl(words string, more ...string) string {
	l.Helper()
	c := exec.Command("kubectl", slices.Concat(strings.Fields(words), more, []string{"--namespace", l.namespace})...)
	var stderr strings.Builder
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		l.Fatalf("%v: %v: %s", c.Args, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// ofPods returns a field of all pods.
func (l lab) ofPods(field string) []string {
	return strings.Fields(l.kubectl("get pods -o", "jsonpath={.items[*]."+field+"}"))
}

func (l lab) runningHelpers() int {
	return len(l.ofPods("status.ephemeralContainerStatuses[*].state.running.startedAt"))
}

func (l lab) helperRecords() int { return len(l.ofPods("spec.ephemeralContainers[*].name")) }

// process is a stalemate that runs.
type process struct {
	lab
	*exec.Cmd
	lines *bufio.Scanner
	said  strings.Builder
}

func (l lab) start(command string) *process {
	p := &process{lab: l, Cmd: exec.CommandContext(l.Context(), os.Getenv(programVariable), strings.Fields(command)...)}
	p.Dir = l.dir
	p.Env = append(os.Environ(), "KUBECONFIG="+l.path("kubeconfig"), "DOCKER_HOST=unix://"+l.path("no-engine"))
	out, err := p.StdoutPipe()
	l.must(err)
	p.Stderr = p.Stdout
	p.lines = bufio.NewScanner(io.TeeReader(out, &p.said))
	l.must(p.Start())
	return p
}

// until waits for a line with a text.
func (p *process) until(text string) *process {
	p.Helper()
	for p.lines.Scan() {
		if strings.Contains(p.lines.Text(), text) {
			return p
		}
	}
	p.Fatalf("expected %q in:\n%s", text, &p.said)
	return nil
}

// ends waits for the end, expects an exit code and some texts, and returns the output.
func (p *process) ends(code int, texts ...string) string {
	p.Helper()
	for p.lines.Scan() {
	}
	_ = p.Wait()
	flat := strings.Join(strings.Fields(p.said.String()), " ")
	if p.ProcessState.ExitCode() != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(flat, text) }) {
		p.Fatalf("%v: expected exit code %d and %q, got %v:\n%s", p.Args[1:], code, texts, p.ProcessState, &p.said)
	}
	return p.said.String()
}

// verdict returns the verdict of the last run.
func (l lab) verdict() (v verdicts.Verdict) {
	l.must(json.Unmarshal([]byte(l.read(l.path("store/*/latest/verdict.json"))), &v))
	return v
}

// expectFaults expects that these faults, and no others, were recorded and took effect.
func (l lab) expectFaults(want ...string) {
	l.Helper()
	var got []string
	for _, f := range l.verdict().Tested.Faults {
		got = append(got, f.Name+f.Why)
	}
	if !slices.Equal(got, want) {
		l.Errorf("the faults are %q, want %q", got, want)
	}
}

func (l lab) await(within time.Duration, what string, holds func() bool) {
	l.Helper()
	began := time.Now()
	for ; !holds(); time.Sleep(200 * time.Millisecond) {
		if time.Since(began) > within {
			l.Fatalf("expected within %v that %s", within, what)
		}
	}
	l.Logf("after %.1f s, %s", time.Since(began).Seconds(), what)
}

// ask sends a request to a member of etcd, not through stalemate. It returns "" unless that succeeds.
func ask(address, path, body string) string {
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Post(fmt.Sprintf("http://%s:2379/v3/%s", address, path), "application/json", strings.NewReader(body))
	if err != nil {
		return ""
	}
	defer answer.Body.Close()
	if text, err := io.ReadAll(answer.Body); err == nil && answer.StatusCode == http.StatusOK {
		return string(text)
	}
	return ""
}

// allKeys is a linearizable read of everything.
const allKeys = `{"key": "AA==", "range_end": "AA==", "keys_only": true}`

// isWhole reports whether each member of etcd reaches a majority.
func (l lab) isWhole() bool {
	return !slices.ContainsFunc(l.ofPods("status.podIP"), func(address string) bool { return ask(address, "kv/range", allKeys) == "" })
}

// isClean reports whether etcd has no keys, and no helper runs.
func (l lab) isClean() bool {
	keys := ask(l.ofPods("status.podIP")[0], "kv/range", allKeys)
	return keys != "" && !strings.Contains(keys, `"kvs"`) && l.runningHelpers() == 0
}

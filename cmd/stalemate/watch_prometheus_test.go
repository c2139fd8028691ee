package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

const watchExamples = "../../examples/watch/"

// freeAddress is an address on which nothing listens.
func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// background runs a command until the test ends.
func background(t *testing.T, c *exec.Cmd) {
	t.Helper()
	var said strings.Builder
	c.Stdout, c.Stderr = &said, &said
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Process.Kill()
		_ = c.Wait()
		if t.Failed() {
			t.Logf("%s said:\n%s", filepath.Base(c.Path), said.String())
		}
	})
}

// exampleQueries are the queries of the dashboard, and those of the alerts without what makes
// them empty while all is well.
func exampleQueries(t *testing.T) (queries []string) {
	t.Helper()
	text, err := os.ReadFile(watchExamples + "dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, p := range dashboard.Panels {
		for _, x := range p.Targets {
			queries = append(queries, strings.NewReplacer("$cluster", ".*", "$__rate_interval", "1m").Replace(x.Expr))
		}
	}
	text, err = os.ReadFile(watchExamples + "alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var alerts struct {
		Groups []struct{ Rules []struct{ Expr string } }
	}
	if err := yaml.Unmarshal(text, &alerts); err != nil {
		t.Fatal(err)
	}
	for _, x := range alerts.Groups[0].Rules {
		queries = append(queries, regexp.MustCompile(`stalemate_\w+(\{[^}]*\})?`).FindAllString(x.Expr, -1)...)
	}
	return queries
}

// prometheusReads lets a real Prometheus scrape a watch, load the example's alerts and answer every
// query of the examples.
func prometheusReads(t *testing.T, bootstrap string) {
	path, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("Prometheus is not installed; it is in the package prometheus")
	}
	metrics, address, dir := freeAddress(t), freeAddress(t), t.TempDir()
	background(t, program(t, "watch", "kafka", "--interval=200ms", "--all-metadata", "--addr", bootstrap, "--listen", metrics))
	rules, err := filepath.Abs(watchExamples + "alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir, "prometheus.yml", fmt.Sprintf("global: {scrape_interval: 500ms, evaluation_interval: 500ms}\nrule_files: [%q]\n"+
		"scrape_configs: [{job_name: watch, static_configs: [{targets: [%q]}]}]\n", rules, metrics))
	background(t, exec.CommandContext(t.Context(), path, "--config.file="+filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address, "--log.level=warn"))

	// ask returns "" if Prometheus answers as wanted, else what it answered.
	ask := func(path string, wanted func(answer string) bool) string {
		r, err := http.Get("http://" + address + path)
		if err != nil {
			return err.Error()
		}
		defer r.Body.Close()
		var answer struct {
			Status string
			Data   json.RawMessage
			Error  string
		}
		if err := json.NewDecoder(r.Body).Decode(&answer); err != nil {
			return err.Error()
		}
		if answer.Status != "success" || !wanted(string(answer.Data)) {
			return answer.Error + string(answer.Data)
		}
		return ""
	}
	await := func(what, path string, wanted func(string) bool) {
		t.Helper()
		said := ""
		for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
			if said = ask(path, wanted); said == "" {
				return
			}
		}
		t.Errorf("%s: Prometheus answers %s", what, said)
	}
	for _, query := range exampleQueries(t) {
		needsAlarm := strings.Contains(query, "stalemate_kafka_alarm")
		await(query, "/api/v1/query?query="+url.QueryEscape(query), func(answer string) bool { return needsAlarm || strings.Contains(answer, `"value":[`) })
	}
	await("alerts", "/api/v1/rules", func(answer string) bool {
		return strings.Count(answer, `"health":"ok"`) == strings.Count(answer, `"type":"alerting"`) && strings.Contains(answer, "KafkaDefect")
	})
	if r, err := http.Get("http://" + metrics + "/healthz"); err != nil || r.StatusCode != http.StatusOK {
		t.Errorf("/healthz: %v, %v", r, err)
	}
}

func TestAlertsForKafka(t *testing.T) {
	t.Parallel()
	path, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("promtool is not installed; it is in the package prometheus")
	}
	if out, err := exec.CommandContext(t.Context(), path, "test", "rules", "testdata/alerts_test.yaml").CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}

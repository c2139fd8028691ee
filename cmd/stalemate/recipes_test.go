package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The tests in this file run the recipes of examples/logs on recordings of OpenTelemetry's SDK for Go 1.35.0 and
// 1.48.0, k6 1.2.3 and JMeter 5.6.3. testdata/recipes/README.md says which tool wrote which file.

const recipesFolder = "../../examples/logs/"

// A recipeCase is a file of testdata/recipes and its right answer. The first word of the file's name is the tool.
type recipeCase struct {
	file string
	// name describes the edits, which are pairs of an old and a new text.
	name  string
	edits []string
	flags string
	code  int
	says  string
}

func (c recipeCase) tool() string {
	tool, _, _ := strings.Cut(c.file, "-")
	return tool
}

// input returns the text of the file after the edits.
func (c recipeCase) input(t *testing.T) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", "recipes", c.file))
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	for i := 0; i < len(c.edits); i += 2 {
		if !strings.Contains(text, c.edits[i]) {
			t.Fatalf("%s does not contain %s", c.file, c.edits[i])
		}
		text = strings.ReplaceAll(text, c.edits[i], c.edits[i+1])
	}
	return text
}

// convertWithJq runs a recipe for jq, and returns what it printed on its standard output and its standard error.
func convertWithJq(t *testing.T, tool, input string) (history, message string) {
	t.Helper()
	jq, err := exec.LookPath("jq")
	if err != nil {
		t.Skip("no jq: ", err)
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), jq, "-c", "-f", recipesFolder+tool+".jq")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	if err := cmd.Run(); (err != nil) != (stderr.Len() > 0) {
		t.Fatalf("jq must fail if and only if it prints a message, but it ended with %v and printed %q", err, &stderr)
	}
	if stderr.Len() > 0 && stdout.Len() > 0 {
		t.Fatalf("jq failed with %q, but printed a part of the history:\n%s", &stderr, &stdout)
	}
	return stdout.String(), stderr.String()
}

// runRecipeCases runs the commands of docs/check-a-history.md for each case.
func runRecipeCases(t *testing.T, cases []recipeCase) {
	t.Helper()
	for _, c := range cases {
		t.Run(cmp.Or(c.name, c.file), func(t *testing.T) {
			t.Parallel()
			args := append([]string{"check", "-"}, strings.Fields(c.flags)...)
			history, message := c.input(t), ""
			if c.tool() == "jmeter" {
				args = append(args, "--mapping", recipesFolder+"jmeter.yaml")
			} else {
				history, message = convertWithJq(t, c.tool(), history)
			}
			out, code := stalemate(t, history, args...)
			if code != c.code || !strings.Contains(strings.Join(strings.Fields(message+out), " "), c.says) {
				t.Errorf("expected exit code %d and %q, found %d:\n%s%s", c.code, c.says, code, message, out)
			}
		})
	}
}

func TestTheRecipeForOpenTelemetry(t *testing.T) {
	t.Parallel()
	const notFound = `{"key":"http.response.status_code","value":{"intValue":"404"}}`
	const httpGet = `{"key":"http.request.method","value":{"stringValue":"GET"}},`
	runRecipeCases(t, []recipeCase{
		// Two processes, two ports and redirects. Writes have numbers as values, and reads have strings.
		{file: "otel-go-healthy.json", code: exitHolds, says: "5 operations"},
		{file: "otel-otlp-healthy.json", code: exitHolds, says: "5 operations"},
		// Writes that took effect despite a 500 or a closed connection, and reads that failed.
		{file: "otel-go-errors.json", code: exitHolds, says: "2 of unknown outcome"},
		{file: "otel-go-put-302.json", code: exitUsage, says: "write:status:302=unknown"},

		{file: "otel-go-pretty-vanished.json", code: exitViolated, says: "-> nil"},
		{file: "otel-go-1.35-vanished.json", code: exitViolated, says: "-> nil"},
		{file: "otel-otlp-vanished.json", code: exitViolated, says: "-> nil"},
		{file: "otel-404.json", flags: "--strict-input", code: exitViolated},
		{file: "otel-otlp-vanished.json", name: "gone", edits: []string{`"404"`, `"410"`}, code: exitViolated, says: "-> nil"},
		{
			file: "otel-otlp-vanished.json", name: "not found in gRPC", code: exitViolated, says: "-> nil",
			edits: []string{httpGet, "", notFound, `{"key":"rpc.grpc.status_code","value":{"intValue":"5"}}`},
		},
		// The spans of gRPC are named kv.KV/Get, and the attribute with their status has had three names.
		{file: "otel-grpc.json", code: exitViolated, says: "-> nil"},
		{file: "otel-grpc-new.json", flags: "--strict-input", code: exitViolated, says: "-> nil"},
		{file: "otel-grpc-new.json", name: "conventions 1.39", edits: []string{"rpc.status_code", "rpc.response.status_code"}, code: exitViolated, says: "-> nil"},
		{file: "otel-grpc-new.json", name: "method after a dot", edits: []string{"kv.KV/", "kv.KV."}, code: exitViolated, says: "-> nil"},
		{file: "otel-grpc-new.json", name: "read that timed out", edits: []string{"NOT_FOUND", "DEADLINE_EXCEEDED", "not found", "too late"}, code: exitHolds},

		{file: "otel-otlp-stale.json", code: exitViolated, says: "127.0.0.1:18472 served stale reads"},
		{file: "otel-go-both-sides-stale.json", code: exitViolated, says: "3 operations"},
		{file: "otel-ports.json", flags: "--require ordered-lag", code: exitHolds},
		{file: "otel-threads.json", flags: "--require read-your-writes", code: exitHolds},

		{file: "otel-go-healthy.json", name: "no key", edits: []string{"app.key", "other"}, code: exitUsage, says: "no span has the attribute app.key"},
		{file: "otel-go-healthy.json", name: "read without value", edits: []string{`{"app.value":"2"},`, ""}, code: exitUsage, says: "succeeded, but has no app.value"},
		{file: "otel-go-errors.json", name: "write without value", edits: []string{`{"app.value":3},`, ""}, code: exitUsage, says: "set it before the write"},
		{file: "otel-go-healthy.json", name: "large number", edits: []string{`"app.value":1`, `"app.value":9007199254740993`}, code: exitUsage, says: "as strings"},
		{
			file: "otel-go-both-sides-stale.json", name: "server span without a client span", code: exitUsage, says: "is a server's",
			edits: []string{`{"app.key":"stale"},{"thread.name":"main"},{"app.value":"1"},`, ""},
		},
		{file: "otel-go-healthy.json", name: "broken line", edits: []string{`{"app.value":1}`, `{"app.value":x}`}, code: exitUsage, says: "cannot read the spans"},
	})
}

func TestTheRecipeForOpenTelemetryCountsNestedSpansOfOneRequestOnce(t *testing.T) {
	t.Parallel()
	history, _ := convertWithJq(t, "otel", `
		{"name":"PUT","traceId":"t","spanId":"2","parentSpanId":"1","app.key":"k","app.value":1,"http.status_code":500}
		{"name":"SET","traceId":"t","spanId":"1","app.key":"k","app.value":1}`)
	if want := `{"op":"PUT","key":"k","value":1,"status":500}` + "\n"; history != want {
		t.Errorf("expected %s, found %s", want, history)
	}
}

func TestTheRecipeForK6(t *testing.T) {
	t.Parallel()
	runRecipeCases(t, []recipeCase{
		{file: "k6-healthy.json", code: exitHolds, says: "8 operations"},
		{file: "k6-redirects.json", code: exitHolds, says: "8 operations"},
		// The server closed the connection after each write, so k6 reports the status 0.
		{file: "k6-dropped.json", code: exitUndecided, says: "4 of unknown outcome"},
		{file: "k6-put-302.json", code: exitUsage, says: "write:status:302=unknown"},

		{file: "k6-vanished.json", code: exitViolated, says: "-> nil"},
		{file: "k6-vanished.json", name: "gone", edits: []string{`"404"`, `"410"`}, code: exitViolated, says: "-> nil"},
		{file: "k6-stale.json", code: exitViolated, says: "127.0.0.1:18472 served stale reads"},

		{file: "k6-request-tags.json", code: exitUsage, says: "no point of the metric kv_request"},
		{file: "k6-vanished.json", name: "read without value", edits: []string{`"404"`, `"200"`, `"value":"",`, ""}, code: exitUsage, says: "lacks the tag value"},
		{file: "k6-healthy.json", name: "no key", edits: []string{`"key":"cart",`, ""}, code: exitUsage, says: "lacks the tag key"},
		{file: "k6-healthy.json", name: "broken line", edits: []string{`"type":"trend"`, `"type":x`}, code: exitUsage},
		{file: "k6-healthy.json", name: "broken lines in the middle", edits: []string{`"404"`, "x"}, code: exitUsage, says: "cannot read the output of k6"},
	})
}

// k6 drops the samples of an iteration that has not ended 30 s after the test, and its own timeout is 60 s.
func TestEveryRequestOfTheScriptForK6TimesOutBeforeK6DropsIt(t *testing.T) {
	t.Parallel()
	data, err := os.ReadFile(recipesFolder + "k6.js")
	if err != nil {
		t.Fatal(err)
	}
	script := string(data)
	_, rest, _ := strings.Cut(script, "const timeout = '")
	text, _, _ := strings.Cut(rest, "'")
	timeout, err := time.ParseDuration(text)
	if requests := strings.Count(script, "  request(vu, "); err != nil || time.Duration(requests)*timeout >= 30*time.Second {
		t.Errorf("%d requests with the timeout %q may take 30 s", requests, text)
	}
	for line := range strings.Lines(script) {
		if strings.Contains(line, " http.") && !strings.Contains(line, "timeout }") {
			t.Errorf("this request has no timeout: %s", line)
		}
	}
}

func TestTheRecipeForJMeter(t *testing.T) {
	t.Parallel()
	runRecipeCases(t, []recipeCase{
		{file: "jmeter-healthy.jtl", code: exitHolds, says: "5 operations"},
		// Writes that took effect despite a 500 or a closed connection, and requests that failed.
		{file: "jmeter-errors.jtl", code: exitHolds},
		// JMeter followed the redirects of the reads, but not the 307 of a write.
		{file: "jmeter-redirects.jtl", code: exitHolds},

		{file: "jmeter-vanished.jtl", code: exitViolated, says: "-> nil"},
		{file: "jmeter-vanished.jtl", name: "gone", edits: []string{"404,Not Found", "410,Gone"}, code: exitViolated, says: "-> nil"},
		{file: "jmeter-no-content.jtl", code: exitViolated, says: "-> nil"},
		{file: "jmeter-stale.jtl", code: exitViolated, says: "stale reads"},
	})
}

func TestTheMappingsForNginxAndHAR(t *testing.T) {
	t.Parallel()
	if out, code := stalemate(t, "", "check", recipesFolder+"nginx.log", "--mapping", recipesFolder+"nginx.yaml"); code != exitViolated {
		t.Errorf("expected the stale read in nginx.log, found exit code %d:\n%s", code, out)
	}
	const entry = `{"startedDateTime":"2026-03-04T10:00:0%d.100Z","time":30,"request":{"method":"PUT","url":"/a","headers":[{"name":"If-Match","value":"v0"}]},` +
		`"response":{"status":%d,"headers":[{"name":"ETag","value":"v%[1]d"}]}}`
	const read = `{"startedDateTime":"2026-03-04T10:00:02.000Z","time":30,"request":{"method":"GET","url":"/a","headers":[]},` +
		`"response":{"status":200,"headers":[{"name":"ETag","value":"v1"}]}}`
	for status, want := range map[int]int{412: exitHolds, 200: exitViolated} {
		text := `{"log":{"version":"1.2","entries":[` + fmt.Sprintf(entry, 1, 200) + "," + read + "," + fmt.Sprintf(entry, 2, status) + "]}}"
		if out, code := stalemate(t, text, "check", "-", "--mapping", recipesFolder+"har.yaml", "--initial", `"v0"`); code != want {
			t.Errorf("expected exit code %d, found %d:\n%s\n%s", want, code, text, out)
		}
	}
}

// JMeter saves a row for each Transaction Controller, hop of a redirect and embedded resource. Those rows repeat the
// key and the value of a request.
func TestTheRecipeForJMeterLeavesOutRowsThatAreNoRequests(t *testing.T) {
	t.Parallel()
	runRecipeCases(t, []recipeCase{
		{file: "jmeter-transaction.jtl", code: exitHolds, says: "4 operations"},
		{file: "jmeter-transaction-stale.jtl", code: exitViolated, says: "4 operations"},
		{file: "jmeter-transaction-vanished.jtl", code: exitViolated, says: "-> nil"},
		{file: "jmeter-transaction-hides-stale.jtl", code: exitViolated},

		// With "Generate parent sample", the controller's row comes before those of its requests, and all of them have
		// the variables as they were at the controller's end. In jmeter-parent-stale.jtl, the write of 2 is saved with
		// the 1 that the stale read returned. So such a file must be refused.
		{file: "jmeter-parent.jtl", code: exitUsage},
		{file: "jmeter-parent-stale.jtl", code: exitUsage},
		// With jmeter.save.saveservice.subresults=false too, only the controller's row is saved.
		{file: "jmeter-parent-only.jtl", code: exitUsage},

		{file: "jmeter-overlapping-redirect.jtl", code: exitHolds},
		// An image of a page got 404, which says nothing about the key.
		{file: "jmeter-embedded.jtl", code: exitHolds},
		// With subresults.disable_renaming=true, the label of a sub-sample is its URL.
		{file: "jmeter-url-labels.jtl", code: exitUsage},
		// The user's own labels end in -1 here.
		{file: "jmeter-numbered-labels-stale.jtl", code: exitViolated, says: "4 operations"},
	})
}

package own

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// served returns the keys of a file whose nodes are handlers. Its client begins in line 2.
func served(t *testing.T, model, client string, nodes ...http.Handler) *registers {
	t.Helper()
	text := aRead + "client:\n  " + strings.ReplaceAll(client, "\n", "\n  ") + "\nwrites: a\naddresses:\n"
	for i, node := range nodes {
		server := httptest.NewServer(node)
		t.Cleanup(server.Close)
		text += "  " + string(rune('a'+i)) + ": " + server.Listener.Addr().String() + "\n"
	}
	s, err := read(t, text)
	must(t, err)
	r := (&cluster{file: &s.file}).Registers("x", model).(*registers)
	t.Cleanup(func() { must(t, r.Close()) })
	return r
}

func TestWhatAnswersMean(t *testing.T) {
	const (
		requests = "read: GET /\nwrite: PUT /\ncas: PUT /\ndequeue: POST /\n"
		doubted  = "unknown, since it claims success and looks like an error"
		sql      = "value: .results[0].values[0][0]\nanswers: [{has: .results.0.error, means: unknown}, {to: cas, lacks: .results.0.changed, means: failed}]"
	)
	for _, test := range []struct {
		client, f  string
		status     int
		body, want string
	}{
		{"value: .${key}", "read", 200, `{"k":"7"}`, "the value 7"},
		{"", "write", 202, "", "unknown"},
		{"", "write", 499, "", "unknown"},
		{"", "cas", 200, "false\n", "failed"},
		{"", "cas", 200, "true", "done"},
		{"value: .value", "cas", 200, "false", "failed"},
		{"value: .ok", "cas", 200, `{"ok":false}`, "failed"},
		{"", "write", 200, "false", doubted},
		{"", "write", 200, "ERR busy", doubted},
		{"", "write", 200, `{"success":false}`, doubted},
		{"", "write", 200, `{"status":"error"}`, doubted},
		{"", "write", 200, `{"results":[{"Error":"busy"}]}`, doubted},
		{"value: .value", "read", 200, `{"errors":[{"message":"busy"}]}`, doubted},
		{"", "write", 200, `{"error":null,"err":"","errors":[],"failure":false,"errno":0,"node":"error"}`, "done"},
		{"", "write", 200, `{"error":{"code":0,"message":""}}`, "done"},
		{"answers: [{.error: old, means: done}]", "write", 200, `{"error":"old"}`, "done"},
		{"answers: [{.error: old, means: done}]", "write", 200, `{"error":"older"}`, doubted},
		{"answers: [{body: ok, means: done}]", "write", 500, "broken", "unknown"},
		{"answers: [{status: [201, 202], means: done}]", "write", 202, "", "done"},
		{"answers: [{body: no leader, means: failed}]", "write", 503, "no leader yet", "failed"},
		{"answers: [{status: 4xx, means: unknown}, {status: 409, means: failed}]", "write", 409, "", "unknown"},
		{"answers: [{status: 404, means: absent}]", "dequeue", 404, "", "absent"},
		{"answers: [{status: 404, means: absent}]", "write", 404, "", "failed"},
		{"answers: [{.swapped: false, header Version: 12, means: failed}]", "cas", 200, `{"swapped":false}`, "failed"},
		{"value: .v\nanswers: [{lacks: .v, means: absent}]", "read", 200, `{"v":0}`, "the value 0"},
		{sql, "read", 200, `{"results":[{"values":[[7]]}]}`, "the value 7"},
		{sql, "cas", 200, `{"results":[{"changed":1}]}`, "done"},
		{sql, "cas", 200, `{"results":[{}]}`, "failed"},
		{sql, "cas", 200, `{"results":[{"error":"x"}]}`, "unknown"},
		{sql, "cas", 503, "timeout", "unknown"},
		{sql, "write", 200, `{"results":[{}]}`, "done"},
	} {
		c, err := served(t, "register", requests+test.client, &service{status: test.status, body: test.body}).newClient("a", "")
		must(t, err)
		e := c.doOnce(t.Context(), operation{F: test.f, Key: "k"})
		if got := e.takenAs(); got != test.want || (e.looksLikeHiddenError() && e.Type == histories.OK) {
			t.Errorf("%+v: taken as %s", test, got)
		}
		must(t, c.Close())
	}
}

func TestMistakesInRules(t *testing.T) {
	s := readSchema(t)
	for rule, want := range map[string]string{
		"{to: [cas, add], status: [409, 5xx], body: x, has: .a, lacks: header B, .c: 1, means: failed}": "",

		"{status: 200}":                   "and what they mean",
		"{means: done}":                   "expected which answers",
		"{status: 200, means: ok}":        "expected done, failed, unknown or absent",
		"{status: 2x, means: done}":       "expected a status",
		"{staus: 200, means: done}":       "did you mean status",
		"{has: error, means: failed}":     "expected a selector",
		"{.value: null, means: absent}":   "write lacks: .value",
		"{to: put, body: x, means: done}": "expected an operation",
	} {
		text := aNode + aRead + "client:\n  answers:\n    - " + rule + "\n"
		_, err := read(t, text)
		if (err == nil) != (want == "") || (err != nil && !containsAll(err.Error(), "redis.yaml:6: ", want)) {
			t.Errorf("%s: %v", rule, err)
		}
		var value map[string]any
		must(t, yaml.Unmarshal([]byte(text), &value))
		if err := s.check(s, value); (err == nil) != (want == "") {
			t.Errorf("%s: the schema says %v", rule, err)
		}
	}
}

func containsAll(text string, parts ...string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}

func TestAChangeIsSentOnce(t *testing.T) {
	for _, client := range []string{
		"add: GET /${value}\nheaders: {Host: shop}",
		"add: GET / ${value}\nheaders: {Host: shop}",
		"add: POST /\nheaders: {Host: shop, Idempotency-Key: x}",
	} {
		var received atomic.Int64
		c, err := served(t, "counter", client, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if r.Host != "shop" || r.TransferEncoding != nil {
				t.Errorf("host %s, encoding %v", r.Host, r.TransferEncoding)
			}
			if received.Add(1) == 2 {
				panic(http.ErrAbortHandler)
			}
		})).newClient("a", "")
		must(t, err)
		for _, want := range []histories.Type{histories.OK, histories.Info, histories.OK} {
			if e := c.doOnce(t.Context(), operation{F: "add", Value: preflight.Sample}); e.Type != want {
				t.Errorf("%s: %v after %d requests, want %v", client, e.Type, received.Load(), want)
			}
		}
		must(t, c.Close())
	}
}

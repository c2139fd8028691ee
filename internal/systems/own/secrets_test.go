package own

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

func TestSecretsAreNeitherShownNorRecorded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			w.WriteHeader(http.StatusForbidden)
		}
		token := r.Header.Get("Token")
		inJSON, _ := json.Marshal(token)
		fmt.Fprintln(w, r.RequestURI, r.URL.Path, r.FormValue("t"), string(inJSON), url.QueryEscape(token), html.EscapeString(token))
	}))
	defer server.Close()
	for _, client := range []string{
		"{read: 'GET /${TOKEN}/${key}?t=${TOKEN}', write: 'PUT /${key}?t=${TOKEN} ${TOKEN}', headers: {Token: '${TOKEN}'}}",
		`'read line; echo refused ${TOKEN} >&2'`,
	} {
		for _, token := range []string{"hunter2", "hunter+2/x==", "hunter%2B2", `hunter<"2">`, "hunter2\n", "hunter%"} {
			t.Setenv("TOKEN", token)
			s, err := read(t, aNode+aRead+"client: "+client+"\n")
			must(t, err)
			must(t, s.Connect([]string{server.Listener.Addr().String()}))
			keys := &registers{cluster: &cluster{file: &s.file, dir: t.TempDir()}, words: wordsOf("register")}
			c, err := keys.conn(s.Nodes()[0], "")
			must(t, err)
			for _, f := range []string{"read", "write"} {
				op := operation{F: f, Key: "k", Value: histories.Int(1)}
				a, err := c.ask(t.Context(), op)
				o := s.mask().hideInOutcome(op, wordsOf("register").outcome(op, a, err))
				asked, answered := c.last()
				recorded := fmt.Sprint(o.Value, o.Err)
				if strings.Contains(asked+answered+recorded, "hunter") || !strings.Contains(recorded, "${TOKEN}") {
					t.Errorf("%q: asked %s, answered %s, recorded %s", token, asked, answered, recorded)
				}
			}
			must(t, c.Close())
		}
	}
}

func TestNumbersThatWereReadAreNoSecrets(t *testing.T) {
	t.Setenv("PORT", "8080")
	read := histories.List(histories.Int(8080), histories.String("18080"))
	if got := (mask{secrets.Texts{Commands: []string{"x ${PORT}"}}.Mask()}).hideInValue(read); got != read {
		t.Errorf("%v became %v", read, got)
	}
}

func TestARoleIsUnderstoodAlthoughAVariableHasItsWord(t *testing.T) {
	t.Setenv("READ_FROM", "primary")
	s, err := read(t, aNode+aRead+`role: client
client: |
  read line; echo "$$line" | sed 's/invoke/ok/; s/}$$/,"value":"primary"}/'; read line # ${READ_FROM}
`)
	must(t, err)
	must(t, s.Connect([]string{"127.0.0.1:1"})) // which the client never asks
	keys := &registers{cluster: &cluster{file: &s.file, dir: t.TempDir()}, words: wordsOf("register")}
	c, err := keys.roleConn(s.Nodes()[0])
	must(t, err)
	a, err := c.ask(t.Context(), operation{F: roleFunction})
	must(t, errors.Join(err, c.Close()))
	if role, err := parseRole(roleText(a.Value)); !role.Leads {
		t.Errorf("%v: %v", a.Value, err)
	}
}

package own

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// requests define how to use a service over HTTP, if the file has no client program:
//
//	client:
//	  read: GET /kv/${key}
//	  write: PUT /kv/${key}
//	  value: .value
//	  version: header Version
type requests struct {
	// ops are the requests by operation: method, path, and optionally a body. The default
	// body of a write is the value.
	ops map[string]string
	// value and version say where an answer has them: .a.0.b is a path in its JSON,
	// "header X" a header. By default the body is the value, and there is no version.
	value, version string
	headers        map[string]string
	rules          []*answerRule // the first that fits says what an answer means
}

var request = regexp.MustCompile(`^([A-Z]+) (/\S*)(?: (.*))?$`)

// operations are the names of clients' operations in a history.
var operations = sentFunctions()

func (f *file) requests(n *yaml.Node) error {
	f.http = &requests{ops: map[string]string{}, headers: map[string]string{}}
	places := map[string]*string{"value": &f.http.value, "version": &f.http.version}
	return f.entries(n, func(key, value *yaml.Node) error {
		f.line["client."+key.Value] = key.Line
		if key.Value == "answers" {
			return f.parseAnswerRules(value)
		}
		if key.Value == "headers" {
			return f.entries(value, func(name, text *yaml.Node) error {
				f.http.headers[name.Value] = text.Value
				return nil
			})
		}
		if to := places[key.Value]; to != nil {
			return f.place(value, to)
		}
		if !slices.Contains(operations, key.Value) {
			return f.fail(key.Line, "no request or selector %s; %s", quoteName(key.Value), suggest.Among(key.Value, append([]string{"value", "version", "headers", "answers"}, operations...)))
		}
		if !request.MatchString(value.Value) {
			return f.fail(value.Line, "expected a request, such as GET /kv/${key}, found %s", found(value))
		}
		var text string
		err := f.requestText(value, "a request", &text)
		f.http.ops[key.Value] = text
		return err
	})
}

// requestText reads a text that may have the placeholders of a request.
func (f *file) requestText(n *yaml.Node, what string, to *string) error {
	if err := f.scalar(n, what, to); err != nil {
		return err
	}
	if _, err := fill(*to, requestValues(operation{})); err != nil {
		return f.fail(n.Line, "%v", err)
	}
	return nil
}

// place reads a place in an answer.
func (f *file) place(n *yaml.Node, to *string) error {
	err := f.requestText(n, "a selector", to)
	if err == nil && !isPlace(*to) {
		err = f.fail(n.Line, "expected a selector, such as .value or header ETag, found %s", quoteIfPlain(*to))
	}
	return err
}

// requestValues returns the placeholders in a request.
func requestValues(op operation) map[string]string {
	values := map[string]string{"key": op.Key, "value": op.Value.String(), "path": op.Path, "expected": ""}
	switch expected, next, ok := op.Value.AsPair(); {
	case op.F == "txn":
		values["value"] = keyops.AsJSON(op.Value)
	case ok:
		values["expected"], values["value"] = expected.String(), next.String()
	}
	return values
}

// fillAll is fill for texts without a shell that replaces names from the environment.
func fillAll(text string, values map[string]string) (string, error) {
	values = maps.Clone(values)
	for _, h := range hole.FindAllString(text, -1) {
		name := strings.Trim(h, "${}")
		if value, ok := os.LookupEnv(name); ok && values[name] == "" {
			values[name] = value
		}
	}
	return fill(text, values)
}

// said is the last request to a client, and its answer.
type said struct{ asked, answered string }

func (s *said) last() (asked, answered string) { return s.asked, s.answered }

// caller is a client that sends requests. It has its own connection.
type caller struct {
	*requests
	said
	address string
	client  *http.Client
}

func (r *requests) open(address string, dial dialFunc) conn {
	return &caller{requests: r, address: address, client: &http.Client{
		Transport: &http.Transport{MaxConnsPerHost: 1, DialContext: dial},
		// With redirects, another node could answer instead of this one.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (c *caller) identity() string { return "" }

func (c *caller) Close() error {
	c.client.CloseIdleConnections()
	return nil
}

// ask sends a request. One that changes something is sent once, so if its dial fails, it never left.
func (c *caller) ask(ctx context.Context, op operation) (a answer, err error) {
	r, err := c.request(ctx, op)
	if err != nil {
		return a, err
	}
	c.answered = ""
	response, err := c.client.Do(r)
	if err != nil {
		// net/http finishes the dial of a request that was given up, and keeps the connection. A server
		// with one thread would wait there for a request, and serve nobody else.
		c.client.CloseIdleConnections()
		var whole *url.Error
		if errors.As(err, &whole) {
			err = whole.Err // the URL may hold a secret, and errors are recorded
		}
		var dial *net.OpError
		if errors.As(err, &dial) && dial.Op == "dial" {
			return a, unsentError{err}
		}
		if ctx.Err() != nil {
			err = errSilent
		}
		return answer{Type: "info", Error: histories.String(err.Error())}, nil
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	c.answered = response.Status + " " + strings.TrimSpace(string(body))
	if err != nil {
		return answer{Type: "info", Error: histories.String(err.Error())}, nil
	}
	return c.answer(op, newReply(op, response, body)), nil
}

func errNoRequest(f string) error {
	return fmt.Errorf("the client of the file has no request for %s, such as %[1]s: PUT /kv/${key}", f)
}

func (c *caller) request(ctx context.Context, op operation) (*http.Request, error) {
	text, ok := c.ops[op.F]
	if !ok {
		return nil, errNoRequest(op.F)
	}
	values := requestValues(op)
	part := request.FindStringSubmatch(text)
	method, target, body := part[1], "http://"+c.address+part[2], part[3]
	if body == "" && method != http.MethodGet && op.F != roleFunction {
		body = "${value}"
	}
	if _, err := fill(target+" "+body, values); err != nil {
		return nil, err
	}
	c.asked = describeRequest(method, target, body, values)
	target, _ = fillAll(target, values) // fill knew all names
	body, _ = fillAll(body, values)
	r, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
	if err != nil { // which quotes the URL
		return nil, fmt.Errorf("%s: expected a valid URL; does a variable contain a line break or a lone %%?", c.asked)
	}
	for name, value := range c.headers {
		if value, err = fillAll(value, values); err != nil {
			return nil, err
		}
		r.Header.Set(name, value)
	}
	if host := r.Header.Get("Host"); host != "" { // net/http ignores that header
		r.Host = host
	}
	if op.changes() {
		forbidResending(r)
	}
	return r, nil
}

// describeRequest shows only the placeholders of the query and the body, since their text may have a secret.
func describeRequest(method, target, body string, values map[string]string) string {
	path, query, hasQuery := strings.Cut(target, "?")
	shown, _ := fill(path, values) // the caller has tried it
	if hasQuery {
		shown += "?" + withoutLiterals(query, values)
	}
	return strings.TrimSpace(method + " " + shown + " " + withoutLiterals(body, values))
}

// forbidResending keeps net/http from repeating a request whose connection broke. It does that to a
// GET and to a request with an Idempotency-Key, unless they have a body that it cannot rewind.
func forbidResending(r *http.Request) {
	r.GetBody = nil
	if r.ContentLength == 0 {
		r.Body = io.NopCloser(strings.NewReader(""))
		r.TransferEncoding = []string{"identity"} // so that the empty body is not sent as a chunk
	}
}

// answer interprets a reply.
func (c *caller) answer(op operation, r *reply) answer {
	means, line := c.interpretReply(op, r)
	a := answer{Type: "ok", reply: r, rule: line}
	switch means {
	case meansAbsent:
		return a
	case meansFailed:
		a.Type = "fail"
	case meansUnknown:
		a.Type = "info"
	}
	if means != meansDone {
		a.Error = histories.String(c.answered)
		return a
	}
	saysFalse := strings.EqualFold(r.body, "false")
	if op.F == "cas" && (saysFalse || strings.EqualFold(r.valueAtOrBody(c.value).String(), "false")) {
		a.Value = histories.Bool(false)
		return a
	}
	a.errorLike = line == 0 && (saysFalse || looksLikeError(r.valueAt(".")))
	if functions.Named(op.F).Reads() {
		a.Value = r.valueAtOrBody(c.value)
	}
	if c.version != "" {
		if n, ok := r.valueAtOrBody(c.version).AsInt(); ok {
			a.Version = &n
		}
	}
	return a
}

package own

import (
	"bytes"
	"context"
	"encoding/json"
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
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
	"github.com/stalemate-io/stalemate/internal/suggest"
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
}

var request = regexp.MustCompile(`^([A-Z]+) (/\S*)(?: (.*))?$`)

// operations are the names of clients' operations in a history.
var operations = sentFunctions()

func (f *file) requests(n *yaml.Node) error {
	f.http = &requests{ops: map[string]string{}, headers: map[string]string{}}
	places := map[string]*string{"value": &f.http.value, "version": &f.http.version}
	return f.entries(n, func(key, value *yaml.Node) error {
		if key.Value == "headers" {
			return f.entries(value, func(name, text *yaml.Node) error {
				f.http.headers[name.Value] = text.Value
				return nil
			})
		}
		if to := places[key.Value]; to != nil {
			err := f.scalar(value, "a place in the answer", to)
			if err == nil && !strings.HasPrefix(*to, ".") && !strings.HasPrefix(*to, "header ") {
				err = f.fail(value.Line, "expected a place in the answer, such as .value or header ETag, found %q", *to)
			}
			return err
		}
		if !slices.Contains(operations, key.Value) {
			return f.fail(key.Line, "no request or place %q; %s", key.Value, suggest.Among(key.Value, append([]string{"value", "version", "headers"}, operations...)))
		}
		if !request.MatchString(value.Value) {
			return f.fail(value.Line, "expected a request, such as GET /kv/${key}, found %s", found(value))
		}
		_, err := fill(value.Value, requestValues(operation{}))
		if err != nil {
			return f.fail(value.Line, "%v", err)
		}
		f.http.ops[key.Value] = value.Value
		return nil
	})
}

// requestValues returns the placeholders in a request.
func requestValues(op operation) map[string]string {
	values := map[string]string{"key": op.Key, "value": op.Value.String(), "path": op.Path, "expected": ""}
	switch expected, next, ok := op.Value.AsPair(); {
	case op.F == "txn":
		values["value"] = asJSON(op.Value)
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

// ask sends one request. net/http never repeats one that writes.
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
	return c.answer(op, response, body), nil
}

func (c *caller) request(ctx context.Context, op operation) (*http.Request, error) {
	text, ok := c.ops[op.F]
	if !ok {
		return nil, fmt.Errorf("the client of the file has no request for %s, such as %[1]s: PUT /kv/${key}", op.F)
	}
	values := requestValues(op)
	part := request.FindStringSubmatch(text)
	method, target, body := part[1], "http://"+c.address+part[2], part[3]
	if body == "" && method != http.MethodGet {
		body = "${value}"
	}
	var err error
	if c.asked, err = fill(method+" "+target+" "+body, values); err != nil {
		return nil, err
	}
	c.asked = strings.TrimSpace(c.asked)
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
	return r, nil
}

// answer parses an answer: a refusal means that nothing happened, an error of the
// server leaves that open.
func (c *caller) answer(op operation, r *http.Response, body []byte) (a answer) {
	function := functions.Named(op.F)
	switch {
	case r.StatusCode == http.StatusNotFound && function.Reads() && !function.Changes():
		return answer{Type: "ok"}
	case r.StatusCode >= 500 || r.StatusCode == http.StatusRequestTimeout,
		r.StatusCode == http.StatusFound || r.StatusCode == http.StatusSeeOther: // these may point to the result
		return answer{Type: "info", Error: histories.String(c.answered)}
	case r.StatusCode >= 300:
		return answer{Type: "fail", Error: histories.String(c.answered)}
	}
	a.Type = "ok"
	if function.Reads() {
		a.Value = part(c.value, r, body)
	}
	if c.version != "" {
		if n, ok := part(c.version, r, body).AsInt(); ok {
			a.Version = &n
		}
	}
	return a
}

// part returns what an answer has at a place, or nil if there is nothing.
func part(place string, r *http.Response, body []byte) histories.Value {
	if name, ok := strings.CutPrefix(place, "header "); ok {
		return number(r.Header.Get(name))
	}
	var at histories.Value
	if place == "" && !bytes.HasPrefix(bytes.TrimSpace(body), []byte("[")) || json.Unmarshal(body, &at) != nil {
		return number(string(body))
	}
	for _, name := range strings.FieldsFunc(place, func(r rune) bool { return r == '.' }) {
		at = within(at, name)
	}
	if text, ok := at.AsString(); ok {
		return number(text)
	}
	return at
}

// within returns a field of an object or an element of a list.
func within(v histories.Value, name string) histories.Value {
	if pairs, ok := v.Pairs(); ok {
		for _, p := range pairs {
			if key, _ := p.Key.Name(); key == name {
				return p.Value
			}
		}
		return histories.Nil
	}
	elements, _ := v.Elements()
	if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(elements) {
		return elements[i]
	}
	return histories.Nil
}

// number parses a number, with or without quotes. An empty text is nil, any other text
// stays a text.
func number(text string) histories.Value {
	text = strings.Trim(strings.TrimSpace(text), `"`)
	if text == "" || text == "null" {
		return histories.Nil
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return histories.Int(n)
	}
	return histories.String(text)
}

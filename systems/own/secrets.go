package own

import (
	"context"
	"html"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
)

// shortestSecret is the length below which a value would be found in texts by chance.
const shortestSecret = 4

// secrets replaces values from the environment with their placeholders. The zero value has none.
type secrets struct{ replacer *strings.Replacer }

// secretsOf returns the environment variables that a text names, in each form in which a server
// may repeat them.
func secretsOf(text string) secrets {
	holes := map[string]string{}
	for _, h := range hole.FindAllString(text, -1) {
		value := strings.TrimSpace(os.Getenv(strings.Trim(h, "${}")))
		inQuery, _ := url.QueryUnescape(value)
		inPath, _ := url.PathUnescape(value)
		_, token, _ := strings.Cut(value, "Bearer ")
		lines := strings.FieldsFunc(value, func(r rune) bool { return r == '\n' || r == '\r' }) // logs are masked line by line
		for _, v := range append(lines, value, inQuery, inPath, token) {
			if len(v) < shortestSecret {
				continue
			}
			quoted := strconv.Quote(v)
			quoted = quoted[1 : len(quoted)-1]
			for _, form := range []string{
				v, url.QueryEscape(v), url.PathEscape(v), (&url.URL{Path: v}).EscapedPath(), html.EscapeString(v),
				quoted, strings.ReplaceAll(quoted, "/", `\/`), htmlInJSON.Replace(quoted),
			} {
				holes[form] = h
			}
		}
	}
	if len(holes) == 0 {
		return secrets{}
	}
	var pairs []string
	for _, form := range slices.Backward(slices.Sorted(maps.Keys(holes))) { // a value before its prefixes
		pairs = append(pairs, form, holes[form])
	}
	return secrets{strings.NewReplacer(pairs...)}
}

var htmlInJSON = strings.NewReplacer("&", `\u0026`, "<", `\u003c`, ">", `\u003e`)

func (s secrets) hide(text string) string {
	if s.replacer == nil {
		return text
	}
	return s.replacer.Replace(text)
}

// Masker returns a function that replaces the values of the environment variables that the file names
// with their placeholders.
func (s *System) Masker() func(string) string { return secretsOf(string(s.text)).hide }

// hideIn hides secrets in a value. Numbers stay, also those in quotes: they are what clients wrote.
func (s secrets) hideIn(v histories.Value) histories.Value {
	if v.Kind() == histories.ListKind {
		elements, _ := v.Elements()
		for i := range elements {
			elements[i] = s.hideIn(elements[i])
		}
		return histories.List(elements...)
	}
	text := v.String()
	if hidden := s.hide(text); hidden != text && !v.IsNil() && keyops.Number(text).Kind() != histories.IntKind {
		return histories.String(hidden)
	}
	return v
}

// hiddenError is an error with another text.
type hiddenError struct {
	error
	text string
}

func (e hiddenError) Error() string { return e.text }
func (e hiddenError) Unwrap() error { return e.error }

// discreet is a conn that reports no secrets.
type discreet struct {
	conn
	secrets
}

func (s secrets) guard(c conn) conn {
	if s.replacer == nil {
		return c
	}
	return discreet{c, s}
}

func (d discreet) ask(ctx context.Context, op operation) (answer, error) {
	a, err := d.conn.ask(ctx, op)
	a.Error = d.hideIn(a.Error)
	// The steps of a transaction have to match those of its request, and a cas may answer false.
	if op.F != "cas" && (op.F != "txn" || a.Value.Kind() != histories.ListKind) {
		a.Value = d.hideIn(a.Value)
	}
	if err != nil {
		err = hiddenError{err, d.hide(err.Error())}
	}
	return a, err
}

func (d discreet) last() (asked, answered string) {
	asked, answered = d.conn.last()
	return asked, d.hide(answered) // requests are shown with their placeholders
}

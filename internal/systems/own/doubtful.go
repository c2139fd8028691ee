package own

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Some systems report an error in an answer whose status means success. Such an answer is doubtful:
// its outcome is recorded as unknown, and the run is undecided until the file says what it means.

var (
	errorField   = regexp.MustCompile(`(?i)^(err|error|exception|failure)s?[_-]?(msg|message|code|no|text|type|description)?$`)
	successField = regexp.MustCompile(`(?i)^(ok|success|succeeded)$`)
	statusField  = regexp.MustCompile(`(?i)^(status|code|status[_-]?code)$`)
	errorText    = regexp.MustCompile(`(?i)^-?(err|error|fail|failed|failure)(\b|_)`)
)

// looksLikeError reports whether an answer is the text of an error, or has a field for one at any depth.
func looksLikeError(v histories.Value) bool {
	if text, ok := v.AsString(); ok {
		return errorText.MatchString(text)
	}
	return hasErrorField(v)
}

func hasErrorField(v histories.Value) bool {
	if pairs, ok := v.Pairs(); ok {
		return slices.ContainsFunc(pairs, reportsError)
	}
	elements, _ := v.Elements()
	return slices.ContainsFunc(elements, hasErrorField)
}

func reportsError(field histories.Pair) bool {
	name, _ := field.Key.Name()
	switch {
	case errorField.MatchString(name):
		return saysSomething(field.Value)
	case successField.MatchString(name):
		return field.Value == histories.Bool(false)
	case statusField.MatchString(name):
		code, _ := field.Value.AsInt()
		return (400 <= code && code < 600) || looksLikeError(field.Value)
	case strings.EqualFold(name, "result"):
		return looksLikeError(field.Value)
	}
	return hasErrorField(field.Value)
}

// saysSomething reports whether the field for an error holds one. {"code":0,"message":""} is none.
func saysSomething(v histories.Value) bool {
	if pairs, ok := v.Pairs(); ok {
		return slices.ContainsFunc(pairs, func(p histories.Pair) bool { return saysSomething(p.Value) })
	}
	if elements, ok := v.Elements(); ok {
		return slices.ContainsFunc(elements, saysSomething)
	}
	return !isEmpty(v) && !slices.Contains([]string{"0", "ok", "none", "success"}, strings.ToLower(v.String()))
}

// doubtfulAnswers counts such answers, and keeps the first.
type doubtfulAnswers struct {
	mu    sync.Mutex
	count int
	first string
}

func (d *doubtfulAnswers) add(e exchange) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.count++
	if d.count == 1 {
		d.first = fmt.Sprintf("%s answered the operation %s with %s", e.node, e.op.F, oneLineExcerpt(e.answered))
	}
}

// DoubtfulAnswers describes the answers that claimed success and looked like errors, or returns "".
func (r *registers) DoubtfulAnswers() string {
	d := &r.doubtful
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.count == 0 {
		return ""
	}
	remedy := "make the client answer fail or info after an error"
	if r.http != nil {
		remedy = "say under client.answers what they mean"
	}
	return fmt.Sprintf("answers that claim success look like errors (%d in all): %s; %s (%s:%d)", d.count, d.first, remedy, r.path, r.lineOf("answers"))
}

package own

import (
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// replyMeaning is what a reply says about its operation.
type replyMeaning string

const (
	meansDone    replyMeaning = "done"
	meansFailed  replyMeaning = "failed" // it certainly had no effect
	meansUnknown replyMeaning = "unknown"
	meansAbsent  replyMeaning = "absent" // a read found nothing
)

var meanings = []string{string(meansDone), string(meansFailed), string(meansUnknown), string(meansAbsent)}

// finders are the operations that may find nothing.
var finders = []string{"read", "dequeue", "poll"}

// answerRule is an entry of the client's answers:
//
//	answers:
//	  - {to: cas, status: 200, .swapped: false, means: failed}
type answerRule struct {
	line     int
	to       []string // operations; none for all
	statuses []string // such as 409 or 5xx; none for all
	tests    []func(*reply) bool
	finds    bool // a test needs something to be in the reply
	means    replyMeaning
}

// matchesReply reports whether a rule applies to a reply to the function f. A rule without a status must not turn
// an error into a success by accident. So if it means done, or tests only for what a reply lacks, it applies only
// to statuses that mean done anyway.
func (u *answerRule) matchesReply(f string, r *reply) bool {
	status := strconv.Itoa(r.status)
	switch {
	case u.to != nil && !slices.Contains(u.to, f):
		return false
	case u.statuses != nil && !slices.Contains(u.statuses, status) && !slices.Contains(u.statuses, status[:1]+"xx"):
		return false
	case u.statuses == nil && (!u.finds || u.means == meansDone) && byStatus(r.status) != meansDone:
		return false // the page of an error lacks everything, and may contain anything
	}
	return !slices.ContainsFunc(u.tests, func(test func(*reply) bool) bool { return !test(r) })
}

// statusCancelled is what gateways answer when a call was given up on its way.
const statusCancelled = 499

// byStatus returns what a status means if the file does not say: a refusal means that nothing
// happened, and an error of the server leaves that open.
func byStatus(status int) replyMeaning {
	switch {
	case status >= 500, status == http.StatusRequestTimeout, status == statusCancelled, status == http.StatusAccepted,
		status == http.StatusFound, status == http.StatusSeeOther: // these two may point to the result
		return meansUnknown
	case status >= 300:
		return meansFailed
	}
	return meansDone
}

// interpretReply returns what a reply means, and the line of the rule that says so, or 0.
func (q *requests) interpretReply(op operation, r *reply) (means replyMeaning, line int) {
	for _, u := range q.rules {
		if u.matchesReply(op.F, r) {
			return u.means, u.line
		}
	}
	if r.status == http.StatusNotFound && slices.Contains(finders, op.F) && !op.changes() {
		return meansAbsent, 0
	}
	return byStatus(r.status), 0
}

const sampleRule = "{status: 200, body: not leader, means: failed}"

// parseAnswerRules reads the key answers.
func (f *file) parseAnswerRules(n *yaml.Node) error {
	if n.Kind != yaml.SequenceNode {
		return f.fail(n.Line, "answers: expected a list of rules, such as [%s], found %s", sampleRule, found(n))
	}
	for _, entry := range n.Content {
		u := &answerRule{line: entry.Line}
		if err := f.entries(entry, func(key, value *yaml.Node) error { return f.ruleKey(u, key, value) }); err != nil {
			return err
		}
		if u.means == meansAbsent && u.to == nil {
			u.to = finders
		}
		switch {
		case u.means == "" || (u.statuses == nil && u.tests == nil):
			return f.fail(u.line, "expected which answers the rule is for, and what they mean, such as %s", sampleRule)
		case u.means == meansAbsent && slices.ContainsFunc(u.to, func(f string) bool { return !slices.Contains(finders, f) }):
			return f.fail(u.line, "only the answer to a read, dequeue or poll can mean absent")
		}
		f.http.rules = append(f.http.rules, u)
	}
	return nil
}

var statusPattern = regexp.MustCompile(`^[2-5](\d\d|xx)$`)

// ruleKey reads one key of a rule.
func (f *file) ruleKey(u *answerRule, key, value *yaml.Node) error {
	var text string
	switch name := key.Value; {
	case name == "means":
		if !slices.Contains(meanings, value.Value) {
			return f.fail(value.Line, "means: expected done, failed, unknown or absent, found %s", found(value))
		}
		u.means = replyMeaning(value.Value)
		return nil
	case name == "to":
		known := func(word string) bool { return slices.Contains(operations, word) }
		return f.validWords(value, "an operation ("+strings.Join(operations, ", ")+")", known, &u.to)
	case name == "status":
		return f.validWords(value, "a status, such as 409 or 5xx", statusPattern.MatchString, &u.statuses)
	case name == "body":
		u.addContentTest(func(r *reply) bool { return strings.Contains(r.body, r.fillPlaceholders(text)) })
		return f.requestText(value, "a text that the body contains", &text)
	case name == "has":
		u.addContentTest(func(r *reply) bool { return !isEmpty(r.valueAt(text)) })
		return f.place(value, &text)
	case name == "lacks":
		u.tests = append(u.tests, func(r *reply) bool { return isEmpty(r.valueAt(text)) })
		return f.place(value, &text)
	case isPlace(name):
		if err := f.place(key, &name); err != nil {
			return err
		}
		u.addContentTest(func(r *reply) bool {
			v := r.valueAt(name)
			return !v.IsNil() && strings.EqualFold(v.String(), keyops.Number(r.fillPlaceholders(text)).String())
		})
		return f.requestText(value, "the value at "+name+" (for none, write lacks: "+name+")", &text)
	}
	known := []string{"to", "status", "body", "has", "lacks", "means"}
	return f.fail(key.Line, "a rule has no key %q; %s", key.Value,
		suggest.Or(key.Value, known, "expected "+strings.Join(known, ", ")+", or a selector such as ."+key.Value))
}

// addContentTest adds a test that looks for something in a reply.
func (u *answerRule) addContentTest(test func(*reply) bool) {
	u.tests = append(u.tests, test)
	u.finds = true
}

// validWords reads one or more valid words.
func (f *file) validWords(n *yaml.Node, what string, valid func(string) bool, to *[]string) error {
	if err := f.words(n, what, to); err != nil {
		return err
	}
	if len(*to) == 0 {
		return f.fail(n.Line, "expected %s, found an empty list", what)
	}
	for _, word := range *to {
		if !valid(word) {
			return f.fail(n.Line, "expected %s, found %q", what, word)
		}
	}
	return nil
}

// isEmpty reports whether a value is null, false, "", [] or {}. The number 0 is a value that clients write.
func isEmpty(v histories.Value) bool {
	if pairs, ok := v.Pairs(); ok {
		return len(pairs) == 0
	}
	return v.IsNil() || v == histories.Bool(false) || v == histories.String("") || v == histories.List()
}

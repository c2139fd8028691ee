package own

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// PreflightError reports an operation that does not work before any fault. The likely cause is a
// mistake in the experiment file or its client, so it says nothing about the system.
type PreflightError struct {
	// File, Line and Key say what to change.
	File string
	Line int
	Key  string
	// Unserved is set if the operation was refused or not answered. The cluster may then just
	// have failed to form.
	Unserved bool

	problem  error
	exchange exchange
	remedy   string
	stale    bool // more time may mend it
	optional bool // a run can do without this check
}

func (e *PreflightError) Unwrap() error { return e.problem }

func (e *PreflightError) Error() string {
	text := e.problem.Error()
	if x := e.exchange; x.asked != "" {
		text += fmt.Sprintf("\n  asked     %s\n  answered  %s\n  taken as  %s", x.asked, cmp.Or(oneLineExcerpt(x.answered), "nothing"), oneLineExcerpt(x.takenAs()))
	}
	if output := e.exchange.lastOutput(); strings.Contains(output, "\n") { // the problem has a single line already
		text += captionedOutput("the client's output ends with", output)
	}
	text += fmt.Sprintf("\n%s:%d: %s: %s", e.File, e.Line, e.Key, e.remedy)
	if e.optional {
		return "preflight: " + text + "\nIf the file is right and the system is wrong, use --skip-preflight."
	}
	return text
}

// oneLineExcerpt returns the beginning of a text, in one line.
func oneLineExcerpt(text string) string {
	const maxRunes = 400
	return shorten.Text(strings.Join(strings.Fields(text), " "), maxRunes)
}

// takenAs says what was made of the answer.
func (e exchange) takenAs() string {
	switch {
	case e.looksLikeHiddenError():
		return "unknown, since it claims success and looks like an error"
	case e.Type == histories.OK && e.op.changes() && e.op.F != "dequeue":
		return "done"
	case e.Type == histories.OK && e.answer.Value.IsNil():
		return "absent"
	case e.Type == histories.OK:
		return "the value " + keyops.AsJSON(e.Value)
	}
	taken := "unknown"
	if e.Type == histories.Fail {
		taken = "failed"
	}
	if e.Err != nil && e.Err.Error() != e.answered {
		taken += ": " + e.Err.Error()
	}
	return taken
}

// lineOf returns the line of a key of the HTTP client, or else the line of the key client.
func (f *file) lineOf(key string) int { return cmp.Or(f.line["client."+key], f.line["client"]) }

// preflightError returns the error for an exchange. key and remedy are for an HTTP client, and are used
// unless the answer points to something else.
func (r *registers) preflightError(e exchange, problem error, key, remedy string) *PreflightError {
	m := &PreflightError{File: r.path, Line: r.lineOf(key), Key: "client." + key, problem: problem, exchange: e, remedy: remedy}
	switch {
	case r.http == nil:
		m.Key = "client"
		m.remedy = "check how the program does this operation, and what it answers"
		if !r.runsPrograms() {
			m.remedy = "check that the nodes serve this command as Redis does, or write a client program"
		}
	case e.looksLikeHiddenError():
		m.Key = "client.answers"
		m.Line = r.lineOf("answers")
		m.remedy = "add a rule that says what this answer means, or correct client." + e.op.F
	case e.answer.rule > 0:
		m.remedy += fmt.Sprintf("; the rule of client.answers in line %d was applied", e.answer.rule)
	}
	return m
}

// failedOperationError returns the error for an operation that did not succeed.
func (r *registers) failedOperationError(e exchange, problem error) *PreflightError {
	if unnamed := leaderErrorOf(e); unnamed != nil {
		return r.noLeaderNamed("key-leader", unnamed)
	}
	if e.isMismatchedSuccess() {
		return r.wrongReadError(e, problem)
	}
	m := r.preflightError(e, problem, e.op.F, "check this request; if the answer means success, say so under client.answers")
	m.Unserved = !e.looksLikeHiddenError()
	return m
}

// wrongReadError returns the error for a read that did not return what was written.
func (r *registers) wrongReadError(e exchange, problem error) *PreflightError {
	reply := e.answer.reply
	if reply != nil {
		if place := placeOf(reply.json, r.isSample); place != "" && e.op.Key != "" {
			place = r.mask().Hide(strings.ReplaceAll(place, e.op.Key, "${key}"))
			return r.preflightError(e, problem, "value", fmt.Sprintf("what was written is at %q", place))
		}
	}
	requests := fmt.Sprintf("check that client.%s stores ${value} under the ${key} that client.%s asks for", r.Write, r.Read)
	m := r.preflightError(e, problem, r.Read, requests)
	if reply != nil && byStatus(reply.status) == meansDone {
		m = r.preflightError(e, problem, "value", "say where the answer has the value; if it has none, "+requests)
	}
	m.stale = e.Type == histories.OK && r.Impossible(e.Value) == nil
	return m
}

// asRetryable wraps the error in a preflight.Mistake, which makes the check try another round.
func (e *PreflightError) asRetryable() *preflight.Mistake {
	return &preflight.Mistake{Err: e, Unserved: e.Unserved, Stale: e.stale}
}

// explainCheck says what to change in the file if a check has failed.
func (r *registers) explainCheck(kind preflight.Kind, e exchange, problem error) *preflight.Mistake {
	var key, remedy string
	switch kind {
	case preflight.Refused:
		return r.failedOperationError(e, problem).asRetryable()
	case preflight.Misread:
		return r.wrongReadError(e, problem).asRetryable()
	case preflight.NotAdded:
		key = r.Write
		remedy = "check that the request adds to what the key holds"
	case preflight.NotSwapped:
		key = "cas"
		remedy = "check that the request compares with ${expected} and stores ${value}"
	case preflight.AlwaysSwapped:
		key = "answers"
		remedy = "add a rule by which this answer to a cas means failed, or check that client.cas sends ${expected}"
	case preflight.NotAbsent:
		key = "answers"
		remedy = "add a rule by which this answer means absent, or check client." + r.Read + " and its ${key}"
	case preflight.OffsetIgnored:
		key = "poll"
		remedy = "send the offset as ${value}"
	}
	return r.preflightError(e, problem, key, remedy).asRetryable()
}

// isSample reports whether a part of an answer is what the first check wrote.
func (r *registers) isSample(v histories.Value) bool { return preflight.ShowsSample(r.Words, v) }

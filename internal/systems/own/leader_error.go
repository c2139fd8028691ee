package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// leaderError reports a command leader or key-leader that named no node.
type leaderError struct {
	transcript
	failed  error // why the command did not succeed, or nil
	misread error // what is wrong with its output
}

func (e *leaderError) Error() string { return e.Unwrap().Error() }
func (e *leaderError) Unwrap() error { return cmp.Or(e.failed, e.misread) }

// mayPass reports whether the command may only have found no leader yet.
func (e *leaderError) mayPass() bool { return strings.TrimSpace(e.out) == "" && !notFound(e.failed) }

// leaderErrorOf returns the error of the command key-leader that kept an operation from being sent, or nil.
func leaderErrorOf(e exchange) *leaderError {
	unsent, _ := errors.AsType[unsentError](e.broke)
	found, _ := errors.AsType[*leaderError](unsent.error)
	return found
}

// noLeaderNamed shows what the command under a key of the file did, and says what to change.
func (c *cluster) noLeaderNamed(key string, e *leaderError) *PreflightError {
	hide := c.mask().Hide
	text := fmt.Sprintf("the command %s names no node\n  printed   %s", key, cmp.Or(oneLineExcerpt(hide(e.out)), "nothing"))
	if exit, ok := errors.AsType[*exec.ExitError](e.failed); ok {
		text += "\n  ended by  " + exit.Error()
	}
	text += captionedOutput("its error output ends with", e.log)
	return &PreflightError{
		File: c.path, Line: c.line[key], Key: key, Unserved: e.mayPass(), problem: secrets.HiddenError{Err: e, Text: text}, remedy: c.leaderRemedy(e),
	}
}

func (c *cluster) leaderRemedy(e *leaderError) string {
	names := systems.Either(c.Nodes())
	switch {
	case errors.Is(e.failed, context.DeadlineExceeded):
		return "it did not end; give each of its questions a timeout of less than a second"
	case notFound(e.failed):
		return "the shell could not run it; expected a command that prints " + names
	case e.mayPass():
		return "no node claimed to lead; check how the command asks the nodes, and what it takes for a claim"
	}
	return "expected only names of nodes (" + names + "), each perhaps followed by its term"
}

// captionedOutput returns the lines of some output under a caption, or nothing if there are none.
func captionedOutput(caption, output string) string {
	if strings.TrimSpace(output) == "" {
		return ""
	}
	return "\n  " + caption + "\n    " + strings.ReplaceAll(strings.TrimRight(output, "\n"), "\n", "\n    ")
}

// answersOf returns a line for each client, with what its node last answered to the first operation.
func answersOf(clients []*client) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, c := range clients {
		fmt.Fprintf(table, "  %s\t%s\n", c.node, oneLineExcerpt(c.tried.describeOutcome()))
	}
	_ = table.Flush() // to memory
	return strings.TrimSuffix(text.String(), "\n")
}

// describeOutcome says in a few words what became of an operation.
func (e exchange) describeOutcome() string {
	switch {
	case e.Type == histories.OK:
		return "accepted"
	case e.Err == nil || errors.Is(e.broke, errSilent):
		return "no answer"
	case e.broke != nil:
		return e.broke.Error()
	case e.answer.Type == "fail":
		return "refused: " + e.Err.Error()
	}
	return "unknown: " + e.Err.Error()
}

// noOnlyWriter returns the error of a file with writes: leader, whose clients have not found that.
func (r *registers) noOnlyWriter(clients []*client) error {
	accepted := 0
	var crashed *client
	for _, c := range clients {
		if c.tried.Type == histories.OK {
			accepted++
		}
		if crashed == nil && errors.As(c.tried.broke, new(*endedError)) {
			crashed = c
		}
	}
	var remedy string
	switch {
	case accepted > 1:
		remedy = "\nSeveral nodes accept writes. If they pass them on, remove this line"
		if r.leader == "" && r.role == nil && !r.isSharded() {
			remedy += ", and set leader to a command that prints the leader"
		}
	case crashed != nil:
		remedy = captionedOutput("the output of the client of "+crashed.node+" ends with", crashed.tried.lastOutput()) +
			"\nA client that ends has not been refused, since its write may have happened. Catch the error of a follower, and answer with the type fail"
	case r.http != nil && slices.ContainsFunc(clients, func(c *client) bool { return c.tried.looksLikeHiddenError() }):
		remedy = "\nAdd a rule to client.answers by which the answer of a follower means failed"
	default:
		remedy = "\nNo node refused. Check that clients reach the other nodes, and answer with the type fail at once if their node does not lead"
	}
	return r.fail(r.line["writes"], "expected that one node accepts writes and the others refuse them, found\n%s%s", answersOf(clients), remedy)
}

// lastOutput returns the end of what a program printed before it ended during the exchange, or nothing.
func (e exchange) lastOutput() string {
	ended, ok := errors.AsType[*endedError](e.broke)
	if !ok {
		return ""
	}
	return crash.Tail(frame.ReplaceAllString(ended.tail, ""), crash.TailLines)
}

// frame matches a line of a stack in Java, JavaScript or C#. These follow the error, and would push it out.
var frame = regexp.MustCompile(`\n[ \t]+at .*`)

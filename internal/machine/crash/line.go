// Package crash finds the line with which a program explained its end, and tells whether two such
// lines mean the same. It knows the habits of languages and loggers, and decides no verdict.
package crash

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// Bytes is how much of the end of a log is worth reading. Go may print the stacks of all goroutines.
const Bytes = 4 << 20

// maxLineRunes limits a line, in runes.
const maxLineRunes = 300

// confidence is how sure it is that a line is why its program ended.
type confidence int

const (
	none    confidence = iota
	likely             // an exception that may have been caught
	stated             // a line that calls itself fatal
	certain            // what a runtime prints as it aborts
)

// reach is how many records may follow a line of each rank. A server may log its whole shutdown
// after a fatal error, and Redis appends a long report to a crash.
var reach = [...]int{likely: 10, stated: 200, certain: 2000}

var (
	colour = regexp.MustCompile(`\x1b\[[0-9;]*m`)
	// inTrace matches the lines of stack traces, which are no records of their own.
	inTrace = regexp.MustCompile(`^(\s|$|goroutine \d|created by |runtime stack:|\[signal |[\w./*()\[\]-]+\(.*\)$|\w{1,6} +0x[0-9a-f]+$|Caused by: |stack backtrace:|note: run with )`)

	aborts = regexp.MustCompile(`^(panic: |fatal error: |SIG[A-Z]+: |fatal runtime error: |Fatal Python error: |#  SIG[A-Z]+ |terminate called )|\bPANIC: ` +
		`|Assertion .* failed\.?$|^Assertion failed: |^TRAP: |==> .* is not true|Guru Meditation: |ERROR: \w+Sanitizer: `)
	// caught is a signal that a handler reports, also after a failed assertion.
	caught = regexp.MustCompile(`crashed by signal|got signal \d`)
	fatal  = regexp.MustCompile(`\b(FATAL|CRITICAL|PANIC)\b|(?i:\blevel"?[=:]"?|\[|\t)(?i:fatal|panic|crit|critical|ftl)\b|^F\d{4} \d|^\S+ \S+ C \| |^(?i:fatal)\b`)
	// harmless are lines that look fatal: PostgreSQL turns clients away with FATAL, and Rust panics
	// again because of an earlier panic.
	harmless = regexp.MustCompile(`FATAL: +(the database system is|terminating |connection to client|could not (connect|receive|send))|PoisonError|Any \{ \.\. \}|cannot unwind`)

	rustPanic = regexp.MustCompile(`^thread .* panicked at `)
	exception = regexp.MustCompile(`^(Exception in thread ".*" )?[\w$.]*(Exception|Error|Throwable)[\w$]*( \[\w+\])?(: |$)`)
	frame     = regexp.MustCompile(`^\s+at `)
	exiting   = regexp.MustCompile(`(?i)fatal|exiting|unrecoverable|in thread "main"`)
	survived  = regexp.MustCompile(`\b(WARN|WARNING|INFO|DEBUG)\b`)
)

// Line returns why a process ended, in one line. log is the end of what that process printed, and
// status is its exit status as a shell gives it: 128 plus the number of a signal that ended it.
//
// The line is a panic, an assertion, the root cause of an exception or a fatal record. Failing
// that, it is the signal, the last line, or the status.
func Line(log string, status int) string {
	lines := strings.Split(strings.ReplaceAll(colour.ReplaceAllString(log, ""), "\r", ""), "\n")
	signal := syscall.Signal(status - 128)
	signalled := signal > 0 && signal < 32
	var best confidence
	var found, last string
	for i, records := len(lines)-1, 0; i >= 0 && records <= reach[certain] && best < certain; i-- {
		line := lines[i]
		if last == "" && strings.TrimSpace(line) != "" && line == strings.TrimLeft(line, " \t") {
			last, _ = unwrapJSONRecord(line)
		}
		if r, text := explanationAt(lines, i); r > best && records <= reach[r] && !harmless.MatchString(text) {
			best = r
			found = text
		}
		if !inTrace.MatchString(line) {
			records++
		}
	}
	if signalled && (signal == syscall.SIGKILL || best < stated) { // the program had no say
		return "signal: " + signal.String()
	}
	text := cmp.Or(found, last, strings.TrimSpace(log), fmt.Sprint("exit status ", status))
	return shorten.Text(strings.Join(strings.Fields(text), " "), maxLineRunes)
}

// Status returns the status for Line of a process whose Wait returned err.
func Status(err error) int {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return 0
	}
	if s, ok := exit.Sys().(syscall.WaitStatus); ok && s.Signaled() {
		return 128 + int(s.Signal())
	}
	return exit.ExitCode()
}

// explanationAt returns the explanation that begins at a line, if one does.
func explanationAt(lines []string, i int) (confidence, string) {
	line := lines[i]
	rest := lines[i+1:]
	switch {
	case line == "" || line[0] == ' ' || line[0] == '\t':
	case line[0] == '{':
		if text, isFatal := unwrapJSONRecord(line); isFatal {
			return stated, text
		}
	case strings.HasPrefix(line, "terminate called ") && len(rest) > 0 && strings.Contains(rest[0], "what():"):
		return certain, line + " " + rest[0]
	case aborts.MatchString(line):
		return certain, line
	case rustPanic.MatchString(line):
		if strings.HasSuffix(line, ":") && len(rest) > 0 {
			line += " " + rest[0]
		}
		return stated, line
	case line == "Traceback (most recent call last):":
		if end := slices.IndexFunc(rest, func(l string) bool { return !strings.HasPrefix(l, " ") }); end >= 0 && rest[end] != "" {
			return likely, rest[end]
		}
	case exception.MatchString(line):
		return exceptionRootCause(lines, i)
	case fatal.MatchString(line), caught.MatchString(line):
		return stated, line
	}
	return none, ""
}

// exceptionRootCause returns the root cause of an exception of Java or JavaScript. The record above it says
// whether the program went on.
func exceptionRootCause(lines []string, i int) (confidence, string) {
	const messageLines = 5
	cause := lines[i]
	rest := lines[i+1:]
	first := slices.IndexFunc(rest[:min(len(rest), messageLines)], frame.MatchString)
	if first < 0 && !strings.HasPrefix(cause, "Exception in thread") {
		return none, ""
	}
	for _, line := range rest[max(0, first):] {
		if text, ok := strings.CutPrefix(line, "Caused by: "); ok {
			cause = text
		} else if line == strings.TrimLeft(line, " \t") {
			break
		}
	}
	head := lines[i]
	if i > 0 && !strings.HasPrefix(head, "Exception in thread") {
		head = lines[i-1]
	}
	switch {
	case survived.MatchString(head):
		return none, ""
	case exiting.MatchString(head):
		return stated, cause
	}
	return likely, cause
}

// unwrapJSONRecord returns the message and error of a record in JSON, and whether its level is fatal. Any
// other line is returned as it is.
func unwrapJSONRecord(line string) (text string, isFatal bool) {
	var record map[string]json.RawMessage
	if json.Unmarshal([]byte(line), &record) != nil {
		return line, false
	}
	field := func(names ...string) (value string) {
		for _, name := range names {
			if raw, ok := record[name]; ok {
				if json.Unmarshal(raw, &value) != nil {
					value = string(raw)
				}
				return value
			}
		}
		return ""
	}
	level := strings.ToLower(field("level", "lvl", "severity", "@level", "log.level", "levelname", "s"))
	said := slices.DeleteFunc([]string{field("msg", "message", "@message"), field("error", "err")}, func(s string) bool { return s == "" })
	return cmp.Or(strings.Join(said, ": "), line), slices.Contains([]string{"fatal", "panic", "crit", "critical", "f", "60"}, level)
}

// IsFatal reports whether a line says by itself that its program has to end.
func IsFatal(line string) bool {
	r, text := explanationAt([]string{line}, 0)
	return r >= stated && !harmless.MatchString(text)
}

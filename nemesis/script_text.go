package nemesis

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/text/textlines"
)

// This file parses the text of a fault script, as in a file for --schedule.

// wildcard matches any node or key of an event.
const wildcard = "*"

// withinWord introduces the limit on how long a fault waits for its event.
const withinWord = "within"

// maxScriptTime is the longest time that a script may give. It keeps sums of times far from
// overflowing.
const maxScriptTime = 10000 * time.Hour

// commentPattern matches a comment. After other words, a "#" that is followed by a digit does not
// start a comment. It is a count, as in "on * election #2".
var commentPattern = regexp.MustCompile(`^\s*#.*|\s#(\D.*|$)`)

// ParseScript reads a script. Errors begin with name and the line number. Each line has one of two
// forms:
//
//	at TIME [for TIME] FAULT [AMOUNT] [NODE...] [on NODE EVENT [KEY] [after EVENT [KEY]] [#N] [within TIME]]  # comment
//	at TIME [for TIME] await STATE
//
// A node is a real name, "leader" or "follower-N". After "on" it may also be "*", "follower" or a
// role such as "broker". A fault at the leader of a key takes a key instead of nodes.
func ParseScript(text []byte, name string, s Settings) (Script, error) {
	script, err := ParseSteps(text, name, s)
	switch {
	case err != nil:
		return nil, err
	case len(script) == 0:
		return nil, fmt.Errorf("%s: expected lines such as \"at 3s for 5s kill-leader\", found none", name)
	}
	return script, script.checkOverlaps()
}

// ParseSteps is like ParseScript for a script that is only inspected, and not run. It accepts an
// empty script, and does not check which faults overlap.
func ParseSteps(text []byte, name string, s Settings) (script Script, err error) {
	lines := textlines.Split(text)
	basic := All(s)
	for i, line := range lines {
		w := lineWords(strings.Fields(commentPattern.ReplaceAllString(line, "")))
		if len(w) == 0 {
			continue
		}
		step, err := s.parseStep(w, basic)
		step.position = fmt.Sprintf("%s:%d", name, i+1)
		step.line = i + 1
		if err != nil {
			return nil, fmt.Errorf("%s: %w", step.position, err)
		}
		script = append(script, step)
	}
	script.sort()
	return script, nil
}

// lineWords are the words of a line that have not been parsed yet.
type lineWords []string

func (w lineWords) peek() string {
	if len(w) == 0 {
		return ""
	}
	return w[0]
}

func (w *lineWords) next() (word string) {
	if word = w.peek(); word != "" {
		*w = (*w)[1:]
	}
	return word
}

// parseTimeClause consumes a keyword and the duration after it, such as "for 5s".
func (w *lineWords) parseTimeClause(minimum time.Duration) (time.Duration, error) {
	keyword := w.next()
	word := w.next()
	d, err := time.ParseDuration(word)
	if err != nil || d < minimum || d > maxScriptTime {
		return 0, fmt.Errorf("expected a time such as 3s or 500ms after %q, found %.40q", keyword, word)
	}
	return d, nil
}

// parseStep parses one line. basic has the basic faults, which All(s) returns. If s.Shape describes
// the cluster, a fault that is impossible in that cluster is an error.
func (s Settings) parseStep(w lineWords, basic []Fault) (step Step, err error) {
	if w.peek() != "at" {
		return step, fmt.Errorf("expected a line such as \"at 3s for 5s kill-leader\", found %.40q", w.peek())
	}
	if step.at, err = w.parseTimeClause(0); err == nil && w.peek() == "for" {
		step.length, err = w.parseTimeClause(time.Millisecond)
	}
	if err != nil {
		return step, err
	}
	name := w.next()
	// Search the two lists of faults in turn. Joining them would take longer than parsing the line.
	fault, ok := findFault(name, basic)
	if !ok {
		fault, ok = findFault(name, extendedFaults())
	}
	if !ok && name == awaitWord {
		return s.parseAwait(step, w)
	} else if !ok {
		return step, s.unknownFaultError(name, s.suggestForScript(name))
	}
	step.fault = fault
	// A rolling restart ends by itself, and takes no time on the script's clock. A length of 0
	// would mean that it lasts until the end.
	if fault.Rolls() && step.length == 0 {
		step.length = time.Millisecond
	}
	if err := step.parseAmount(&w, name); err != nil {
		return step, err
	}
	if err := step.parseNodesOrKey(&w, name); err != nil {
		return step, err
	}
	if w.next() == "on" {
		if step.event, err = s.parseEventClause(w); err != nil {
			return step, err
		}
	}
	if s.Shape != nil {
		if err := step.checkShape(*s.Shape); err != nil {
			return step, fmt.Errorf("%s: %w", name, err)
		}
	}
	return step, nil
}

// parseAmount consumes the next word if it is a valid amount for the step's fault, such as "200ms".
// The amount is optional, so any other word is left to be parsed as a node or a key. name is the
// fault's name as written, for errors.
func (s *Step) parseAmount(w *lineWords, name string) error {
	checkAmount := s.fault.action.checkAmount
	if checkAmount == nil || len(*w) == 0 {
		return nil
	}
	err := checkAmount(w.peek())
	if err == nil {
		s.amount = w.next()
		return nil
	}
	// A word that begins like a number was meant as an amount, unless it may be a key.
	looksLikeNumber := strings.ContainsAny(w.peek()[:1], "+-.0123456789")
	if looksLikeNumber && s.fault.target != AtKeyLeader {
		return fmt.Errorf("%s %.40s: %w", name, w.peek(), err)
	}
	return nil
}

// parseNodesOrKey consumes the words up to "on", or to the end of the line. They name the nodes
// that the fault hits or, for a fault at the leader of a key, that key.
func (s *Step) parseNodesOrKey(w *lineWords, name string) error {
	var words []string
	for len(*w) > 0 && w.peek() != "on" {
		if w.peek() == "for" {
			return errors.New(`expected "for" before the fault, as in "at 3s for 5s kill-leader"`)
		}
		words = append(words, w.next())
	}
	switch {
	case s.fault.target != AtKeyLeader:
		s.nodes = words
	case len(words) == 1:
		s.fault.key = words[0]
	case len(words) > 1:
		return fmt.Errorf("%s: expected at most one key after it, found %.40q", name, strings.Join(words, " "))
	}
	return nil
}

// checkShape returns an error if the step is not possible in a cluster of this shape.
func (s Step) checkShape(shape systems.Shape) error {
	if err := s.fault.Available(shape); err != nil {
		return err
	}
	for i, word := range s.nodes {
		rank, isRelative := parseRank(word) // 0 for leader, and N for follower-N
		switch {
		case slices.Contains(s.nodes[:i], word):
			return fmt.Errorf("%.40s is named twice", word)
		case isRelative && shape.Leaderless:
			return fmt.Errorf("the leader is not known; use the name of a node instead of %s", word)
		case isRelative && rank >= shape.Nodes:
			return fmt.Errorf("%s needs at least %d nodes, the cluster has %d", word, rank+1, shape.Nodes)
		}
	}
	return s.fault.checkCount(len(s.nodes), shape)
}

// parseEventClause parses the words after "on": NODE EVENT [KEY] [after EVENT [KEY]] [#N] [within TIME].
func (s Settings) parseEventClause(w lineWords) (_ *eventCondition, err error) {
	on := &eventCondition{node: w.next(), kind: w.next(), nth: 1}
	// Take "within TIME" off the end first, so that it is not mistaken for the key.
	if n := len(w) - 2; n >= 0 && w[n] == withinWord {
		limit := w[n:]
		if on.timeout, err = limit.parseTimeClause(time.Millisecond); err != nil {
			return nil, err
		}
		w = w[:n]
	}
	on.key = w.parseKey()
	if w.isAtPreviousOp() {
		w.next()
		on.previous.Kind = systems.FileOpKind(w.next())
		if on.previous.Kind != systems.ProcessStart {
			on.previous.Name = w.parseKey()
		}
	}
	if count, ok := strings.CutPrefix(w.peek(), "#"); ok {
		on.nth, err = strconv.Atoi(count)
		w.next()
	}
	if on.kind == "" || err != nil || on.nth < 1 || len(w) > 0 {
		return nil, errors.New(`expected "on NODE EVENT [KEY] [#N] [within TIME]", such as "on * election #2"`)
	}
	if err := s.resolveEvent(on); err != nil {
		return nil, fmt.Errorf("event %.40q: %w", on.kind, err)
	}
	return on, nil
}

// isAtPreviousOp reports whether "after EVENT" comes next. The word "after" alone is a key.
func (w lineWords) isAtPreviousOp() bool {
	return len(w) > 1 && w[0] == afterWord && w[1][0] != '#' && w[1] != afterWord
}

// parseKey consumes the optional key of an event.
func (w *lineWords) parseKey() string {
	if len(*w) == 0 || w.peek()[0] == '#' || w.isAtPreviousOp() {
		return wildcard
	}
	return w.next()
}

// checkFileOps returns an error if an event on a file has a malformed pattern, or an unknown operation before it.
func (on *eventCondition) checkFileOps() error {
	if kinds := append(slices.Clip(fileOpKinds), systems.ProcessStart); on.previous.Kind != "" && !slices.Contains(kinds, on.previous.Kind) {
		return fmt.Errorf("no operation %.40q after %q; %s", on.previous.Kind, afterWord, suggest.Among(string(on.previous.Kind), kinds))
	}
	for _, pattern := range []string{on.key, on.previous.Name} {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("expected a pattern such as *.wal, found %.40q", pattern)
		}
	}
	return nil
}

// resolveEvent checks that the event can be observed in this cluster, and fills in how. There are
// four kinds of event:
//
//   - An operation on a file, such as "fsync", which a node's disk reports.
//   - "election", which the run notices in its own history.
//   - "log", whose key is a regular expression for a line in a node's log.
//   - A name from s.Signs, such as "snapshot", for which the system provides that regular
//     expression.
func (s Settings) resolveEvent(on *eventCondition) (err error) {
	known := slices.Concat([]string{electionEvent, logLineEvent}, slices.Sorted(maps.Keys(s.Signs)))
	for _, kind := range fileOpKinds {
		known = append(known, string(kind))
	}
	switch {
	case isFileOpEvent(on.kind) && s.Signs[on.kind] == "":
		if err = on.checkFileOps(); err == nil && s.Shape != nil {
			err = hardwareNeeded(systems.Disks)(*s.Shape)
		}
	case !slices.Contains(known, on.kind):
		return errors.New(suggest.Among(on.kind, known))
	case on.previous.Kind != "":
		return fmt.Errorf("%q can follow only %s", afterWord, systems.Either(fileOpKinds))
	case on.kind == logLineEvent && on.key == wildcard:
		return errors.New("expected a regular expression without spaces after it")
	case on.kind != logLineEvent && on.key != wildcard:
		return fmt.Errorf("expected #N or nothing after it, found %.40q", on.key)
	case on.kind == electionEvent:
		if s.Shape != nil && s.Shape.Leaderless {
			return errors.New("the leader is not known")
		}
	case s.LateLogs: // the logs can be read only after the run
		return errors.New("a schedule can wait only for the logs of processes; use --on local")
	case on.kind == logLineEvent:
		on.logPattern, err = regexp.Compile(on.key)
	default:
		on.logPattern, err = regexp.Compile(s.Signs[on.kind])
	}
	return err
}

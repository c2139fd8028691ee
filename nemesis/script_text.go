package nemesis

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/suggest"
	"github.com/stalemate-io/stalemate/internal/textlines"
	"github.com/stalemate-io/stalemate/systems"
)

// wildcard stands for any node or key of an event.
const wildcard = "*"

// withinWord limits how long a fault waits for its event.
const withinWord = "within"

// maxScriptTime keeps sums of times far from overflowing.
const maxScriptTime = 10000 * time.Hour

var commentPattern = regexp.MustCompile(`^\s*#.*|\s#(\D.*|$)`)

// ParseScript reads a script. Errors begin with name and the line. Each line is a fault, in the
// notation of the simulator:
//
//	at TIME [for TIME] FAULT [AMOUNT] [NODE...] [on NODE EVENT [KEY] [#N] [within TIME]]  # comment
//	at TIME [for TIME] await STATE
//
// A node is a name, leader or follower-N, and after "on" also *, follower or a role. A fault at the
// leader of a key takes a key instead of nodes.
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

// ParseSteps is like ParseScript for a script that is only looked at. It may be empty, and any of its
// faults may overlap.
func ParseSteps(text []byte, name string, s Settings) (script Script, err error) {
	lines, err := textlines.Split(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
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

// lineWords are the rest of a line.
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

// parseTimeClause reads a word and the time after it.
func (w *lineWords) parseTimeClause(minimum time.Duration) (time.Duration, error) {
	keyword := w.next()
	word := w.next()
	d, err := time.ParseDuration(word)
	if err != nil || d < minimum || d > maxScriptTime {
		return 0, fmt.Errorf("expected a time such as 3s or 500ms after %q, found %.40q", keyword, word)
	}
	return d, nil
}

// parseStep reads a line. basic is All(s). The whole catalog would take longer to copy than a line to read.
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
	if fault.Rolls() && step.length == 0 { // it ends by itself, and takes no time on the script's clock
		step.length = time.Millisecond
	}
	if check := step.fault.action.checkAmount; check != nil && len(w) > 0 {
		if err := check(w.peek()); err == nil {
			step.amount = w.next()
		} else if strings.ContainsAny(w.peek()[:1], "+-.0123456789") && step.fault.target != AtKeyLeader {
			return step, fmt.Errorf("%s %.40s: %w", name, w.peek(), err)
		}
	}
	for len(w) > 0 && w.peek() != "on" {
		if w.peek() == "for" {
			return step, errors.New(`expected "for" before the fault, as in "at 3s for 5s kill-leader"`)
		}
		step.nodes = append(step.nodes, w.next())
	}
	if step.fault.target == AtKeyLeader && len(step.nodes) > 0 {
		if len(step.nodes) > 1 {
			return step, fmt.Errorf("%s: expected at most one key after it, found %.40q", name, strings.Join(step.nodes, " "))
		}
		step.fault.key = step.nodes[0]
		step.nodes = nil
	}
	if w.next() == "on" {
		if step.event, err = s.parseEventClause(w); err != nil {
			return step, err
		}
	}
	if s.Shape != nil {
		step.fault.action.exclusive = step.fault.action.exclusive || s.Shape.OneFault
		if err := step.checkShape(*s.Shape); err != nil {
			return step, fmt.Errorf("%s: %w", name, err)
		}
	}
	return step, nil
}

// checkShape returns why the step is not possible in a cluster.
func (s Step) checkShape(shape systems.Shape) error {
	if err := s.fault.Available(shape); err != nil {
		return err
	}
	for i, word := range s.nodes {
		switch rank, isRelative := parseRank(word); {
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

func (s Settings) parseEventClause(w lineWords) (_ *eventCondition, err error) {
	on := &eventCondition{node: w.next(), kind: w.next(), key: wildcard, nth: 1}
	if n := len(w) - 2; n >= 0 && w[n] == withinWord {
		limit := w[n:]
		if on.timeout, err = limit.parseTimeClause(time.Millisecond); err != nil {
			return nil, err
		}
		w = w[:n]
	}
	if len(w) > 0 && w.peek()[0] != '#' {
		on.key = w.next()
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

// resolveEvent finds out how the event of a cue is noticed.
func (s Settings) resolveEvent(on *eventCondition) (err error) {
	known := append([]string{electionEvent, logLineEvent}, slices.Sorted(maps.Keys(s.Signs))...)
	for _, t := range clusterTriggers() {
		known = append(known, t.name)
		if t.name == on.kind {
			on.trigger = t
			if s.Shape != nil {
				err = t.available(*s.Shape)
			}
			return err
		}
	}
	switch {
	case !slices.Contains(known, on.kind):
		return errors.New(suggest.Among(on.kind, known))
	case on.kind == logLineEvent && on.key == wildcard:
		return errors.New("expected a regular expression without spaces after it")
	case on.kind != logLineEvent && on.key != wildcard:
		return fmt.Errorf("expected #N or nothing after it, found %.40q", on.key)
	case on.kind == electionEvent:
		if s.Shape != nil && s.Shape.Leaderless {
			return errors.New("the leader is not known")
		}
	case s.LateLogs:
		return errors.New("a schedule can wait only for the logs of processes; use --on local")
	case on.kind == logLineEvent:
		on.logPattern, err = regexp.Compile(on.key)
	default:
		on.logPattern, err = regexp.Compile(s.Signs[on.kind])
	}
	return err
}

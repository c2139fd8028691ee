package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Scenario is a parsed file.
type Scenario struct {
	Name  string
	About string
	Acts  []Act
}

// Act is one cluster and what happens to it.
type Act struct {
	System  string
	Off, On []string
	Steps   []Step
	// Subject is what clients change and read. It determines how the history is checked.
	Subject subject
}

type subject string

const (
	ofLeaders subject = "leaders"
	ofData    subject = "data"
	ofTopics  subject = "topics"
)

// subject returns the subject of a step, or "" if the step can be used with any.
func (s *Step) subject() subject {
	switch s.Verb {
	case "produce", "fetch":
		return ofData
	case "create", "delete", "describe":
		return ofTopics
	case "elect", "ask", "leader", "quorum":
		return ofLeaders
	case "final":
		if s.Topic != "" {
			return ofTopics
		}
		return ofLeaders
	}
	return ""
}

// Step is one line.
type Step struct {
	Line int
	Verb string
	// Words are the words after the verb, and Text is the same as one string.
	Words []string
	Text  string
	// The parsed arguments. Which of them are set depends on the verb.
	Partitions []protocol.Partition
	Topic      string
	Brokers    []int32
	Broker     int32
	Value      int64
	Span       time.Duration
	// Fault is set if package sim can read the fault. It is played only if no schedule could have it.
	Fault sim.Fault

	scheduled *nemesis.Step
}

// Error is an error in a scenario's file.
type Error struct {
	File    string
	Line    int
	Message string
}

func (e *Error) Error() string { return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Message) }

// Parse reads a scenario. The error is an *Error.
func Parse(name, text string) (*Scenario, error) {
	s := &Scenario{Name: name}
	for n, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if err := s.line(n+1, line); err != nil {
			return nil, &Error{name, n + 1, err.Error()}
		}
	}
	if len(s.Acts) == 0 {
		return nil, &Error{name, 1, "expected a line such as: system push"}
	}
	for _, a := range s.Acts {
		if !slices.ContainsFunc(a.Steps, func(s Step) bool { return s.Verb == "expect" }) {
			return nil, &Error{name, a.Steps[0].Line, "expected a line such as: expect broker divergent"}
		}
	}
	return s, nil
}

func (s *Scenario) line(n int, line string) error {
	verb, text, _ := strings.Cut(line, " ")
	step := Step{Line: n, Verb: verb, Text: strings.TrimSpace(text), Words: strings.Fields(text)}
	if verb == "about" {
		s.About = strings.TrimSpace(s.About + " " + step.Text)
		return nil
	}
	if verb == "system" {
		if step.Text != "push" && step.Text != "kraft" {
			return fmt.Errorf("unknown system %q; expected push or kraft", step.Text)
		}
		s.Acts = append(s.Acts, Act{System: step.Text, Steps: []Step{step}})
		return nil
	}
	if len(s.Acts) == 0 {
		return fmt.Errorf("%s comes before any cluster; expected system push or system kraft first", verb)
	}
	a := &s.Acts[len(s.Acts)-1]
	if verb == "off" || verb == "on" {
		if len(a.Steps) > 1 {
			return fmt.Errorf("%s must come directly after system", verb)
		}
		if verb == "off" {
			a.Off = append(a.Off, step.Words...)
		} else {
			a.On = append(a.On, step.Words...)
		}
		return nil
	}
	if err := step.complete(); err != nil {
		return err
	}
	if about := step.subject(); about != "" {
		if a.Subject != "" && a.Subject != about {
			return fmt.Errorf("%s is about %s; expected a step about %s, like the steps before", verb, about, a.Subject)
		}
		a.Subject = about
	}
	if last := &a.Steps[len(a.Steps)-1]; verb == "say" && last.Verb == "say" && last.Line == n-1 {
		last.Text, last.Line = last.Text+" "+step.Text, n
		return nil
	}
	a.Steps = append(a.Steps, step)
	return nil
}

// A step may use these roles instead of a controller: the active one, and the one that was
// active when the scenario began.
const (
	roleActive = "@controller"
	roleFirst  = "@first"
)

var controllers = []string{"c1", "c2", "c3", roleActive, roleFirst}

// argumentCounts says how many words may follow a verb. A fault has a syntax of its own.
var argumentCounts = map[string]struct{ min, max int }{
	"create":   {3, 2 + brokerCount},
	"delete":   {1, 1},
	"describe": {1, 1 + brokerCount},
	"say":      {1, 1000},
	"cause":    {1, 1000},
	"run":      {1, 1},
	"elect":    {2, 4},
	"ask":      {1, 1 + brokerCount},
	"produce":  {3, 3},
	"fetch":    {2, 2},
	"leader":   {2, 2},
	"quorum":   {2, 2},
	"final":    {1, partitionCount},
	"expect":   {2, 10},
}

// complete parses the arguments of a verb.
func (s *Step) complete() (err error) {
	if allowed, ok := argumentCounts[s.Verb]; ok && (len(s.Words) < allowed.min || len(s.Words) > allowed.max) {
		return fmt.Errorf("%s has %d arguments; expected %d to %d", s.Verb, len(s.Words), allowed.min, allowed.max)
	}
	partitions := func(words ...string) error {
		for _, w := range words {
			n, err := strconv.Atoi(strings.TrimPrefix(w, "t-"))
			if err != nil || n < 0 || n >= partitionCount || !strings.HasPrefix(w, "t-") {
				return fmt.Errorf("partition %q; expected t-0 or t-1", w)
			}
			s.Partitions = append(s.Partitions, protocol.Partition{Topic: "t", Index: int32(n)})
		}
		return nil
	}
	topic := func() error {
		if s.Topic = s.Words[0]; s.Topic == "t" || strings.ContainsAny(s.Topic, "-/") {
			return fmt.Errorf("topic %q; expected a name other than t, which every cluster has, and without - and /", s.Topic)
		}
		return nil
	}
	brokers := func(words ...string) error {
		for _, w := range words {
			n := slices.Index([]string{"b1", "b2", "b3"}, w) + 1
			if n == 0 {
				return fmt.Errorf("broker %q; expected b1, b2 or b3", w)
			}
			s.Brokers = append(s.Brokers, int32(n))
		}
		return nil
	}
	switch s.Verb {
	case "create":
		if s.Value, err = strconv.ParseInt(s.Words[1], 10, 64); err != nil || s.Value < 1 || s.Value > 9 {
			return fmt.Errorf("%s partitions; expected 1 to 9", s.Words[1])
		}
		return errors.Join(topic(), brokers(s.Words[2:]...))
	case "delete", "describe":
		return errors.Join(topic(), brokers(s.Words[1:]...))
	case "say", "cause":
		return nil
	case "fault":
		return s.parseFault()
	case "run":
		if s.Span, err = time.ParseDuration(s.Words[0]); err != nil || s.Span <= 0 {
			return fmt.Errorf("run %s; expected a duration such as 500ms", s.Words[0])
		}
		return nil
	case "elect":
		if len(s.Words) > 2 && (len(s.Words) != 4 || s.Words[2] != "at" || !slices.Contains(controllers, s.Words[3])) {
			return fmt.Errorf("%s; expected elect P B at C, where C is one of %s", s.Text, strings.Join(controllers, ", "))
		}
		n, err := strconv.Atoi(s.Words[1])
		if err != nil || n < 1 || n > brokerCount {
			return fmt.Errorf("broker %q; expected 1 to %d", s.Words[1], brokerCount)
		}
		s.Broker = int32(n)
		return partitions(s.Words[0])
	case "ask":
		return errors.Join(partitions(s.Words[0]), brokers(s.Words[1:]...))
	case "produce", "fetch":
		if err := brokers(s.Words[1]); err != nil {
			return err
		}
		if s.Verb == "produce" {
			if s.Value, err = strconv.ParseInt(s.Words[2], 10, 64); err != nil {
				return fmt.Errorf("value %q; expected an integer", s.Words[2])
			}
		}
		return partitions(s.Words[0])
	case "leader", "quorum":
		if !slices.Contains(controllers, s.Words[1]) {
			return fmt.Errorf("controller %q; expected one of %s", s.Words[1], strings.Join(controllers, ", "))
		}
		return partitions(s.Words[0])
	case "final":
		if len(s.Words) == 1 && !strings.Contains(s.Words[0], "-") {
			return topic()
		}
		return partitions(s.Words...)
	case "expect":
		if !slices.Contains([]string{"linearizable", "ordered-lag", "divergent"}, s.Words[1]) {
			return fmt.Errorf("verdict %q; expected linearizable, ordered-lag or divergent", s.Words[1])
		}
		return nil
	}
	return fmt.Errorf("unknown step %q; expected one of about, system, off, on, say, fault, elect, ask, leader, quorum, produce, fetch, create, delete, describe, run, final, expect, cause", s.Verb)
}

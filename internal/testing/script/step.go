package script

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/histories"
)

var (
	eventTypes = []string{"invoke", "ok", "fail", "info"}
	outcomes   = []string{"ok", "fail", "info", "pending"}
)

// A step is what the words of one step say, before defaults apply.
type step struct {
	begins    int64  // or histories.UnknownTime
	eventType string // set if the step is a single event
	function  string
	arguments []histories.Value
	answer    *histories.Value
	outcome   string
	fields    fields
}

func parseStep(words []string) (*step, error) {
	at := slices.IndexFunc(words, isFunction)
	if at < 0 {
		return nil, errors.New("no word is a known function; put any other function in quotes")
	}
	s := &step{begins: histories.UnknownTime, function: strings.Trim(words[at], `"`)}
	if err := s.parseBeforeFunction(words[:at]); err != nil {
		return nil, err
	}
	if err := s.parseAfterFunction(words[at+1:]); err != nil {
		return nil, err
	}
	if s.fields.has("every") || s.fields.has("timed") {
		return nil, errors.New("every and timed can only be defaults")
	}
	return s, nil
}

func (s *step) parseBeforeFunction(words []string) error {
	if len(words) > 0 && !isName(words[0]) && !isProcess(words[0]) {
		if err := s.parseTimes(words[0]); err != nil {
			return err
		}
		words = words[1:]
	}
	if len(words) > 0 && isProcess(words[0]) {
		process, err := parseValue(strings.TrimSuffix(words[0], ":"))
		if err != nil {
			return err
		}
		s.fields.add("process", process)
		words = words[1:]
	}
	if len(words) > 0 && isNode(words[0]) {
		s.fields.add("node", histories.String(words[0]))
		words = words[1:]
	}
	if len(words) > 0 && slices.Contains(eventTypes, words[0]) {
		s.eventType = words[0]
		words = words[1:]
	}
	if len(words) > 0 {
		return fmt.Errorf("unexpected %q before the function", words[0])
	}
	return nil
}

func isName(word string) bool { return unicode.IsLetter(rune(word[0])) }

func isProcess(word string) bool { return strings.HasSuffix(word, ":") }

func isNode(word string) bool {
	isReserved := slices.Contains(eventTypes, word) || slices.Contains(outcomes, word)
	return isName(word) && !isReserved && !isProcess(word) && !isField(word)
}

func (s *step) parseTimes(word string) error {
	from, to, hasEnd := strings.Cut(word, "..")
	begins, err := parseTime(from)
	if err != nil {
		return err
	}
	s.begins = begins
	if !hasEnd {
		return nil
	}
	ends, err := parseTime(to)
	if err != nil {
		return err
	}
	if ends < begins {
		return errors.New("it ends before it begins")
	}
	s.fields.add("lasts", histories.Int(ends-begins))
	return nil
}

func (s *step) parseAfterFunction(words []string) error {
	for len(words) > 0 && isValue(words[0]) {
		argument, err := parseValue(words[0])
		if err != nil {
			return err
		}
		s.arguments = append(s.arguments, argument)
		words = words[1:]
	}
	if len(words) > 1 && words[0] == "->" && isValue(words[1]) {
		answer, err := parseValue(words[1])
		if err != nil {
			return err
		}
		s.answer = &answer
		words = words[2:]
	}
	for _, word := range words {
		switch {
		case isField(word):
			field, err := parseField(word)
			if err != nil {
				return err
			}
			s.fields = append(s.fields, field)
		case s.outcome == "" && slices.Contains(outcomes, word):
			s.outcome = word
		default:
			return fmt.Errorf("unexpected %q after the value", word)
		}
	}
	return nil
}

func isValue(word string) bool {
	return !strings.HasPrefix(word, "->") && !isField(word) && !slices.Contains(outcomes, word)
}

package script

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// ownClient stands for the client of an operation that names none, until all named clients are known.
var ownClient = histories.Process{Client: math.MaxInt32}

// toEvents returns the one or two events of a step. The defaults apply only to operations.
func (s *step) toEvents(defaults fields) ([]histories.Event, error) {
	if name := usualProcess(s.function); name != "" && !s.fields.has("process") {
		s.fields.add("process", histories.String(name))
	}
	process, _ := s.fields.get("process")
	_, isNamed := process.Name()
	isOfClient := !isNamed
	if err := s.moveArgumentsToFields(isOfClient); err != nil {
		return nil, err
	}
	if err := s.fields.refuseRepeats(); err != nil {
		return nil, err
	}
	if isOfClient && s.eventType == "" {
		return s.operationEvents(defaults)
	}
	if s.answer != nil || s.outcome != "" || s.fields.has("lasts") {
		return nil, errors.New("only a whole operation has an answer, an outcome or an end")
	}
	all := s.fields
	if isOfClient {
		all = all.withDefaults(defaults)
	}
	if !all.has("process") {
		return nil, errors.New(`one event of an operation needs its client, as in "0: invoke read"`)
	}
	e, err := s.buildEvent(s.begins, cmp.Or(s.eventType, "info"), all)
	return []histories.Event{e}, err
}

func (s *step) moveArgumentsToFields(isOfClient bool) error {
	switch {
	case len(s.arguments) == 0:
	case slices.Contains(roleFunctions, s.function):
		return fmt.Errorf(`only fields follow %[1]s, as in "a %[1]s key=x"`, s.function)
	case !isOfClient:
		s.fields.add("value", histories.List(s.arguments...))
	case len(s.arguments) == 1:
		s.fields.add("value", s.arguments[0])
	case len(s.arguments) == 2:
		s.fields.add("key", s.arguments[0])
		s.fields.add("value", s.arguments[1])
	default:
		return fmt.Errorf("unexpected %s after the key and the value", s.arguments[2].EDN())
	}
	return nil
}

func (s *step) operationEvents(defaults fields) ([]histories.Event, error) {
	outcome := cmp.Or(s.outcome, "ok")
	if outcome != "ok" {
		defaults = defaults.without("process")
	}
	all := s.fields.withDefaults(defaults)
	if !all.has("process") {
		all.add("process", histories.Int(int64(ownClient.Client)))
	}
	invoke, err := s.buildEvent(s.begins, "invoke", all.without("version", "error"))
	if err != nil {
		return nil, err
	}
	if s.answer == nil && takesNoArgument(s.function) {
		invoke.Value = histories.Nil
	}
	if outcome == "pending" {
		if s.answer != nil || slices.ContainsFunc([]string{"lasts", "version", "error"}, s.fields.has) {
			return nil, errors.New("a pending operation has no answer, end, version or error")
		}
		return []histories.Event{invoke}, nil
	}
	completion, err := s.buildEvent(s.begins+all.nanoseconds("lasts"), outcome, all)
	if s.answer != nil {
		completion.Value = *s.answer
	}
	return []histories.Event{invoke, completion}, err
}

// buildEvent leaves the fields to the reader of history files, which refuses wrong values and misspelt names.
func (s *step) buildEvent(time int64, eventType string, given fields) (histories.Event, error) {
	all := given.without("lasts", "every", "timed")
	all.add("time", histories.Int(time))
	all.add("type", histories.String(eventType))
	all.add("f", histories.String(s.function))
	return histories.ParseEvent(all)
}

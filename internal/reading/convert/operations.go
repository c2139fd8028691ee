package convert

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// convertOperation converts a record that is a whole operation into two events, or none if it is left out.
func (f *file) convertOperation() (n int, err error) {
	if f.layout.Untimed {
		return f.untimedOperation()
	}
	call := &f.now[0]
	done := &f.now[1]
	c := f.cols
	if isWanted, err := f.beginOperation(); !isWanted || err != nil {
		return 0, err
	}
	if first := &f.now[0]; f.isMarker(first) {
		return f.convertMarker(first)
	}
	if c.HasDurations {
		return f.operationWithDuration()
	}
	from, err := f.requiredStamp(layout.CallRole)
	if err != nil {
		return 0, err
	}
	to, returns, err := f.returnTime(from)
	if err != nil {
		return 0, err
	}
	if !call.Process.IsClient() && vocab.NamedEvents[call.F] != nil {
		return f.eventInRow(from, to)
	}
	return 2, cmp.Or(f.completeOperation(returns, layout.ReturnRole), f.setTime(call, from), f.setTime(done, to))
}

// requiredStamp returns a time that every record must have.
func (f *file) requiredStamp(r layout.Role) (cell.Stamp, error) {
	at, err := f.second.Parse(f.cols.Get(r), f.layout.Units[r])
	if err == nil && !at.Known {
		err = fmt.Errorf("expected a time in the field %s of this record, found none", f.layout.FirstField(layout.RoleNames[r]))
	}
	return at, err
}

// completeOperation sets how the operation of the record ended. The field with the role end says whether it returned.
func (f *file) completeOperation(returns bool, end layout.Role) (err error) {
	call := &f.now[0]
	done := &f.now[1]
	if returns {
		err = f.setResponse(call, done, vocab.Returned)
	} else {
		done.Type = histories.Info
		if !layout.IsOfFaults(f.cols) {
			f.endings.countReason(call.F, outcomeReason{meaning: vocab.Uncertain, field: f.layout.FirstField(layout.RoleNames[end]), value: f.cols.Get(end)})
		}
		f.listIdleFields()
	}
	if err == nil && f.splits {
		err = cmp.Or(call.SplitKey(), done.SplitKey())
	}
	return err
}

// beginOperation sets the call of the record, and what its completion has in common with that.
func (f *file) beginOperation() (isWanted bool, err error) {
	call := &f.now[0]
	done := &f.now[1]
	if err := f.setEventOrigin(&call.Event); err != nil {
		return false, err
	}
	if f.layout.IsCollected {
		f.qualifyClient(&call.Process)
	}
	call.Type = histories.Invoke
	call.F = f.currentFunction()
	call.Value = f.cols.Get(layout.ValueRole)
	if call.F == vocab.None {
		f.omitted.countReason(f.unmappedFunctionReason())
		return false, nil
	}
	f.dropUnused(call)
	*done = *call
	if err := f.setCallValue(call); err != nil {
		return false, err
	}
	done.F = call.F
	if histories.MayNameConsumerGroup(call.F) {
		call.Extra = f.cols.Extra
	}
	return true, nil
}

// qualifyClient adds the pod or container to the name of a client, since each program has its own worker 1. If the
// field has a role, for example because servers wrote the log, the client stays as it is.
func (f *file) qualifyClient(client *histories.Process) {
	source := cmp.Or(f.cols.ByName["pod"], f.cols.ByName["container"])
	if source != nil && source.Idle && source.Row == f.cols.Row && *client != cell.Nobody && !layout.IsOfFaults(f.cols) {
		*client = histories.Process{Name: cell.Word(source.Value) + "/" + client.String()}
	}
}

// unmappedFunctionReason says why the operation of the record is left out, if the mapping has none for its function.
func (f *file) unmappedFunctionReason() string {
	return "operations with the function " + cell.Word(f.cols.Get(layout.FRole))
}

// returnTime returns when an operation returned. If it did not, it returns the time of its call.
func (f *file) returnTime(call cell.Stamp) (at cell.Stamp, returns bool, err error) {
	v := f.cols.Get(layout.ReturnRole)
	if cell.IsNever(v) {
		return call, false, nil
	}
	at, err = f.second.Parse(v, f.layout.Units[layout.ReturnRole])
	isUnset := (at.Whole == 0 || at.Whole == -1) && at.Whole < call.Whole
	if !at.Known || isUnset {
		return call, false, err
	}
	return at, true, nil
}

// setCallValue completes the value of a call.
func (f *file) setCallValue(call *timeline.Item) error {
	c := f.cols
	l := f.layout
	switch name := call.F; {
	case name == "" && l.Intervals:
		if f.trial == nil && f.failure == nil {
			f.suggestTexts()
		}
		return fmt.Errorf("expected a function in the field %s, found none; add it, or remove the line if it is no request", l.FirstField("f"))
	case name == "true" || name == "false" || vocab.IsDigits(strings.TrimPrefix(name, "-")):
		return fmt.Errorf("expected the name of a function in %s, found %q; name the codes with --function, such as --function 0=get,1=put", l.FirstField("f"), name)
	case name == "cas" && c.HasRole(layout.ExpectedRole) && (l.Intervals || call.Value.Kind() != histories.ListKind):
		f.zeroAsNil = !c.Get(layout.ExpectedRole).IsNil()
		call.Value = histories.List(f.values.ExpectedValue(c.Get(layout.ExpectedRole)), f.values.WrittenValue(name, cmp.Or(c.Get(layout.NewRole), call.Value)))
	case name == "cas" && !l.Explicit && call.Value.Kind() != histories.ListKind:
		return errors.New("expected a cas to have the pair [expected new] as its value, or a field such as expected; name that with --field expected=NAME" + f.listCandidates())
	case name == "transfer" && !cell.IsMap(call.Value) && !f.KeepsFunctions:
		if err := f.convertTransfer(call); err != nil {
			return err
		}
	case name == "write":
		call.Value = f.values.WrittenValue(name, cmp.Or(call.Value, c.Get(layout.NewRole)))
		if c.HasRole(layout.ConditionRole) || c.HasRole(layout.ExpectedRole) {
			f.convertConditionalWrite(call)
		}
	case name == "read":
		isArgument := call.Value.Kind() == histories.ListKind || l.Explicit
		if !isArgument || (l.Intervals && !c.HasRole(layout.OutputRole)) {
			call.Value = histories.Nil
		}
	}
	if !l.Intervals {
		f.surveyRecord(call, true, survey.Tally{All: 1})
	}
	f.surveyChange(call)
	return nil
}

// convertConditionalWrite turns a write into a cas if its record has the value that it expected.
func (f *file) convertConditionalWrite(call *timeline.Item) {
	if expected, isConditional := f.values.ConditionOf(); isConditional {
		f.addNote("a write with %s counts as a cas", f.layout.FirstField("condition"))
		call.F = "cas"
		call.Value = histories.List(expected, call.Value)
	}
}

// setResponse sets the type and the value of an operation that returned, as kind says.
func (f *file) setResponse(call, done *timeline.Item, kind vocab.Meaning) error {
	function, output := call.F, f.readOutput(call, done)
	changes := vocab.MakesNewVersion(function)
	switch {
	case changes && (!call.Value.IsNil() || f.values.MeaningOfZero(function, layout.ValueRole) == vocab.Absent):
		done.Value = call.Value
	case !changes && f.values.Result != nil:
		done.Value = output
	}
	record := survey.Tally{All: 1}
	switch {
	case vocab.IsCalledForResult(function) && cell.HasResult(output):
		record.Results = 1
	case vocab.SignOf(function) != 0 && cell.IsNumber(output) && cell.IsFilled(output) && !f.values.IsEcho:
		record.Sums = 1
	}
	f.setOutcome(done, kind)
	if done.Type == histories.Fail {
		record.Refused = 1
	}
	if done.Type == histories.OK {
		record.Happened = 1
		if vocab.IsCalledForResult(function) && done.Value.IsNil() {
			record.Nothing = 1
		}
	}
	f.surveyRecord(done, false, record)
	switch {
	case done.Type != histories.OK:
	case function == "read":
		done.Value = f.values.ResultOfRead(done.Value)
	case function == "delete" || vocab.SignOf(function) != 0 || (changes && !call.Value.IsNil()):
		return f.handleChangeResult(call, done, output)
	case function == "acquire" && f.Tokens && cell.IsNumber(output) && f.values.Outcomes.TellsOutcomeOf(function):
	case vocab.IsConditional(function) && f.values.Result != nil && f.values.Outcomes.IsOutcome(f.cols.SignalOf(layout.OutputRole, f.values.Result.Name), outcome.SignalValue{Function: function, Value: output}):
		done.Value = histories.Nil // it is no token
	}
	return nil
}

// readOutput returns what the operation of the record returned, and notes the column that has it.
func (f *file) readOutput(call, done *timeline.Item) (output histories.Value) {
	c := f.cols
	l := f.layout
	output = c.Get(layout.OutputRole)
	f.values.Result = c.ColumnOf(layout.OutputRole)
	if call.F == "cas" && f.values.Result == c.ColumnOf(layout.ValueRole) {
		// Reads may return their result in the field that has the new value of a cas. That must not hide result=false.
		if declined := c.ColumnWithFalse(layout.OutputRole); declined != nil {
			output = declined.Value
			f.values.Result = declined
		}
	}
	isInValue := !c.HasRole(layout.OutputRole) || (!l.Intervals && output.IsNil() && l.Input == "" && !done.Value.IsNil())
	if isInValue {
		output = done.Value
		f.values.Result = c.ColumnOf(layout.ValueRole)
	}
	if f.values.Result != nil && !f.values.Result.HasResults {
		f.values.Result = nil
	}
	if l.HasTransfers && call.F == "read" {
		output = f.balancesOf(output)
		done.Value = output
	}
	isNoValue := call.Value.IsNil() && output == cell.Zero && vocab.WritesItsValue(call.F) // see values.Interpreter.WrittenValue
	isArgument := isInValue && (l.Intervals || isNoValue || (call.F == "cas" && c.HasRole(layout.ExpectedRole) && !cell.IsBool(output) && f.meaningOf(output) == 0))
	f.values.IsEcho = !vocab.IsCalledForResult(call.F) && (isArgument || (!output.IsNil() && output == call.Value))
	return output
}

// dropUnused removes a version that is only the zero of an unused field.
func (f *file) dropUnused(it *timeline.Item) {
	u := f.layout.Unused
	if (u.WriteVersions || u.ReadVersions) && it.Version == histories.At(0) && vocab.MakesNewVersion(it.F) == u.WriteVersions {
		it.Version = histories.Version{}
	}
}

package formats

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// convertOperation converts a record that is a whole operation into two events, or none if it is left out.
func (f *file) convertOperation() (n int, err error) {
	if f.layout.untimed {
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
	if c.hasDurations {
		return f.operationWithDuration()
	}
	from, err := f.requiredStamp(callRole)
	if err != nil {
		return 0, err
	}
	to, returns, err := f.returnTime(from)
	if err != nil {
		return 0, err
	}
	if !call.Process.IsClient() && namedEvents[call.F] != nil {
		return f.eventInRow(from, to)
	}
	return 2, cmp.Or(f.completeOperation(returns, returnRole), f.setTime(call, from), f.setTime(done, to))
}

// requiredStamp returns a time that every record must have.
func (f *file) requiredStamp(r role) (stamp, error) {
	at, err := f.second.parse(f.cols.get(r), f.layout.units[r])
	if err == nil && !at.known {
		err = fmt.Errorf("expected a time in the field %s of this record, found none", f.layout.firstField(roleNames[r]))
	}
	return at, err
}

// completeOperation sets how the operation of the record ended. The field with the role end says whether it returned.
func (f *file) completeOperation(returns bool, end role) (err error) {
	call := &f.now[0]
	done := &f.now[1]
	if returns {
		err = f.setResponse(call, done, returned)
	} else {
		done.Type = histories.Info
		if !isOfFaults(f.cols) {
			f.endings.countReason(call.F, outcomeReason{meaning: uncertain, field: f.layout.firstField(roleNames[end]), value: f.cols.get(end)})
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
	call.Type = histories.Invoke
	call.F = f.currentFunction()
	call.Value = f.cols.get(valueRole)
	if call.F == none {
		f.omitted.countReason(f.unmappedFunctionReason())
		return false, nil
	}
	f.dropUnused(call)
	*done = *call
	if err := f.setCallValue(call); err != nil {
		return false, err
	}
	done.F = call.F
	return true, nil
}

// unmappedFunctionReason says why the operation of the record is left out, if the mapping has none for its function.
func (f *file) unmappedFunctionReason() string {
	return "with the function " + wordOf(f.cols.get(fRole))
}

// returnTime returns when an operation returned. If it did not, it returns the time of its call.
func (f *file) returnTime(call stamp) (at stamp, returns bool, err error) {
	v := f.cols.get(returnRole)
	if isNever(v) {
		return call, false, nil
	}
	at, err = f.second.parse(v, f.layout.units[returnRole])
	isUnset := (at.whole == 0 || at.whole == -1) && at.whole < call.whole
	if !at.known || isUnset {
		return call, false, err
	}
	return at, true, nil
}

// setCallValue completes the value of a call.
func (f *file) setCallValue(call *item) error {
	c := f.cols
	l := f.layout
	switch name := call.F; {
	case (name == "" && l.intervals) || name == "true" || name == "false" || isDigits(strings.TrimPrefix(name, "-")):
		return fmt.Errorf("expected the name of a function in %s, found %q; name the codes with --function, such as --function 0=get,1=put", l.firstField("f"), name)
	case name == "cas" && c.hasRole(expectedRole) && (l.intervals || call.Value.Kind() != histories.ListKind):
		f.zeroAsNil = !c.get(expectedRole).IsNil()
		call.Value = histories.List(f.expectedValue(c.get(expectedRole)), f.writtenValue(name, cmp.Or(c.get(newRole), call.Value)))
	case name == "cas" && !l.explicit && call.Value.Kind() != histories.ListKind:
		return errors.New("expected a cas to have the pair [expected new] as its value, or a field such as expected; name that with --field expected=NAME")
	case name == "write":
		call.Value = f.writtenValue(name, cmp.Or(call.Value, c.get(newRole)))
		if c.hasRole(conditionRole) || c.hasRole(expectedRole) {
			f.convertConditionalWrite(call)
		}
	case name == "read":
		isArgument := call.Value.Kind() == histories.ListKind || l.explicit
		if !isArgument || (l.intervals && !c.hasRole(outputRole)) {
			call.Value = histories.Nil
		}
	}
	if !l.intervals {
		f.surveyRecord(call, true, tally{all: 1})
	}
	f.surveyChange(call)
	return nil
}

// convertConditionalWrite turns a write into a cas if its record has the value that it expected.
func (f *file) convertConditionalWrite(call *item) {
	c := f.cols
	if expected := c.get(conditionRole); !expected.IsNil() && (isFilled(expected) || f.holds(fact{test: wasWritten, value: expected})) {
		if expected == yes { // as in if_absent=true
			expected = histories.Nil
		}
		f.addNote("a write with %s counts as a cas", f.layout.firstField("condition"))
		call.F = "cas"
		call.Value = histories.List(expected, call.Value)
		return
	}
	if isFilled(c.get(expectedRole)) && !f.layout.isRoleGiven("condition") && !f.hasQuestion("condition") {
		f.addQuestion(askCondition(f.layout.firstField("expected"), f.currentExample(), Mapping{Fields: map[string]string{"condition": none}}))
	}
}

// setResponse sets the type and the value of an operation that returned, as kind says.
func (f *file) setResponse(call, done *item, kind meaning) error {
	function, output := call.F, f.readOutput(call, done)
	changes := makesNewVersion(function)
	switch {
	case changes && (!call.Value.IsNil() || f.meaningOfZero(function, valueRole) == absent):
		done.Value = call.Value
	case !changes && f.result != nil:
		done.Value = output
	}
	record := tally{all: 1}
	switch {
	case isCalledForResult(function) && hasResult(output):
		record.results = 1
	case signOf(function) != 0 && isNumber(output) && isFilled(output) && !f.isEcho:
		record.sums = 1
	}
	f.setOutcome(done, kind)
	if done.Type == histories.Fail {
		record.refused = 1
	}
	if done.Type == histories.OK {
		record.happened = 1
		if isCalledForResult(function) && done.Value.IsNil() {
			record.nothing = 1
		}
	}
	f.surveyRecord(done, false, record)
	switch {
	case done.Type != histories.OK:
	case function == "read":
		done.Value = f.resultOfRead(done.Value)
	case function == "delete" || signOf(function) != 0 || (changes && !call.Value.IsNil()):
		return f.handleChangeResult(call, done, output)
	case function == "acquire" && f.Tokens && isNumber(output) && f.tellsOutcomeOf(function):
	case isConditional(function) && f.result != nil && f.isOutcome(f.cols.signalOf(outputRole, f.result.name), signalValue{function: function, value: output}):
		done.Value = histories.Nil // it is no token
	}
	return nil
}

// readOutput returns what the operation of the record returned, and notes the column that has it.
func (f *file) readOutput(call, done *item) (output histories.Value) {
	c := f.cols
	l := f.layout
	output = c.get(outputRole)
	f.result = c.columnOf(outputRole)
	isInValue := !c.hasRole(outputRole) || (!l.intervals && output.IsNil() && l.input == "" && !done.Value.IsNil())
	if isInValue {
		output = done.Value
		f.result = c.columnOf(valueRole)
	}
	if f.result != nil && !f.result.hasResults {
		f.result = nil
	}
	isNoValue := call.Value.IsNil() && output == zero && writesItsValue(call.F) // see writtenValue
	isArgument := isInValue && (l.intervals || isNoValue || (call.F == "cas" && c.hasRole(expectedRole) && !isBool(output) && f.meaningOf(output) == 0))
	f.isEcho = !isCalledForResult(call.F) && (isArgument || (!output.IsNil() && output == call.Value))
	return output
}

// dropUnused removes a version that is only the zero of an unused field.
func (f *file) dropUnused(it *item) {
	u := f.layout.unused
	if (u.writeVersions || u.readVersions) && it.Version == histories.At(0) && makesNewVersion(it.F) == u.writeVersions {
		it.Version = histories.Version{}
	}
}

// result returns what the record's operation returned.
func (c *columns) result() histories.Value {
	if c.hasRole(outputRole) {
		return c.get(outputRole)
	}
	return c.get(valueRole)
}

package formats

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/shell"
)

// operation converts a record that is a whole operation into two events, or none if it is left out.
func (f *file) operation() (n int, err error) {
	call, done, c := &f.now[0], &f.now[1], f.cols
	if err := f.place(&call.Event); err != nil {
		return 0, err
	}
	if call.Type, call.F, call.Value = histories.Invoke, f.function(), c.get(valueRole); call.F == none {
		return 0, nil
	}
	f.dropUnused(call)
	*done = *call
	if err := f.request(call); err != nil {
		return 0, err
	}
	from, err := f.second.stamp(c.get(callRole), f.layout.units[callRole])
	if err != nil {
		return 0, err
	}
	if !from.known {
		return 0, fmt.Errorf("expected a time in the field %s of this record, found none", f.layout.first("call"))
	}
	to, err := f.second.stamp(c.get(returnRole), f.layout.units[returnRole])
	if err != nil {
		return 0, err
	}
	if n := to.whole; !to.known || n == math.MaxInt64 || (n == 0 || n == -1) && n < from.whole {
		done.Type, to = histories.Info, from
	} else if err := f.answer(call, done, returned); err != nil {
		return 0, err
	}
	if done.Type == histories.Info {
		f.note("operations with an error or without a return may or may not have happened")
	}
	if done.Extra = c.extra; f.splits {
		err = cmp.Or(call.SplitKey(), done.SplitKey())
	}
	return 2, cmp.Or(err, f.setTime(call, from), f.setTime(done, to))
}

// request completes the value of a call.
func (f *file) request(call *item) error {
	c := f.cols
	switch name := call.F; {
	case name == "" && f.layout.intervals || name == "true" || name == "false" || isDigits(strings.TrimPrefix(name, "-")):
		return fmt.Errorf("expected the name of a function in %s, found %q; name the codes with --function, such as --function 0=get,1=put", f.layout.first("f"), name)
	case name == "cas" && c.has(expectedRole) && (f.layout.intervals || call.Value.Kind() != histories.ListKind):
		call.Value = histories.List(c.get(expectedRole), cmp.Or(c.get(newRole), call.Value))
	case name == "read" && (call.Value.Kind() != histories.ListKind && !f.layout.explicit || f.layout.intervals && !c.has(outputRole)):
		call.Value = histories.Nil
	}
	return nil
}

// dropUnused removes a version that is only the zero of an unused field.
func (f *file) dropUnused(it *item) {
	if u := f.layout.unused; (u.writeVersions || u.readVersions) && it.Version == histories.At(0) && replaces(it.F) == u.writeVersions {
		it.Version = histories.Version{}
	}
}

// result returns what the record's operation returned.
func (c *columns) result() histories.Value {
	if c.has(outputRole) {
		return c.get(outputRole)
	}
	return c.get(valueRole)
}

// answer sets the type and the value of an operation that returned, as kind says.
func (f *file) answer(call, done *item, kind meaning) error {
	c := f.cols
	output := c.get(outputRole)
	if !f.layout.intervals && output.IsNil() && f.layout.input == "" || !f.layout.intervals && !c.has(outputRole) {
		output = done.Value
	}
	changes := replaces(call.F)
	switch {
	case changes && !call.Value.IsNil():
		done.Value = call.Value
	case !changes && (c.has(outputRole) || !f.layout.intervals):
		done.Value = output
	}
	if err := f.outcome(done, output, kind); err != nil || done.Type != histories.OK {
		return err
	}
	if changes && !call.Value.IsNil() || call.F == "delete" {
		return f.returned(call, done, output)
	}
	return nil
}

// status returns the worst of what the fields of the outcome say.
func (f *file) status(function string) (status histories.Value, err error) {
	c := f.cols
	for _, u := range c.with[outcomeRole] {
		if u.row == c.row && !u.tag.IsNil() && f.layout.function(u.tag) == function {
			continue // as in {"Get": 1}
		}
		if v := cmp.Or(u.tag, u.value); u.row == c.row && !v.IsNil() && (status.IsNil() || f.isGood(status)) {
			status = v
		}
	}
	if !f.layout.unused.outcomes || function == "cas" {
		return status, nil
	}
	if isFilled(status) {
		err = fmt.Errorf("expected %s to be set only for cas as before, found it for %s; set --field outcome=%[1]s", f.layout.first("outcome"), function)
	}
	return histories.Nil, err
}

func (f *file) isGood(status histories.Value) bool {
	m := f.meaning(status)
	return m == happened || status == yes && m < happened
}

// outcome sets the type of an operation that returned.
func (f *file) outcome(done *item, output histories.Value, kind meaning) error {
	c, cas, read := f.cols, done.F == "cas", done.F == "read"
	status, err := f.status(done.F)
	if err != nil {
		return err
	}
	if status.IsNil() || f.isGood(status) { // the request succeeded, but may have been refused
		switch {
		case output == done.Value && (writes(done.F) || cas) || output.IsNil():
		case cas && (isBool(output) || f.meaning(output) >= happened || status.IsNil() && f.layout.intervals && isFilled(output) && f.layout.returns["cas"] == ""):
			status = output
		case (writes(done.F) || done.F == "delete") && f.meaning(output) >= refused || writes(done.F) && output == no:
			status = output
		case read && len(f.layout.of["output"]) > 1 && c.holds(f.layout.output, output) && f.meaning(output) >= absent:
			status = output // a bare word, where results are objects
		}
	}
	failure, found := c.get(errorRole), c.get(foundRole)
	var complaint meaning
	if done.Error = ""; kind == returned && !isSuccess(failure) {
		if complaint = f.meaning(failure); complaint != happened {
			done.Error = word(failure)
		}
		if complaint == refused && f.layout.Words[done.Error] == "" && fold(done.Error) != "errversion" {
			complaint = uncertain // a request that failed may have arrived
		}
	}
	done.Type = histories.OK
	switch m := f.meaning(status); {
	case c.get(unknownRole) == yes:
		done.Type = histories.Info
	case isFilled(c.get(failedRole)):
		done.Type = histories.Fail
	case !replaces(done.F) && (complaint == absent || done.Error == "" && (m == absent || kind == absent)):
		done.Value = histories.Nil
	case m >= refused:
		done.Type = eventTypes[m]
	case complaint == refused || cas && done.Error == "" && m == absent:
		done.Type = histories.Fail
	case done.Error != "":
		done.Type = histories.Info
	case m == happened || m == absent && word(status) != "" && f.layout.Words[word(status)] == "" && !isAbsence(word(status)):
		fallthrough
	case status == yes || word(status) == "" || m == returned && !isBool(status) && f.layout.Words[word(status)] == "":
		if found == no && cas && status != yes {
			done.Type = histories.Fail
		} else if found == no && !writes(done.F) {
			done.Value = histories.Nil
		}
	case status != no:
		return fmt.Errorf("expected the outcome to be ok, fail, unknown, true or false, found %.40q; say what it means, as in --word %s, or fail, unknown or absent, or name another field with --field outcome=NAME",
			word(status), shell.Word(word(status)+"=ok"))
	case cas || f.layout.explicit && (done.F == "acquire" || done.F == "release"):
		done.Type = histories.Fail
	case read && found == no:
		done.Value = histories.Nil
	case read && f.layout.Fields["outcome"] == "" && found.IsNil():
		return fmt.Errorf("expected the outcome of a read, found false; set --field outcome=%s if it failed, or --field found=%[1]s if the key has no value", f.layout.first("outcome"))
	default:
		done.Type = histories.Info
	}
	return nil
}

package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A translator turns the requests to a data model into operations. Its fields do not change from request to request.
type translator struct {
	*output
	extras extras
	// source has the pod or container of a line, if a collector has added that and it has no role.
	source table.Field
	// isKeyed is set if values are [key value], and tellsRoles if answers say who leads.
	isKeyed, tellsRoles bool
	values              *values
	amounts             amounts
	returnsOf           func(*plan.Function) string
	roleOfState         func(histories.Value) histories.Role
	repeatsArgument     func(string) bool
	needsKeys           func() bool
	needsClient         func(*plan.Function) bool
	roleInStep          func(string) vocab.Role
}

func translateRequests(o *output, requests []plan.Request) (err error) {
	t := &translator{output: o, extras: newExtras(o.Plan, o.keepsExtras && o.HasCalls), source: sourceOfClients(o.Plan)}
	t.tellsRoles = slices.ContainsFunc([]vocab.Role{vocab.State, vocab.Follower, vocab.Leader, vocab.Epoch}, o.Has)
	t.returnsOf = cell.Memoized(o.ReturnsOf)
	t.roleOfState = cell.Memoized(t.parseState)
	t.repeatsArgument = cell.Memoized(repeatsArgument)
	t.needsKeys = sync.OnceValue(t.mostHaveKeys)
	t.needsClient = cell.Memoized(t.mustNameClient)
	t.roleInStep = cell.Memoized(roleInStep)
	if o.HasOwnNames {
		if err := refuseMisspeltFields(o.Plan); err != nil {
			return err
		}
	}
	t.isKeyed = t.areValuesKeyed(requests)
	if t.values, err = t.surveyValues(requests); err != nil {
		return err
	}
	t.amounts = t.surveyAmounts(requests)
	for _, r := range requests {
		if err := t.translate(r); err != nil {
			return err
		}
	}
	return nil
}

// sourceOfClients returns the field that tells the clients of several programs apart, since each has its own worker 1.
func sourceOfClients(p *plan.Plan) table.Field {
	source := table.Field(slices.Concat(p.Table.Find("pod"), p.Table.Find("container")))
	hasRole := slices.ContainsFunc(source, table.Field(slices.Concat(p.Fields[:]...)).Has)
	if hasRole || !slices.ContainsFunc(source, func(c *table.Column) bool { return c.Varies }) {
		return nil
	}
	return source
}

// translate adds the operation of a request, or one for each element of its list.
func (t *translator) translate(r plan.Request) error {
	op := t.rawOperation(r)
	version := t.Get(r, vocab.Version)
	elements, _ := t.Get(r, vocab.Each).Elements()
	if len(elements) == 0 {
		return t.add(r, op, version)
	}
	for _, element := range elements {
		part := op
		part.key = cmp.Or(t.inElement(element, t.Fields[vocab.Key]), op.key)
		part.argument = cmp.Or(t.inElement(element, r.Argument), op.argument)
		part.result = t.inElement(element, r.Result)
		if err := t.add(r, part, cmp.Or(t.inElement(element, t.Fields[vocab.Version]), version)); err != nil {
			return err
		}
	}
	return nil
}

// inElement returns what an element of the list with the role each has, where a field names a part of the first element.
func (t *translator) inElement(element histories.Value, field table.Field) (found histories.Value) {
	for _, list := range t.Fields[vocab.Each] {
		for _, c := range field {
			path, isWithin := strings.CutPrefix(strings.ToLower(c.Name), strings.ToLower(list.Name)+".0.")
			if isWithin && !cell.IsFilled(found) {
				found = cmp.Or(table.Descend(element, strings.Split(path, ".")), found)
			}
		}
	}
	return found
}

// rawOperation returns the function, the outcome and the values of a request as its lines have them.
func (t *translator) rawOperation(r plan.Request) operation {
	op := operation{f: r.Name, outcome: vocab.EventTypes[r.Outcome], key: t.keyAt(int(r.Call)), argument: r.Argument.At(int(r.Call)), result: r.Answer()}
	if t.HasOwnNames && op.result.IsNil() && r.Return > r.Call {
		op.result = t.Fields[vocab.Value].At(r.Last())
	}
	if op.key.IsNil() && r.Return > r.Call {
		op.key = t.keyAt(r.Last())
	}
	return op
}

// add completes the operation of a request, and adds it.
func (t *translator) add(r plan.Request, op operation, version histories.Value) (err error) {
	if op.at, err = t.span(r); err != nil {
		return err
	}
	if !op.at.Ended && r.Outcome == vocab.Returned {
		op.outcome = histories.Info
	}
	if err := t.checkKey(r, &op); err != nil {
		return err
	}
	if op.key.IsNil() && t.Has(vocab.Key) && op.outcome == histories.OK && t.needsKeys() {
		return t.Table.MissingPartf(r.Last(), "expected a key in the field %s, as in the other operations, found none", t.Fields[vocab.Key])
	}
	if t.isKeyed && op.key.IsNil() && op.outcome != histories.OK && op.f == "read" {
		t.LeaveOut("reads without a key", 1)
		return nil
	}
	if err := t.setValues(r, &op); err != nil {
		return err
	}
	if !version.IsNil() && !r.LacksVersion {
		if op.version, err = t.versionOf(r, version); err != nil {
			return err
		}
	}
	if op.client, err = t.clientOf(r); err != nil {
		return err
	}
	if t.tellsRoles {
		op.said = t.roleAnswerOf(r)
	}
	if t.Has(vocab.Group) {
		op.group = t.Name(r, vocab.Group)
	}
	if t.wantsExample(r) {
		t.addExample(r, "%s", op.describe())
	}
	var call, done timeline.Item
	t.setEvents(r, &op, &call, &done)
	if op.f != r.Name { // it has become another operation, as a conditional write becomes a cas
		call.Word = ""
	}
	t.setPlace(&call, int(r.Call))
	t.setPlace(&done, r.Last())
	if op.outcome != histories.OK || t.HasOwnNames {
		failure := t.Fields[vocab.Error].At(r.Last())
		done.Error = errorText(failure)
		if t.keepsExtras && done.Error != "" && failure.Kind() != histories.StringKind {
			done.Extra = append(done.Extra, histories.Field{Name: "error", Value: failure})
		}
	}
	return t.addEvents(op.client, &call, &done)
}

// setPlace sets the node, the path and the additional fields of an event.
func (t *translator) setPlace(it *timeline.Item, row int) {
	it.Node = cell.Word(t.Fields[vocab.Node].At(row))
	it.Path = cell.Word(t.Fields[vocab.Path].At(row))
	it.Extra = t.extras.at(row)
}

// checkKey takes the key from values of the form [key value], and compares the keys of a call and its return.
func (t *translator) checkKey(r plan.Request, op *operation) error {
	if r.Return > r.Call {
		if key := t.keyAt(r.Last()); !key.IsNil() && key != t.keyAt(int(r.Call)) && !t.keyAt(int(r.Call)).IsNil() {
			return t.Table.Errorf(r.Last(), "expected the key %.40q, as in the call at line %d, found %.40q", op.key, t.Table.Line(int(r.Call)), key)
		}
	}
	if !t.isKeyed {
		return nil
	}
	if err := op.splitKey(); err != nil {
		return (&timeline.Item{File: t.fileOf(r), Line: t.Table.Line(int(r.Call))}).WithLocation(err)
	}
	return nil
}

// clientOf returns the name of the client. Calls and returns without clients or ids belong to a single one.
func (t *translator) clientOf(r plan.Request) (string, error) {
	name := cell.Word(cell.Whole(r.Asked(t.Fields[vocab.Process])))
	switch {
	case name == "" && t.Has(vocab.Process) && t.needsClient(r.Function):
		return "", t.errorAt(r, "expected a client in the field %s, found none", t.Fields[vocab.Process])
	case name == "" && t.HasCalls && !t.Has(vocab.ID):
		t.Anonymous = true
		return "0", nil
	case name != "" && t.source != nil:
		return cell.Word(r.Asked(t.source)) + "/" + name, nil
	}
	return name, nil
}

func (t *translator) mostHaveKeys() bool {
	return 2*xslices.Count(t.Requests, func(r plan.Request) bool { return !t.keyAt(int(r.Call)).IsNil() }) > len(t.Requests)
}

// mustNameClient is false for a function that never has a client, such as the audits of a bank, if times order its requests.
func (t *translator) mustNameClient(f *plan.Function) bool {
	namesClient := func(r plan.Request) bool { return r.Function == f && t.Name(r, vocab.Process) != "" }
	needsSessions := t.HasCalls || t.BySession || t.IsUntimed
	return needsSessions || slices.ContainsFunc(t.Requests, namesClient)
}

// describe returns a text such as "client 1 writes 5 to k1".
func (op *operation) describe() string {
	client := "a client"
	if op.client != "" {
		client = histories.DescribeClient(op.client)
	}
	action, preposition := "does "+op.f, "on"
	switch {
	case op.f == "read":
		action, preposition = "reads "+shortened(op.result), "from"
	case op.f == "write":
		action, preposition = "writes "+shortened(op.argument), "to"
	case op.f == "add-and-get":
		action = "adds " + shortened(op.argument) + " and gets " + shortened(op.result)
	case !op.argument.IsNil() || !op.result.IsNil():
		action += " " + shortened(cmp.Or(op.result, op.argument))
	}
	if !op.key.IsNil() {
		action += fmt.Sprintf(" %s %.60s", preposition, cell.Word(op.key))
	}
	endings := map[histories.Type]string{histories.Fail: ", which fails", histories.Info: ", with an unknown outcome"}
	return client + " " + action + endings[op.outcome]
}

func shortened(v histories.Value) string { return fmt.Sprintf("%.60s", v.EDN()) }

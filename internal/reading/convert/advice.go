package convert

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// withAdvice adds to the error of a reading what to do about it.
func (in *input) withAdvice(r *reading, err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	if !ok || r.records.recipe != "" {
		return err
	}
	if advice := in.adviseOnSentences(r); advice != "" {
		return &histories.InputError{File: bad.File, Message: advice}
	}
	return withFlagAdvice(r.options, err)
}

// flagAdvice has the flag that may help with an error of package histories.
var flagAdvice = map[histories.Code]string{
	histories.CodeNoProcess: "; if another field has it, set --field process=NAME",
	histories.CodeNotKeyed:  "; if the values have no keys, set --keyed=false",
	histories.CodeJoined:    "; if clients' files were joined, give them one by one with --merge",
	histories.CodeTimeUnit:  "; for another unit, set --time-unit",
}

func withFlagAdvice(o Options, err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	if ok && (bad.Code != histories.CodeNotKeyed || o.Keyed == nil) {
		bad.Message += flagAdvice[bad.Code]
	}
	return err
}

// adviseOnFunctions says how to explain the functions that no built-in model has. It may return "".
func (r *reading) adviseOnFunctions() string {
	flags := mapping.Mapping{Functions: map[string]string{}}
	given := slices.Collect(maps.Values(r.options.Functions))
	for _, name := range r.history.Functions[:min(len(r.history.Functions), maxWords)] {
		if !functions.Named(name).Known() && !slices.Contains(given, name) {
			flags.Functions[name] = mapping.AnyFunction
		}
	}
	if len(flags.Functions) == 0 || r.isDirect {
		return ""
	}
	return "say what each unknown function means, with a function such as read, write or acquire in place of FUNCTION, or none to leave it out: " + flags.FormatFlags()
}

// tellsRoles reports whether answers have a field that says who leads.
func tellsRoles(p *plan.Plan) bool {
	return p.Kind == vocab.Requests && slices.ContainsFunc([]vocab.Role{vocab.State, vocab.Follower, vocab.Leader}, p.Has)
}

// hasOnlyRoleAnswers reports whether the roles on answers are all that tells who leads. Otherwise the events "leads" say
// whether leaders lead keys or the cluster.
func (r *reading) hasOnlyRoleAnswers() bool {
	return tellsRoles(r.plan) && r.history.HasRoleAnswers() && !hasEvent(r.history, "leads")
}

// adviseOnRoles returns Result.RoleAdvice and Result.Resignation.
func (r *reading) adviseOnRoles() (advice, resignation string) {
	p := r.plan
	switch {
	case p.Kind == vocab.Polls:
		return "poll every node more often, and spell the leaders like the nodes that were asked", ""
	case p.Kind != vocab.Requests || r.records.format == histories.Text.String(): // such lines have no named fields
		return "", ""
	case hasEvent(r.history, "leads"):
		return "", r.exampleOfResignation()
	case tellsRoles(p) && p.Has(vocab.Epoch):
		return "fill in the role and " + p.Fields[vocab.Epoch].String() + " on every answer", ""
	case tellsRoles(p):
		return "give each answer its role and the field term, with the number of the election that its node knows", ""
	}
	var fields []histories.Field
	if i := slices.IndexFunc(p.Requests, func(request plan.Request) bool { return !request.IsMarker() }); i >= 0 {
		fields = usedFields(p, p.Requests[i].Last())
	}
	what := "the role of its node"
	if !p.Has(vocab.Node) {
		what = "its node, and that node's role"
		fields = append(fields, histories.Field{Name: "node", Value: histories.String("n1")})
	}
	fields = append(fields, histories.Field{Name: "role", Value: histories.String("leader")})
	return fmt.Sprintf("give each answer %s (leader or follower), as in %s", what, formatRecord(r.records.syntax, fields)), ""
}

// exampleOfResignation returns a line in which the first leader resigns when the second takes over. It returns "" if
// the files have such lines already, or no two leaders.
func (r *reading) exampleOfResignation() string {
	p := r.plan
	leads := xslices.Filter(p.Requests, func(request plan.Request) bool { return request.Name == "leads" })
	if len(leads) < 2 || hasEvent(r.history, "resigns") {
		return ""
	}
	var fields []histories.Field
	for _, f := range usedFields(p, leads[1].Last()) {
		switch f.Name {
		case p.Fields[vocab.Epoch].String(), p.Fields[vocab.Index].String():
			continue
		case p.Fields[vocab.Function].String():
			f.Value = histories.String("resigns")
		case p.Fields[vocab.Node].String():
			f.Value = p.Get(leads[0], vocab.Node)
		}
		fields = append(fields, f)
	}
	return formatRecord(r.records.syntax, fields)
}

// usedFields returns the fields of a row that have a role. The others may hold passwords.
func usedFields(p *plan.Plan, row int) (fields []histories.Field) {
	for _, c := range p.Table.ColumnsOf(row) {
		if v := c.At(row); len(rolesOf(p, c)) > 0 && !cell.IsMap(v) {
			fields = append(fields, histories.Field{Name: c.Name, Value: v})
		}
	}
	return fields
}

// formatRecord writes some fields as the file would. For a table it writes pairs, so that they name their columns.
func formatRecord(syntax split.Syntax, fields []histories.Field) string {
	if syntax.IsLogfmt || syntax.Comma != 0 {
		return split.FormatLogfmt(fields)
	}
	if syntax.IsEDN {
		return "{" + strings.Join(xslices.ConvertAll(fields, func(f histories.Field) string { return ":" + f.Name + " " + f.Value.EDN() }), ", ") + "}"
	}
	entries := xslices.ConvertAll(fields, func(f histories.Field) string {
		value, _ := f.Value.MarshalJSON()
		return strconv.Quote(f.Name) + ":" + string(value)
	})
	return "{" + strings.Join(entries, ",") + "}"
}

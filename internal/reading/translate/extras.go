package translate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// checkedExtras are the additional fields of operations that package histories reads, apart from groups and roles.
var checkedExtras = []string{"final?", "seek-to-beginning?", "rebalance-log", "offset", vocab.ShardField}

// extras are the columns without a role that events keep as additional fields.
type extras struct {
	table  *table.Table
	isKept map[*table.Column]bool
}

// newExtras chooses the fields that a check reads, or all.
func newExtras(p *plan.Plan, keepsAll bool) extras {
	used := table.Field(slices.Concat(p.Fields[:]...))
	var ignored table.Field
	for _, pattern := range p.Ignore {
		ignored = append(ignored, p.Table.Find(pattern)...)
	}
	x := extras{table: p.Table, isKept: map[*table.Column]bool{}}
	for _, c := range p.Table.Columns {
		isChecked := slices.Contains(checkedExtras, c.Name) || histories.IsRoleAnswerField(c.Name)
		isWanted := keepsAll
		if isChecked {
			isWanted = !ignored.Has(c)
		}
		isUsed := slices.ContainsFunc(used, func(u *table.Column) bool { return u.Name == c.Name || u.IsWithin(c) })
		if isWanted && !isUsed && c.Parent() == nil {
			x.isKept[c] = true
		}
	}
	return x
}

// at returns the additional fields of a row.
func (x extras) at(row int) (fields []histories.Field) {
	if len(x.isKept) == 0 {
		return nil
	}
	for _, c := range x.table.ColumnsOf(row) {
		if x.isKept[c] {
			fields = append(fields, histories.Field{Name: c.Name, Value: c.At(row)})
		}
	}
	return fields
}

// namesAt lists the additional fields of a row for a message.
func (x extras) namesAt(row int) string {
	return vocab.ListFirstNames(xslices.ConvertAll(x.at(row), func(f histories.Field) string { return f.Name }))
}

// refuseMisspeltFields applies the rule of our own format that no additional field may look like a misspelt one.
func refuseMisspeltFields(p *plan.Plan) error {
	roles := map[string]vocab.Role{
		"index": vocab.Index, "time": vocab.Time, "f": vocab.Function, "key": vocab.Key, "value": vocab.Value,
		"node": vocab.Node, "path": vocab.Path, "version": vocab.Version,
	}
	x := newExtras(p, true)
	for _, c := range p.Table.Columns {
		_, hasOwnName := roles[c.Name]
		hasOwnName = hasOwnName || c.Name == "process" || c.Name == "type"
		isRefutedName := vocab.HasStandardName(c.Name, vocab.Version) // as the constant @version is
		if !x.isKept[c] || hasOwnName || (isRefutedName && !c.Varies && c.Count > 1) || slices.Contains(p.Ignore, c.Name) || cell.IsFaultProcess(p.Fields[vocab.Process].At(c.First)) {
			continue
		}
		fields := []histories.Field{{Name: "type", Value: histories.String("invoke")}, {Name: "process", Value: cell.Zero}, {Name: c.Name, Value: c.At(c.First)}}
		for name, role := range roles {
			if !p.Fields[role].At(c.First).IsNil() {
				fields = append(fields, histories.Field{Name: name})
			}
		}
		if _, err := histories.ParseEvent(fields); err != nil {
			return (&timeline.Item{File: p.Table.Files[p.Table.FileOf(c.First)], Line: p.Table.Line(c.First)}).WithLocation(err)
		}
	}
	return nil
}

// roleAnswerOf returns what the answer to a request says about who leads.
func (t *translator) roleAnswerOf(r plan.Request) (a histories.RoleAnswer) {
	a.Role = cmp.Or(t.roleOfState(t.Get(r, vocab.State)), cell.StateOfFlag(t.Get(r, vocab.Follower), histories.FollowerRole))
	a.Leader = cell.Word(t.Get(r, vocab.Leader))
	if epoch, ok := t.Get(r, vocab.Epoch).AsInt(); ok && epoch >= 0 {
		a.Epoch = histories.At(epoch)
	}
	a.IsOfKey = a != histories.RoleAnswer{} && t.LeaderPer == mapping.LeaderPerKey
	return a
}

func (t *translator) parseState(v histories.Value) histories.Role {
	const maxNotes = 20
	role := cmp.Or(cell.StateOfWord(v), cell.StateOfFlag(v, histories.LeaderRole))
	if role == histories.UnknownRole && cell.IsFilled(v) && len(t.Notes) < maxNotes {
		t.Note("the role is not known where %s", cell.DescribeValue(t.Fields[vocab.State].String(), v))
	}
	return role
}

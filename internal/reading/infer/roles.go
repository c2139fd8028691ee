package infer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file gives roles to fields by their names: first as the user says, and then by the table vocab.Rules.

func findAll(t *table.Table, patterns []string) (field table.Field) {
	for _, pattern := range patterns {
		field = append(field, t.Find(pattern)...)
	}
	return field
}

// assignGivenRoles gives the roles that the mapping names, and refuses a name that no file has.
func assignGivenRoles(p *plan.Plan, given mapping.Mapping, _ *plan.Account) error {
	for role := range vocab.List { // a list has the records, and is no field of them
		patterns, _ := given.PatternsForRole(role.String())
		for _, pattern := range patterns {
			p.Fields[role] = append(p.Fields[role], findForRole(p.Table, role, pattern)...)
		}
		p.Fields[role] = withoutEnclosingObjects(p.Fields[role])
		// A preset names what any run of its program may have.
		if patterns != nil && !p.Has(role) && presetFor(p.Table).Fields[role.String()] == "" {
			return p.Table.Errorf(0, "%s: found no such field among %s",
				mapping.FieldFlag(role.String(), given.Fields[role.String()]), vocab.ListFirstNames(p.Table.Names()))
		}
	}
	if p.Has(vocab.Revision) {
		p.Fields[vocab.Version] = p.Fields[vocab.Revision]
	}
	return nil
}

// findForRole is like Table.Find. But input.* as the function means the names of the entries, as in {"Put": …}.
func findForRole(t *table.Table, role vocab.Role, pattern string) table.Field {
	found := t.Find(pattern)
	holdsWords := role == vocab.Function || role == vocab.Type || role == vocab.Outcome
	if holdsWords && strings.HasSuffix(pattern, ".*") {
		for i, c := range found {
			found[i] = c.AsTag()
		}
	}
	return found
}

// withoutEnclosingObjects makes "output.value | output" mean the second only where that is no object.
func withoutEnclosingObjects(field table.Field) table.Field {
	for i, c := range field {
		if slices.ContainsFunc(field, func(inner *table.Column) bool { return inner.IsWithin(c) }) {
			field[i] = c.WithoutObjects()
		}
	}
	return field
}

// hasRole reports whether a column has a role, or is a part of a value that has one.
func hasRole(p *plan.Plan, c *table.Column) bool {
	covers := func(own *table.Column) bool { return own.Name == c.Name || (own.HasObjects && c.IsWithin(own)) }
	return slices.ContainsFunc(p.Fields[:], func(field table.Field) bool { return slices.ContainsFunc(field, covers) })
}

func isFree(p *plan.Plan, c *table.Column) bool {
	isNamed := mapping.HasRelation(slices.Concat(p.Ignore, p.Skip), c.Name, mapping.Same|mapping.Within)
	return !isNamed && c.Name != vocab.Unmatched && !hasRole(p, c)
}

func freeColumns(p *plan.Plan) (free []*table.Column) {
	for _, c := range p.Table.Columns {
		if isFree(p, c) && !isInValue(p, c) {
			free = append(free, c)
		}
	}
	return free
}

// enclosedBy returns the object around a column that has a standard name for a role, or nil.
func enclosedBy(c *table.Column, role vocab.Role) *table.Column {
	outer := c.Parent()
	for outer != nil && !vocab.HasStandardName(outer.Name, role) {
		outer = outer.Parent()
	}
	return outer
}

// isInValue reports whether a column is a part of the user's data, so that its name says nothing. An object called
// value is a request instead if it has the function, as in porcupine's events.
func isInValue(p *plan.Plan, c *table.Column) bool {
	outer := enclosedBy(c, vocab.Value)
	isRequest := func() bool {
		return slices.ContainsFunc(p.Fields[vocab.Function], func(f *table.Column) bool { return f.IsWithin(outer) })
	}
	return outer != nil && vocab.IsCalled(outer.Name, "value", "val", "v") && !isRequest()
}

// candidatesOf returns the free columns that have a name of a rule, the best first.
func candidatesOf(p *plan.Plan, rule vocab.Rule) (found []*table.Column) {
	ranks := map[*table.Column]int{}
	for _, c := range p.Table.Columns {
		ranks[c] = rankOf(rule, c)
		if ranks[c] >= 0 && isFree(p, c) && !isInValue(p, c) {
			found = append(found, c)
		}
	}
	slices.SortStableFunc(found, func(a, b *table.Column) int { return cmp.Compare(ranks[a], ranks[b]) })
	return found
}

// rankOf is like Rule.Rank, but knows on which side of a request a column stands. The value within a response is the
// output, and the version within a request is not the one that the system assigned.
func rankOf(rule vocab.Rule, c *table.Column) int {
	isInResponse := enclosedBy(c, vocab.Output) != nil
	switch {
	case isInResponse && rule.Role == vocab.Output && vocab.IsCalled(c.Name, "value", "val", "values", "result", "data"):
		return 0
	case isInResponse && rule.Role == vocab.Key && rule.Names[0] == "key" && vocab.IsCalled(c.Name, "key"):
		return 1 + len(rule.Names) // after any key of the request
	case isInResponse && slices.Contains([]vocab.Role{vocab.Key, vocab.Value, vocab.Expected, vocab.New}, rule.Role):
		return -1
	case rule.Role == vocab.Version && enclosedBy(c, vocab.Input) != nil:
		return -1
	}
	if rank := rule.Rank(c.Name); rank >= 0 {
		return 1 + rank
	}
	return -1
}

// hasStandardField reports whether a field has a role, or a standard name for it in some kind of log.
func hasStandardField(p *plan.Plan, kind vocab.Kind, role vocab.Role) bool {
	offers := func(rule vocab.Rule) bool {
		return rule.Role == role && rule.Kinds&kind != 0 && len(candidatesOf(p, rule)) > 0
	}
	return p.Has(role) || (!p.IsRoleGiven(role.String()) && slices.ContainsFunc(vocab.Rules, offers))
}

// applyRules applies the rules for the plan's kind of log that isWanted accepts.
func applyRules(p *plan.Plan, isWanted func(vocab.Rule) bool) {
	for _, rule := range vocab.Rules {
		isOpen := !p.IsRoleGiven(rule.Role.String()) && rule.Kinds&p.Kind != 0
		if isOpen && isWanted(rule) {
			applyRule(p, rule)
		}
	}
}

func applyRule(p *plan.Plan, rule vocab.Rule) {
	field := &p.Fields[rule.Role]
	for _, c := range candidatesOf(p, rule) {
		if c.HasObjects && onlyEncloses(p, rule, c) {
			if c = c.WithoutObjects(); c.Count == 0 {
				continue
			}
		}
		// Merged files may have different names for one role, but a line has only one of them.
		isRival := !rule.TakesAll && slices.ContainsFunc(*field, c.Meets)
		// Each request has a duration, so one that only a few lines have is about something else.
		isRare := rule.Role == vocab.Duration && isRareInItsFiles(p, c)
		if !isRival && !isRare && isFree(p, c) && passes(p, rule.Test, c) {
			*field = append(*field, c)
		}
	}
}

// isRareInItsFiles reports whether at most half of the requests have a column, in the files that have it at all.
func isRareInItsFiles(p *plan.Plan, c *table.Column) bool {
	if 2*c.Count > len(p.Requests) {
		return false
	}
	hasColumn := make([]bool, len(p.Table.Files))
	for _, r := range p.Requests {
		if isPresent(r.In(table.Field{c})) {
			hasColumn[p.Table.FileOf(r.Last())] = true
		}
	}
	inTheseFiles := xslices.Count(p.Requests, func(r plan.Request) bool { return hasColumn[p.Table.FileOf(r.Last())] })
	return inTheseFiles == 0 || 2*c.Count <= inTheseFiles
}

// onlyEncloses reports whether the objects in a column are no values, because they are empty or have parts with roles.
func onlyEncloses(p *plan.Plan, rule vocab.Rule, c *table.Column) bool {
	parts := xslices.Filter(p.Table.Columns, func(part *table.Column) bool { return part.IsWithin(c) })
	candidates := candidatesOf(p, rule)
	isUsed := func(part *table.Column) bool { return hasRole(p, part) || slices.Contains(candidates, part) }
	isAlwaysEmpty := len(parts) == 0 && c.At(c.First) == cell.EmptyMap
	isResponse := rule.Role == vocab.Output && enclosedBy(c, vocab.Output) == nil && !mayReturnObjects(p)
	return isAlwaysEmpty || isResponse || slices.ContainsFunc(parts, isUsed)
}

// mayReturnObjects reports whether a result may be an object, as it may if clients store objects or move amounts between
// accounts. Otherwise an object is a whole response, whose entries may have any role.
func mayReturnObjects(p *plan.Plan) bool {
	storesObjects := slices.ContainsFunc(p.Table.Columns, func(c *table.Column) bool {
		return c.HasObjects && enclosedBy(c, vocab.Output) == nil && p.MayHaveRole(vocab.Value, c.Name)
	})
	hasPlainResults := func(r plan.Request) bool {
		return slices.Contains([]string{"read", "write", "delete", "cas", vocab.Acquire, "release"}, r.Name) || vocab.Adds(r.Name)
	}
	return storesObjects || slices.ContainsFunc(functionsOf(p), func(r plan.Request) bool { return !hasPlainResults(r) })
}

func assignStandardRoles(p *plan.Plan, _ mapping.Mapping, _ *plan.Account) error {
	if len(functionsOf(p)) > 0 { // only markers may have a process
		p.Fields[vocab.Process] = slices.DeleteFunc(p.Fields[vocab.Process], func(c *table.Column) bool { return !isInRequests(p, c) })
	}
	applyRules(p, func(rule vocab.Rule) bool {
		isDecided := rule.Role <= vocab.Process || rule.Role == vocab.List
		// These say something about the node that answered.
		needsNode := p.Kind == vocab.Requests && slices.Contains([]vocab.Role{vocab.State, vocab.Follower, vocab.Leader, vocab.Epoch}, rule.Role)
		isInstanceNamed := p.Kind == vocab.Locks && rule.Role == vocab.Node && p.Has(vocab.Process)
		return !isDecided && rule.Test != vocab.Keys && (!needsNode || p.Has(vocab.Node)) && !isInstanceNamed
	})
	return nil
}

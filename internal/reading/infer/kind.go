package infer

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file finds the field with the function, and with it the kind of the log: the pair that explains most lines wins.

// functionOf returns the function for a word of the files in some kind of log, or "".
func functionOf(p *plan.Plan, kind vocab.Kind, word string) string {
	stated := p.Functions[word]
	name := cmp.Or(stated, word)
	known := vocab.FunctionOf(kind, name)
	switch {
	case stated == vocab.None:
		return vocab.None
	case kind == vocab.Requests && p.KeepsFunctions:
		return name
	case kind == vocab.Messages && known == vocab.Poll && lexicon.MayBeFailure(name): // a producer logs "delivery timed out" too
		return ""
	case kind == vocab.Locks && known == "":
		return map[histories.Role]string{histories.LeaderRole: vocab.Leads, histories.FollowerRole: vocab.Follows}[cell.StateOfWord(histories.String(name))]
	}
	return known
}

// A candidate is a way to read the functions of a log.
type candidate struct {
	kind  vocab.Kind
	field table.Field
	// lines counts the sampled rows that it explains, by their function.
	lines map[string]int
	total int
}

func rate(p *plan.Plan, kind vocab.Kind, field table.Field, words map[string]int) candidate {
	c := candidate{kind: kind, field: field, lines: map[string]int{}}
	readsAsPolls := 0
	for word, count := range words {
		switch function := functionOf(p, kind, word); {
		case function != "" && fitsKind(p, kind, word):
			c.lines[function] += count
			c.total += count
		case function == vocab.Poll:
			readsAsPolls += count
		}
	}
	if kind == vocab.Messages && c.lines[vocab.Send] > 0 { // beside sends, a word such as fetch is a delivery
		c.total += readsAsPolls
	}
	c.total -= c.lines[vocab.None]
	// Words such as started or stopped alone say nothing about messages or locks.
	lacksSends := kind == vocab.Messages && c.lines[vocab.Send] == 0 && !hasStandardField(p, kind, vocab.Version)
	lacksGrants := kind == vocab.Locks && c.lines[vocab.Acquire]+c.lines[vocab.Acquired]+c.lines[vocab.Leads]+c.lines[vocab.Resigns] == 0
	lacksDeliveries := kind == vocab.Messages && p.HasOwnNames && c.lines[vocab.Poll] == 0
	if lacksSends || lacksGrants || lacksDeliveries {
		c.total = 0
	}
	return c
}

// fitsKind decides the words that both requests and messages have. A write is a send only in a log with topics and
// offsets, and a send is an operation of the model log only if it has steps.
func fitsKind(p *plan.Plan, kind vocab.Kind, word string) bool {
	asRequest := functionOf(p, vocab.Requests, word)
	switch {
	case kind == vocab.Messages && slices.Contains([]string{"read", "write", "append"}, asRequest):
		return hasColumnCalled(p, "offset") && hasColumnCalled(p, "topic", "partition", "stream")
	case kind == vocab.Requests && (asRequest == vocab.Send || asRequest == vocab.Poll):
		return p.KeepsFunctions || hasSteps(p)
	}
	return true
}

func hasColumnCalled(p *plan.Plan, names ...string) bool {
	return slices.ContainsFunc(p.Table.Columns, func(c *table.Column) bool { return vocab.IsCalled(c.Name, names...) })
}

func hasSteps(p *plan.Plan) bool {
	isList := func(v histories.Value) bool { return v.Kind() == histories.ListKind }
	return slices.ContainsFunc(p.Table.Columns, func(c *table.Column) bool {
		mayHaveSteps := p.MayHaveRole(vocab.Value, c.Name) || p.MayHaveRole(vocab.Input, c.Name)
		return mayHaveSteps && slices.ContainsFunc(c.Distinct(10), isList)
	})
}

// countWords counts the words of a field in rows from all parts of the table, without the events of the nemesis.
func countWords(p *plan.Plan, field table.Field) map[string]int {
	const sampleSize, runLength = 2000, 20
	process := findAll(p.Table, []string{vocab.Process.String()})
	counts := map[string]int{}
	step := runLength * max(1, p.Table.Len()/sampleSize)
	for start := 0; start < p.Table.Len(); start += step {
		for row := start; row < min(start+runLength, p.Table.Len()); row++ {
			v := field.At(row)
			if _, isText := v.Name(); (isText || p.Functions[cell.Word(v)] != "") && !cell.IsFaultProcess(process.At(row)) {
				counts[cell.Word(v)]++
			}
		}
	}
	return counts
}

// kindsByPreference orders the kinds for a tie. Requests with a start and an end are operations of a model, unless they
// have what no model takes.
func kindsByPreference(p *plan.Plan) []vocab.Kind {
	has := func(kind vocab.Kind, role vocab.Role) bool { return hasStandardField(p, kind, role) }
	hasSpans := p.HasCalls || has(vocab.Requests, vocab.Duration) || (has(vocab.Requests, vocab.Call) && has(vocab.Requests, vocab.Return))
	hasTimes := has(vocab.Requests, vocab.Time) || has(vocab.Requests, vocab.Call) || has(vocab.Requests, vocab.Return)
	hasOffsets := has(vocab.Messages, vocab.Version) && !p.HasOwnNames
	hasGrants := hasTimes && (has(vocab.Locks, vocab.Token) || has(vocab.Locks, vocab.Lease))
	mayBeOperations := !hasOffsets && !hasGrants && !hasReturnsWithoutCalls(p)
	switch {
	case p.KeepsFunctions, mayBeOperations && (hasSpans || !hasTimes):
		return []vocab.Kind{vocab.Requests, vocab.Messages, vocab.Locks}
	case mayBeOperations && (p.HasModel || p.HasOwnNames):
		return []vocab.Kind{vocab.Locks, vocab.Requests, vocab.Messages}
	}
	return []vocab.Kind{vocab.Locks, vocab.Messages, vocab.Requests}
}

// bestAmong returns the candidate that explains most lines, or the zero one.
func bestAmong(p *plan.Plan, fields []table.Field) (best candidate) {
	kinds := kindsByPreference(p)
	for _, field := range fields {
		words := countWords(p, field)
		for _, kind := range kinds {
			if c := rate(p, kind, field, words); c.total > best.total {
				best = c
			}
		}
	}
	return best
}

func ruleFor(role vocab.Role) vocab.Rule {
	return vocab.Rules[slices.IndexFunc(vocab.Rules, func(rule vocab.Rule) bool { return rule.Role == role })]
}

// namedFunctionColumns returns the columns with a standard name for the function, the best first.
func namedFunctionColumns(p *plan.Plan) (named table.Field) {
	for _, c := range append(candidatesOf(p, ruleFor(vocab.Function)), p.Table.Find(vocab.FixedWords)...) {
		c = c.WithoutObjects()
		isOutcome := vocab.HasStandardName(c.Name, vocab.Outcome) && p.HasOwnNames
		isID := vocab.HasStandardName(c.Name, vocab.ID) && pairsCallsWithReturns(p, c)
		if c.Count > 0 && !isOutcome && !isID {
			named = append(named, c)
		}
	}
	return named
}

// otherFunctionFields returns each free column, and the names of the entries of each object, as in {"Put": …}.
func otherFunctionFields(p *plan.Plan) (fields []table.Field) {
	const maxColumns = 200
	for _, c := range p.Table.Columns[:min(len(p.Table.Columns), maxColumns)] {
		switch {
		case !isFree(p, c):
		case c.HasObjects:
			tags := findForRole(p.Table, vocab.Function, c.Name+".*")
			if len(tags) > 1 && !tags[0].Meets(tags[1]) {
				fields = append(fields, append(tags, c.WithoutObjects()))
			}
		case !vocab.HasStandardName(c.Name, vocab.State) && ruleFor(vocab.Key).Rank(c.Name) < 0:
			fields = append(fields, table.Field{c})
		}
	}
	return fields
}

func decideKind(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	fields := []table.Field{p.Fields[vocab.Function]}
	var named table.Field
	if !given.IsRoleGiven(vocab.Function.String()) {
		named = namedFunctionColumns(p)
		for _, c := range named {
			fields = append(fields, table.Field{c})
		}
	}
	best := bestAmong(p, fields)
	hasValues := hasStandardField(p, vocab.Requests, vocab.Value)
	isAboutLeaders := best.kind != vocab.Requests && !hasValues && !p.HasOwnNames
	switch roles := findPolledRoles(p); {
	case isAboutLeaders && best.total == best.lines[vocab.Poll] && arePolls(p, named):
		best = candidate{kind: vocab.Polls}
	case isAboutLeaders && roles.total > best.total:
		best = roles
		p.Fields[vocab.Function] = roles.field
	case best.total == 0 && !given.IsRoleGiven(vocab.Function.String()) && !(p.HasOwnNames && len(named) > 0):
		// A field with only one known word may be anything, as reason=locked is, unless it has no other word. In our own
		// format, events without a function would otherwise count as transactions.
		isConvincing := func(field table.Field) bool {
			oneWordIsEnough := len(named) == 0 && (p.HasOwnNames || !field[0].Varies)
			return oneWordIsEnough || len(bestAmong(p, []table.Field{field}).lines) > 1
		}
		best = bestAmong(p, xslices.Filter(otherFunctionFields(p), isConvincing))
		a.Guessed = a.Guessed.With(guessedRole(vocab.Function, best.field))
	}
	p.Kind = cmp.Or(best.kind, vocab.Requests)
	if !given.IsRoleGiven(vocab.Function.String()) {
		p.Fields[vocab.Function] = withFallbacks(p, best.field, named)
	}
	return nil
}

func guessedRole(role vocab.Role, field table.Field) mapping.Mapping {
	if len(field) == 0 {
		return mapping.Mapping{}
	}
	return mapping.WithRole(role.String(), field.String())
}

// withFallbacks adds the columns that say what a line is if it has no function, such as a logger's message.
func withFallbacks(p *plan.Plan, field, named table.Field) table.Field {
	for _, c := range named {
		for row := c.First; row < p.Table.Len(); row++ {
			if field.At(row).IsNil() && !c.At(row).IsNil() {
				field = append(field, c)
				break
			}
		}
	}
	return field
}

// leaderField returns the columns that name a leader, also before they have that role.
func leaderField(p *plan.Plan) table.Field {
	named := xslices.Filter(candidatesOf(p, ruleFor(vocab.Leader)), func(c *table.Column) bool { return passes(p, vocab.Names, c) })
	return slices.Concat(p.Fields[vocab.Leader], named)
}

// arePolls reports whether the lines name leaders. If they have words of their own, most must, since the log of an
// election also has some such lines.
func arePolls(p *plan.Plan, words table.Field) bool {
	namesLeaders := func(c *table.Column) bool { return len(words) == 0 || 2*c.Count > words[0].Count }
	return p.Has(vocab.Leader) || slices.ContainsFunc(leaderField(p), namesLeaders)
}

// findPolledRoles returns the candidate in which each line has the role that a node said it had.
func findPolledRoles(p *plan.Plan) candidate {
	columns := p.Fields[vocab.Function]
	if columns == nil {
		columns = slices.Concat(p.Fields[vocab.State], p.Fields[vocab.Follower], freeColumns(p))
	}
	for _, c := range columns {
		field := table.Field{c}
		isFlag := passes(p, vocab.Flags, c) && (p.MayHaveRole(vocab.State, c.Name) || p.MayHaveRole(vocab.Follower, c.Name))
		switch {
		case isFlag && (c.Varies || len(p.Table.Files) > 1):
			ifSet := map[bool]string{true: vocab.Leads, false: vocab.Follows}
			return candidate{kind: vocab.Locks, field: table.Field{c.Mapped(func(v histories.Value) histories.Value {
				return histories.String(ifSet[cell.IsTrue(v) == p.MayHaveRole(vocab.State, c.Name)])
			})}, total: c.Count}
		case passes(p, vocab.RoleWords, c):
			return rate(p, vocab.Locks, field, countWords(p, field))
		}
	}
	return candidate{}
}

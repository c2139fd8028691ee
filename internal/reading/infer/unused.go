package infer

import (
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

// This file asks about the fields without a role. Such a field is tried in each role that its values allow.

// Unused returns the columns that have no role, and that the mapping does not mention.
func Unused(p *plan.Plan) []*table.Column {
	return xslices.Filter(p.Table.Columns, func(c *table.Column) bool { return isUnused(p, c) })
}

// WithoutRoles is like Unused, but also looks at the lines whose function is unknown.
func WithoutRoles(p *plan.Plan) table.Field {
	return xslices.Filter(freeColumns(p), func(c *table.Column) bool { return c.Varies && !c.HasObjects })
}

func isUnused(p *plan.Plan, c *table.Column) bool {
	isReadByChecks := p.HasOwnNames && (histories.IsRoleAnswerField(c.Name) || c.Name == "final?")
	hasBalance := slices.ContainsFunc(p.Accounts, func(account plan.BankAccount) bool { return account.Balance == c })
	isData := isInValue(p, c) || hasBalance
	hasMeaning := !isFree(p, c) || isData || p.HasWordsFor(c.Name)
	if isReadByChecks || hasMeaning {
		return false
	}
	return c.WithoutObjects().Count > 0 && isInRequests(p, c)
}

func isInRequests(p *plan.Plan, c *table.Column) bool {
	from, _ := slices.BinarySearchFunc(p.Requests, c.First, func(r plan.Request, row int) int { return int(r.Call) - row })
	if p.HasCalls {
		from = 0
	}
	return slices.ContainsFunc(p.Requests[from:], func(r plan.Request) bool { return !r.IsMarker() && isPresent(r.In(table.Field{c})) })
}

// An offer returns the choices in which a column has some role, if its values allow that.
type offer func(p *plan.Plan, c *table.Column) []mapping.Choice

var offers = map[vocab.Kind][]offer{
	vocab.Requests: {offerKey, offerOutcome, offerCondition, offerResult, offerAmount, offerSession, offerEpoch, offerOrder, offerSpan, offerNamesake, offerToken, offerLease},
	vocab.Messages: {offerKey, offerOutcome, offerConsumer, offerOffset, offerMessage, offerSpan},
	vocab.Locks:    {offerKey, offerOutcome, offerHolder, offerToken, offerLease},
	vocab.Polls:    {offerKey, offerOutcome, offerHolder, offerNamesake},
}

func askAboutUnusedFields(p *plan.Plan, _ mapping.Mapping, a *plan.Account) error {
	for _, c := range Unused(p) {
		choices := []mapping.Choice{{Text: "it does not matter", Mapping: mapping.Ignoring(c.Name)}}
		for _, offer := range offers[p.Kind] {
			choices = append(choices, offer(p, c)...)
		}
		if len(choices) > 1 {
			a.Ask(&mapping.Question{ID: "field " + c.Name, Field: c.Name, Row: c.First, Text: "it is not clear what the field " + c.Name + " means", Choices: choices})
		}
	}
	return nil
}

// asRole returns the choice in which some columns have a role, together with those that already have it.
func asRole(p *plan.Plan, role vocab.Role, text string, support mapping.Support, columns ...*table.Column) []mapping.Choice {
	if p.Fields[role] == nil && p.IsRoleGiven(role.String()) {
		return nil
	}
	names := slices.Concat(p.Fields[role], columns).Names()
	return []mapping.Choice{{Text: text, Mapping: mapping.WithRole(role.String(), names...), Support: support}}
}

// offerKey can show a violation only if the key is witnessed, since a write to another key may then have hidden one.
func offerKey(p *plan.Plan, c *table.Column) []mapping.Choice {
	hasNames := passes(p, vocab.Names, c) || passes(p, vocab.Znodes, c)
	if !hasNames || lexicon.Unit(c.Name) != 0 {
		return nil
	}
	// Each variant of a request may have its own field, as in input.Get.name and input.Put.name.
	isVariant := func(other *table.Column) bool {
		return vocab.LastPart(other.Name) == vocab.LastPart(c.Name) && isUnused(p, other)
	}
	field := table.Field(xslices.Filter(p.Table.Columns, isVariant))
	if len(field) == 1 && (!repeats(c) || !changesInSuccesses(p, c)) {
		return nil
	}
	lacking := xslices.Count(p.Requests, func(r plan.Request) bool { return !r.IsMarker() && cell.Word(r.In(field)) == "" })
	isInNearlyAll := 10*lacking <= len(p.Requests) // a few lines may be damaged
	if p.Kind == vocab.Requests && !p.Has(vocab.Key) && !isInNearlyAll {
		return nil
	}
	support, isAllowed := map[keySupport]mapping.Support{witnessed: mapping.Possible, nearlyWitnessed: mapping.Possible, unwitnessed: mapping.Excuse}[supportAsKey(p, field)]
	switch {
	case !isAllowed:
		return nil
	case p.Has(vocab.Key):
		return asRole(p, vocab.Scope, "it is a part of the key", support, field...)
	}
	return asRole(p, vocab.Key, "it is the key", support, field...)
}

// offerResult is for a field in which only reads have more than an outcome, if that was written. The value of a read may
// be only what its client hoped for.
func offerResult(p *plan.Plan, c *table.Column) []mapping.Choice {
	isOfChange := func(r plan.Request) bool {
		v := r.In(table.Field{c})
		isChange := !vocab.Observes(r.Name) && !hasAmount(r)
		return isChange && cell.IsFilled(v) && p.MeaningOf(v) == 0
	}
	isConstant := c.Count >= max(len(p.Requests), 2) && !changesInSuccesses(p, c)
	// A field that is called the result keeps that role, unless it has outcomes.
	hasOutput := p.IsRoleGiven(vocab.Output.String()) || (p.Has(vocab.Output) && !passes(p, vocab.OutcomeWords, p.Fields[vocab.Output][0]))
	if hasOutput || isConstant || slices.ContainsFunc(p.Requests, isOfChange) {
		return nil
	}
	choice := mapping.Choice{Text: "it is the result", Mapping: mapping.WithRole(vocab.Output.String(), c.Name), Support: mapping.Excuse}
	if stored, _ := storedIn(p, p.Fields[vocab.Value]); findEcho(p, stored, table.Field{c}) != nil {
		choice.Support = mapping.Possible
	} else if passes(p, vocab.Flags, c) && !cell.IsNumber(c.At(c.First)) {
		return asRole(p, vocab.Found, "it says whether a read found a value", mapping.Excuse, c)
	}
	return []mapping.Choice{choice}
}

// offerAmount is for numbers in increments that would otherwise add one.
func offerAmount(p *plan.Plan, c *table.Column) []mapping.Choice {
	mayBeAmount := func(r plan.Request) bool {
		return hasAmount(r) && r.Asked(r.Argument).IsNil() && isWhole(r.Asked(table.Field{c}))
	}
	isOfRead := func(r plan.Request) bool { return vocab.Observes(r.Name) && cell.IsFilled(r.In(table.Field{c})) }
	if lexicon.Unit(c.Name) != 0 || !slices.ContainsFunc(p.Requests, mayBeAmount) || slices.ContainsFunc(p.Requests, isOfRead) {
		return nil
	}
	return asRole(p, vocab.Input, "it is the amount", mapping.Possible, c)
}

// offerOrder is for events without times, if each return has more in a field than its call.
func offerOrder(p *plan.Plan, c *table.Column) []mapping.Choice {
	contradicts := func(r plan.Request) bool {
		call, _ := cell.ParseStamp(c.At(int(r.Call)), 0)
		end, _ := cell.ParseStamp(c.At(r.Last()), 0)
		return !call.Known || (r.Return > r.Call && !isLater(end, call))
	}
	if !p.HasCalls || p.Has(vocab.Time) || p.Order != "" || slices.ContainsFunc(p.Requests, contradicts) {
		return nil
	}
	byTime := mapping.WithRole(vocab.Time.String(), c.Name).With(mapping.Mapping{ChosenOrder: mapping.ByTime})
	return []mapping.Choice{{Text: "it is the time", Mapping: byTime, Support: mapping.Possible}}
}

// offerSpan is for lines with one time. Any number could be a duration, so that needs a unit.
func offerSpan(p *plan.Plan, c *table.Column) []mapping.Choice {
	part, flags := partOfSpan(p, c)
	if part == "" || (flags.IsRoleGiven(vocab.Duration.String()) && lexicon.Unit(c.Name) == 0) {
		return nil
	}
	return []mapping.Choice{{Text: "it is the " + part, Mapping: flags, Support: mapping.Excuse}}
}

// partOfSpan says what a column may add to lines with one time: their end if it is never earlier, their start if it is
// never later, or else their duration. part is "" if it can be none of these.
func partOfSpan(p *plan.Plan, c *table.Column) (part string, flags mapping.Mapping) {
	times := timeFields(p)
	if p.HasSpans() || len(times) == 0 {
		return "", flags
	}
	isInMostLines := 2*c.Count > len(p.Requests)
	if !c.Varies || !isInMostLines || !isLength(c.At(c.First)) {
		return "", flags
	}
	own := times[0]
	isClock := risesWith(p, c, own) && risesWith(p, own, c)
	_, notDuration := cell.ParseDuration(c.At(c.First))
	switch {
	case isClock && isNeverLater(p, own, c):
		return "end", withSpanRoles(own.Name, c.Name)
	case isClock && isNeverLater(p, c, own):
		return "start", withSpanRoles(c.Name, own.Name)
	case notDuration == nil:
		return "duration", mapping.WithRole(vocab.Duration.String(), c.Name)
	}
	return "", flags
}

// risesWith reports whether a column has at least the first time of another one in the last request, as a clock would.
func risesWith(p *plan.Plan, c, times *table.Column) bool {
	first, _ := cell.ParseStamp(times.At(times.First), 0)
	last, _ := cell.ParseStamp(c.At(p.Requests[len(p.Requests)-1].Last()), 0)
	return last.Whole >= first.Whole
}

// offerNamesake is for a field with a standard name whose role another field has got.
func offerNamesake(p *plan.Plan, c *table.Column) (choices []mapping.Choice) {
	for _, role := range []vocab.Role{vocab.Call, vocab.Return, vocab.Duration, vocab.Process, vocab.Epoch} {
		isRival := p.Has(role) && !p.IsRoleGiven(role.String()) && vocab.HasStandardName(c.Name, role)
		if isRival && c.Varies {
			text := "it takes the place of " + p.Fields[role].String()
			choices = append(choices, mapping.Choice{Text: text, Mapping: mapping.WithRole(role.String(), c.Name), Support: mapping.Possible})
		}
	}
	return choices
}

// offerCondition is for a field that only writes have, with values that were written or with versions.
func offerCondition(p *plan.Plan, c *table.Column) (choices []mapping.Choice) {
	field := table.Field{c}
	isOfOther := func(r plan.Request) bool { return r.Name != "write" && cell.IsFilled(r.Asked(field)) }
	if slices.ContainsFunc(p.Requests, isOfOther) {
		return nil
	}
	expected, _ := storedIn(p, field)
	for _, role := range []struct {
		source, target vocab.Role
		text           string
	}{{vocab.Value, vocab.Condition, "it is the value that a write expected"}, {vocab.Version, vocab.ExpectedVersion, "it is the version that a write expected"}} {
		source := p.Fields[role.source]
		isEarlier := func(r plan.Request) bool {
			v := r.In(source)
			return cell.Word(v) != "" && v != r.In(field) && expected[cell.Word(v)]
		}
		if !p.Has(role.target) && slices.ContainsFunc(p.Requests, isEarlier) {
			choices = append(choices, asRole(p, role.target, role.text, mapping.Possible, c)...)
		}
	}
	return choices
}

// offerSession is for the client and the server, which matter for the levels below linearizability.
func offerSession(p *plan.Plan, c *table.Column) (choices []mapping.Choice) {
	if !repeats(c) || !passes(p, vocab.Names, c) {
		return nil
	}
	if !p.Has(vocab.Node) && (p.BySession || vocab.HasStandardName(c.Name, vocab.Node)) {
		choices = asRole(p, vocab.Node, "it is the server that answered", mapping.Possible, c)
	}
	if !p.Has(vocab.Process) && p.BySession {
		choices = append(choices, asRole(p, vocab.Process, "it is the client", mapping.Possible, c)...)
	}
	return choices
}

// offerEpoch is for numbers beside roles that never go back at a node.
func offerEpoch(p *plan.Plan, c *table.Column) []mapping.Choice {
	last := map[histories.Value]int64{}
	goesBack := func(r plan.Request) bool {
		node := p.Get(r, vocab.Node)
		previous := last[node]
		epoch, isNumber := r.In(table.Field{c}).AsInt()
		last[node] = max(previous, epoch)
		return isNumber && epoch < previous
	}
	lacksEpoch := !p.Has(vocab.Epoch) && (p.Has(vocab.State) || p.Has(vocab.Leader))
	if !lacksEpoch || !passes(p, vocab.Numbers, c) || !repeats(c) || slices.ContainsFunc(p.Requests, goesBack) {
		return nil
	}
	return asRole(p, vocab.Epoch, "it is the term", mapping.Possible, c)
}

func offerConsumer(p *plan.Plan, c *table.Column) (choices []mapping.Choice) {
	if !repeats(c) || !passes(p, vocab.Names, c) {
		return nil
	}
	if !p.Has(vocab.Group) {
		choices = asRole(p, vocab.Group, "it is the consumer group", mapping.Excuse, c)
	}
	return append(choices, asRole(p, vocab.Process, "it is a part of the client's name", mapping.Excuse, c)...)
}

// offerOffset is for numbers that are the same in the send and the delivery of a message.
func offerOffset(p *plan.Plan, c *table.Column) []mapping.Choice {
	if p.Has(vocab.Version) || !passes(p, vocab.Versions, c) || supportAsKey(p, table.Field{c}) != witnessed || !identifiesMessages(p, c) {
		return nil
	}
	return asRole(p, vocab.Version, "it is the offset", mapping.Possible, c)
}

// offerMessage is for a second field that may identify a message, as payload may beside value. A damaged message would
// otherwise go unnoticed.
func offerMessage(p *plan.Plan, c *table.Column) []mapping.Choice {
	hasOnlyOffsets := slices.Equal(p.Fields[vocab.Value], p.Fields[vocab.Version])
	mayBeMessage := hasOnlyOffsets || vocab.HasStandardName(c.Name, vocab.Value)
	if p.IsRoleGiven(vocab.Value.String()) || !mayBeMessage || !identifiesMessages(p, c) {
		return nil
	}
	if sent, _ := storedIn(p, table.Field{c}); findEcho(p, sent, table.Field{c}) == nil {
		return nil
	}
	return []mapping.Choice{{Text: "it is the message", Mapping: mapping.WithRole(vocab.Value.String(), c.Name), Support: mapping.Possible}}
}

// offerHolder is for a second name of an instance. Each host may have its own worker 1.
func offerHolder(p *plan.Plan, c *table.Column) []mapping.Choice {
	if !repeats(c) || !vocab.HasStandardName(c.Name, vocab.Node) || p.IsRoleGiven(vocab.Node.String()) {
		return nil
	}
	if support := supportAsKey(p, table.Field{c}); support == refuted || support == nearlyWitnessed { // it would part what a holder does from its grant, as a logger's name does
		return nil
	}
	return asRole(p, vocab.Node, "it is a part of the instance's name", mapping.Possible, c)
}

// offerToken is for numbers that rise from grant to grant, with few exceptions, and that are the same in a grant and
// in its release.
func offerToken(p *plan.Plan, c *table.Column) []mapping.Choice {
	last := map[string]int64{}
	ofHolder := map[string]int64{}
	steps, setbacks, gaps := 0, 0, 0
	for _, r := range p.Requests {
		token, isToken := plan.ParseCount(r.In(table.Field{c}))
		holder := p.Name(r, vocab.Node, vocab.Process, vocab.Scope, vocab.Key)
		if granted, isKnown := ofHolder[holder]; isKnown && isToken && r.Name == vocab.Resigns && token != granted {
			return nil
		}
		if !vocab.Grants(r.Name) {
			continue
		}
		delete(ofHolder, holder)
		if !isToken {
			gaps++
			continue
		}
		lock := p.Name(r, vocab.Scope, vocab.Key)
		if previous, hasPrevious := last[lock]; hasPrevious && token <= previous {
			setbacks++
		}
		steps++
		last[lock] = token
		ofHolder[holder] = token
	}
	exceptions := setbacks + gaps
	isCounter := exceptions > 0 && exceptions <= 1+steps/5 && lexicon.Unit(c.Name) == 0
	hasCounter := p.Has(vocab.Token) || p.Has(vocab.Epoch)
	mayBeToken := isCounter && c.Varies && !describesHolders(p, c)
	if hasCounter || !mayBeToken {
		return nil
	}
	return asRole(p, vocab.Token, "it is the fencing token", mapping.Possible, c)
}

// describesHolders reports whether instances get a lock again and again, each with its own fixed value, such as a pid.
func describesHolders(p *plan.Plan, c *table.Column) bool {
	valueOf := map[string]histories.Value{}
	repeats := 0
	for _, r := range p.Requests {
		if !vocab.Grants(r.Name) {
			continue
		}
		holder, v := p.Name(r, vocab.Node, vocab.Process), r.In(table.Field{c})
		earlier, isKnown := valueOf[holder]
		if isKnown && earlier != v {
			return false
		}
		if isKnown {
			repeats++
		}
		valueOf[holder] = v
	}
	return repeats > 1
}

// offerLease is for a setting in grants, or for values with a unit.
func offerLease(p *plan.Plan, c *table.Column) []mapping.Choice {
	hasUnit := func(v histories.Value) bool {
		at, err := cell.ParseStamp(v, lexicon.Unit(c.Name))
		return err == nil && (at.Unit != 0 || vocab.UnixUnit([]int64{at.Whole}) != 0)
	}
	isSetting := !c.Varies && passes(p, vocab.Lengths, c)
	mayBeLease := isSetting || slices.ContainsFunc(c.Distinct(1), hasUnit)
	isOfGrant := func(r plan.Request) bool { return vocab.Grants(r.Name) && isPresent(r.In(table.Field{c})) }
	if p.Has(vocab.Lease) || !mayBeLease || !slices.ContainsFunc(p.Requests, isOfGrant) || vocab.HasStandardName(c.Name, vocab.Time) {
		return nil
	}
	return asRole(p, vocab.Lease, "it is the lease", mapping.Possible, c)
}

package infer

import (
	"math"
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// decideMessages completes the plan of a log of messages. Afterwards each request is a send, a poll, a drain or a
// marker, and a send has succeeded only if it was acknowledged.
func decideMessages(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	if p.Kind != vocab.Messages {
		return nil
	}
	hasOffsets := p.Has(vocab.Version)
	if !hasOffsets && !given.IsRoleGiven(vocab.Key.String()) {
		p.Fields[vocab.Key] = slices.DeleteFunc(slices.Clone(p.Fields[vocab.Key]), func(c *table.Column) bool { return !namesQueue(p, c) })
	}
	if err := decideStages(p, given, a); err != nil {
		return err
	}
	if err := errIfOnlyCounted(p); err != nil {
		return err
	}
	askIfNothingIsDelivered(p, a)
	decideAcknowledgements(p, given, a)
	if hasOffsets {
		askAboutFirstOffsets(p, a)
	}
	if !p.Has(vocab.Group) && !given.IsRoleGiven(vocab.Group.String()) {
		askAboutGroups(p, a)
	}
	return nil
}

// namesQueue reports whether every message has a value in a column, which is no partition. A message without an offset is
// identified across partitions, and often only its producer names the queue.
func namesQueue(p *plan.Plan, c *table.Column) bool {
	lacksName := func(r plan.Request) bool { return cell.Word(r.In(table.Field{c})) == "" && !r.Message().IsNil() }
	return !vocab.IsPartitionName(c.Name) && !slices.ContainsFunc(p.Requests, lacksName)
}

// errIfOnlyCounted refuses the output of a verifiable consumer that has logged only the number of its messages.
func errIfOnlyCounted(p *plan.Plan) error {
	hasDeliveries := make([]bool, len(p.Table.Files))
	for _, r := range p.Requests {
		if r.Name == vocab.Poll {
			hasDeliveries[p.Table.FileOf(r.Last())] = true
		}
	}
	count := table.Field(p.Table.Find("count"))
	for row := range p.Table.Len() {
		isCount := cell.IsSet(count.At(row)) && cell.Word(p.Fields[vocab.Function].At(row)) == "records_consumed"
		if isCount && !hasDeliveries[p.Table.FileOf(row)] {
			return p.Table.Errorf(row, "expected a line for each consumed message, found only their number; run kafka-verifiable-consumer with --verbose")
		}
	}
	return nil
}

// askIfNothingIsDelivered asks for the field of the message if there are deliveries, but none has one.
func askIfNothingIsDelivered(p *plan.Plan, a *plan.Account) {
	first := slices.IndexFunc(p.Requests, isDelivery)
	hasMessage := func(r plan.Request) bool { return isDelivery(r) && !r.Message().IsNil() }
	if first >= 0 && !slices.ContainsFunc(p.Requests, hasMessage) && len(p.Requests[first].Result) == 0 {
		candidates := slices.Concat(freeColumns(p), p.Fields[vocab.Outcome])
		askForField(a, p.Requests[first].Last(), vocab.Output, "no field is known to have the message that was received", candidates)
	}
}

// decideAcknowledgements gives an unknown outcome to each line that does not show that its message was stored or
// delivered. It turns the producer's acknowledgements into sends.
func decideAcknowledgements(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	saysAck := cell.Memoized(func(f *plan.Function) bool {
		return f.Name == vocab.Ack || (f.Name == vocab.Send && vocab.FunctionOf(vocab.Messages, f.Word) == vocab.Ack)
	})
	isProof := func(r plan.Request) bool {
		return saysAck(r.Function) || (r.Name == vocab.Send && p.Offset(r) != plan.NoOffset)
	}
	hasProofs := slices.ContainsFunc(p.Requests, isProof)
	hasAcks := slices.ContainsFunc(p.Requests, func(r plan.Request) bool { return saysAck(r.Function) })
	reportsFailure := cell.Memoized(func(f *plan.Function) bool {
		return !f.IsMarker() && mayReportFailure(f, given)
	})
	for i, r := range p.Requests {
		switch {
		case !r.Succeeded() || isProof(r):
		case reportsFailure(r.Function):
			p.Requests[i].Outcome = vocab.Uncertain
		case r.Name != vocab.Send || r.Call != r.Return || cell.Word(p.Get(r, vocab.Outcome)) != "":
		case hasAcks:
			p.Requests[i].Outcome = vocab.Uncertain
		case hasProofs || (p.Has(vocab.Version) && !p.Has(vocab.Error)):
			p.Requests[i].Outcome = outcomeWithoutOffset(p, r, a)
		}
	}
	for _, r := range p.Requests {
		if r.Name == vocab.Ack {
			r.Name = vocab.Send
		}
	}
}

// outcomeWithoutOffset returns the outcome of a send without an offset, in a log that has some. The producer may log
// only what was acknowledged, or all that it tried.
func outcomeWithoutOffset(p *plan.Plan, r plan.Request, a *plan.Account) vocab.Meaning {
	if stated := p.Words[vocab.NoOffset]; stated != "" {
		return max(vocab.Meanings[stated], vocab.Happened)
	}
	a.Ask(&mapping.Question{
		ID: "word " + vocab.NoOffset, Row: r.Last(),
		Text: "it is not clear whether the produced messages without an offset or an outcome were acknowledged",
		Choices: []mapping.Choice{
			{Text: "they may have failed", Mapping: mapping.WithWord(vocab.NoOffset, "unknown")},
			{Text: "they were all acknowledged", Mapping: mapping.WithWord(vocab.NoOffset, "ok")},
		},
	})
	p.Mapping = p.With(mapping.WithWord(vocab.NoOffset, "unknown"))
	return vocab.Uncertain
}

// A lowestOffset is the send or the poll with the lowest offset in a log.
type lowestOffset struct {
	plan.Request
	offset int64
}

// askAboutFirstOffsets asks why the consumers of a log began at another offset than its producers.
func askAboutFirstOffsets(p *plan.Plan, a *plan.Account) {
	type side struct{ log, function string }
	var logs table.Dictionary[string]
	lowest := map[side]lowestOffset{}
	firstPoll := int64(math.MaxInt64)
	for _, r := range p.Requests {
		offset := p.Offset(r)
		if offset == plan.NoOffset {
			continue
		}
		s := side{p.Name(r, vocab.Scope, vocab.Key), r.Name}
		if known, isKnown := lowest[s]; isKnown && known.offset <= offset {
			continue
		}
		lowest[s] = lowestOffset{r, offset}
		logs.Number(s.log)
		if r.Name == vocab.Poll {
			firstPoll = min(firstPoll, momentOfMessage(p, r))
		}
	}
	for _, log := range logs.Values {
		sent, polled := lowest[side{log, vocab.Send}], lowest[side{log, vocab.Poll}]
		if sent.Function == nil || polled.Function == nil {
			continue
		}
		// The verifiable consumer begins at the earliest offset, and its producer repeats the values of earlier runs.
		isVerifiable := vocab.IsVerifiableSend(sent.Word)
		mayBeSkipped := sent.offset < polled.offset && momentOfMessage(p, sent.Request) <= firstPoll
		if mayBeSkipped && !isVerifiable && p.OffsetReset == "" {
			a.Ask(offsetResetQuestion(sent.Last()))
		}
		if polled.offset < sent.offset && isVerifiable && p.Functions[vocab.EarlierRun] == "" {
			a.Ask(earlierRunQuestion(polled.Last()))
		}
	}
}

func offsetResetQuestion(row int) *mapping.Question {
	return &mapping.Question{
		ID: "offset reset", Row: row, Text: "nobody consumed the first messages, which were sent before any consumer logged a line",
		Choices: []mapping.Choice{
			{Text: "consumers began at the earliest offset", Mapping: mapping.Mapping{OffsetReset: mapping.ResetToEarliest}},
			{Text: "consumers began at the latest offset", Mapping: mapping.Mapping{OffsetReset: mapping.ResetToLatest}, Support: mapping.Excuse},
		},
	}
}

func earlierRunQuestion(row int) *mapping.Question {
	return &mapping.Question{
		ID: "word " + vocab.EarlierRun, Row: row, Text: "a consumed message precedes the first produced offset",
		Choices: []mapping.Choice{
			{Text: "a retry has stored it twice", Mapping: mapping.WithFunction(vocab.EarlierRun, vocab.Poll)},
			{Text: "an earlier run sent it", Mapping: mapping.WithFunction(vocab.EarlierRun, vocab.None)},
		},
	}
}

// askAboutGroups looks for a field with a value for each subscriber. Without offsets that may be the consumer itself, since
// its messages would otherwise all be duplicates.
func askAboutGroups(p *plan.Plan, a *plan.Account) {
	group := vocab.Group.String()
	consumer := p.Fields[vocab.Process]
	if !p.Has(vocab.Version) && doMostGoToAll(p, consumer) {
		p.Fields[vocab.Group] = consumer
		a.Ask(&mapping.Question{
			ID: "subscribers", Row: consumer[0].First, Text: "most messages went to every consumer",
			Choices: []mapping.Choice{
				{Text: "each consumer is to get every message", Mapping: mapping.WithRole(group, consumer.Names()...)},
				{Text: "the consumers share one queue", Mapping: mapping.WithRole(group, vocab.None)},
			},
		})
		return
	}
	words := p.Fields[vocab.Function]
	mayHaveSeveralWords := len(words) > 1 || xslices.Count(functionsOf(p), isDelivery) > 1 // which spares most logs a look at each message
	if mayHaveSeveralWords && doMostGoToAll(p, words) {
		asGroups := mapping.WithRole(group, words.Names()...).With(mapping.WithRole(vocab.Function.String(), words.Names()...))
		a.Ask(&mapping.Question{
			ID: "subscribers", Row: words[0].First, Text: "most messages have a delivery with each of several words",
			Choices: []mapping.Choice{
				{Text: "each message is to have only one of them", Mapping: mapping.WithRole(group, vocab.None)},
				{Text: "each word stands for its own subscriber or stage", Mapping: asGroups},
			},
		})
	}
	for _, c := range Unused(p) {
		if c.Varies && doMostGoToAll(p, table.Field{c}) {
			a.Ask(&mapping.Question{
				ID: "group " + c.Name, Field: c.Name, Row: c.First, Text: "most messages were delivered once for each value of " + c.Name,
				Choices: []mapping.Choice{
					{Text: "it does not matter", Mapping: mapping.Ignoring(c.Name)},
					{Text: "it is the consumer group", Mapping: mapping.WithRole(group, c.Name)},
				},
			})
		}
	}
}

// doMostGoToAll reports whether a field has several values in deliveries, and most messages were delivered with each.
func doMostGoToAll(p *plan.Plan, field table.Field) bool {
	const maxValues = 64 // one bit for each
	var values table.Dictionary[string]
	valuesOf := map[histories.Value]uint64{}
	for _, r := range p.Requests {
		if r.Name != vocab.Poll || r.Message().IsNil() {
			continue
		}
		number, _ := values.Number(field.Join(r.Last()))
		if number == maxValues {
			return false
		}
		valuesOf[r.Message()] |= 1 << number
	}
	forAll := 0
	for _, set := range valuesOf {
		if bits.OnesCount64(set) == len(values.Values) {
			forAll++
		}
	}
	return len(values.Values) > 1 && 2*forAll > len(valuesOf)
}

// momentOfMessage returns a number that orders the lines: the time, or the row if there are no times.
func momentOfMessage(p *plan.Plan, r plan.Request) int64 {
	if !p.Clock.IsSet {
		return int64(r.Last())
	}
	span, _ := p.Span(r) // package translate reports a bad time
	return max(span.Call, span.Return)
}

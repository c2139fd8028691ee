package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A log may have a line for each stage of a message: enqueued, confirmed, started, done. This file decides which of
// these words count as its send and as its delivery.

// A messageWord is a word in a log of messages.
type messageWord struct {
	*plan.Function
	row int // its first
	// isOpen is set unless the user has said what it means.
	isOpen bool
	// lines counts its lines with a message, and afterReceipt those whose message had been received under another word.
	lines, afterReceipt int
}

func (w *messageWord) isDelivery() bool { return w.Name == vocab.Poll }
func (w *messageWord) isSend() bool     { return w.Name == vocab.Send && !lexicon.MayBeFailure(w.Word) }

// isLaterStage reports whether the word mostly follows the delivery of a message, and does not say that it came again.
func (w *messageWord) isLaterStage() bool {
	return w.isOpen && 2*w.afterReceipt > w.lines && !strings.Contains(vocab.Fold(w.Word), "redelivered")
}

func (w *messageWord) rename(p *plan.Plan, function string) {
	w.Name = function
	p.Mapping = p.With(mapping.WithFunction(w.Word, function))
}

// decideStages corrects the functions of the words whose meaning depends on the others, and leaves out later stages.
func decideStages(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	words := xslices.ConvertAll(functionsOf(p), func(r plan.Request) *messageWord {
		return &messageWord{Function: r.Function, row: r.Last(), isOpen: given.Functions[r.Word] == ""}
	})
	isChanged := false
	for _, w := range words {
		hasDeliveries := slices.ContainsFunc(words, func(other *messageWord) bool { return other != w && other.isDelivery() })
		hasSends := slices.ContainsFunc(words, (*messageWord).isSend)
		isDeliveryReport := p.Has(vocab.Version) && slices.Contains(lexicon.Words(w.Word), "delivered") // as Kafka's producers say
		switch {
		case !w.isOpen:
		case (isDeliveryReport || w.Name == vocab.Ack) && hasDeliveries && !hasSends:
			w.rename(p, vocab.Send)
			isChanged = true
		case w.Name == vocab.Ack && hasSends && !hasDeliveries:
			w.rename(p, vocab.Poll)
			isChanged = true
		}
	}
	if isChanged { // only now are there both sends and deliveries, which show the field of the message
		a.Questions = slices.DeleteFunc(a.Questions, func(q *mapping.Question) bool { return q.ID == "role "+vocab.Value.String() })
		if err := decideArguments(p, given, a); err != nil {
			return err
		}
	}
	leaveOutLaterStages(p, words, a)
	return nil
}

func leaveOutLaterStages(p *plan.Plan, words []*messageWord, a *plan.Account) {
	// If the sends lack the offsets, then the acknowledgements that bring them are the producer's.
	acksBringOffsets := p.Has(vocab.Version) && !slices.ContainsFunc(p.Requests, func(r plan.Request) bool {
		return r.Name == vocab.Send && p.Offset(r) != plan.NoOffset
	})
	stages := xslices.Filter(words, func(w *messageWord) bool { return w.isDelivery() || (w.Name == vocab.Ack && !acksBringOffsets) })
	if len(stages) < 2 {
		return
	}
	received := countStages(p, stages)
	stages = slices.DeleteFunc(stages, func(w *messageWord) bool { return w.lines == 0 })
	deliveries := xslices.Filter(stages, func(w *messageWord) bool { return w.isDelivery() && !w.isLaterStage() })
	if len(deliveries) == 0 {
		return
	}
	var common []*messageWord
	for _, later := range xslices.Filter(stages, (*messageWord).isLaterStage) {
		switch {
		case lexicon.MayBeFailure(later.Word):
			later.rename(p, vocab.None)
		case later.isDelivery() && 2*later.lines < received:
			askAboutRareStage(later, a)
		default:
			common = append(common, later)
		}
	}
	if len(common) > 0 {
		chooseStage(p, deliveries, common, a)
	}
	before := len(p.Requests)
	p.Requests = slices.DeleteFunc(p.Requests, func(r plan.Request) bool { return r.Name == vocab.None })
	a.LeaveOut("lines about another stage of a message", before-len(p.Requests))
}

// countStages counts the lines of some words, and returns the number of messages that were received.
func countStages(p *plan.Plan, stages []*messageWord) (received int) {
	type identity struct {
		place   int32 // the number of its group and log
		message histories.Value
	}
	type receipt struct {
		word   *messageWord
		moment int64
	}
	var places table.Dictionary[string]
	eachLine := func(visit func(identity, receipt)) {
		for _, r := range p.Requests {
			i := slices.IndexFunc(stages, func(w *messageWord) bool { return w.Function == r.Function })
			if i >= 0 && !r.Message().IsNil() {
				place, _ := places.Number(p.Name(r, vocab.Group, vocab.Scope, vocab.Key))
				visit(identity{place, r.Message()}, receipt{stages[i], momentOfMessage(p, r)})
			}
		}
	}
	first := map[identity]receipt{}
	eachLine(func(id identity, line receipt) {
		known, isKnown := first[id]
		if line.word.isDelivery() && (!isKnown || line.moment < known.moment) {
			first[id] = line
		}
	})
	eachLine(func(id identity, line receipt) {
		line.word.lines++
		known, isKnown := first[id]
		if isKnown && known.word != line.word && known.moment <= line.moment {
			line.word.afterReceipt++
		}
	})
	return len(first)
}

// askAboutRareStage is for a word that follows the deliveries of few messages, and so may report a second one.
func askAboutRareStage(w *messageWord, a *plan.Account) {
	a.Ask(&mapping.Question{
		ID: "word " + w.Word, Row: w.row, Text: fmt.Sprintf("it is not clear whether %q is a further delivery of a message", w.Word),
		Choices: []mapping.Choice{
			{Text: "it is", Mapping: mapping.WithFunction(w.Word, vocab.Poll)},
			{Text: "it is a later stage", Mapping: mapping.WithFunction(w.Word, vocab.None)},
		},
	})
}

// chooseStage asks which stage each message must reach exactly once. The last one comes first, since a job that failed
// may be started again, but not if the user has named the word for a delivery.
func chooseStage(p *plan.Plan, deliveries, laterStages []*messageWord, a *plan.Account) {
	all := slices.Concat(deliveries, laterStages)
	choiceOf := func(chosen ...*messageWord) mapping.Choice {
		functions := map[string]string{}
		for _, w := range all {
			functions[w.Word] = vocab.None
		}
		for _, w := range chosen {
			functions[w.Word] = vocab.Poll
		}
		return mapping.Choice{Text: fmt.Sprintf("%q does", chosen[0].Word), Mapping: mapping.Mapping{Functions: functions}}
	}
	choices := []mapping.Choice{choiceOf(deliveries...)}
	for _, w := range laterStages {
		choices = append(choices, choiceOf(w))
	}
	if !slices.ContainsFunc(deliveries, func(w *messageWord) bool { return !w.isOpen }) {
		slices.Reverse(choices)
	}
	for _, w := range all {
		w.rename(p, choices[0].Functions[w.Word])
	}
	a.Ask(&mapping.Question{ID: "stage", Row: laterStages[0].row, Text: "it is not clear which line counts as the delivery of a message", Choices: choices})
}

package flatlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file infers the words and the id in the log of a job queue, which may have a line for each stage of a message:
// enqueued, started, done.

func (g *flatLog) findStageField() string {
	return g.findFieldOfWords(func(word string) bool { return vocab.StageOf(word) != 0 })
}

// isQueueLog reports whether lines with ids say that messages were sent and received. mayBeOneSide is set if another
// file may have either.
func (g *flatLog) isQueueLog(mayBeOneSide bool) bool {
	field := g.findStageField()
	otherField := g.findWordField(isOtherOperation)
	isCallGiven := g.IsRoleGiven("call")
	hasOwnNames := slices.Contains(g.names, "process") && slices.Contains(g.names, "type")
	hasOffsets := g.findField("version", "offset") != ""
	ids := g.findIDFields()
	hasID := func(line *Line) bool {
		return slices.ContainsFunc(ids, func(name string) bool { return name != field && !line.Get(name).IsNil() })
	}
	var sends, receives, others int
	for _, line := range g.lines {
		word := g.renamedWord(line.Get(field))
		if (len(g.times) > 1 || isCallGiven || hasOwnNames) && slices.Contains([]string{"enqueue", "dequeue", "push", "pop"}, vocab.Fold(word)) {
			return false // these are the operations of a model already
		}
		switch stage := g.stageOf(word); {
		case isOtherOperation(g.foldedFunction(line.Get(otherField))):
			others++
		case stage == vocab.Sent || (hasOffsets && saysDelivered(word)):
			sends++
		case stage != 0 && (hasID(line) || !vocab.IsAboutLifecycle(word)):
			receives++
		}
	}
	hasBothSides := (sends > 0 && receives > 0) || (mayBeOneSide && sends+receives > 0 && len(ids) > 0)
	return hasBothSides && 4*others < sends+receives
}

// stageOf is like vocab.StageOf, but fast enough to call for each line.
func (g *flatLog) stageOf(word string) vocab.Stage { return g.stages.Get(word, vocab.StageOf) }

func saysDelivered(word string) bool { return slices.Contains(lexicon.Words(word), "delivered") }

func isOtherOperation(word string) bool {
	return vocab.StageOf(word) == 0 && (vocab.RegisterFunction(word) != "" || functions.Named(word).Known())
}

// inferDeliveryReports takes "delivered" for a send if no other word is one, since that is how Kafka's producers call
// an acknowledgement.
func (g *flatLog) inferDeliveryReports() {
	if g.findField("version", "offset") == "" {
		return
	}
	reports := mapping.Mapping{Functions: map[string]string{}}
	hasReceives := false
	for _, line := range g.lines {
		word := g.renamedWord(histories.String(line.Word))
		switch stage := g.stageOf(word); {
		case lexicon.MayBeFailure(word):
		case stage == vocab.Sent:
			return
		case saysDelivered(word):
			reports.Functions[line.Word] = "send"
		default:
			hasReceives = hasReceives || stage == vocab.Delivered || stage == vocab.Handled
		}
	}
	if hasReceives {
		g.given = reports.With(g.given)
	}
}

// findIDFields returns the fields whose names suggest that they identify a message, the likeliest first.
func (g *flatLog) findIDFields() []string {
	ofMessage := g.findFields(strings.Fields("messageid msgid jobid taskid eventid jid job task")...)
	ofAnything := vocab.FilterNames(g.names, func(name string) bool {
		isClient := vocab.IsCalled(name, slices.Concat(clientNames, vocab.Roles["process"])...)
		return g.isFree(name) && !isClient && slices.Contains(lexicon.Words(name), "id")
	})
	return slices.Concat(ofMessage, g.findFields(payloadNames...), ofAnything, g.findFields("uuid", "order", "item", "seq", "sequence", "n", "key"))
}

// findIDField returns the likeliest field in which sends differ, and which receives have too. It returns "" if there is none.
func (g *flatLog) findIDField() (best string) {
	if g.IsRoleGiven("value") {
		return g.fieldOf("value")
	}
	field := g.fieldOf("f")
	for _, name := range g.findIDFields() {
		isSent := make(map[histories.Value]bool, len(g.lines)/2)
		var sends int
		var receives []*Line
		for _, line := range g.lines {
			stage := g.stageOf(g.renamedWord(line.Get(field)))
			switch v := line.Get(name); {
			case v.IsNil():
			case stage == vocab.Sent || (stage == 0 && slices.Contains(sendWords, line.function)):
				isSent[v] = true
				sends++
			default:
				receives = append(receives, line)
			}
		}
		const maxLinesOfSend = 3 // a failed attempt, the next one and its acknowledgement
		switch {
		case sends == 0 || maxLinesOfSend*len(isSent) < sends:
		case slices.ContainsFunc(receives, func(line *Line) bool { return isSent[line.Get(name)] }):
			return name
		default:
			best = cmp.Or(best, name)
		}
	}
	return best
}

// A stageWord is a word in the lines that have a message.
type stageWord struct {
	*Line // the first one
	stage vocab.Stage
	// lines counts them, and afterReceive counts those whose message some other word had already received.
	lines, afterReceive int
}

// inferStages gives each word the function send, ack, poll or drain, or none. Of several words that follow each
// other for one message, the first counts as its delivery, and a question offers the others.
func (g *flatLog) inferStages() {
	id := g.fieldOf("value")
	byWord := map[string]*stageWord{}
	var words []*stageWord
	firstReceive := make(map[histories.Value]string, len(g.lines)/2)
	meant := map[string]string{}
	for _, line := range g.lines {
		stage := g.stageOf(g.renamedWord(histories.String(line.Word)))
		if stage == vocab.FoundEmpty && line.Get(id).IsNil() {
			meant[line.Word] = "drain"
		}
		if stage == 0 || stage == vocab.FoundEmpty || line.Get(id).IsNil() {
			continue
		}
		if byWord[line.Word] == nil {
			byWord[line.Word] = &stageWord{Line: line, stage: stage}
			words = append(words, byWord[line.Word])
		}
		byWord[line.Word].lines++
		if cmp.Or(firstReceive[line.Get(id)], line.Word) != line.Word {
			byWord[line.Word].afterReceive++
		} else if stage == vocab.Delivered || stage == vocab.Handled {
			firstReceive[line.Get(id)] = line.Word
		}
	}
	var deliveries, laterStages []*stageWord
	for _, w := range words {
		isLater := 2*w.afterReceive > w.lines && g.given.Functions[w.Word] == "" && !vocab.SaysRedelivery(w.Word)
		switch {
		case w.stage == vocab.Sent && !(isLater && w != words[0] && words[0].stage == vocab.Sent): // "email sent" may be the job's work
			meant[w.Word] = "send"
		case isLater:
			laterStages = append(laterStages, w)
		case w.stage == vocab.Acknowledged && len(firstReceive) > 0:
			meant[w.Word] = "ack"
		default:
			meant[w.Word] = "poll"
			deliveries = append(deliveries, w)
		}
	}
	for _, w := range laterStages {
		meant[w.Word] = vocab.None
		g.askAboutStage(w, deliveries)
	}
	g.infer(mapping.Mapping{Functions: meant})
	for _, line := range g.lines {
		line.function = cmp.Or(meant[line.Word], line.function)
	}
}

// askAboutStage offers a later stage as the one that each message must reach exactly once.
func (g *flatLog) askAboutStage(later *stageWord, deliveries []*stageWord) {
	if len(deliveries) == 0 || lexicon.MayBeFailure(later.Word) || saysRetry(later.Word) {
		return
	}
	instead := withFunction(fmt.Sprintf("%q does", later.Word), later.Word, "poll")
	for _, w := range deliveries {
		instead.Functions[w.Word] = vocab.None
	}
	g.Questions.Add(&mapping.Question{
		ID: "word " + later.Word, Text: "it is not clear which line counts as the delivery of a message", Example: later.example(),
		Choices: []mapping.Choice{withFunction(fmt.Sprintf("%q does", deliveries[0].Word), later.Word, vocab.None), instead},
	})
}

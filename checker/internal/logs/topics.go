package logs

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// judgeTopics looks for a message in two logs that the event one-topic lists. Other logs may use the same values for
// different messages.
func (h *history) judgeTopics() {
	for _, e := range h.Faults {
		if e.F != lexicon.OneTopic {
			continue
		}
		type firstPoll struct {
			Message
			log int
		}
		polled := map[histories.Datum]firstPoll{}
		isCounted := map[histories.Datum]bool{}
		e.Value.EachElement(func(name histories.Value) {
			key, isKnown := h.Data.Find(histories.LogKey(name))
			log := slices.Index(h.Data.StepKeys(), key)
			if !isKnown || log < 0 {
				return
			}
			for _, at := range h.in(&h.logs[log]) {
				value := h.Data.Step(at.Step).Value
				switch first, wasPolled := polled[value]; {
				case !at.isPoll:
				case !wasPolled:
					polled[value] = firstPoll{at.Message, log}
				case first.log != log && !isCounted[value]:
					isCounted[value] = true
					h.add(verdicts.KindDuplicate, first.Message, at.Message)
				}
			}
		})
	}
}

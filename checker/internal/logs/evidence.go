package logs

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// completeProofs adds the messages that the anomalies rest on, besides the messages that they are
// about. For example, if a sender got no offset, only a poll shows where its message stands.
func (h *history) completeProofs() {
	for n := range h.Anomalies {
		a := &h.Anomalies[n]
		for _, at := range h.evidenceFor(a) {
			if at != nil && !slices.Contains(a.Messages, at.Message) {
				a.Support = append(a.Support, at.Message)
			}
		}
	}
}

// evidenceFor returns what an anomaly rests on. Some of the sightings may be nil.
func (h *history) evidenceFor(a *Anomaly) (evidence []*sighting) {
	first, last := h.at(a.Messages[0].Step), h.at(a.Messages[len(a.Messages)-1].Step)
	switch a.Kind {
	case verdicts.KindPrecommittedRead, verdicts.KindPollCycle:
		for _, poll := range a.Messages {
			evidence = append(evidence, h.send(h.at(poll.Step).number))
		}
	case verdicts.KindNonmonotonicSend, verdicts.KindIntNonmonotonicSend:
		return []*sighting{h.withPlace(first), h.withPlace(last)}
	case verdicts.KindLostWrite, verdicts.KindPartialWrite:
		if first.place > last.place { // not the offsets, but real time puts it first
			evidence = append(evidence, h.send(last.number))
		}
		if a.Kind == verdicts.KindPartialWrite {
			evidence = append(evidence, h.firstPollFrom(first.Op))
		}
	}
	return evidence
}

// withPlace returns a sighting of the same message that has an offset, or nil.
func (h *history) withPlace(sent *sighting) *sighting {
	if sent.place != nowhere {
		return sent
	}
	for _, at := range h.in(&h.logs[h.Data.Step(sent.Step).Key]) {
		if at.number == sent.number && at.place != nowhere {
			return at
		}
	}
	return nil
}

// firstPollFrom returns the poll that first showed a transaction to have taken effect, or nil.
func (h *history) firstPollFrom(sender int32) (first *sighting) {
	for n := range h.sightings {
		at := &h.sightings[n]
		isAnsweredPoll := at.isPoll && at.outcome == histories.Happened
		if !isAnsweredPoll || (first != nil && first.when <= at.when) {
			continue
		}
		if sent := h.send(at.number); sent != nil && sent.Op == sender {
			first = at
		}
	}
	return first
}

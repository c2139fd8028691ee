package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// An idlePart is a kind of event that is no operation, or a field of such events, which no check reads.
type idlePart struct {
	event string
	field string // "" for the whole event
	// likely is the name that may be meant. If the name is right, expected says what is wrong instead.
	likely, expected string
	isFault          bool // the whole event is an unfamiliar one of the nemesis
}

func (p idlePart) String() string {
	text := fmt.Sprintf("the event %.60s", cmp.Or(p.event, "without a function"))
	if p.field != "" {
		text = fmt.Sprintf("the field %.60s of %s", p.field, text)
	}
	switch {
	case p.expected != "":
		return text + " (expected " + p.expected + ")"
	case p.likely != "":
		return text + " (" + suggest.Question(p.likely) + ")"
	}
	return text
}

// question offers the mappings that explain the part.
func (p idlePart) question() *mapping.Question {
	q := &mapping.Question{Text: "no check reads " + p.String()}
	leaveOut := mapping.Mapping{Ignore: []string{p.field}}
	if p.field == "" {
		leaveOut = mapping.Mapping{Functions: map[string]string{p.event: vocab.None}}
	}
	if p.field == "" && p.likely != "" && p.expected == "" {
		q.Choices = []mapping.Choice{{Text: "it means " + p.likely, Mapping: mapping.Mapping{Functions: map[string]string{p.event: p.likely}}}}
	}
	q.Choices = append(q.Choices, mapping.Choice{Text: "it does not matter", Mapping: leaveOut})
	return q
}

// maxIdleParts limits how many idle parts are listed.
const maxIdleParts = 100

// findIdleParts returns what no check reads of the events that are no operations.
func findIdleParts(h *histories.History, ignored []string) (parts []idlePart) {
	for i := range h.Faults {
		e := &h.Faults[i]
		for _, p := range idlePartsOf(e) {
			isListed := slices.ContainsFunc(parts, func(known idlePart) bool { return known.event == e.F && known.field == p.field })
			if isListed || len(parts) == maxIdleParts || mapping.HasRelation(ignored, p.field, mapping.Same) {
				continue
			}
			p.event = e.F
			p.likely = vocab.LikelyName(p.field, vocab.FieldsOfEvent(e.F))
			if p.field == "" {
				p.likely = vocab.LikelyEvent(e.F)
			}
			parts = append(parts, p)
		}
	}
	return parts
}

// idlePartsOf sets only field, expected and isFault.
func idlePartsOf(e *histories.Event) (parts []idlePart) {
	known := vocab.FieldsOfEvent(e.F)
	switch {
	case known == nil:
		return []idlePart{{isFault: e.Process == histories.Nemesis && lexicon.IsUnfamiliarEvent(e.F)}}
	case vocab.ReportsRole(e.F) && e.Node == "":
		return []idlePart{{expected: "the field node"}}
	case e.F == vocab.MembersEvent && histories.Groups([]histories.Event{*e}) == nil:
		return []idlePart{{expected: "the process cluster, and a list of nodes in value"}}
	case e.F == vocab.GuaranteesEvent && !namesAssumptions(e):
		return []idlePart{{expected: "a value that lists only some of " + strings.Join(lexicon.Assumptions(), ", ")}}
	}
	if _, hasVersion := e.Version.Get(); hasVersion && vocab.ReportsRole(e.F) {
		parts = append(parts, idlePart{field: "version"})
	}
	for _, f := range e.Extra {
		form, isKnown := known[f.Name]
		if !f.Value.IsNil() && f.Name != "error" && !(isKnown && form.Fits(f.Value)) {
			parts = append(parts, idlePart{field: f.Name, expected: form.Name})
		}
	}
	return parts
}

// namesAssumptions reports whether an event "guarantees" names some assumptions, and nothing else.
func namesAssumptions(e *histories.Event) bool {
	names := (&histories.History{Faults: []histories.Event{*e}}).Guarantees()
	isUnknown := func(name string) bool { return !slices.Contains(lexicon.Assumptions(), name) }
	return len(names) > 0 && !slices.ContainsFunc(names, isUnknown)
}

func noteIdleParts(parts []idlePart, a *plan.Account) {
	textsByIsFault := map[bool][]string{}
	for _, p := range parts {
		textsByIsFault[p.isFault] = append(textsByIsFault[p.isFault], p.String())
	}
	if ignored := textsByIsFault[false]; ignored != nil {
		a.Note("ignored: %s", strings.Join(ignored, ", "))
	}
	if faults := textsByIsFault[true]; faults != nil {
		a.Note("taken as a fault of unknown effect, which excuses nothing: %s; --function NAME=kill and the like say what it does", strings.Join(faults, ", "))
	}
}

// askAboutIdleParts returns a question for each idle part that strict input refuses. Jepsen's faults may have further
// fields, like its operations, unless these look like ours.
func (r *reading) askAboutIdleParts() (questions []*mapping.Question) {
	for _, p := range findIdleParts(r.history, r.plan.Ignore) {
		isFurtherField := p.field != "" && vocab.NamedEvents[p.event] == nil && p.likely+p.expected == ""
		if !isFurtherField || !r.isJepsen() {
			q := p.question()
			q.Row = int(xslices.Find(r.plan.Requests, func(request plan.Request) bool { return request.Name == p.event }).Call)
			questions = append(questions, q)
		}
	}
	return questions
}

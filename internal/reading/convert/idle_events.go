package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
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
	file             string
	isFault          bool // the whole event is an unfamiliar one of the nemesis
	line             int  // of the first one; 0 if package histories has read the file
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
	if p.field == "" && p.likely != "" {
		q.Choices = []mapping.Choice{{Text: "it means " + p.likely, Mapping: mapping.Mapping{Functions: map[string]string{p.event: p.likely}}}}
	}
	q.Choices = append(q.Choices, mapping.Choice{Text: "it does not matter", Mapping: leaveOut})
	return q
}

// maxIdleParts limits how many idle parts are listed. One more is kept, to show that there are
// others.
const maxIdleParts = 100

// findIdleParts collects what no check reads of an event that is no operation.
func (r *reading) findIdleParts(it *timeline.Item) {
	for _, p := range idlePartsOf(&it.Event) {
		isListed := slices.ContainsFunc(r.idleParts, func(known idlePart) bool { return known.event == it.F && known.field == p.field })
		if isListed || len(r.idleParts) > maxIdleParts || (p.field != "" && mapping.HasRelation(r.Ignore, p.field, mapping.Same)) {
			continue
		}
		p.event = it.F
		p.file = it.File
		p.line = it.Line
		if p.field == "" {
			p.likely = vocab.LikelyEvent(it.F)
		} else {
			p.likely = vocab.LikelyName(p.field, vocab.FieldsOfEvent(it.F))
		}
		if p.expected != "" {
			p.likely = ""
		}
		r.idleParts = append(r.idleParts, p)
	}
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

func (r *reading) noteIdleParts() {
	var ignored, faults []string
	for i, p := range r.idleParts {
		switch {
		case i == maxIdleParts:
			ignored = append(ignored, "and more")
		case p.isFault:
			faults = append(faults, p.String())
		default:
			ignored = append(ignored, p.String())
		}
	}
	if len(ignored) > 0 {
		r.addNote("ignored: %s", strings.Join(ignored, ", "))
	}
	if len(faults) > 0 {
		r.addNote("taken as a fault of unknown effect, which excuses nothing: %s; --function NAME=kill and the like say what it does", strings.Join(faults, ", "))
	}
}

// unexplainedParts returns the idle parts that strict input refuses. Jepsen's faults may have further
// fields, like its operations, unless these look like ours.
func (r *reading) unexplainedParts() []idlePart {
	return slices.DeleteFunc(slices.Clone(r.idleParts), func(p idlePart) bool {
		return r.IsJepsen() && p.field != "" && vocab.NamedEvents[p.event] == nil && p.likely == "" && p.expected == ""
	})
}

// refuseIdleParts returns an error that lists the unexplained parts, or nil.
func (r *reading) refuseIdleParts() error {
	parts := r.unexplainedParts()
	if len(parts) == 0 {
		return nil
	}
	if parts[0].line == 0 {
		r.input.head = nil // only records have lines
		if _, again, err := r.input.readHistory(r.Options); err == nil && len(again.unexplainedParts()) > 0 {
			parts = again.unexplainedParts()
		}
	}
	var text strings.Builder
	text.WriteString("strict input refuses what no check reads; correct the file, or explain it with a flag or a mapping")
	for _, p := range parts {
		fmt.Fprintf(&text, "\n  %s:%d: %s", p.file, p.line, p)
		for _, c := range p.question().Choices {
			fmt.Fprintf(&text, "\n    if %s: %s", c.Text, c.FormatFlags())
		}
	}
	return &histories.InputError{File: parts[0].file, Line: parts[0].line, Message: text.String(), Code: histories.CodeDoubtful}
}

// nameEvent sets the function of the present event, which is no operation. It returns 0 if the mapping leaves
// the event out. An entry for clients, such as start=acquire, does not rename a fault.
func (f *file) nameEvent(it *timeline.Item) (n int) {
	it.F = cell.Word(f.cols.Get(layout.FRole))
	it.Extra = slices.Clone(it.Extra)
	switch meant := f.layout.Functions[it.F]; {
	case meant == vocab.None:
		f.addNote("events that are left out: %s", it.F)
		return 0
	case vocab.FieldsOfEvent(meant) != nil:
		it.F = meant
	}
	return 1
}

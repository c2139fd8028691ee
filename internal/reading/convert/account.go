package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// The notes of this file account for the fields and the records that do not count.

// idleNames returns the fields without a role, except the remarks of our own format.
func (r *reading) idleNames() (names []string) {
	for _, idle := range r.Idle {
		if !idle.IsEntry && !idle.HasWords && !r.IsRemark(idle.Name) {
			names = append(names, idle.Name)
		}
	}
	return names
}

func (r *reading) noteIdleFields() {
	if text := r.idleFieldsNote(); text != "" {
		r.addNote("%s", text)
	}
}

// forgetIdleFields removes fields that have turned out to count from the list of those without a role.
func (r *reading) forgetIdleFields(counts func(name string) bool) {
	outdated := r.idleFieldsNote()
	r.notes = slices.DeleteFunc(r.notes, func(note string) bool { return note == outdated })
	r.Idle = slices.DeleteFunc(r.Idle, func(idle *suspects.IdleField) bool { return counts(idle.Name) })
	r.noteIdleFields()
}

// acceptConsumerGroups removes the field with the consumer group from the list of fields without a role.
func (r *reading) acceptConsumerGroups(h *histories.History) {
	if !h.HasConsumerGroups() {
		return
	}
	patterns, _ := r.PatternsForRole(vocab.GroupField)
	r.forgetIdleFields(func(name string) bool {
		return lexicon.NamesConsumerGroup(name) || mapping.HasRelation(patterns, name, mapping.Same)
	})
}

func (r *reading) idleFieldsNote() string {
	const maxListed = 100
	names := r.idleNames()
	if len(names) == 0 {
		return ""
	}
	list := strings.Join(names[:min(len(names), maxListed)], ", ")
	if len(names) > maxListed {
		list += fmt.Sprintf(" and %d more", len(names)-maxListed)
	}
	return "ignored fields: " + list + "; --field gives one a role"
}

// noteIdleEntries lists what the mapping says about functions, words and fields that the files do not have.
func (r *reading) noteIdleEntries() {
	idle := r.With(mapping.Mapping{})
	idle.Fields = nil
	idle.Patterns = nil
	idle.TimeUnit = ""
	idle.DurationUnit = ""
	idle.LeaderPer = ""
	idle.OffsetReset = ""
	isInFiles := func(pattern string) bool {
		return slices.ContainsFunc(r.names, func(name string) bool { return mapping.RelationOf(pattern, name) != 0 })
	}
	maps.DeleteFunc(idle.Functions, func(name, _ string) bool { return r.usedFunctions[name] })
	maps.DeleteFunc(idle.Words, func(key, _ string) bool { return r.usedWords[key] })
	maps.DeleteFunc(idle.Returns, func(name, _ string) bool {
		return r.usedFunctions[name] || r.usedFunctions[vocab.SynonymOf(vocab.Fold(name))] || (name == "add" && r.HasSteps())
	})
	idle.Ignore = slices.DeleteFunc(idle.Ignore, isInFiles)
	idle.Skip = slices.DeleteFunc(idle.Skip, isInFiles)
	if idle.IsSet() && r.hasMappingFile { // which may serve many logs
		r.addRoutineNote("nothing in the input matches %s", idle.FormatFlags())
	} else if idle.IsSet() {
		r.addNote("nothing in the input matches %s", idle.FormatFlags())
	}
}

// An outcomeReason is the value of a field for which an operation did not simply succeed.
type outcomeReason struct {
	meaning vocab.Meaning
	field   string
	value   histories.Value
	varies  bool // there are more values
	// isLeftOut is set for a read without a result, which says nothing about the system.
	isLeftOut bool
}

// endings counts the operations for each reason.
type endings []reasonCount

type reasonCount struct {
	outcomeReason
	n int
}

func (all *endings) countReason(function string, r outcomeReason) {
	const maxValues = 3                                    // of one field, with one meaning
	if function == "drain" && r.meaning == vocab.Refused { // package flatlog adds one to each queue
		return
	}
	r.isLeftOut = r.meaning >= vocab.Refused && function == "read"
	alike := 0
	for i := range *all {
		c := &(*all)[i]
		if c.meaning != r.meaning || c.field != r.field || c.isLeftOut != r.isLeftOut {
			continue
		}
		alike++
		if c.value == r.value || alike == maxValues {
			c.n++
			c.varies = c.varies || c.value != r.value
			return
		}
	}
	*all = append(*all, reasonCount{r, 1})
}

func (c reasonCount) String() string {
	text := cell.DescribeValue(c.field, c.value)
	if c.varies {
		text += " or the like"
	}
	return fmt.Sprintf("%d where %s", c.n, text)
}

// omissions counts the records that the mapping leaves out, by the reason.
type omissions []omission

type omission struct {
	why string
	n   int
}

func (all *omissions) countReason(why string) {
	i := slices.IndexFunc(*all, func(o omission) bool { return o.why == why })
	if i < 0 {
		i = len(*all)
		*all = append(*all, omission{why: why})
	}
	(*all)[i].n++
}

// describe lists the counts of some reasons, and returns their sum.
func (all endings) describe(isWanted func(outcomeReason) bool) (text string, sum int) {
	var reasons []string
	for _, c := range all {
		if isWanted(c.outcomeReason) {
			reasons = append(reasons, c.String())
			sum += c.n
		}
	}
	return strings.Join(reasons, ", "), sum
}

// noteEndings says how many changes count for less than the others, and why.
func (r *reading) noteEndings() {
	for _, meaning := range []vocab.Meaning{vocab.Refused, vocab.Uncertain} {
		text, n := r.endings.describe(func(c outcomeReason) bool { return c.meaning == meaning && !c.isLeftOut })
		if n > 0 && r.translation == nil {
			r.addNote("%s: %s", map[vocab.Meaning]string{vocab.Refused: "operations that did not happen", vocab.Uncertain: "operations of unknown outcome"}[meaning], text)
		}
	}
}

// noteLines says how many lines there are, and which were left out. The note is routine only if none was.
func (r *reading) noteLines() {
	var reasons []string
	leftOut := r.remarkCount + r.skippedReturns
	if r.remarkCount > 0 {
		reasons = append(reasons, fmt.Sprintf("lines that are no requests: %d, first in line %d", r.remarkCount, r.firstRemark))
	}
	for _, o := range r.omitted {
		reasons = append(reasons, fmt.Sprintf("%s: %d", o.why, o.n))
		leftOut += o.n
	}
	if text, n := r.endings.describe(func(c outcomeReason) bool { return c.isLeftOut }); n > 0 && r.translation == nil {
		reasons = append(reasons, "reads without a result: "+text)
		leftOut += n
		if !r.Intervals {
			leftOut += n // their calls
		}
	}
	noun := cmp.Or(map[string]string{"csv": "row", "json": "record", "edn": "record"}[r.FormatName], "line")
	switch lines := english.Count(r.lineCount, noun); {
	case leftOut > 0:
		r.addNote("%s, %d used; left out are %s", lines, r.lineCount-leftOut, strings.Join(reasons, "; "))
	case r.isForeign():
		r.addToSummary(lines + ", all used")
	}
}

func (r *reading) isForeign() bool { return !r.OwnNames || r.translation != nil }

func (r *reading) addToSummary(text string) {
	r.addRoutineNote("%s", text)
	r.summary = append(r.summary, text)
}

// noteExamples says how the first change and the first read with a result were understood.
func (r *reading) noteExamples(h *histories.History) {
	var examples []string
	if r.translation != nil {
		examples = r.translation.Examples
	}
	for _, wantsRead := range []bool{false, true} {
		at := slices.IndexFunc(h.Operations, func(op histories.Operation) bool {
			isRead := vocab.IsCalledForResult(h.Functions[op.F])
			return op.Outcome == histories.Happened && isRead == wantsRead && (!isRead || !h.Data.Unpack(op.Result).IsNil())
		})
		if at >= 0 && r.translation == nil {
			examples = append(examples, describeOperation(h, &h.Operations[at]))
		}
	}
	if len(examples) > 0 && r.isForeign() {
		r.addToSummary(strings.Join(examples, "; "))
	}
}

// describeOperation returns a text such as "in line 3, client 2 reads 7 from k at db1".
func describeOperation(h *histories.History, op *histories.Operation) string {
	argument := h.Data.Unpack(op.Argument)
	text := fmt.Sprintf("calls %s(%.60s)", h.Functions[op.F], cell.Word(argument))
	preposition := " on "
	switch op.F {
	case histories.Read:
		text = fmt.Sprintf("reads %.60s", h.Data.Unpack(op.Result).EDN())
		preposition = " from "
	case histories.Write:
		text = fmt.Sprintf("writes %.60s", argument.EDN())
		preposition = " to "
	}
	if key := h.Keys[op.Key]; !key.IsNil() {
		text += preposition + h.KeyLabel(key)
	}
	if node := h.Nodes[op.Node]; node != "" {
		text += " at " + node
	}
	origin := h.OriginOf(op)
	return fmt.Sprintf("in line %d%s, %s %s", origin.Line, strings.TrimSuffix(" of "+origin.File, " of "), h.DescribeClient(op.Process), text)
}

package layout

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A field becomes a signal if both its name and its values say so. If only one of them does, it stays
// without a role, and suspectOutcome asks.

// outcomeFields finds the fields that say whether an operation happened.
func (l *Layout) outcomeFields(s *Sample, answered []string) {
	if l.IsRoleGiven("outcome") {
		return
	}
	isUnderstood := func(v histories.Value) bool {
		code, _ := v.AsInt()
		return cell.IsFlag(v) || l.MeaningOf(v) >= vocab.Happened || (code >= 200 && code < 300)
	}
	free := vocab.FilterNames(answered, l.isExtra)
	var found []string
	if name := l.BestNameForRole("type", free); l.Intervals && name != "" && name != l.Input {
		found = append(found, name)
	}
	for _, name := range slices.Concat(l.FindAll("outcome", free), free) {
		hint := lexicon.HintOf(vocab.LastPart(name))
		isUsual := l.BestNameForRole("outcome", []string{name}) != ""
		isFlagOfSuccess := hint == lexicon.Success && s.allValues(name, cell.IsFlagOrEmpty)
		isVague := vocab.IsCalled(name, "state", "reason", "cause") && !s.allValues(name, func(v histories.Value) bool { return l.MeaningOf(v) >= vocab.Happened || !cell.IsFilled(v) })
		isCode := hint == lexicon.Code && !l.Explicit && !isVague && s.anyValue(name, isUnderstood)
		switch {
		case slices.Contains(found, name) || l.AssignsRoleTo(name):
		case isUsual && s.anyValue(name, isUnderstood) && (len(found) == 0 || s.allValues(name, func(v histories.Value) bool { return isUnderstood(v) || !cell.IsFilled(v) })):
			found = append(found, name)
		case (isFlagOfSuccess && !l.Explicit) || isCode:
			found = append(found, name)
		}
	}
	for _, name := range l.childFields(s, l.Output) {
		m := l.MeaningOf(histories.String(vocab.LastPart(name)))
		switch {
		case l.isTagged(s, l.Output) && m >= vocab.Refused && l.isExtra(name):
			found = append(found, l.Output+".*")
		case vocab.IsCalled(name, "t", "tag") && s.anyValue(name, isUnderstood):
			found = append(found, name)
		}
	}
	if l.outputIsOutcome(s) {
		found = append(found, l.Output)
		l.Of["output"] = nil
	}
	l.assignRole("outcome", slices.Compact(found)...)
}

// outputIsOutcome reports whether the field of the result has the outcome, also for reads. They then
// have their results in the field of the value.
func (l *Layout) outputIsOutcome(s *Sample) bool {
	if l.IsRoleGiven("output") || l.Output == "" || s.anyValue(l.Output, cell.IsMap) {
		return false
	}
	isWord := func(v histories.Value) bool {
		return l.MeaningOf(v) >= vocab.Happened || !cell.IsFilled(v) || cell.LooksLikeOutcome(v)
	}
	says := false
	hasOthers := false
	s.forEachRecord(l, func(c *Columns, f string) {
		output := c.Get(OutputRole)
		value := c.Get(ValueRole)
		if f == "read" {
			says = says || l.MeaningOf(output) == vocab.Happened || (l.Intervals && cell.IsTrue(output) && cell.IsFilled(value) && value != output)
			hasOthers = hasOthers || (cell.IsFilled(value) && value == output) || !isWord(output)
		}
	})
	return says && !hasOthers
}

// errorFields finds further fields that are set if something went wrong, such as errno and is_timeout.
func (l *Layout) errorFields(s *Sample, answered []string) {
	if l.Explicit {
		return
	}
	for _, name := range vocab.FilterNames(answered, l.isExtra) {
		if lexicon.HintOf(vocab.LastPart(name)) != lexicon.Failure || l.AssignsRoleTo(name) {
			continue
		}
		role := "error"
		if lexicon.MayHaveHappened(vocab.LastPart(name)) {
			role = "unknown"
		}
		if !l.IsRoleGiven(role) && (role == "error" || s.allValues(name, cell.IsFlagOrEmpty)) {
			l.Of[role] = append(l.Of[role], name)
		}
	}
}

// checkOutput handles reads whose results seem to be in the field of the value, although there is one
// for results. All reads would otherwise count as having found nothing.
func (l *Layout) checkOutput(s *Sample) error {
	value := l.FirstField("value")
	if l.IsRoleGiven("output") || !l.Intervals || len(l.Of["output"]) == 0 || value != vocab.LastPart(value) || value == l.Input {
		return nil
	}
	var readsHaveValues, readsHaveResults, changesHaveResults bool
	s.forEachRecord(l, func(c *Columns, f string) {
		output := c.Get(OutputRole)
		if f != "read" {
			changesHaveResults = changesHaveResults || !output.IsNil()
			return
		}
		readsHaveValues = readsHaveValues || cell.IsFilled(c.Get(ValueRole))
		readsHaveResults = readsHaveResults || output == cell.Zero || cell.HasResult(output)
		changesHaveResults = changesHaveResults || cell.IsFilled(output)
	})
	switch {
	case !readsHaveValues || readsHaveResults:
		return nil
	case changesHaveResults:
		l.Of["output"] = append(l.Of["output"], value)
		return nil
	}
	both := mapping.Mapping{Fields: map[string]string{"value": value, "output": value}}
	return fmt.Errorf("expected the results of reads in %s, found them only in %s; set %s, or %s if they found nothing",
		l.FirstField("output"), value, both.FormatFlags(), mapping.FieldFlag("output", cmp.Or(l.Of["output"]...)))
}

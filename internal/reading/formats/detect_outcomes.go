package formats

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A field becomes a signal if both its name and its values say so. If only one of them does, it stays
// without a role, and suspectOutcome asks.

// outcomeFields finds the fields that say whether an operation happened.
func (l *layout) outcomeFields(s *sample, answered []string) {
	if l.isRoleGiven("outcome") {
		return
	}
	isUnderstood := func(v histories.Value) bool {
		code, _ := v.AsInt()
		return isFlag(v) || l.meaningOf(v) >= happened || (code >= 200 && code < 300)
	}
	free := filterNames(answered, l.isExtra)
	var found []string
	if name := l.bestNameForRole("type", free); l.intervals && name != "" && name != l.input {
		found = append(found, name)
	}
	for _, name := range slices.Concat(l.findAll("outcome", free), free) {
		hint := lexicon.HintOf(lastPart(name))
		isUsual := l.bestNameForRole("outcome", []string{name}) != ""
		isFlagOfSuccess := hint == lexicon.Success && s.allValues(name, isFlagOrEmpty)
		isVague := isCalled(name, "state", "reason", "cause") && !s.allValues(name, func(v histories.Value) bool { return l.meaningOf(v) >= happened || !isFilled(v) })
		isCode := hint == lexicon.Code && !l.explicit && !isVague && s.anyValue(name, isUnderstood)
		switch {
		case slices.Contains(found, name) || l.assignsRoleTo(name):
		case isUsual && s.anyValue(name, isUnderstood) && (len(found) == 0 || s.allValues(name, func(v histories.Value) bool { return isUnderstood(v) || !isFilled(v) })):
			found = append(found, name)
		case (isFlagOfSuccess && !l.explicit) || isCode:
			found = append(found, name)
		}
	}
	for _, name := range l.childFields(s, l.output) {
		m := l.meaningOf(histories.String(lastPart(name)))
		switch {
		case l.isTagged(s, l.output) && m >= refused && l.isExtra(name):
			found = append(found, l.output+".*")
		case isCalled(name, "t", "tag") && s.anyValue(name, isUnderstood):
			found = append(found, name)
		}
	}
	if l.outputIsOutcome(s) {
		found = append(found, l.output)
		l.of["output"] = nil
	}
	l.assignRole("outcome", slices.Compact(found)...)
}

// outputIsOutcome reports whether the field of the result has the outcome, also for reads. They then
// have their results in the field of the value.
func (l *layout) outputIsOutcome(s *sample) bool {
	if l.isRoleGiven("output") || l.output == "" || s.anyValue(l.output, isMap) {
		return false
	}
	isWord := func(v histories.Value) bool { return l.meaningOf(v) >= happened || !isFilled(v) || looksLikeOutcome(v) }
	says := false
	hasOthers := false
	s.forEachRecord(l, func(c *columns, f string) {
		output := c.get(outputRole)
		value := c.get(valueRole)
		if f == "read" {
			says = says || l.meaningOf(output) == happened || (l.intervals && isTrue(output) && isFilled(value) && value != output)
			hasOthers = hasOthers || (isFilled(value) && value == output) || !isWord(output)
		}
	})
	return says && !hasOthers
}

// errorFields finds further fields that are set if something went wrong, such as errno and is_timeout.
func (l *layout) errorFields(s *sample, answered []string) {
	if l.explicit {
		return
	}
	for _, name := range filterNames(answered, l.isExtra) {
		if lexicon.HintOf(lastPart(name)) != lexicon.Failure || l.assignsRoleTo(name) {
			continue
		}
		role := "error"
		if lexicon.MayHaveHappened(lastPart(name)) {
			role = "unknown"
		}
		if !l.isRoleGiven(role) && (role == "error" || s.allValues(name, isFlagOrEmpty)) {
			l.of[role] = append(l.of[role], name)
		}
	}
}

// checkOutput handles reads whose results seem to be in the field of the value, although there is one
// for results. All reads would otherwise count as having found nothing.
func (l *layout) checkOutput(s *sample) error {
	value := l.firstField("value")
	if l.isRoleGiven("output") || !l.intervals || len(l.of["output"]) == 0 || value != lastPart(value) || value == l.input {
		return nil
	}
	var readsHaveValues, readsHaveResults, changesHaveResults bool
	s.forEachRecord(l, func(c *columns, f string) {
		output := c.get(outputRole)
		if f != "read" {
			changesHaveResults = changesHaveResults || !output.IsNil()
			return
		}
		readsHaveValues = readsHaveValues || isFilled(c.get(valueRole))
		readsHaveResults = readsHaveResults || output == zero || hasResult(output)
		changesHaveResults = changesHaveResults || isFilled(output)
	})
	switch {
	case !readsHaveValues || readsHaveResults:
		return nil
	case changesHaveResults:
		l.of["output"] = append(l.of["output"], value)
		return nil
	}
	both := Mapping{Fields: map[string]string{"value": value, "output": value}}
	return fmt.Errorf("expected the results of reads in %s, found them only in %s; set %s, or %s if they found nothing",
		l.firstField("output"), value, both.formatFlags(), fieldFlag("output", cmp.Or(l.of["output"]...)))
}

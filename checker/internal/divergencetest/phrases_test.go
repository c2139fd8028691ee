package divergencetest

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file compares the phrases that sentences are made of with one operation.

const (
	timePattern  = `(?:[\d.]+ m?s|event \d+)`
	keyPattern   = `(?:list |log )?[xyz]`
	valuePattern = `(?:#\{[^}]*\}|\[[^]]*\]|nil|-?\d+|n\d)(?: \((?:version|epoch) \d+\)| without \d+(?:, \d+)*)?`
	whoPattern   = `(?:n\d|[Cc]lient \d+(?:'s view)?|[Tt]he system)(?: on path \w)?`
)

// phrase is a part of a sentence that says something of an access.
type phrase struct {
	pattern string
	fits    func(s *story, text string, a *access) bool
}

var phrases = map[string]phrase{
	"at": {timePattern, func(s *story, text string, a *access) bool {
		return a.outcome == "ok" && s.isTime(text, a.completed)
	}},
	"sent": {timePattern, func(s *story, text string, a *access) bool { return s.isTime(text, a.invoked) }},
	"key":  {keyPattern, func(_ *story, text string, a *access) bool { return isKey(text, a) }},
	"deleted": {keyPattern, func(_ *story, text string, a *access) bool {
		return isKey(text, a) && a.isWrite && a.value == "nil"
	}},
	"value": {valuePattern, (*story).isValue},
	"who":   {whoPattern, (*story).isOwner},
	"outcome": {`which failed|and \w+ acknowledged it`, func(_ *story, text string, a *access) bool {
		return text == map[string]string{"ok": "and later acknowledged it", "info": "and never acknowledged it", "fail": "which failed"}[a.outcome]
	}},
	"client": {`\d+`, func(_ *story, text string, a *access) bool { return number(text) == a.client }},
	"number": {`\d+`, func(_ *story, text string, a *access) bool { return number(text) == a.version }},
}

// compounds are the phrases that are made of others. A $ stands for the access.
var compounds = map[string]string{
	"had": `(?:had {$.key} = {$.value}|said that {$.value} leads {$.key} \(epoch {$.number}\)` +
		`|(?:delivered|polled) {$.message})`,
	"message": `message {$.value} at offset {$.number} of {$.key}`,
	"change": `(?:the (?:change|move) of {$.key} to {$.value}|the (?:addition|append) of {$.value} to {$.key}` +
		`|the deletion of {$.deleted}|epoch {$.number} of {$.key} \(led by {$.value}\)|{$.message})`,
}

// isTime reports whether a text is the time of an event, as far as its digits go.
func (h *history) isTime(text string, position int) bool {
	if h.tickMS == 0 {
		return text == "event "+strconv.Itoa(position)
	}
	digits, unit, _ := strings.Cut(text, " ")
	_, decimals, _ := strings.Cut(digits, ".")
	said, err := strconv.ParseFloat(digits, 64)
	actual := float64(position * h.tickMS)
	if unit == "s" {
		actual /= 1000
	}
	return err == nil && math.Abs(said-actual) < 0.501*math.Pow10(-len(decimals))
}

func isKey(text string, a *access) bool { return text == a.key || strings.HasSuffix(text, " "+a.key) }

func (s *story) isOwner(text string, a *access) bool {
	name, path, hasPath := strings.Cut(strings.ToLower(text), " on path ")
	switch {
	case hasPath && path != a.path:
		return false
	case name == "the system":
		return a.node == ""
	}
	return strings.TrimSuffix(name, "'s view") == a.owner()
}

var numberedValue = regexp.MustCompile(`^(.*?)(?: leads)? (?:\(version|\(epoch|at offset) (\d+)\)?$`)

func (s *story) isValue(text string, a *access) bool {
	if m := numberedValue.FindStringSubmatch(text); m != nil {
		return number(m[2]) == a.version && s.isValue(m[1], a)
	}
	if rest, absent, ok := strings.Cut(text, " without "); ok {
		isThere := func(v string) bool { return slices.Contains(a.elements, v) }
		return !slices.ContainsFunc(strings.Split(absent, ", "), isThere) && s.isValue(rest, a)
	}
	if strings.Contains(text, "…") {
		return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), "…", ".+") + "$").MatchString(a.value)
	}
	return text == a.value || (text == "deleted" && a.isWrite && a.value == "nil") || fmt.Sprint(text, "/", a.version) == a.value
}

// sentence is a form of words, and what it claims besides that its phrases fit. In the form, {r.at} is the time of
// some fact r, and {n} is a number. The letter says which facts it can be: see story.candidates.
type sentence struct {
	form   *regexp.Regexp
	claims func(b binding) bool
}

// binding is a choice of the facts that a sentence speaks of.
type binding struct {
	*story
	a, b, e, h, l, p, r, w *access
	numbers                []string
}

var placeholder = regexp.MustCompile(`\{(\w)\.(\w+)\}`)

func expand(form string) string {
	return placeholder.ReplaceAllStringFunc(strings.ReplaceAll(form, "{n}", `(?P<n>-?\d+)`), func(text string) string {
		m := placeholder.FindStringSubmatch(text)
		if compound, ok := compounds[m[2]]; ok {
			return expand(strings.ReplaceAll(compound, "$", m[1]))
		}
		return fmt.Sprintf("(?P<%s_%s>%s)", m[1], m[2], phrases[m[2]].pattern)
	})
}

func says(form string, claims func(b binding) bool) sentence {
	return sentence{regexp.MustCompile(`^(?:` + expand(form) + `)\.?$`), claims}
}

// reads is the form of a step about the read with the given letter. finding may be empty.
func reads(letter, finding string, claims func(b binding) bool) sentence {
	if finding != "" {
		finding += ": it "
	}
	return says(strings.ReplaceAll(`At {$.at} {$.who} `+finding+`{$.had}`, "$", letter), claims)
}

// writes is the form of a step about the write a, which ends with a remark.
func writes(remark string, claims func(b binding) bool) sentence {
	const acknowledged = `At {a.at} {a.who} (?:acknowledged|committed) {a.change}`
	const sent = `At {a.sent} {a.who} was sent {a.change}, (?:{a.outcome})`
	return says(`(?:`+acknowledged+`|`+sent+`)`+remark, func(b binding) bool { return b.a.isWrite && (claims == nil || claims(b)) })
}

// confirms reports whether a text has this form, and is true of some of the story's facts.
func (f sentence) confirms(s *story, text string) bool {
	parts := f.form.FindStringSubmatch(text)
	if parts == nil {
		return false
	}
	b := binding{story: s}
	slots := map[string]**access{"a": &b.a, "b": &b.b, "e": &b.e, "h": &b.h, "l": &b.l, "p": &b.p, "r": &b.r, "w": &b.w}
	fitting := map[string][]*access{}
	var letters []string
	for i, name := range f.form.SubexpNames() {
		letter, kind, _ := strings.Cut(name, "_")
		switch {
		case name == "", parts[i] == "":
			continue
		case name == "n":
			b.numbers = append(b.numbers, parts[i])
			continue
		case !slices.Contains(letters, letter):
			letters = append(letters, letter)
			fitting[letter] = s.candidates(letter)
		}
		fitting[letter] = those(fitting[letter], func(a *access) bool { return phrases[kind].fits(s, parts[i], a) })
	}
	var choose func(letters []string) bool
	choose = func(letters []string) bool {
		if len(letters) == 0 {
			return f.claims == nil || f.claims(b)
		}
		return some(fitting[letters[0]], func(a *access) bool {
			*slots[letters[0]] = a
			return choose(letters[1:])
		})
	}
	return choose(letters)
}

package templates

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// maxComparedGroups is the number of groups beyond which it takes too long to try each pattern on all the others.
const maxComparedGroups = 200

func (g *group) template(all []*group) Template {
	t := Template{First: g.first, Count: g.count}
	var fixed strings.Builder
	for _, w := range g.words {
		if w.isVariable {
			t.Variables = append(t.Variables, w.values)
		} else {
			fixed.WriteString(w.values[0] + " ")
		}
	}
	t.Words = strings.TrimSpace(fixed.String())
	// A skipped line is never shown again, so the pattern for that allows little more than what was seen.
	t.Skip = g.pattern(func(_ int, w word) string { return w.narrowExpression() })
	if t.Variables == nil {
		return g.withFunctionGroup(t)
	}
	expressionOf := word.wideExpression
	if g.mayMatchOthers(all) {
		expressionOf = word.narrowExpression
	}
	t.Pattern = g.pattern(func(_ int, w word) string { return named(split.Placeholder, expressionOf(w)) })
	t.Use = g.pattern(func(number int, w word) string { return named(fmt.Sprint("part", number), expressionOf(w)) })
	return t
}

// withFunctionGroup completes a template without variable parts. Its pattern needs a group, or it would skip the lines.
func (g *group) withFunctionGroup(t Template) Template {
	start, end := 0, len(g.example)
	if spans := split.FindWords(g.example); len(spans) > 0 {
		start, end = spans[0][0], spans[len(g.words)-1][1]
	}
	t.Words = g.example[start:end]
	t.Pattern = "^" + quote(g.example[:start]) + named("op", quote(t.Words)) + g.endOfPattern()
	t.Use = t.Pattern
	return t
}

// pattern returns the pattern of a group, given the expression for each variable part. They are numbered from 1.
func (g *group) pattern(variable func(number int, w word) string) string {
	text := "^"
	number := 0
	for _, w := range g.words {
		text += quote(w.before)
		if w.isVariable {
			number++
			text += variable(number, w)
		} else {
			text += quote(w.values[0])
		}
	}
	return text + g.endOfPattern()
}

func (g *group) endOfPattern() string {
	if g.isCut {
		return ""
	}
	return quote(g.end) + "$"
}

// mayMatchOthers reports whether the wide pattern of a group would take the lines of another one.
func (g *group) mayMatchOthers(all []*group) bool {
	if len(all) > maxComparedGroups {
		return true
	}
	wide := regexp.MustCompile(g.pattern(func(_ int, w word) string { return w.wideExpression() }))
	return slices.ContainsFunc(all, func(other *group) bool { return other != g && wide.MatchString(other.example) })
}

func (w word) wideExpression() string {
	if slices.ContainsFunc(w.values, isList) {
		return `(?:\[.*?\]|\S+)`
	}
	return anyLike(w.values[0])
}

// anyLike returns an expression for as many words as a value has. A time may have two.
func anyLike(value string) string { return strings.Repeat(`\S+ `, strings.Count(value, " ")) + `\S+` }

// narrowExpression matches the plain words that a variable part had, and any word with a digit if it had one.
func (w word) narrowExpression() string {
	var choices []string
	for _, value := range w.values {
		choice := quote(value)
		if isList(value) {
			choice = `\[[\d\s,]*\]`
		} else if strings.Contains(value, " ") {
			choice = anyLike(value)
		} else if split.IsVariable(value) {
			choice = `\S*\d\S*`
		}
		if !slices.Contains(choices, choice) {
			choices = append(choices, choice)
		}
	}
	if len(choices) == maxValues { // it has further ones
		return `\S+`
	}
	if len(choices) == 1 {
		return choices[0]
	}
	return "(?:" + strings.Join(choices, "|") + ")"
}

func isList(value string) bool { return value[0] == '[' }

func named(name, expression string) string { return "(?P<" + name + ">" + expression + ")" }

// quote returns an expression for a text. Package regexp reads each byte that is not UTF-8 as U+FFFD.
func quote(text string) string { return regexp.QuoteMeta(string([]rune(text))) }

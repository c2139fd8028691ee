package main

import (
	_ "embed"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const correctionsFile = "cmd/internal/dev/answers/corrections.txt"

//go:embed corrections.txt
var correctionsText string

// A correction is an entry in corrections.txt, whose head describes the format.
type correction struct {
	firstLine      int
	release        string
	cases, changes []pattern
	reason         string
}

// A pattern is the value of a line "case:" or "change:".
type pattern struct {
	*regexp.Regexp
	text string
	line int
}

// compilePattern returns an expression that matches a whole text. In the pattern, * stands for any text.
func compilePattern(text string) *regexp.Regexp {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), `\*`, ".*") + "$")
}

func parseCorrections(text string) ([]correction, error) {
	var corrections []correction
	startsEntry := true
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" {
			startsEntry = true
			continue
		}
		if strings.HasPrefix(line, "#") {
			continue
		}
		if startsEntry {
			corrections = append(corrections, correction{firstLine: i + 1})
			startsEntry = false
		}
		if err := corrections[len(corrections)-1].parseLine(line, i+1); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", correctionsFile, i+1, err)
		}
	}
	for _, c := range corrections {
		if err := c.validate(); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", correctionsFile, c.firstLine, err)
		}
	}
	return corrections, nil
}

func (c *correction) parseLine(line string, number int) error {
	key, value, _ := strings.Cut(line, ":")
	value = strings.TrimSpace(value)
	switch key {
	case "release":
		if c.release != "" {
			return errors.New("the entry already has a release. Put an empty line between entries")
		}
		c.release = value
	case "case":
		c.cases = append(c.cases, pattern{Regexp: compilePattern(value), text: value, line: number})
	case "change":
		c.changes = append(c.changes, pattern{Regexp: compilePattern(value), text: value, line: number})
	case "reason":
		c.reason = strings.TrimSpace(c.reason + " " + value)
	default:
		return fmt.Errorf("expected release:, case:, change: or reason:, found %q", line)
	}
	return nil
}

func (c *correction) validate() error {
	switch {
	case releaseIndex(c.release) < 0:
		return fmt.Errorf("expected a release from releases.go, such as %s, found %q", releases[0].name, c.release)
	case len(c.cases) == 0:
		return errors.New("the entry has no case")
	case len(c.changes) == 0:
		return errors.New("the entry has no change")
	case c.reason == "":
		return errors.New("the entry has no reason")
	}
	return nil
}

// appliesTo reports whether r is the correction's release or an earlier one. What has changed since a release has
// usually changed since the earlier ones too, and should not need an entry for each.
func (c *correction) appliesTo(r release) bool {
	return releaseIndex(r.name) >= releaseIndex(c.release)
}

func (c *correction) matches(ch change) bool {
	return matchesAny(c.cases, ch.caseName) && matchesAny(c.changes, ch.what)
}

func matchesAny(patterns []pattern, text string) bool {
	return slices.ContainsFunc(patterns, func(p pattern) bool { return p.MatchString(text) })
}

// unexplainedChanges returns the changes since a release that no correction matches.
func unexplainedChanges(r release, changes []change, corrections []correction) []change {
	return slices.DeleteFunc(slices.Clone(changes), func(ch change) bool {
		return slices.ContainsFunc(corrections, func(c correction) bool { return c.appliesTo(r) && c.matches(ch) })
	})
}

// unusedPatterns returns the lines of a release's own corrections that explain none of its changes. Such a line
// would hide the next accidental change of the same kind.
func unusedPatterns(r release, changes []change, corrections []correction) (unused []pattern) {
	for _, c := range corrections {
		if c.release != r.name {
			continue
		}
		var caseNames, whats []string
		for _, ch := range changes {
			if c.matches(ch) {
				caseNames = append(caseNames, ch.caseName)
				whats = append(whats, ch.what)
			}
		}
		unused = append(unused, patternsWithoutMatch(c.cases, caseNames)...)
		unused = append(unused, patternsWithoutMatch(c.changes, whats)...)
	}
	return unused
}

func patternsWithoutMatch(patterns []pattern, texts []string) []pattern {
	return slices.DeleteFunc(slices.Clone(patterns), func(p pattern) bool { return slices.ContainsFunc(texts, p.MatchString) })
}

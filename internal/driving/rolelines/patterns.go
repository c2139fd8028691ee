package rolelines

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Patterns are regular expressions for the lines in which an instance shows its role. Each may be
// empty.
type Patterns struct{ Leads, Resigns, Works string }

// CheckPattern returns an error if a pattern is no valid regular expression, or would match every line.
func CheckPattern(text string) error {
	pattern, err := regexp.Compile(withName(text, "a1"))
	if err != nil {
		return fmt.Errorf(`%w; write \ before a character such as ( to match it as it is`, err)
	}
	if pattern.MatchString("") {
		return fmt.Errorf("the pattern %q matches even an empty line", text)
	}
	return nil
}

// CheckWorks is CheckPattern for the pattern of work. It also refuses several groups unless one is
// named token, since any of them could be the fencing token. The number of a job grows too, and would
// pass for a token.
func CheckWorks(text string) error {
	if err := CheckPattern(text); err != nil {
		return err
	}
	if works := regexp.MustCompile(withName(text, "a1")); works.NumSubexp() > 1 && works.SubexpIndex("token") < 0 {
		return errors.New(`works has several groups; mark that of the fencing token, as in (?P<token>\d+), or write the others as (?:…)`)
	}
	return nil
}

// Phrases implements systems.SystemAbilities.Phrases, so that reports quote the lines.
func (p Patterns) Phrases() systems.Phrases {
	if p.Leads == "" {
		return systems.Phrases{}
	}
	phrases := systems.Phrases{TakeOver: []string{phraseOf(p.Leads)}}
	if p.Resigns != "" {
		phrases.StepDown = []string{phraseOf(p.Resigns)}
	}
	return phrases
}

// phraseOf returns a pattern for the lines of any instance. It removes the groups, because a group in
// a phrase would be taken for the name of a partition.
func phraseOf(pattern string) string {
	parsed, _ := syntax.Parse(withName(pattern, `\S+`), syntax.Perl) // CheckPattern has checked it
	var ungroup func(*syntax.Regexp)
	ungroup = func(part *syntax.Regexp) {
		for _, inner := range part.Sub {
			ungroup(inner)
		}
		if part.Op == syntax.OpCapture {
			*part = *part.Sub[0]
		}
	}
	ungroup(parsed)
	return parsed.String()
}

// lineMatcher has the patterns of one instance, by what they show.
type lineMatcher map[systems.RoleSignKind]*regexp.Regexp

// of compiles the patterns for the named instance.
func (p Patterns) of(instance string) lineMatcher {
	m := lineMatcher{}
	for kind, pattern := range map[systems.RoleSignKind]string{systems.Leading: p.Leads, systems.Following: p.Resigns, systems.Working: p.Works} {
		if pattern != "" {
			m[kind] = regexp.MustCompile(withName(pattern, regexp.QuoteMeta(instance)))
		}
	}
	return m
}

// signs returns what a line shows, given that it was printed between two times. A line that matches
// the patterns for both roles is a resignation, since "not leader" also matches "leader".
func (m lineMatcher) signs(line string, since, until time.Time) (signs []systems.RoleSign) {
	matches := func(kind systems.RoleSignKind) bool { return m[kind] != nil && m[kind].MatchString(line) }
	if matches(systems.Following) {
		return []systems.RoleSign{{Kind: systems.Following, Since: since, Until: until}}
	}
	if matches(systems.Leading) {
		signs = append(signs, systems.RoleSign{Kind: systems.Leading, Since: since, Until: until})
	}
	if matches(systems.Working) {
		signs = append(signs, systems.RoleSign{Kind: systems.Working, Since: since, Until: until, Token: tokenIn(m[systems.Working], line)})
	}
	return signs
}

// tokenIn returns the number in the group that is named token, or in the only group.
func tokenIn(works *regexp.Regexp, line string) histories.Version {
	if works.NumSubexp() == 0 {
		return histories.Version{}
	}
	digits, base := works.FindStringSubmatch(line)[max(1, works.SubexpIndex("token"))], 10
	if hex, isHex := strings.CutPrefix(digits, "0x"); isHex { // as ZooKeeper's zxids are printed
		digits = hex
		base = 16
	}
	token, err := strconv.ParseInt(digits, base, 64)
	if err != nil {
		return histories.Version{}
	}
	return histories.At(token)
}

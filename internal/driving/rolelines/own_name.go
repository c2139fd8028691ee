package rolelines

import (
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
)

// OwnName stands in a pattern for the name of the instance that prints the line.
const OwnName = "${node}"

// withName replaces each OwnName in a pattern with an expression.
//
// The name must be a whole word, or a1 would match a10. But the pattern itself may say that the word
// goes on, as "${node}_" does for an identity such as a1_7f3a. A word boundary could then never match,
// so it is left out on that side. It stays if the pattern allows just any letter or digit there:
//
//	leader: ${node}       matches a1, but not a10 or a1_7f3a
//	leader: ${node}[_-]   matches a1_7f3a and a1-7f3a, but not a10_7f3a
//	leader: ${node}\S*    matches a1-7f3a, but not a10
func withName(pattern, expression string) string {
	parts := strings.Split(pattern, OwnName)
	sides := findSidesOfNames(parts)
	filled := parts[0]
	for i, part := range parts[1:] {
		name := sides[placeholderName(i)]
		filled += "(?:" + name.before.boundary() + expression + name.after.boundary() + ")" + part
	}
	return filled
}

// neighbors is a set of flags for the characters that a pattern allows next to the name.
type neighbors uint8

const (
	// spelledWordChar is an underscore, or a letter or digit that the pattern has as literal text.
	spelledWordChar neighbors = 1 << iota
	// anyWordChar is a letter or digit that the pattern does not spell out. It stands for a dot, a
	// class such as \d, and the edge of a pattern without an anchor.
	anyWordChar
)

// boundary returns the expression that has to stand between the name and its neighbors.
func (n neighbors) boundary() string {
	if n == spelledWordChar {
		return ""
	}
	return `\b`
}

// sidesOfName has the neighbors on both sides of one OwnName.
type sidesOfName struct{ before, after neighbors }

func placeholderName(i int) string { return fmt.Sprint("stalemate_own_name_", i) }

// findSidesOfNames takes the parts of a pattern between its OwnNames, and returns the sides of each
// OwnName by its placeholderName. The result is empty if the pattern is invalid.
func findSidesOfNames(parts []string) map[string]sidesOfName {
	pattern := parts[0]
	for i, part := range parts[1:] {
		pattern += "(?P<" + placeholderName(i) + ">.)" + part
	}
	byGroup := map[string]sidesOfName{}
	if parsed, err := syntax.Parse(pattern, syntax.Perl); err == nil {
		addSidesOfGroups(byGroup, parsed, sidesOfName{anyWordChar, anyWordChar})
	}
	return byGroup
}

// addSidesOfGroups adds the sides of each group within an expression, whose own sides are outer.
func addSidesOfGroups(byGroup map[string]sidesOfName, re *syntax.Regexp, outer sidesOfName) {
	switch re.Op {
	case syntax.OpCapture:
		byGroup[re.Name] = outer
	case syntax.OpStar, syntax.OpPlus, syntax.OpRepeat: // one repetition may stand next to another
		outer.before |= charsAtEdge(re.Sub[0], lastChar, 0)
		outer.after |= charsAtEdge(re.Sub[0], firstChar, 0)
	}
	for i, sub := range re.Sub {
		inner := outer
		if re.Op == syntax.OpConcat {
			inner.before = charsAtEdge(&syntax.Regexp{Op: syntax.OpConcat, Sub: re.Sub[:i]}, lastChar, outer.before)
			inner.after = charsAtEdge(&syntax.Regexp{Op: syntax.OpConcat, Sub: re.Sub[i+1:]}, firstChar, outer.after)
		}
		addSidesOfGroups(byGroup, sub, inner)
	}
}

// edge selects the first or the last character of a match.
type edge int

const (
	firstChar edge = iota
	lastChar
)

// charsAtEdge returns the characters that a match of an expression may have at one edge. If the match
// may be empty, the result includes beyond, which has the characters on the far side of the
// expression.
func charsAtEdge(re *syntax.Regexp, at edge, beyond neighbors) (chars neighbors) {
	switch re.Op {
	case syntax.OpLiteral:
		char := re.Rune[0]
		if at == lastChar {
			char = re.Rune[len(re.Rune)-1]
		}
		if syntax.IsWordChar(char) {
			return spelledWordChar
		}
		return 0
	case syntax.OpCharClass:
		return charsOfClass(re.Rune)
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return anyWordChar
	case syntax.OpBeginLine, syntax.OpEndLine, syntax.OpBeginText, syntax.OpEndText:
		return 0
	case syntax.OpConcat:
		farthestFirst := slices.Clone(re.Sub)
		if at == firstChar {
			slices.Reverse(farthestFirst)
		}
		for _, sub := range farthestFirst {
			beyond = charsAtEdge(sub, at, beyond)
		}
		return beyond
	}
	// What remains are groups, alternatives, repetitions, and expressions that match no character.
	for _, sub := range re.Sub {
		chars |= charsAtEdge(sub, at, beyond)
	}
	isOptional := re.Op == syntax.OpStar || re.Op == syntax.OpQuest || (re.Op == syntax.OpRepeat && re.Min == 0)
	if isOptional || len(re.Sub) == 0 {
		chars |= beyond
	}
	return chars
}

// charsOfClass takes a character class as pairs of the first and last character of each range.
func charsOfClass(ranges []rune) (chars neighbors) {
	for i := 0; i < len(ranges); i += 2 {
		for char := ranges[i]; char <= min(ranges[i+1], unicode.MaxASCII); char++ { // \b knows only ASCII
			if char == '_' {
				chars |= spelledWordChar
			} else if syntax.IsWordChar(char) {
				chars |= anyWordChar
			}
		}
	}
	return chars
}

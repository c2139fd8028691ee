package yamltext

import (
	"bytes"
	"fmt"
	"slices"
	"sort"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// refuseOddSpaces returns an error if a character such as a no-break space stands where YAML needs a space. Text that was
// copied from a web page often has them. Within a value or a comment they are ordinary text.
func refuseOddSpaces(text []byte) error {
	if !bytes.ContainsFunc(text, isOddSpace) {
		return nil
	}
	// The author meant ordinary spaces. If the document is the same with those, the odd ones do no harm.
	meant := tokensOf(bytes.Map(toSpace, text))
	if meant == nil || slices.Equal(tokensOf(text), meant) {
		return nil
	}
	// Keep the odd spaces in more and more lines, to find the first line in which they change the document.
	lines := bytes.SplitAfter(text, []byte("\n"))
	n := sort.Search(len(lines), func(n int) bool {
		mixed := append(bytes.Join(lines[:n+1], nil), bytes.Map(toSpace, bytes.Join(lines[n+1:], nil))...)
		return !slices.Equal(tokensOf(mixed), meant)
	})
	found, _ := utf8.DecodeRune(lines[n][bytes.IndexFunc(lines[n], isOddSpace):])
	name := "a special space"
	if strings.ContainsRune("\u00a0\u2007\u202f", found) {
		name = "a no-break space"
	}
	return fmt.Errorf("yaml: line %d: expected an ordinary space, found %s (%U)", n+1, name, found)
}

func isOddSpace(r rune) bool { return r != ' ' && unicode.Is(unicode.Zs, r) }

func toSpace(r rune) rune {
	if isOddSpace(r) {
		return ' '
	}
	return r
}

// token is a node of a document.
type token struct {
	kind     yaml.Kind
	children int
	value    string
}

// tokensOf returns the nodes of a text, or nil if it is invalid. All spaces in their values become ordinary ones.
func tokensOf(text []byte) []token {
	var document yaml.Node
	if yaml.Unmarshal(text, &document) != nil {
		return nil
	}
	return appendTokens(nil, &document)
}

func appendTokens(all []token, node *yaml.Node) []token {
	value := strings.Map(toSpace, node.Value)
	if words := strings.Fields(value); node.Style != 0 || len(words) > 1 { // free text may begin or end with any space
		value = strings.Join(words, " ")
	}
	all = append(all, token{node.Kind, len(node.Content), value})
	for _, child := range node.Content {
		all = appendTokens(all, child)
	}
	return all
}

package secrets

import (
	"regexp"
	"strings"
)

const wordPart = `'[^']*'|"(?:[^"\\]|\\.)*"|\\.`

var (
	// Each operator and each end of a line counts as a word, so that it separates a flag from what follows.
	anyWord       = regexp.MustCompile(`(?:` + wordPart + `|[^\s;&|<>()\\])+|[;&|<>()\n]`)
	quotedPart    = regexp.MustCompile(wordPart)
	inDoubleQuote = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\$`, `$`, "\\`", "`")
)

// shellWords returns the words of a command as a program gets them.
func shellWords(command string) (words []string) {
	command = strings.ReplaceAll(command, "\\\n", " ") // a continued line
	for _, typed := range anyWord.FindAllString(command, -1) {
		words = append(words, quotedPart.ReplaceAllStringFunc(typed, unquote))
	}
	return words
}

func unquote(part string) string {
	switch part[0] {
	case '\\':
		return part[1:]
	case '"':
		return inDoubleQuote.Replace(part[1 : len(part)-1])
	}
	return part[1 : len(part)-1]
}

// precedesProgram reports whether the word after this one names a program.
func precedesProgram(word string) bool {
	isSeparator := len(word) == 1 && strings.Contains(";&|(\n", word)
	return word == "" || word == "exec" || isSeparator
}

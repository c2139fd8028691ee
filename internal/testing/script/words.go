package script

import (
	"errors"
	"strings"
)

// splitSteps returns the words of each step of a line. What stands in quotes or brackets is part of one word.
func splitSteps(line string) ([][]string, error) {
	var steps [][]string
	var words []string
	for {
		line = strings.TrimSpace(line)
		endsLine := line == "" || line == "#" || strings.HasPrefix(line, "# ")
		endsStep := endsLine || line[0] == ';'
		if endsStep && len(words) > 0 {
			steps = append(steps, words)
			words = nil
		}
		if endsLine {
			return steps, nil
		}
		if endsStep {
			line = line[1:]
			continue
		}
		word, err := firstWord(line)
		if err != nil {
			return nil, err
		}
		words = append(words, word)
		line = line[len(word):]
	}
}

func firstWord(text string) (string, error) {
	depth := 0
	inQuotes := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			inQuotes = !inQuotes
		case inQuotes:
		case strings.IndexByte("[{(", c) >= 0:
			depth++
		case strings.IndexByte("]})", c) >= 0:
			depth--
		case depth == 0 && strings.IndexByte(" \t;", c) >= 0:
			return text[:i], nil
		}
	}
	if inQuotes || depth != 0 {
		return "", errors.New("quotes or brackets do not match in " + text)
	}
	return text, nil
}

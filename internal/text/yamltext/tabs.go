package yamltext

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v3"
)

// refuseTabs returns an error if a line that is indented with a tab makes the text invalid. YAML allows such lines within
// brackets, and within a value of several lines, such as a script.
//
// So the parser decides: a line is to blame if the text is valid up to the line before, and invalid with the line.
func refuseTabs(text []byte) error {
	if isValidYAML(text) {
		return nil
	}
	var number, start int // the number of the line, and its offset in text
	for line := range bytes.Lines(text) {
		number++
		end := start + len(line)
		if isIndentedWithTab(line) && !isValidYAML(text[:end]) {
			if !isValidYAML(text[:start]) {
				return nil // an earlier mistake or an open bracket, which is left to the parser
			}
			return fmt.Errorf("yaml: line %d: expected spaces, found a tab; YAML does not allow tabs for indentation", number)
		}
		start = end
	}
	return nil
}

func isIndentedWithTab(line []byte) bool {
	return bytes.HasPrefix(bytes.TrimLeft(line, " "), []byte("\t"))
}

func isValidYAML(text []byte) bool {
	var document yaml.Node
	return yaml.Unmarshal(text, &document) == nil
}

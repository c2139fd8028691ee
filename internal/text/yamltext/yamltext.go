// Package yamltext prepares a YAML file that a user wrote for the parser. It names two mistakes that an editor does not
// show: a tab in the indentation, and a character that only looks like a space. The parser would report the first in
// obscure words, and may silently take the second for a part of a name.
package yamltext

import "github.com/stalemate-io/stalemate/internal/text/bom"

// Decode returns the content of a file as UTF-8. An error begins with "yaml: line N: ", like those of the parser, and
// quotes nothing of the file, which may contain secrets.
func Decode(file []byte) ([]byte, error) {
	text := bom.Decode(file)
	if err := refuseTabs(text); err != nil {
		return nil, err
	}
	if err := refuseOddSpaces(text); err != nil {
		return nil, err
	}
	return text, nil
}

package migrate

import (
	"encoding/json"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// verdictFormat is the format of verdict.json.
var verdictFormat = format{
	name: "a verdict", versionField: "format", current: verdicts.Format,
	steps: map[int]func(object) error{
		1: upgradeVerdict1,
		2: upgradeVerdict2,
	},
}

// ParseVerdict parses the content of a verdict.json of any release. Errors begin with name.
func ParseVerdict(text []byte, name string) (*verdicts.Verdict, error) {
	text, err := verdictFormat.upgrade(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	v := &verdicts.Verdict{}
	if err := json.Unmarshal(text, v); err != nil {
		return nil, fmt.Errorf("%s: expected the JSON of a verdict, found %w", name, err)
	}
	return v, nil
}

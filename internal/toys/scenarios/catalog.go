package scenarios

import (
	"embed"
	"fmt"
	"path"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

//go:embed *.txt
var files embed.FS

// Names lists the names of the scenarios in alphabetical order.
func Names() []string {
	entries, _ := files.ReadDir(".") // an embedded root can always be read
	var names []string
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), path.Ext(e.Name())))
	}
	return names
}

// Load returns a scenario by its name.
func Load(name string) (*Scenario, error) {
	text, err := files.ReadFile(name + ".txt")
	if err != nil {
		return nil, fmt.Errorf("no scenario %q; %s", name, suggest.Listed(name, Names(), "stalemate lab scenario list"))
	}
	return Parse(name, string(text))
}

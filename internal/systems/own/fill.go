package own

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// hole matches a placeholder, ${name}, or $$ for a dollar sign. Any other use of a dollar
// sign is left to the shell.
var hole = regexp.MustCompile(`\$\$|\$\{[A-Za-z0-9_.-]+\}`)

// uses reports whether a command has a placeholder. ${nodes.ip} counts as ${n2.ip}.
func uses(command, name string) bool {
	holes := hole.FindAllString(command, -1)
	_, part, ofNode := strings.Cut(name, ".")
	return slices.Contains(holes, "${"+name+"}") || (ofNode && slices.Contains(holes, "${"+nodesName+"."+part+"}"))
}

// fill replaces the placeholders of a command with values. Names that only the environment
// has stay, for the shell to replace, so that their values appear in no file and in no
// list of processes.
func fill(command string, values map[string]string) (filled string, err error) {
	filled = hole.ReplaceAllStringFunc(command, func(h string) string {
		if h == "$$" {
			return "$"
		}
		name := h[2 : len(h)-1]
		if value, ok := values[name]; ok {
			return value
		}
		if _, ok := os.LookupEnv(name); !ok && err == nil {
			known := slices.Sorted(maps.Keys(values))
			hint := "expected one of " + strings.Join(known, ", ")
			// ${n4.port} asks for a node that is missing, and is no slip of ${n1.port}.
			if meant := suggest.Closest(name, known); meant != "" && unnumbered(meant) != unnumbered(name) {
				hint = suggest.Question("${" + meant + "}")
			}
			err = fmt.Errorf("%s is not known here: %s", h, hint)
		}
		return h
	})
	return filled, err
}

var digits = regexp.MustCompile(`\d+`)

func unnumbered(name string) string { return digits.ReplaceAllString(name, "") }

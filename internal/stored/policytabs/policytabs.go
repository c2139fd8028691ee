// Package policytabs upgrades the policy in a stored run if it is indented with tabs. YAML forbids that, but the release
// that stored the run accepted it.
package policytabs

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

var indentation = regexp.MustCompile(`(?m)^[ \t]+`)

// Expand returns the policy with spaces in place of those tabs. A policy that is valid YAML stays as it is.
//
// A policy was only stored if it had the same meaning for each usual width of a tab that made it valid. So the first
// such width is right.
func Expand(policy string) string {
	if !strings.Contains(policy, "\t") || isValid(policy) {
		return policy
	}
	for _, width := range []int{2, 4, 8} {
		expanded := indentation.ReplaceAllStringFunc(policy, func(indent string) string {
			return strings.ReplaceAll(indent, "\t", strings.Repeat(" ", width))
		})
		if isValid(expanded) {
			return expanded
		}
	}
	return policy
}

func isValid(text string) bool {
	var document yaml.Node
	return yaml.Unmarshal([]byte(text), &document) == nil
}

package migrate

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

var indentation = regexp.MustCompile(`(?m)^[ \t]+`)

// expandTabsOfPolicy upgrades the policy in a run's requirements if it is indented with tabs. YAML forbids that, but
// releases up to c6db57f7 accepted it.
func expandTabsOfPolicy(required object) {
	if policy := field[string](required, "policy_text"); policy != "" {
		setField(required, "policy_text", withoutTabs(policy))
	}
}

// withoutTabs returns a policy that is indented with spaces. A policy that is valid YAML stays as it is.
//
// A policy was only stored if it had the same meaning for each usual width of a tab that made it valid. So the first
// such width is right.
func withoutTabs(policy string) string {
	if !strings.Contains(policy, "\t") || isValidYAML(policy) {
		return policy
	}
	for _, width := range []int{2, 4, 8} {
		expanded := indentation.ReplaceAllStringFunc(policy, func(indent string) string {
			return strings.ReplaceAll(indent, "\t", strings.Repeat(" ", width))
		})
		if isValidYAML(expanded) {
			return expanded
		}
	}
	return policy
}

func isValidYAML(text string) bool {
	var document yaml.Node
	return yaml.Unmarshal([]byte(text), &document) == nil
}

package migrate

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// indentation matches the spaces and tabs at the start of each line.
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
// It tries tabs of 2, 4 and 8 spaces, and takes the first width that gives valid YAML. That is safe, because earlier
// releases stored a policy only if all such widths gave it the same meaning.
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

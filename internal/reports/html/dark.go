package html

import (
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"
)

// darkColors has a dark counterpart for each colour of the pictures.
var darkColors = map[string]string{
	paperColor: "#14171b", inkColor: "#e6e4df", softColor: "#9aa2ac", hairColor: "#31363d",
	faultColor: "#272c34", deadColor: "#b4bac2", writesColor: "#1f242b",
	lagColor: "#f0b429", lagTintColor: "#4a3a10", lagTextColor: "#f0b429", divergenceColor: "#ff6fb5",
	leaderColor: "#79b4e0", leaderTintColor: "#1f384c", calmColors[0]: "#5b6977", calmColors[1]: "#46525f",
	valueTints[0]: "#24405c", valueTints[1]: "#24482f", valueTints[2]: "#41325c",
	valueTints[3]: "#524025", valueTints[4]: "#1e4a4a", valueTints[5]: "#454a1f",
}

// pageStyle returns the style of a page. Pictures carry their own light colours, so that a saved one looks the same in
// any viewer. Within a page, these rules let them follow its colour scheme.
func pageStyle(more string) template.CSS {
	var rules strings.Builder
	for _, light := range slices.Sorted(maps.Keys(darkColors)) {
		for _, property := range []string{"fill", "stroke"} {
			fmt.Fprintf(&rules, "[%[1]s=%[2]q] { %[1]s: light-dark(%[2]s, %[3]s); }\n", property, light, darkColors[light])
		}
	}
	return template.CSS(style + rules.String() + more) // all of it is this package's own
}

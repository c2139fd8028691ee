package crash

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// place matches a path, a URL, an address with a port, or the role that Redis logs after its process id.
	place = regexp.MustCompile(`[^\s"'()\[\]=]*[/\\][^\s"'()\[\]]*|\[[0-9a-fA-F:]*:[0-9a-fA-F:]*\]|[\w.-]+:\d+|^\d+:[A-Z] `)
	word  = regexp.MustCompile(`[\pL\pN_]+`)
	// varying matches a word with a digit, a hexadecimal id, or a part of a date.
	varying = regexp.MustCompile(`\d|^[a-f]{6,}$|^(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|AM|PM)$`)
	uuid    = regexp.MustCompile(`(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

// Gist returns the words of a line without its numbers, times, addresses, paths and the names of
// these nodes. Two lines with the same gist are taken for the same crash.
func Gist(line string, nodes []string) string {
	line = place.ReplaceAllString(uuid.ReplaceAllString(line, " "), " ")
	for _, node := range slices.SortedFunc(slices.Values(nodes), func(a, b string) int { return len(b) - len(a) }) {
		if name, err := regexp.Compile(`\b` + regexp.QuoteMeta(node) + `\b`); err == nil && node != "" {
			line = name.ReplaceAllString(line, " ")
		}
	}
	return strings.Join(slices.DeleteFunc(word.FindAllString(line, -1), varying.MatchString), " ")
}

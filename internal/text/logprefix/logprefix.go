// Package logprefix recognizes what log collectors add to the lines of a program: colours, the time of arrival, and
// the name of a pod, a container or a host.
package logprefix

import (
	"regexp"
	"strings"
	"sync"
)

// lazyRegexp compiles a regular expression on first use, so that programs which read no logs do not pay for it.
func lazyRegexp(text string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })
}

const (
	timeOfDay = `\d\d:\d\d:\d\d(?:[.,]\d+)?`
	zone      = `Z|[+-]\d\d:?\d\d`
	// anyTime has the forms of ISO 8601 and of syslog.
	anyTime = `(?:\d{4}-\d\d-\d\d[T ]|[A-Z][a-z]{2} +\d+ )?` + timeOfDay + `(?:` + zone + `)?`
)

var (
	// Dates matches a date, a time of day and perhaps a zone.
	Dates   = lazyRegexp(`(\d{4}-\d\d-\d\d)[T ](` + timeOfDay + `)(` + zone + `)?`)
	colours = lazyRegexp(`(\x1b|#033)\[[0-9;]*[A-Za-z]`) // syslog writes the escape in octal
	// varyingParts matches timestamps, and the line numbers of grep -n.
	varyingParts = lazyRegexp(anyTime + `|(^|:)\d+:`)
	// prefixes matches what collectors put before a line, in the order in which they can be nested.
	prefixes = lazyRegexp(`^(?:(?P<time>` + anyTime + `|\d{10}\.\d+) (?P<host>[\w.-]+) (?P<unit>[\w.@-]+)\[\d+\]: )?` + // journald
		`(?:\[pod/(?P<pod>[^/\]]+)/[^\]]+\] |(?P<container>[\w.-]+) +\|(?: |$))?` + // kubectl and Compose
		`(?:(?P<time>\d{4}-\d\d-\d\dT` + timeOfDay + `(?:` + zone + `)) (?:std(?:out|err) F )?)?` + // their --timestamps
		`(?: *[\w.-]+\.go:\d+: )?`) // go test
)

// WithoutColours removes the codes with which terminals are told to colour a text.
func WithoutColours(line string) string {
	if strings.Contains(line, "\x1b") || strings.Contains(line, "#033") {
		return colours().ReplaceAllString(line, "")
	}
	return line
}

// WithoutTimes removes timestamps, line numbers and surrounding punctuation from a prefix, so that it is the same
// for all lines of one source.
func WithoutTimes(prefix string) string {
	if strings.Contains(prefix, ":") {
		prefix = varyingParts().ReplaceAllString(prefix, "")
	}
	return strings.Trim(prefix, " \t[]|:")
}

// A Part is a time or a name in a prefix. Its kind is time, host, unit, pod or container.
type Part struct{ Kind, Text string }

// Cut splits a line into the parts of its prefix, and what the program wrote.
func Cut(line string) (parts []Part, rest string, hasPrefix bool) {
	line = WithoutColours(line)
	found := prefixes().FindStringSubmatch(line)
	for i, kind := range prefixes().SubexpNames() {
		if kind != "" && found[i] != "" {
			parts = append(parts, Part{kind, found[i]})
		}
	}
	return parts, line[len(found[0]):], found[0] != ""
}

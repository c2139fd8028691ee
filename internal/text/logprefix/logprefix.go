// Package logprefix recognizes what loggers and collectors put before the text of a line: colours, times, a level, and
// the names of its source, such as a pod, a host or a thread.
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

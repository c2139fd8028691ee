package histories

import (
	"fmt"
	"slices"
	"strings"
)

// Format is a file format for histories.
type Format uint8

// The formats.
const (
	// Auto detects the format from the content.
	Auto Format = iota
	// JSONL is this package's own format: one JSON object per line and a closing line
	// with the number of events. See Writer.
	JSONL
	// JSON is one array of objects, as elle-cli reads it, or objects one after another
	// over any number of lines.
	JSON
	// EDN is Jepsen's history.edn: maps one after another, or all in one vector
	// or list.
	EDN
	// Text is Jepsen's history.txt and the lines of its log: process, type, function,
	// value and perhaps an error, in columns. It can only be read.
	Text
)

var formatNames = [...]string{Auto: "auto", JSONL: "jsonl", JSON: "json", EDN: "edn", Text: "text"}

// String returns the name that ParseFormat accepts.
func (f Format) String() string {
	if int(f) < len(formatNames) {
		return formatNames[f]
	}
	return fmt.Sprintf("format(%d)", int(f))
}

// ParseFormat finds a format by name: auto, jsonl, json, edn or text.
func ParseFormat(name string) (Format, error) {
	if i := slices.Index(formatNames[:], name); i >= 0 {
		return Format(i), nil
	}
	return Auto, fmt.Errorf("expected one of the formats %s, found %s", strings.Join(formatNames[:], ", "), quoteShort(name))
}

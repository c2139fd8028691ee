package lexicon

import "regexp"

var markdownFence = regexp.MustCompile("(?m)^\\s*(```|~~~)")

// HintForText says what to do about a text without any event, given its beginning.
func HintForText(head []byte) string {
	if markdownFence.Match(head) {
		return "the text has a Markdown code fence; remove the lines with ``` or ~~~, and any text around them"
	}
	return "a table with unusual names of columns needs a mapping. " + ApplicationLogHint
}

// ApplicationLogHint ends the error about a file that may be the log of an application.
const ApplicationLogHint = `If it is an application's log, and you want to check its election, write an event for each line about the lead, as in
  {"time":"2026-03-02T10:00:00Z","process":"cluster","type":"info","f":"members","value":["a","b"],"role":"instance"}
  {"time":"2026-03-02T10:00:00Z","process":"cluster","type":"info","f":"leads","node":"a"}
  {"time":"2026-03-02T10:01:30Z","process":"cluster","type":"info","f":"resigns","node":"a"}
See docs/reference/file-formats.md#histories-of-elections`

// IsMessageField reports whether loggers give that name to the text of a line.
func IsMessageField(name string) bool { return name == "msg" || name == "message" }

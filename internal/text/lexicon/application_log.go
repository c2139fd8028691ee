package lexicon

import "regexp"

var markdownFence = regexp.MustCompile("(?m)^\\s*(```|~~~)")

// HintForText says what to do about a text without any event, given its beginning.
func HintForText(head []byte) string {
	if markdownFence.Match(head) {
		return "the text has a Markdown code fence; remove the lines with ``` or ~~~, and any text around them"
	}
	return `sentences are not read, since they name no fields. Convert them with sed, or save one line of JSON, CSV or logfmt for each request, or for each change of a lock or a leader in an application's log, as in
  time=2026-03-02T10:00:00.012Z op=get key=k value=7 took=4ms
  time=2026-03-02T10:00:00.012Z instance=app-0 event=acquired
See docs/check-a-history.md`
}

// IsMessageField reports whether loggers give that name to the text of a line.
func IsMessageField(name string) bool { return name == "msg" || name == "message" }

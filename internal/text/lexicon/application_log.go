package lexicon

import "regexp"

var (
	markdownFence = regexp.MustCompile("(?m)^\\s*(```|~~~)")
	anyTime       = regexp.MustCompile(`\d:\d\d:\d\d|\d\.\d{3}|\d{10}`)
)

// HintForText says what to do about a text without any event, given its beginning.
func HintForText(head []byte) string {
	if markdownFence.Match(head) {
		return "the text has a Markdown code fence; remove the lines with ``` or ~~~, and any text around them"
	}
	if !anyTime.Match(head) {
		return "the lines have no times, and are no requests that stalemate knows, so no --pattern can help. Instead, " + whatToSave
	}
	return `to read sentences, name their fields with a flag such as --pattern '(?P<op>GET|PUT) (?P<key>\S+) (?P<value>\S+) in (?P<duration>\S+)'. Or ` + whatToSave
}

const whatToSave = `save one line for each request, or for each change of a lock or a leader, as in
  time=2026-03-02T10:00:00.012Z op=get key=k value=7 took=4ms
  time=2026-03-02T10:00:00.012Z instance=app-0 event=acquired
See docs/check-a-history.md`

// IsMessageField reports whether loggers give that name to the text of a line.
func IsMessageField(name string) bool { return name == "msg" || name == "message" }

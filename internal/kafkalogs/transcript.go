package kafkalogs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file accounts for what a file with saved output lacks. Two rules keep a failure from going unnoticed, whatever
// its wording is: each command needs an answer, and each line needs an explanation. The parsers of the tools report
// their commands, answers and errors here, and the reader reports the lines that no parser took.

var (
	// harmlessLine matches what shells, Java, librdkafka and ZooKeeper's shell print beside the answers.
	harmlessLine = lazyRegexp(`^(?:[^\pL\d]*$|[$+#❯] |\S*@\S+(?: \S+)? ?[$#%](?: |$)|(?:ba)?sh-[\d.]+[$#]|\S+[$#]$|[> ]*(?:EOF|quit|exit|close|done|null|get|ls|\^C)$|addauth )|` +
		`zookeeper-shell|zkCli|kafka-dump-log|SLF4J|Picked up \w*JAVA|Default(?:ed|ing) container|%\d\|\d+\.\d+\||^\(org\.apache\.[\w.$]+\)$|^\.\.\. \d+ more|` +
		`Welcome to ZooKeeper|JLine support|WATCHER::|WatchedEvent |\b(?:[cmp]Zxid|[cm]time|cversion|(?:data|acl)Version|ephemeralOwner|dataLength|numChildren) = `)
	// decoratedHeading matches a line such as "=== second round ===".
	decoratedHeading = lazyRegexp(`^[-=#*]{2,}.*[-=#*]{2,}$`)
	// pathEnd matches what a wrap may have cut off a znode's path.
	pathEnd = lazyRegexp(`^[\w./-]+$`)
	// answerFragment matches a piece of a line about a partition or a topic.
	answerFragment = lazyRegexp(`(?:Isr|Replicas|PartitionCount|TopicId|isrs|replicas):|(?:Leader|Partition): *(?:-?\d|none)|, leader -?\d|` +
		`"(?:isr|leader_epoch)"|(?:PARTITION|PARTITION_CHANGE|TOPIC)_RECORD"|^[> ]*\d*,[\d,]*$`)
)

// transcriptReader builds the logfact.Transcript of a file.
type transcriptReader struct {
	logfact.Transcript
	// isSavedOutput means that the file has an answer or an error of one of the tools. hasFailure means the latter.
	isSavedOutput, hasFailure bool
	// hasLogLines means that a line of a log has been read.
	hasLogLines bool
	// firstFragment is the first line that seems to be a piece of an answer, or 0.
	firstFragment int
	// lastPathLine is the last line that names a znode with Kafka's metadata, or 0.
	lastPathLine int

	// command and heading are the last command line and the last name of a host, until something answers them.
	command, heading *logfact.Request
	// silentHeadings had nothing below them. answeredHosts has the other headings, without their digits.
	silentHeadings []logfact.Request
	answeredHosts  map[string]bool
}

// noteCommand records a command line of kcat or kafka-topics that should be followed by an answer.
func (t *transcriptReader) noteCommand(line int, server string) {
	t.endCommand()
	t.command = &logfact.Request{Line: line, Server: server}
	t.takeHeading()
}

// endCommand records that no further line can answer the last command.
func (t *transcriptReader) endCommand() {
	if t.command != nil {
		t.Unanswered = append(t.Unanswered, *t.command)
		t.command = nil
	}
}

func (t *transcriptReader) noteAnswer() {
	t.isSavedOutput = true
	t.command = nil
	t.takeHeading()
}

// noteFailure records an error in place of an answer. If server is empty, the command or the heading above names it.
func (t *transcriptReader) noteFailure(line int, server string) {
	t.isSavedOutput = true
	t.hasFailure = true
	if t.command != nil {
		server = cmp.Or(server, t.command.Server)
		t.command = nil
	}
	t.Unanswered = append(t.Unanswered, logfact.Request{Line: line, Server: cmp.Or(server, t.takeHeading())})
}

func (t *transcriptReader) notePath(line int, node znode) {
	if node.kind != otherZnode {
		t.lastPathLine = line
	}
}

// takeHeading returns the host in the last heading, or "" if something has followed that heading before.
func (t *transcriptReader) takeHeading() string {
	if t.heading == nil {
		return ""
	}
	host := t.heading.Server
	t.heading = nil
	if t.answeredHosts == nil {
		t.answeredHosts = map[string]bool{}
	}
	t.answeredHosts[withoutDigits(host)] = true
	return host
}

// noteOtherLine records a line that no parser took.
func (t *transcriptReader) noteOtherLine(line int, text string) {
	if t.hasLogLines && !t.isSavedOutput && t.command == nil {
		return // the file is a log so far, and may have millions of such lines
	}
	if at, isTime := parseTimeLine(text); isTime {
		t.Times = append(t.Times, logfact.TimeLine{Line: line, Time: at})
		return
	}
	if host := hostInHeading(text); host != "" {
		if t.heading != nil {
			t.silentHeadings = append(t.silentHeadings, *t.heading)
		}
		t.heading = &logfact.Request{Line: line, Server: host}
		return
	}
	mayEndPath := t.lastPathLine > 0 && line == t.lastPathLine+1 && pathEnd().MatchString(text)
	switch {
	case isSetting(text) || harmlessLine().MatchString(text):
	case mayEndPath || answerFragment().MatchString(text):
		t.firstFragment = cmp.Or(t.firstFragment, line)
	case !decoratedHeading().MatchString(text):
		t.NotUnderstood.Add(line)
	}
}

// hostInHeading returns the host or the file that a line such as "== kafka-1 ==" names, or "".
func hostInHeading(text string) string {
	if len(text) > maxHeadingLength {
		return ""
	}
	m := headingLine().FindStringSubmatch(text)
	if m == nil || !hostPattern().MatchString(m[1]) || strings.Contains(m[1], "Exception") {
		return ""
	}
	return m[1]
}

// finish returns the transcript, or nil if the file has no saved output. unanswered are the open requests of ZooKeeper's shell.
func (t *transcriptReader) finish(unanswered []logfact.Request) *logfact.Transcript {
	t.endCommand()
	t.Unanswered = append(t.Unanswered, unanswered...)
	if !t.isSavedOutput && t.Unanswered == nil {
		return nil
	}
	if t.heading != nil {
		t.silentHeadings = append(t.silentHeadings, *t.heading)
	}
	// Any word with a digit looks like a host, so a heading counts only if one like it has an answer.
	for _, heading := range t.silentHeadings {
		if t.answeredHosts[withoutDigits(heading.Server)] {
			t.Unanswered = append(t.Unanswered, heading)
		}
	}
	slices.SortFunc(t.Unanswered, func(a, b logfact.Request) int { return a.Line - b.Line })
	return new(t.Transcript)
}

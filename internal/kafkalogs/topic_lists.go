package kafkalogs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file reads the output of kafka-topics --list, which is one name in each line. Only the command line above shows
// that these words are topics.

// listedTopic matches a topic's name, perhaps after a prefix and before a remark of old versions.
var listedTopic = lazyRegexp(`^(?:(\S+?)(?::| +\|) +|> +)?([\w.-]*\w[\w.-]*)( - marked for deletion)?$`)

// deathNotices are what a shell prints about a command that a signal has ended.
var deathNotices = []string{"Killed", "Terminated", "Aborted"}

// topicLists has the answers to the last command, if that was --list. There are several if it asked several hosts.
type topicLists struct {
	answers openAnswers[topicList]
	// heading is the last host that a loop has printed.
	heading string
	// lastLine is that of the last name, or 0.
	lastLine int
}

type topicList struct {
	*logfact.Detail
	lastName string
}

// listLine reads a line below the command. The result is zero if it is not part of a list.
func (d *described) listLine(text string, f *Fact) lineResult {
	isLoop := d.command.loopWords != nil
	if d.lists.lastLine > 0 && f.Line > d.lists.lastLine+1 && !isLoop { // warnings may come before the names, but not between them
		d.command = toolCommand{}
		return lineResult{}
	}
	if text == "" && f.Line == d.command.lastLine+1 && !isLoop { // this is how the tool prints an empty list
		d.beginList("", f).fillFact(f)
		return lineResult{isFact: true, quote: "(an empty line)"}
	}
	if host := hostInHeading(text); isLoop && host != "" && (host != text || slices.Contains(d.command.loopWords, host)) {
		d.lists = topicLists{heading: host}
		return lineResult{}
	}
	m := listedTopic().FindStringSubmatch(text)
	if m == nil || (m[1] != "" && !hostPattern().MatchString(m[1])) || strings.HasPrefix(m[1], "SLF4J") || isTimeLine(text) || slices.Contains(deathNotices, text) {
		return lineResult{}
	}
	prefix := m[1]
	name := m[2]
	list := d.lists.answers.findByPrefix(prefix)
	if list == nil || (isLoop && name <= list.lastName) { // the tool sorts the names
		list = d.beginList(prefix, f)
	}
	d.lists.lastLine = f.Line
	list.lastName = name
	list.Copy.AddTopic(name)
	list.Copy.Lines[logfact.TopicSubject(name)] = quoteLine(f, text)
	if len(list.Copy.Topics) == 1 {
		list.Copy.Lines[logfact.AllTopics] = quoteLine(f, text+" (the list begins here)")
	}
	if m[3] != "" {
		list.Copy.DeletingTopics = append(list.Copy.DeletingTopics, name)
	}
	list.fillFact(f)
	return factResult
}

func (d *described) beginList(prefix string, f *Fact) *topicList {
	prefix = cmp.Or(prefix, d.lists.heading)
	answer := d.newAnswer(prefix, f)
	answer.Copy.IsList = true
	answer.Copy.Lines[logfact.AllTopics] = quoteLine(f, "(an empty list)")
	return d.lists.answers.begin(prefix, &topicList{Detail: answer})
}

func (l *topicList) fillFact(f *Fact) {
	f.Kind = logfact.Saved
	f.Detail = l.Detail
}

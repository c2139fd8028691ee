package kafkalogs

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// topicsError begins every error of the tool.
const topicsError = "Error while executing topic command"

var (
	missingTopic = lazyRegexp(`^ ?: Topic '?(?:Optional\[|Some\()?([\w.-]+)[\])]?'? does not exist`)
	// missingUnnamedTopic matches the errors that leave the topic's name to the command line.
	missingUnnamedTopic = lazyRegexp(`Topics in \[.*\] does not exist|does not host this topic-partition`)
)

// zeroTopicID is what Kafka prints for a topic without an id.
const zeroTopicID = "AAAAAAAAAAAAAAAAAAAAAA"

// described reads the output of kafka-topics. Nothing marks where an answer begins, so a new one begins
// after a command line, and whenever a topic or a partition is repeated.
type described struct {
	answers openAnswers[logfact.Detail]
	lists   topicLists
	// command is the last command line. It is zero once an answer to --describe has begun, or a list has ended.
	command toolCommand
	// latest is the answer to the last command, or nil.
	latest *logfact.SavedCopy
	// heading is the file heading above the last line.
	heading    string
	transcript *transcriptReader
}

// beginCommand notes a command line of kafka-topics or kcat.
func (d *described) beginCommand(c toolCommand) {
	// Some loops print the host before the command, and that is no topic of the list above.
	if list := d.lists.answers.last; list != nil && strings.HasPrefix(c.server+":", list.lastName+":") && hostPattern().MatchString(list.lastName) {
		delete(list.Copy.Topics, list.lastName)
	}
	d.command = c
	d.lists = topicLists{}
	d.latest = nil
}

func (d *described) line(text string, f *Fact) lineResult {
	switch {
	case strings.Contains(text, "PartitionCount:"):
		return d.topicLine(text, f)
	case strings.Contains(text, "Partition: "):
		return d.partitionLine(text, f)
	case strings.Contains(text, topicsError):
		return d.errorLine(text, f)
	case d.command.isList:
		return d.listLine(text, f)
	case d.command.isDescribe && f.Line == d.command.lastLine+1 && strings.Contains(text, "-"):
		d.command.hasAllTopics = false // the line may have further options of the command
	}
	return lineResult{}
}

// hasPartsOfSeveralLines reports whether a line has a piece of another before its own beginning, or a second beginning.
func hasPartsOfSeveralLines(text string) bool {
	prefix, rest, _ := strings.Cut(text, "Topic:")
	return strings.Contains(rest, "Topic:") || (prefix != "" && answerFragment().MatchString(strings.TrimSpace(prefix)))
}

// column returns the first word after the name of a column, or "".
func column(text, name string) string {
	_, after, _ := strings.Cut(text, name+":")
	for word := range strings.FieldsSeq(after) {
		return word
	}
	return ""
}

// brokersInColumn returns the brokers after the name of a column, or nil if the line lacks that column.
func brokersInColumn(text, name string) []int32 {
	_, after, found := strings.Cut(text, name+":")
	if !found {
		return nil
	}
	after = strings.TrimLeft(after, "\t")
	rest := strings.TrimLeft(after, "0123456789, ")
	return replicas(strings.TrimSuffix(after, rest))
}

// answerFor returns the answer of a line. isRepeated reports whether an answer already has what the line says.
func (d *described) answerFor(text string, f *Fact, isRepeated func(*logfact.SavedCopy) bool) *logfact.Detail {
	prefix, _, _ := strings.Cut(text, "Topic:")
	prefix = logprefix.WithoutTimes(prefix)
	answer := d.answers.findByPrefix(prefix)
	if answer != nil && d.command.line == 0 && d.heading == f.Source && !isRepeated(answer.Copy) {
		return answer
	}
	if !d.command.isDescribe {
		d.command = toolCommand{}
	}
	answer = d.newAnswer(prefix, f)
	d.command = toolCommand{}
	d.heading = f.Source
	return d.answers.begin(prefix, answer)
}

// newAnswer returns an empty answer to the last command.
func (d *described) newAnswer(prefix string, f *Fact) *logfact.Detail {
	kind := kafkameta.Broker
	if d.command.asksZooKeeper {
		kind = kafkameta.ZooKeeper
	}
	host := cmp.Or(d.command.server, hostIn(prefix), f.Source)
	if strings.HasPrefix(host, "localhost:") { // pdsh runs one command on each host
		host = cmp.Or(hostIn(prefix), host)
	}
	answer := newCopyDetail(kind, host, f)
	answer.Copy.IsFromAnyBroker = kind == kafkameta.Broker
	answer.Copy.HasAllTopics = d.command.hasAllTopics
	d.latest = answer.Copy
	return answer
}

func (d *described) topicLine(text string, f *Fact) lineResult {
	name := column(text, "Topic")
	count := number(column(text, "PartitionCount"))
	if name == "" || count < 0 {
		return lineResult{}
	}
	if hasPartsOfSeveralLines(text) {
		return damagedResult
	}
	f.Kind = logfact.Saved
	f.Detail = d.answerFor(text, f, func(c *logfact.SavedCopy) bool { return hasEntry(c, name) })
	saved := f.Detail.Copy
	topic := saved.AddTopic(name)
	topic.PartitionCount = int(count)
	topic.ID = column(text, "TopicId")
	if topic.ID == zeroTopicID {
		topic.ID = kafkameta.NoTopicID
	}
	if column(text, "MarkedForDeletion") == "true" {
		saved.DeletingTopics = append(saved.DeletingTopics, name)
	}
	withoutConfigs, _, _ := strings.Cut(text, "Configs:")
	saved.Lines[logfact.TopicSubject(name)] = quoteLine(f, withoutConfigs)
	return lineResult{isFact: true, quote: withoutConfigs}
}

func hasEntry(c *logfact.SavedCopy, topic string) bool {
	_, found := c.Topics[topic]
	return found
}

func (d *described) partitionLine(text string, f *Fact) lineResult {
	name := column(text, "Topic")
	leader := column(text, "Leader")
	if name == "" || leader == "" {
		return lineResult{}
	}
	if hasPartsOfSeveralLines(text) {
		return damagedResult
	}
	p := kafkameta.NewPartition(number(column(text, "Partition")))
	p.Leader = number(leader)
	if leader == "none" {
		p.Leader = NoLeader
	}
	if p.Index < 0 || p.Leader == Unknown {
		return lineResult{}
	}
	p.Replicas = brokersInColumn(text, "Replicas")
	p.ISR = brokersInColumn(text, "Isr")
	if dropCutValues(&p, text) {
		d.transcript.CutShort.Add(f.Line)
	}
	answer := d.answerFor(text, f, func(c *logfact.SavedCopy) bool {
		topic, isKnown := c.Topics[name]
		return (isKnown && topic == nil) || c.Partition(name, p.Index) != nil
	})
	addShownPartition(answer, name, p, text, f)
	if id := answer.Copy.Topics[name].ID; id != kafkameta.NoTopicID {
		f.TopicID = id
	}
	return factResult
}

// dropCutValues forgets what a line may show only in part, and reports whether the line lacks its end.
func dropCutValues(p *kafkameta.Partition, text string) (isCut bool) {
	if p.ISR == nil {
		p.Replicas = nil // the line may end within them
		return true
	}
	if len(p.ISR) == 0 {
		return false
	}
	last := p.ISR[len(p.ISR)-1]
	digits := strconv.Itoa(int(last))
	beginsWithDigits := func(id int32) bool { return strings.HasPrefix(strconv.Itoa(int(id)), digits) }
	endsWithinNumber := !slices.Contains(p.Replicas, last) && strings.HasSuffix(text, digits) && slices.ContainsFunc(p.Replicas, beginsWithDigits)
	if endsWithinNumber || strings.HasSuffix(text, digits+",") {
		p.ISR = nil
		return true
	}
	return false
}

// errorLine reads an error of the tool. That a topic does not exist is an answer. Any other error is the lack of one.
func (d *described) errorLine(text string, f *Fact) lineResult {
	prefix, message, _ := strings.Cut(text, topicsError)
	if d.command.line > 0 && !d.command.isDescribe && !d.command.isList {
		d.command = toolCommand{}
		return lineResult{kind: "kafka-topics: errors of other commands"}
	}
	name := ""
	if m := missingTopic().FindStringSubmatch(message); m != nil {
		name = m[1]
	} else if missingUnnamedTopic().MatchString(message) {
		name = d.command.topic
	}
	if name != "" {
		f.Kind = logfact.Saved
		f.Detail = d.answerFor(prefix, f, func(c *logfact.SavedCopy) bool { return hasEntry(c, name) })
		f.Detail.Copy.RemoveTopic(name, quoteLine(f, text))
		return factResult
	}
	host := hostIn(logprefix.WithoutTimes(prefix))
	if d.latest != nil && host == "" && d.command.loopWords == nil {
		d.latest.HasAllTopics = false // the error may have cut it short
	}
	d.transcript.noteFailure(f.Line, cmp.Or(d.command.server, host))
	return lineResult{kind: toolErrors}
}

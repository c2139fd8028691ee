package kafkalogs

import (
	"cmp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

var (
	// topicsCommand matches the command line, which people often paste with the output.
	topicsCommand = lazyRegexp(`kafka-topics(?:\.sh|\.bat)? .*--describe`)
	topicsServer  = lazyRegexp(`--(bootstrap-server|zookeeper)[ =]([\w.:,/-]+)`)
	// topicsFilter matches what may leave out topics: an option, a pipe, or further options on the next line.
	topicsFilter = lazyRegexp(`--(topic|under-|unavailable-|at-min-|exclude-)|\||\\$`)
	missingTopic = lazyRegexp(`Error while executing topic command ?: Topic '?(?:Optional\[)?([\w.-]+)\]?'? does not exist`)
)

// zeroTopicID is what Kafka prints for a topic without an id.
const zeroTopicID = "AAAAAAAAAAAAAAAAAAAAAA"

// described reads the output of kafka-topics --describe. Nothing marks where an answer begins, so a new one begins
// after a command line, and whenever a topic or a partition is repeated.
type described struct {
	answers openAnswers[logfact.Detail]
	// command is the last command line, until its answer begins.
	command string
	// heading is the file heading above the last line.
	heading string
}

func (d *described) line(text string, f *Fact) lineResult {
	switch {
	case strings.Contains(text, "PartitionCount:"):
		return d.topicLine(text, f)
	case strings.Contains(text, "Partition: "):
		return d.partitionLine(text, f)
	case !strings.Contains(text, "topic"):
		return lineResult{}
	case strings.Contains(text, "kafka-topics") && topicsCommand().MatchString(text):
		d.command = text
		return lineResult{kind: commandLines}
	case strings.Contains(text, " does not exist"):
		return d.missingTopicLine(text, f)
	}
	return lineResult{}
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
	prefix = withoutTimes(prefix)
	answer := d.answers.findByPrefix(prefix)
	if answer != nil && d.command == "" && d.heading == f.Source && !isRepeated(answer.Copy) {
		return answer
	}
	answer = newCopyDetail(kafkameta.Broker, cmp.Or(hostIn(prefix), f.Source), f)
	server := topicsServer().FindStringSubmatch(d.command)
	if server != nil && server[1] == "zookeeper" {
		answer.Copy.Kind = kafkameta.ZooKeeper
	}
	if server != nil {
		answer.Copy.Host = server[2]
	}
	answer.Copy.HasAllTopics = d.command != "" && !topicsFilter().MatchString(d.command)
	d.command = ""
	d.heading = f.Source
	return d.answers.begin(prefix, answer)
}

func (d *described) topicLine(text string, f *Fact) lineResult {
	name := column(text, "Topic")
	count := number(column(text, "PartitionCount"))
	if name == "" || count < 0 {
		return lineResult{}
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
	if p.ISR == nil {
		p.Replicas = nil // the line was cut, perhaps within the replicas
	}
	answer := d.answerFor(text, f, func(c *logfact.SavedCopy) bool {
		topic, isKnown := c.Topics[name]
		return (isKnown && topic == nil) || topic.Partition(p.Index) != nil
	})
	addShownPartition(answer, name, p, text, f)
	if id := answer.Copy.Topics[name].ID; id != kafkameta.NoTopicID {
		f.TopicID = id
	}
	return factResult
}

func (d *described) missingTopicLine(text string, f *Fact) lineResult {
	m := missingTopic().FindStringSubmatch(text)
	if m == nil {
		return lineResult{}
	}
	prefix, _, _ := strings.Cut(text, m[0])
	f.Kind = logfact.Saved
	f.Detail = d.answerFor(prefix, f, func(c *logfact.SavedCopy) bool { return hasEntry(c, m[1]) })
	f.Detail.Copy.RemoveTopic(m[1], quoteLine(f, text))
	return factResult
}

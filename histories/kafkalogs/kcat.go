package kafkalogs

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkameta"
	"github.com/stalemate-io/stalemate/internal/logfact"
)

var (
	kcatHead      = lazyRegexp(`Metadata for (.+) \(from broker (-?\d+): ([^\s)]*)`)
	kcatCount     = lazyRegexp(`(\d+) (brokers|topics):$`)
	kcatBroker    = lazyRegexp(`broker (\d+) at (\S+:\d+)(?: \(controller\))?$`)
	kcatTopic     = lazyRegexp(`topic "([^"]+)" with (\d+) partitions:(.*)`)
	kcatPartition = lazyRegexp(`partition (\d+), leader (-?\d+), replicas: ([\d,]*), isrs:([\d, ]*)`)
)

// kcatText reads the text of kcat -L, in which a line belongs to the broker and the topic
// above it.
type kcatText struct {
	answers openAnswers[kcatTextAnswer]
}

// kcatTextAnswer is an answer that is being read. Its lists are complete only if they are as long as announced, because
// people cut the text with head and grep.
type kcatTextAnswer struct {
	*logfact.Detail
	topic                             string
	isOfAllTopics                     bool
	announcedBrokers, announcedTopics int
	listedTopics                      int
}

func (k *kcatText) readLine(text string, f *Fact) lineResult {
	var expected *regexp.Regexp
	var read func(prefix string, m []string, f *Fact) lineResult
	var resultIfNoMatch lineResult
	switch {
	case strings.Contains(text, ", leader ") && (strings.HasPrefix(text, "partition ") || strings.Contains(text, ", replicas:")):
		expected, read = kcatPartition(), k.readPartitionLine
		resultIfNoMatch = damagedResult
	case strings.Contains(text, " partitions:"):
		expected, read = kcatTopic(), k.readTopicLine
		if k.answers.last != nil && !expected.MatchString(text) {
			k.answers.last.topic = "" // the partitions that follow are not of the last topic
		}
	case strings.Contains(text, " (from broker "):
		expected, read = kcatHead(), k.readHeadLine
	case strings.HasSuffix(text, " brokers:") || strings.HasSuffix(text, " topics:"):
		expected, read = kcatCount(), k.readCountLine
	case k.answers.last != nil && strings.Contains(text, "broker "):
		expected, read = kcatBroker(), k.readBrokerLine
	default:
		return lineResult{}
	}
	m := expected.FindStringSubmatch(text)
	if m == nil {
		return resultIfNoMatch
	}
	prefix, _, _ := strings.Cut(text, m[0])
	m[0] = text // the whole line is quoted
	return read(withoutTimes(prefix), m, f)
}

// newKcatAnswer begins an answer. An address that was given with -b has the id -1, and a name such as "host:9092/bootstrap".
func newKcatAnswer(broker int32, name string, f *Fact) *logfact.Detail {
	answer := newCopyDetail(kafkameta.Broker, strings.TrimSuffix(name, "/bootstrap"), f)
	if broker >= 0 {
		answer.Copy.Broker = broker
	}
	return answer
}

// beginWithoutHead begins an answer whose first line is missing.
func (k *kcatText) beginWithoutHead(prefix string, f *Fact) *kcatTextAnswer {
	return k.answers.begin(prefix, &kcatTextAnswer{Detail: newKcatAnswer(Unknown, cmp.Or(hostIn(prefix), f.Source), f)})
}

// findAnswer is like openAnswers.findAnswer. It falls back on the last answer, since an unknown prefix may differ in each line.
func (k *kcatText) findAnswer(prefix string) *kcatTextAnswer {
	return cmp.Or(k.answers.findByPrefix(prefix), k.answers.last)
}

func (k *kcatText) readHeadLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.answers.begin(prefix, &kcatTextAnswer{Detail: newKcatAnswer(number(m[2]), m[3], f), isOfAllTopics: m[1] == "all topics"})
	answer.fillFact(f)
	if answer.isOfAllTopics {
		f.Kind = Listing
		answer.Copy.Lines[logfact.AllTopics] = quoteLine(f, m[0])
	}
	return factResult
}

func (k *kcatText) readCountLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.findAnswer(prefix)
	isOfBrokers := m[2] == "brokers"
	if answer == nil && !isOfBrokers {
		return lineResult{}
	}
	if answer == nil || answer.listedTopics > 0 || (isOfBrokers && answer.announcedBrokers > 0) {
		answer = k.beginWithoutHead(prefix, f)
	}
	if isOfBrokers {
		answer.announcedBrokers = int(number(m[1]))
		answer.Copy.Lines[logfact.AllBrokers] = quoteLine(f, m[0])
	} else {
		answer.announcedTopics = int(number(m[1]))
	}
	answer.updateCompleteness()
	return lineResult{kind: "kcat: numbers of brokers and topics"}
}

func (k *kcatText) readBrokerLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.findAnswer(prefix)
	if answer.listedTopics > 0 {
		answer = k.beginWithoutHead(prefix, f)
	}
	answer.Copy.SetBroker(number(m[1]), map[string]string{"": m[2]}, quoteLine(f, m[0]))
	answer.fillFact(f)
	return factResult
}

func (k *kcatText) readTopicLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.findAnswer(prefix)
	if answer == nil || hasEntry(answer.Copy, m[1]) {
		answer = k.beginWithoutHead(prefix, f)
	}
	answer.topic = m[1]
	answer.listedTopics++
	answer.fillFact(f)
	addListedTopic(answer.Detail, m[1], int(number(m[2])), strings.TrimSpace(m[3]), m[0], f)
	return factResult
}

func (k *kcatText) readPartitionLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.findAnswer(prefix)
	p := kafkameta.NewPartition(number(m[1]))
	p.Leader = number(m[2])
	p.Replicas = replicas(m[3])
	p.ISR = replicas(m[4])
	if answer == nil || answer.topic == "" || p.Index == Unknown || p.Leader == Unknown {
		return damagedResult
	}
	topic := answer.topic
	if answer.Copy.Topics[topic].Partition(p.Index) != nil {
		answer = k.beginWithoutHead(prefix, f)
		answer.topic = topic
	}
	addShownPartition(answer.Detail, topic, p, m[0], f)
	return factResult
}

// fillFact makes f a fact of the answer.
func (a *kcatTextAnswer) fillFact(f *Fact) {
	a.updateCompleteness()
	f.Kind = logfact.Saved
	f.Node = a.Copy.Broker
	f.Detail = a.Detail
}

func (a *kcatTextAnswer) updateCompleteness() {
	a.Copy.HasAllBrokers = a.announcedBrokers > 0 && len(a.Copy.Brokers) == a.announcedBrokers
	a.Copy.HasAllTopics = a.isOfAllTopics && a.listedTopics >= a.announcedTopics
}

// addListedTopic adds a topic to an answer of kcat, and makes f the fact of its line. failure is the broker's error, or "".
func addListedTopic(answer *logfact.Detail, name string, partitions int, failure, text string, f *Fact) {
	f.Kind = Listed
	f.Topic = name
	f.Partitions = partitions
	saved := answer.Copy
	saved.Lines[logfact.TopicSubject(name)] = quoteLine(f, text)
	switch {
	case partitions > 0:
		saved.AddTopic(name).PartitionCount = partitions
	case failure == "" || strings.Contains(failure, "Unknown topic"):
		saved.Topics[name] = nil
	default:
		saved.RefusedTopics[name] = shortened(failure)
	}
}

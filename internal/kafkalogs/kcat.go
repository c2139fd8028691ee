package kafkalogs

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file parses the text that kcat -L prints. The output of one call is called an answer, and
// shows one broker's view of the metadata:
//
//	Metadata for all topics (from broker 1: b1:9092/1):
//	 2 brokers:
//	  broker 1 at b1:9092 (controller)
//	  broker 2 at b2:9092
//	 1 topics:
//	  topic "orders" with 1 partitions:
//	    partition 0, leader 2, replicas: 1,2, isrs: 1,2
//
// Each answer is collected into a copy of that broker's metadata. The copy also keeps the lines
// that reports quote as evidence.
//
// A file may hold several answers, and users often filter it with head or grep, so any line may be
// missing, even the head line "Metadata for …". The parser therefore also begins a new answer when
// a line cannot belong to the current one, for example because it repeats a topic.
//
// Tools such as pdsh and Docker Compose interleave the answers of several hosts, and put the host's
// name before each line. That prefix then says which answer a line belongs to.

var (
	kcatHead      = lazyRegexp(`Metadata for (.+) \(from broker (-?\d+): ([^\s)]*)`)
	kcatCount     = lazyRegexp(`(\d+) (brokers|topics):$`)
	kcatBroker    = lazyRegexp(`broker (\d+) at (\S+:\d+)( \(controller\))?$`)
	kcatTopic     = lazyRegexp(`topic "([^"]+)" with (\d+) partitions:(.*)`)
	kcatPartition = lazyRegexp(`partition (\d+), leader (-?\d+), replicas: ([\d,]*), isrs:([\d, ]*)`)
)

// kcatText is the parser's state. A line belongs to the answer and the topic that were begun above
// it.
type kcatText struct {
	answers    openAnswers[kcatTextAnswer]
	transcript *transcriptReader
}

// kcatTextAnswer is an answer that is being read. Its lists of brokers and topics count as complete
// only if they are as long as the lines "N brokers:" and "N topics:" announced.
type kcatTextAnswer struct {
	*logfact.Detail
	topic                             string // the topic that the next partitions belong to, or "" if it is unknown
	isOfAllTopics                     bool
	announcedBrokers, announcedTopics int
	listedTopics                      int
}

// readLine parses one line. If the line says something about the metadata, readLine describes that
// in f. The result is zero if the line is not from kcat.
//
// There is a read…Line method for each kind of line. It gets the line's prefix, and the submatches
// m of the regular expression, except that m[0] is the whole line.
func (k *kcatText) readLine(text string, f *Fact) lineResult {
	// Choose the regular expression with cheap substring searches, since most lines are not kcat's.
	var expected *regexp.Regexp
	var handle func(prefix string, m []string, f *Fact) lineResult
	var resultIfNoMatch lineResult
	switch {
	case strings.Contains(text, ", leader ") && (strings.HasPrefix(text, "partition ") || strings.Contains(text, ", replicas:")):
		expected, handle = kcatPartition(), k.readPartitionLine
		resultIfNoMatch = damagedResult
	case strings.Contains(text, "% ERROR: "):
		return k.readErrorLine(text, f)
	case strings.Contains(text, " partitions:"):
		expected, handle = kcatTopic(), k.readTopicLine
		if k.answers.last != nil && !expected.MatchString(text) {
			k.answers.last.topic = "" // the line is damaged, so the topic of the next partitions is unknown
		}
	case strings.Contains(text, " (from broker "):
		expected, handle = kcatHead(), k.readHeadLine
	case strings.HasSuffix(text, " brokers:") || strings.HasSuffix(text, " topics:"):
		expected, handle = kcatCount(), k.readCountLine
	case k.answers.last != nil && strings.Contains(text, "broker "):
		expected, handle = kcatBroker(), k.readBrokerLine
	default:
		return lineResult{}
	}
	m := expected.FindStringSubmatch(text)
	if m == nil {
		return resultIfNoMatch
	}
	prefix, rest, _ := strings.Cut(text, m[0])
	if strings.Contains(prefix, " partitions:") || strings.Contains(prefix, "isrs:") || strings.Contains(rest, ", leader ") {
		return damagedResult // several lines have run together
	}
	m[0] = text // reports quote the whole line as evidence
	return handle(logprefix.WithoutTimes(prefix), m, f)
}

// readErrorLine handles the line with which kcat gives up.
func (k *kcatText) readErrorLine(text string, f *Fact) lineResult {
	prefix, message, _ := strings.Cut(text, "% ERROR: ")
	if k.transcript.command == nil && !strings.Contains(message, "metadata") {
		return lineResult{} // kcat may have been producing or consuming
	}
	k.transcript.noteFailure(f.Line, hostIn(logprefix.WithoutTimes(prefix)))
	return lineResult{kind: toolErrors}
}

// newKcatAnswer returns an empty answer from the given broker. If kcat asked the address given with
// -b, it prints the id -1 and a name such as "host:9092/bootstrap".
func newKcatAnswer(broker int32, name string, f *Fact) *logfact.Detail {
	answer := newCopyDetail(kafkameta.Broker, strings.TrimSuffix(name, "/bootstrap"), f)
	if broker >= 0 {
		answer.Copy.Broker = broker
	}
	return answer
}

// beginWithoutHead begins an answer whose head line is missing. Only that line has the broker's id,
// so the answer is named after the host in the prefix, or else after the line's source.
func (k *kcatText) beginWithoutHead(prefix string, f *Fact) *kcatTextAnswer {
	return k.answers.begin(prefix, &kcatTextAnswer{Detail: newKcatAnswer(Unknown, cmp.Or(hostIn(prefix), f.Source), f)})
}

// findAnswer returns the answer to which a line with this prefix belongs, or nil if no answer has
// begun. A prefix that has not been seen before continues the last answer, since the prefix may be
// something other than a host, and differ in every line.
func (k *kcatText) findAnswer(prefix string) *kcatTextAnswer {
	return cmp.Or(k.answers.findByPrefix(prefix), k.answers.last)
}

// readHeadLine begins an answer. m has the topics that were requested, and the broker's id and name.
func (k *kcatText) readHeadLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.answers.begin(prefix, &kcatTextAnswer{Detail: newKcatAnswer(number(m[2]), m[3], f), isOfAllTopics: m[1] == "all topics"})
	answer.fillFact(f)
	if answer.isOfAllTopics {
		f.Kind = Listing
		answer.Copy.Lines[logfact.AllTopics] = quoteLine(f, m[0])
	}
	return factResult
}

// readCountLine handles "2 brokers:" and "1 topics:". m has the number and the noun.
func (k *kcatText) readCountLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.findAnswer(prefix)
	isOfBrokers := m[2] == "brokers"
	if answer == nil && !isOfBrokers {
		return lineResult{}
	}
	// An answer has each count once, before its topics. So a count after a topic, or a second count
	// of brokers, belongs to the next answer.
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

// readBrokerLine adds a broker to an answer. m has the broker's id, its address, and the mark of the controller.
func (k *kcatText) readBrokerLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.findAnswer(prefix)
	if answer.listedTopics > 0 { // brokers come before topics, so the next answer has begun
		answer = k.beginWithoutHead(prefix, f)
	}
	answer.Copy.SetBroker(number(m[1]), map[string]string{"": m[2]}, quoteLine(f, m[0])) // kcat does not name the listener
	if m[3] != "" {
		answer.Copy.SetController(number(m[1]), quoteLine(f, m[0]))
	}
	answer.fillFact(f)
	return factResult
}

// readTopicLine adds a topic to an answer, or begins the next answer if the topic is repeated. m has
// the topic's name, its number of partitions, and the broker's error, if any.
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

// readPartitionLine adds a partition to the current topic, or begins the next answer if the partition
// is repeated. m has the partition's index, leader, replicas and in-sync replicas.
func (k *kcatText) readPartitionLine(prefix string, m []string, f *Fact) lineResult {
	answer := k.findAnswer(prefix)
	p := kafkameta.NewPartition(number(m[1]))
	p.Leader = number(m[2])
	p.Replicas = replicas(m[3])
	p.ISR = replicas(m[4])
	if answer == nil || answer.topic == "" || p.Index == Unknown || p.Leader == Unknown {
		return damagedResult
	}
	if dropCutValues(&p, m[0]) {
		k.transcript.CutShort.Add(f.Line)
	}
	topic := answer.topic
	if answer.Copy.Partition(topic, p.Index) != nil {
		answer = k.beginWithoutHead(prefix, f)
		answer.topic = topic
	}
	addShownPartition(answer.Detail, topic, p, m[0], f)
	return factResult
}

// fillFact makes f, the fact for the current line, refer to this answer. The kind Saved says only
// that the line is part of the answer. Callers may replace it by a more specific kind.
func (a *kcatTextAnswer) fillFact(f *Fact) {
	a.updateCompleteness()
	f.Kind = logfact.Saved
	f.Node = a.Copy.Broker
	f.Detail = a.Detail
}

// updateCompleteness records whether the answer lists all brokers and all topics. Only a complete
// list can show that the broker does not know some broker or topic.
func (a *kcatTextAnswer) updateCompleteness() {
	a.Copy.HasAllBrokers = a.announcedBrokers > 0 && len(a.Copy.Brokers) == a.announcedBrokers
	a.Copy.HasAllTopics = a.isOfAllTopics && a.listedTopics >= a.announcedTopics
}

// addListedTopic adds a topic to an answer of kcat, and makes f say that the answer lists the topic
// with this many partitions. failure is the error that the broker returned for the topic, or "".
// text is the line to quote as evidence.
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
		saved.Topics[name] = nil // the broker says that the topic does not exist
	default:
		saved.RefusedTopics[name] = shortened(failure)
	}
}

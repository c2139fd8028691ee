package kafkalogs

import (
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// Besides logs, an input file may contain the output of command-line tools: ZooKeeper's status
// commands, kcat, kafka-topics and ZooKeeper's shell. This file offers each such line to the parser
// of each tool, and has the helpers that these parsers share.

// lineResult is what a tool's parser made of a line. It is zero if the line is not from that tool.
type lineResult struct {
	// isFact means that the parser has filled in the Fact. quote is then the text to show as
	// evidence, or is empty to show the whole line.
	isFact bool
	quote  string
	// kind is the category under which a line without a fact is counted in Reading.Others. It never
	// repeats the line, which may hold a secret.
	kind string
	// isDamaged means that the line seems to be from the tool, but could not be parsed.
	isDamaged bool
}

var (
	factResult    = lineResult{isFact: true}
	damagedResult = lineResult{kind: "damaged lines", isDamaged: true}
)

// readToolOutput parses a line that is not a log line, by trying each tool's parser in turn.
func (r *reader) readToolOutput(text string, f *Fact) lineResult {
	if namesTool(text) {
		return r.readCommandLine(text)
	}
	isStatusFact, isDamagedStatus := r.statuses.readLine(text, f)
	if isStatusFact {
		return lineResult{isFact: true, isDamaged: isDamagedStatus}
	}
	// A damaged line of a ZooKeeper status may still be a valid line of another tool.
	result := r.kcat.readLine(text, f)
	if result == (lineResult{}) {
		result = r.topics.line(text, f) // kafka-topics
	}
	if result == (lineResult{}) {
		result = r.shell.readLine(text, f)
	}
	if result == (lineResult{}) {
		result.kind = r.kindOfOtherLine(text)
	}
	result.isDamaged = result.isDamaged || isDamagedStatus
	return result
}

// readCommandLine parses a line that starts kafka-topics or kcat.
func (r *reader) readCommandLine(text string) lineResult {
	command := parseToolCommand(r.lines, text)
	command.lastLine = r.lastPiece
	r.topics.beginCommand(command)
	if command.expectsAnswer {
		r.transcript.noteCommand(r.lines, command.server)
	} else {
		r.transcript.endCommand()
		r.transcript.takeHeading()
	}
	return lineResult{kind: commandLines}
}

// kindOfOtherLine returns the category of a line that none of these parsers accepted. It also
// passes the headings of kafka-dump-log to r.log, and notes the output of unsupported tools.
func (r *reader) kindOfOtherLine(text string) string {
	switch {
	case r.log.batch(text): // r.log is the parser for kafka-dump-log
		return logBatches
	case r.log.heading(text):
		return "metadata log: headings"
	case isStatusLine(text):
		r.transcript.takeHeading()
		return "ZooKeeper: other lines of srvr and mntr"
	case text == "":
		return "empty lines"
	case strings.HasPrefix(text, "at ") || strings.HasPrefix(text, "Caused by: "):
		return "stack traces"
	}
	r.noteUnsupported(withoutPrompt(text))
	if !r.answer.isOfKcat {
		r.transcript.noteOtherLine(r.lines, withoutPrompt(text))
	}
	switch {
	case strings.Contains(text, `payload: {"type"`):
		return logRecords
	case r.shell.isDetected || strings.Contains(text, `"config":{`):
		return shellOtherLines
	case strings.Contains(text, "kcat ") || strings.Contains(text, "kafkacat "):
		return commandLines
	}
	return general(text) // its first words, without numbers
}

// commandLines is the category for lines that start a tool. Their words are not shown, because
// their options may include passwords.
const commandLines = "command lines"

// toolErrors is the category for errors in place of an answer.
const toolErrors = "errors of tools"

// newCopyDetail returns an empty copy of Kafka's metadata, as one server has it. The copy begins at
// the line of f, and the parser fills it from the following lines.
func newCopyDetail(kind kafkameta.Kind, host string, f *Fact) *logfact.Detail {
	saved := logfact.NewSavedCopy(kind, f.File, f.Line)
	saved.Host = host
	saved.Heading = f.Source
	return &logfact.Detail{Copy: saved}
}

// quoteLine returns text as evidence from the line of f.
func quoteLine(f *Fact, text string) logfact.Line {
	return logfact.Line{Number: f.Line, Text: shortened(text)}
}

func partitionName(topic string, index int32) string { return topic + "-" + strconv.Itoa(int(index)) }

// addShownPartition adds a partition to a broker's answer, and makes f a Shown fact, which says
// who leads the partition according to that broker.
func addShownPartition(answer *logfact.Detail, topic string, p kafkameta.Partition, text string, f *Fact) {
	answer.Copy.SetPartition(topic, p, quoteLine(f, text))
	f.Kind = Shown
	f.Node = answer.Copy.Broker
	f.Partition = partitionName(topic, p.Index)
	f.State.Leader = p.Leader
	f.State.ISR = p.ISR
	f.Detail = answer
}

// openAnswers has the answers that further lines may belong to. An answer is the output of one
// command for one server. pdsh and Docker Compose interleave the lines of several hosts, and only
// the prefixes of the lines tell them apart.
type openAnswers[T any] struct {
	byPrefix map[string]*T
	last     *T
}

// findByPrefix returns the answer that a line with this prefix belongs to, or nil. A line without a
// prefix continues the last answer, because "echo -n" puts a host only before the first line.
func (o *openAnswers[T]) findByPrefix(prefix string) *T {
	if prefix == "" {
		return o.last
	}
	return o.byPrefix[prefix]
}

func (o *openAnswers[T]) begin(prefix string, answer *T) *T {
	if o.byPrefix == nil {
		o.byPrefix = map[string]*T{}
	}
	o.byPrefix[prefix] = answer
	o.last = answer
	return answer
}

// hostIn returns prefix if it looks like the name of a host or a file, and otherwise "".
func hostIn(prefix string) string {
	if hostName().MatchString(prefix) {
		return prefix
	}
	return ""
}

var hostName = lazyRegexp(`^\w[\w./:-]*$`)

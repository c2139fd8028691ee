package kafkalogs

import (
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkameta"
	"github.com/stalemate-io/stalemate/internal/logfact"
)

// lineResult is what a reader of a tool's output made of a line. It is zero if the line is not from that tool.
type lineResult struct {
	// isFact means that the reader has filled in the fact. Its text is quote, or else the whole line.
	isFact bool
	quote  string
	// kind describes a line without a fact. It never repeats the line, which may hold a secret.
	kind      string
	isDamaged bool
}

var (
	factResult    = lineResult{isFact: true}
	damagedResult = lineResult{kind: "damaged lines", isDamaged: true}
)

// readToolOutput reads a line that is not from a log.
func (r *reader) readToolOutput(text string, f *Fact) lineResult {
	isCounted, isGarbled := r.statuses.readLine(text, f)
	if isCounted {
		return lineResult{isFact: true, isDamaged: isGarbled}
	}
	result := r.kcat.readLine(text, f)
	if result == (lineResult{}) {
		result = r.topics.line(text, f)
	}
	if result == (lineResult{}) {
		result = r.shell.readLine(text, f)
	}
	if result == (lineResult{}) {
		result.kind = r.kindOfOtherLine(text)
	}
	result.isDamaged = result.isDamaged || isGarbled
	return result
}

func (r *reader) kindOfOtherLine(text string) string {
	switch {
	case r.log.batch(text):
		return logBatches
	case r.log.heading(text):
		return "metadata log: headings"
	case isStatusLine(text):
		return "ZooKeeper: other lines of srvr and mntr"
	case text == "":
		return "empty lines"
	case strings.HasPrefix(text, "at ") || strings.HasPrefix(text, "Caused by: "):
		return "stack traces"
	}
	r.noteUnsupported(withoutPrompt(text))
	switch {
	case strings.Contains(text, `payload: {"type"`):
		return logRecords
	case r.shell.isDetected || strings.Contains(text, `"config":{`):
		return "ZooKeeper: other lines of the shell"
	case strings.Contains(text, "kcat ") || strings.Contains(text, "kafkacat "):
		return commandLines
	}
	return general(text)
}

// commandLines is the kind of the lines that start a tool. They may have passwords among their options.
const commandLines = "command lines"

// newCopyDetail begins a saved copy at the line of a fact.
func newCopyDetail(kind kafkameta.Kind, host string, f *Fact) *logfact.Detail {
	saved := logfact.NewSavedCopy(kind, f.File, f.Line)
	saved.Host = host
	return &logfact.Detail{Copy: saved}
}

func quoteLine(f *Fact, text string) logfact.Line {
	return logfact.Line{Number: f.Line, Text: shortened(text)}
}

func partitionName(topic string, index int32) string { return topic + "-" + strconv.Itoa(int(index)) }

// addShownPartition adds a partition to a broker's answer, and makes f the fact of its line.
func addShownPartition(answer *logfact.Detail, topic string, p kafkameta.Partition, text string, f *Fact) {
	answer.Copy.SetPartition(topic, p, quoteLine(f, text))
	f.Kind = Shown
	f.Node = answer.Copy.Broker
	f.Partition = partitionName(topic, p.Index)
	f.State.Leader = p.Leader
	f.State.ISR = p.ISR
	f.Detail = answer
}

// openAnswers has the answers to which further lines may belong. pdsh and Compose mix the lines of several hosts,
// and only their prefixes tell them apart.
type openAnswers[T any] struct {
	byPrefix map[string]*T
	last     *T
}

// findByPrefix returns the answer of a line with a prefix, or nil. A line without a prefix continues the last answer, because
// "echo -n" puts a host only before the first line.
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

// hostIn returns the prefix of a line if it looks like the name of a host or a file, and otherwise "".
func hostIn(prefix string) string {
	if hostName().MatchString(prefix) {
		return prefix
	}
	return ""
}

var hostName = lazyRegexp(`^\w[\w./:-]*$`)

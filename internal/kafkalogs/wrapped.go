package kafkalogs

import (
	"regexp"
	"slices"
	"strings"
)

// This file puts lines together again that a terminal or a mail program has wrapped:
//
//	Topic: orders  Partition: 0  Leader: 1001  Replicas: 1001,1002  Isr: 1001,10
//	02
//
// A terminal breaks anywhere, and a mail program drops the space at which it breaks. So the pieces are joined without a
// space, and count as one line only if they then fit a pattern in which every space is optional. A piece that fits
// nothing is left to the transcriptReader, which reports it.

// maxPieces limits the lines that are held back. The longest lines are those with the configs of a topic.
const maxPieces = 32

// lineForm is a kind of line that may be wrapped.
type lineForm struct {
	// One of the hints is in every first piece. They are cheaper to search than start, whose first group is where the line begins.
	hints []string
	start func() *regexp.Regexp
	// whole matches the joined pieces, and template makes the tool's own line from its groups.
	whole    func() *regexp.Regexp
	template string
	// isPlausible, if it is not nil, rejects the groups of a wrong join.
	isPlausible func(groups []string) bool
	// isAmbiguous means that a whole line would also fit with a further word, so only a slash continues it.
	isAmbiguous bool
}

// Parts of the patterns.
const (
	// afterPrefix allows what pdsh, Compose or a mail program puts before a line.
	afterPrefix    = `^(?:[> ]*|\S+\s*[:|]\s+)`
	furtherColumns = `(?:\s*(?:Elr|LastKnownElr|(?:Adding|Removing)\s*Replicas|Offline|Observers|MarkedForDeletion):\s*(?:[\d,]*|N/A|true))*`
	statePath      = `(?:/[\w.-]+)?/brokers/topics/[\w.-]+/partitions/\d+/state`
	anyPath        = `(?:/[\w.-]+)?/(?:brokers/(?:ids(?:/\d+)?|topics(?:/[\w.-]+(?:/partitions)?)?)|controller)`
	znodeError     = `(Node\s*does\s*not\s*exist:|KeeperErrorCode\s*=\s*\w+?\s*for)`
)

var (
	topicsLineStart = lazyRegexp(`(Topic:)`)
	shellReadStart  = lazyRegexp(`\b((?:get|ls)(?: -s)? /)`)
	znodeErrorStart = lazyRegexp(`(Node does not exist|KeeperErrorCode)`)
	shellReadHints  = []string{"get /", "ls /", "-s /"}
	znodeErrorHints = []string{"Node does not", "KeeperError"}
)

var lineForms = []lineForm{
	{
		hints: []string{"Topic:"}, start: topicsLineStart, isPlausible: hasISRWithinReplicas,
		whole:    lazyRegexp(`^Topic:\s*([\w.-]+)\s*Partition:\s*(\d+)\s*Leader:\s*(-?\d+|none)\s*Replicas:\s*([\d,]*)\s*Isr:\s*([\d,]*)(` + furtherColumns + `)$`),
		template: "Topic: $1\tPartition: $2\tLeader: $3\tReplicas: $4\tIsr: $5\t$6",
	},
	{
		hints: []string{"Topic:"}, start: topicsLineStart,
		whole: lazyRegexp(`^Topic:\s*([\w.-]+)\s*(?:(TopicId:)\s*([\w-]+)\s*)?PartitionCount:\s*(\d+)\s*ReplicationFactor:\s*(\d+)\s*` +
			`Configs:\s*(?:[\w.]+=\S*?)?\s*(MarkedForDeletion:\s*true)?$`),
		template: "Topic: $1\t$2 $3\tPartitionCount: $4\tReplicationFactor: $5\tConfigs:\t$6",
	},
	{
		hints: []string{"partition "}, start: lazyRegexp(afterPrefix + `(partition \d)`), isPlausible: hasISRWithinReplicas,
		whole:    lazyRegexp(`^(partition) (\d+),\s*leader\s*(-?\d+),\s*replicas:\s*([\d,]*),\s*isrs:\s*([\d,]*?)(,\s*(?:Broker|Local):[A-Za-z ]+)?$`),
		template: "partition $2, leader $3, replicas: $4, isrs: $5$6",
	},
	{
		hints: []string{"topic"}, start: lazyRegexp(afterPrefix + `(topic(?: "|$))`),
		whole:    lazyRegexp(`^topic\s*"([\w.-]+)"\s*with\s*(\d+)\s*partitions:(\s*(?:Broker|Local):[A-Za-z ()]+)?$`),
		template: `topic "$1" with $2 partitions:$3`,
	},
	{
		hints: []string{"broker "}, start: lazyRegexp(afterPrefix + `(broker \d+ at)`), isPlausible: hasPortAndNoMore,
		whole:    lazyRegexp(`^broker (\d+) at\s*(\S+:(\d+))\s*(\(controller\))?$`),
		template: "broker $1 at $2 $4",
	},
	{
		hints: []string{"Metadata for"}, start: lazyRegexp(`(Metadata for)`),
		whole:    lazyRegexp(`^Metadata for\s*(all topics|[\w.-]+)\s*\(from\s*broker\s*(-?\d+):\s*([^\s)]*)\):$`),
		template: "Metadata for $1 (from broker $2: $3):",
	},
	{
		hints: []string{topicsError}, start: lazyRegexp(`(` + topicsError + `)`),
		whole:    lazyRegexp(`^` + topicsError + `\s*:\s*Topic\s*('\S+')\s*does\s*not\s*exist\s*(?:as\s*expected)?$`),
		template: topicsError + " : Topic $1 does not exist",
	},
	{hints: shellReadHints, start: shellReadStart, whole: lazyRegexp(`^((?:get|ls)(?: -s)?) (` + statePath + `)$`), template: "$1 $2"},
	{hints: shellReadHints, start: shellReadStart, whole: lazyRegexp(`^((?:get|ls)(?: -s)?) (` + anyPath + `)$`), template: "$1 $2", isAmbiguous: true},
	{hints: znodeErrorHints, start: znodeErrorStart, whole: lazyRegexp(`^` + znodeError + `\s*(` + statePath + `)$`), template: "$1 $2"},
	{hints: znodeErrorHints, start: znodeErrorStart, whole: lazyRegexp(`^` + znodeError + `\s*(` + anyPath + `)$`), template: "$1 $2", isAmbiguous: true},
}

// hasISRWithinReplicas keeps a number in the next line, such as a heading, from becoming part of the ISR.
func hasISRWithinReplicas(groups []string) bool {
	assigned := numbers(groups[4])
	isStranger := func(id string) bool { return !slices.Contains(assigned, number(id)) }
	return groups[5] == "" || !slices.ContainsFunc(strings.Split(groups[5], ","), isStranger)
}

func hasPortAndNoMore(groups []string) bool {
	port := number(groups[3])
	return port > 0 && port < 1<<16
}

// offsetIn returns where a line of this form begins in a text, or -1.
func (form *lineForm) offsetIn(text string) int {
	if !slices.ContainsFunc(form.hints, func(hint string) bool { return strings.Contains(text, hint) }) {
		return -1
	}
	m := form.start().FindStringSubmatchIndex(text)
	if m == nil {
		return -1
	}
	return m[2]
}

// join returns the line that the most pieces make, and their number. That is 0 if not even the first is a whole line.
func (form *lineForm) join(pieces []string) (line string, used int) {
	offset := form.offsetIn(pieces[0])
	if offset < 0 {
		return "", 0
	}
	prefix := pieces[0][:offset]
	joined := pieces[0][offset:]
	for i, piece := range pieces {
		if i > 0 {
			piece = withoutPrefix(piece, prefix)
			isNextPath := strings.HasPrefix(piece, "/brokers/") && strings.Contains(joined, "/")
			if isNextPath || (form.isAmbiguous && used > 0 && !strings.HasPrefix(piece, "/")) {
				break
			}
			joined = withoutBreakMark(joined) + piece
		}
		groups := form.whole().FindStringSubmatch(joined)
		if piece == "" || groups == nil || (form.isPlausible != nil && !form.isPlausible(groups)) {
			continue
		}
		line = prefix + strings.TrimSpace(form.whole().ReplaceAllString(joined, form.template))
		used = i + 1
	}
	return line, used
}

// withoutBreakMark removes the mark that an editor or a mail's encoding puts before a break. In configs, "=" is content.
func withoutBreakMark(text string) string {
	if strings.Contains(text, "Configs:") {
		return strings.TrimSuffix(text, `\`)
	}
	return strings.TrimRight(text, `\=`)
}

// withoutPrefix removes the prefix of the first piece from a later one, if that repeats it.
func withoutPrefix(piece, prefix string) string {
	return strings.TrimSpace(strings.TrimPrefix(piece, strings.TrimSpace(prefix)))
}

// unwrapper holds back a line that may be wrapped, with the lines after it, until the next such line begins.
type unwrapper struct {
	pieces    []string
	firstLine int
	// emit gets each whole line, with the number of its first piece and the number of pieces.
	emit func(line int, text string, pieces int)
}

func (u *unwrapper) add(line int, text string) {
	isLogLine := len(text) > 1 && text[0] == '[' && '0' <= text[1] && text[1] <= '9'
	mayBeWrapped := !isLogLine && beginsWrappableLine(text)
	if len(u.pieces) > 0 && (isLogLine || mayBeWrapped || len(u.pieces) == maxPieces || isTimeLine(text)) {
		u.flush()
	}
	switch {
	case len(u.pieces) > 0:
		u.pieces = append(u.pieces, text)
	case mayBeWrapped:
		u.firstLine = line
		u.pieces = append(u.pieces, text)
	default:
		u.emit(line, text, 1)
	}
}

func isTimeLine(text string) bool {
	_, isTime := parseTimeLine(text)
	return isTime
}

func beginsWrappableLine(text string) bool {
	for i := range lineForms {
		if lineForms[i].offsetIn(text) >= 0 {
			return true
		}
	}
	return namesTool(text)
}

// flush emits the lines that were held back.
func (u *unwrapper) flush() {
	if len(u.pieces) == 0 {
		return
	}
	line, used := joinPieces(u.pieces)
	u.emit(u.firstLine, line, used)
	for i := used; i < len(u.pieces); i++ {
		u.emit(u.firstLine+i, u.pieces[i], 1)
	}
	u.pieces = u.pieces[:0]
}

// joinPieces returns the first line, and how many pieces it takes.
func joinPieces(pieces []string) (line string, used int) {
	if len(pieces) == 1 {
		return pieces[0], 1
	}
	if namesTool(pieces[0]) {
		return joinCommand(pieces)
	}
	line = pieces[0]
	used = 1
	for i := range lineForms {
		if joined, count := lineForms[i].join(pieces); count > used {
			line = joined
			used = count
		}
	}
	return line, used
}

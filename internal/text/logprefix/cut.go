package logprefix

import (
	"slices"
	"strings"
)

// A prefix is a row of words, each of which has some mark: it is a time or a level, stands in brackets, or ends in a
// colon. Plain words belong to it only if such a mark or a separator follows. These are all prefixes:
//
//	[pod/app-0/main] 2026-03-02T10:00:00.012345678Z I0302 10:00:00.012000       1 main.go:41]
//	Mar 02 10:00:00 build-7 drill[812]:
//	2026-03-02 10:00:00,012 - billing - INFO -

// A Kind says what a part of a prefix is. It is also the name of the part's field.
type Kind string

// The kinds.
const (
	// LoggerTime was written by the program, and CollectorTime by a collector when the line arrived.
	LoggerTime    Kind = "time"
	CollectorTime Kind = "collector_time"
	Level         Kind = "level"
	Pod           Kind = "pod"
	Container     Kind = "container"
	Host          Kind = "host"
	Unit          Kind = "unit"
	Thread        Kind = "thread"
	// Source is any other name.
	Source Kind = "source"
)

// A Part is a time, a level or a name in a prefix.
type Part struct {
	Kind Kind
	Text string
	Time Time
	// Start is its offset in the line.
	Start int
}

// IsTime reports whether the part is a time.
func (p Part) IsTime() bool { return p.Kind == LoggerTime || p.Kind == CollectorTime }

// A Prefix is what precedes the message or the fields of a line.
type Prefix struct {
	Parts []Part
	// CollectorEnd is the offset of what the program wrote, and End that of its message.
	CollectorEnd, End int
}

// Has reports whether the prefix has a part of some kind.
func (p *Prefix) Has(kind Kind) bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Kind == kind })
}

// IsFromLogger reports whether the program has put a time or a level before its message.
func (p *Prefix) IsFromLogger() bool { return p.Has(LoggerTime) || p.Has(Level) }

// CollectorParts returns the parts that the program did not write.
func (p *Prefix) CollectorParts() []Part {
	count := 0
	for count < len(p.Parts) && p.Parts[count].Start < p.CollectorEnd {
		count++
	}
	return p.Parts[:count]
}

// MayBeStamp reports whether a time is written as by docker, kubectl or GitHub, which never leave out a digit.
func MayBeStamp(t Time) bool {
	_, fraction, _ := strings.Cut(t.Text, ".")
	digits := len(fraction) - len(strings.TrimLeft(fraction, "0123456789"))
	return t.suitsJournal && digits < len(fraction) && (digits == 9 || digits == 7)
}

var (
	levels = strings.Fields("TRACE DEBUG INFO NOTICE WARN WARNING ERROR CRITICAL FATAL SEVERE DBG INF WRN ERR")
	// codeLocation matches a file and a line, as go test and many loggers print them.
	codeLocation = lazyRegexp(`^\S+\.(?:go|py|java|kt|scala|rs|js|ts|rb|c|cc|cpp):\d+[:\]]?$`)
	// gluedName matches a name that no space follows: the file of grep, and the level and the logger of Python.
	gluedName = lazyRegexp(`^(?:[\w./-]+\.(?:log|txt|out)|(DEBUG|INFO|WARNING|ERROR|CRITICAL):[\w.-]+):`)
	// klogHeader matches the pid, the file and the line after the time of klog.
	klogHeader = lazyRegexp(`^ +\d+ \S+:\d+\]`)
)

// maxPlainWords is how many words without a mark may precede one with a mark.
const maxPlainWords = 2

// Cut returns the prefix of a line without colours. One line cannot always show whether its first time is a
// collector's, so isStamped says that.
func Cut(line string, isStamped bool) Prefix {
	c := cutter{line: line, isStamped: isStamped}
	for c.skipSpaces() && len(c.plainWords) <= maxPlainWords && c.takeWord() {
	}
	return c.Prefix
}

// A cutter reads a prefix word by word.
type cutter struct {
	Prefix
	line      string
	at        int
	isStamped bool
	// plainWords are those since the last mark. They may turn out to begin the message.
	plainWords []Part
}

func (c *cutter) skipSpaces() (hasMore bool) {
	for c.at < len(c.line) && isSpace(c.line[c.at]) {
		c.at++
	}
	return c.at < len(c.line)
}

// accept makes the plain words, some parts, and the next length bytes a part of the prefix.
func (c *cutter) accept(length int, parts ...Part) {
	const usualParts = 2
	if c.Parts == nil {
		c.Parts = make([]Part, 0, usualParts)
	}
	c.Parts = append(c.Parts, c.plainWords...)
	c.plainWords = c.plainWords[:0]
	for _, part := range parts {
		part.Start = c.at
		c.Parts = append(c.Parts, part)
	}
	c.at += length
	c.skipSpaces()
	c.End = c.at
}

// acceptFromCollector is like accept, for the end of what a collector wrote. A time before that is the collector's.
func (c *cutter) acceptFromCollector(length int, parts ...Part) {
	c.accept(length, parts...)
	c.CollectorEnd = c.End
	for i, part := range c.Parts {
		if part.Kind == LoggerTime {
			c.Parts[i].Kind = CollectorTime
		}
	}
}

// takeWord reads the next word, and reports whether the prefix may go on.
func (c *cutter) takeWord() bool {
	rest := c.line[c.at:]
	if rest[0] == '{' || strings.HasPrefix(rest, `[{`) || strings.HasPrefix(rest, `["`) {
		return false
	}
	if c.takeTime(rest) || c.takeKlogHeader(rest) {
		return true
	}
	word := firstWord(rest)
	switch {
	case strings.Contains(word, ":") && c.takeGluedName(rest):
	case len(c.plainWords) == 0 && c.Has(Level) && strings.HasSuffix(word, "}:"): // a span of Rust's tracing, such as raft{id=1}:
		c.accept(len(word), Part{Kind: Source, Text: strings.TrimSuffix(word, ":")})
	case strings.Contains(word, "="), word[0] != '[' && strings.ContainsAny(word, `{"`):
		return false
	case c.takeMarkedWord(word):
	default:
		c.plainWords = append(c.plainWords, Part{Kind: Source, Text: word, Start: c.at})
		c.at += len(word)
	}
	return true
}

// takeMarkedWord reads a word if it has a mark, and stands where a prefix can have that.
func (c *cutter) takeMarkedWord(word string) bool {
	name := strings.Trim(word, "[]<>: ")
	plainCount := len(c.plainWords)
	isFirstOfProgram := c.End == c.CollectorEnd
	isLocation := strings.Contains(word, ":") && codeLocation().MatchString(name)
	// In "10:00:00 GET - k" and "INFO get [k]", the message has begun.
	followsName := plainCount == 0 || (plainCount == 1 && !(c.IsFromLogger() && isCapitals(c.plainWords[0].Text)))
	mayBeThread := followsName && (plainCount == 0 || !c.Has(Level))
	switch {
	case strings.HasPrefix(name, "pod/") && word[0] == '[':
		pod, _, _ := strings.Cut(name[len("pod/"):], "/")
		c.acceptFromCollector(len(word), Part{Kind: Pod, Text: pod})
	case word == "|" && isFirstOfProgram && plainCount == 1: // Compose
		c.plainWords[0].Kind = Container
		c.acceptFromCollector(len(word))
	case isLocation && isFirstOfProgram && plainCount == 0: // go test
		c.acceptFromCollector(len(word))
	case isLocation, followsName && isSeparator(word):
		c.accept(len(word))
	case followsName && c.isLevel(word, name):
		c.accept(len(word), Part{Kind: Level, Text: name})
	case mayBeThread && word[0] == '[' && name != "":
		c.accept(len(word), Part{Kind: Thread, Text: name})
	case plainCount == 0 && strings.HasSuffix(word, ":") && (namesLogger(name) || HasDigit(name)):
		c.accept(len(word), Part{Kind: Source, Text: name})
	default:
		return false
	}
	return true
}

// isLevel reports whether a word is the level. In lower case, that is plain only in brackets or right after the time.
func (c *cutter) isLevel(word, name string) bool {
	mayBeLowerCase := word[0] == '[' || (len(c.plainWords) == 0 && c.Has(LoggerTime) && name != "error")
	return !c.Has(Level) && slices.ContainsFunc(levels, func(level string) bool {
		return name == level || (mayBeLowerCase && strings.EqualFold(name, level))
	})
}

// takeTime reads a time, which may be in brackets, and what shows that a collector wrote it.
func (c *cutter) takeTime(rest string) bool {
	if c.Has(LoggerTime) { // a further time may be the end of a request
		return false
	}
	inner := strings.TrimLeft(rest, "[ +")
	t, length := cutTime(inner)
	hasBrackets := rest[0] == '['
	isNumber := t.Text != "" && !strings.Contains(t.Text, ":")
	mayBeValue := len(c.plainWords) > 0 && (isNumber || c.Has(Level))
	if length == 0 || mayBeValue {
		return false
	}
	after := strings.TrimPrefix(inner[length:], ":")
	if hasBrackets {
		after = strings.TrimPrefix(strings.TrimPrefix(after, "]"), ":")
	}
	isFirstTime := !c.Has(CollectorTime)
	c.accept(len(rest)-len(after), Part{Kind: LoggerTime, Text: inner[:length], Time: t})
	if isFirstTime && t.suitsJournal {
		c.takeCollectorMarks()
	}
	return true
}

// takeCollectorMarks reads what CRI and journald put after their time.
func (c *cutter) takeCollectorMarks() {
	rest := c.line[c.at:]
	if strings.HasPrefix(rest, "stdout F") || strings.HasPrefix(rest, "stderr F") {
		c.acceptFromCollector(len("stdout F"))
		return
	}
	host, unit, hasPID, length := cutJournalSource(rest)
	// Without a pid, "lock acquired:" has the same form.
	isJournal := hasPID || (host != "" && c.isStamped && !MayBeStamp(c.Parts[len(c.Parts)-1].Time))
	switch {
	case isJournal && host != "":
		c.acceptFromCollector(length, Part{Kind: Host, Text: host}, Part{Kind: Unit, Text: unit})
	case isJournal:
		c.acceptFromCollector(length, Part{Kind: Unit, Text: unit})
	case c.isStamped:
		c.acceptFromCollector(0)
	}
}

// cutJournalSource reads what journald puts after its time, such as "build-7 drill[812]:". The length is 0 for other texts.
func cutJournalSource(text string) (host, unit string, hasPID bool, length int) {
	word := firstWord(text)
	if !strings.HasSuffix(word, ":") && word != "" && !strings.ContainsAny(word, `[{="`) {
		host = word
		length = len(host) + len(" ")
		word = firstWord(text[min(length, len(text)):])
	}
	unit, pid, hasPID := strings.Cut(strings.TrimSuffix(word, ":"), "[")
	isUnit := strings.HasSuffix(word, ":") && unit != "" && !isDigit(unit[0]) && !strings.ContainsAny(unit, `:{="`)
	isLevel := slices.Contains(levels, host) || slices.Contains(levels, unit)
	if !isUnit || isLevel || (hasPID && strings.TrimLeft(pid, "0123456789") != "]") {
		return "", "", false, 0
	}
	return host, unit, hasPID, length + len(word)
}

// takeKlogHeader reads a header such as "I0302 10:00:00.012000       1 main.go:41]".
func (c *cutter) takeKlogHeader(rest string) bool {
	level := strings.IndexByte("IWEF", rest[0])
	if level < 0 || len(rest) < len("I0302 ") || !isDigit(rest[1]) || rest[5] != ' ' {
		return false
	}
	t, length := cutTime(rest[1:])
	if length == 0 {
		return false
	}
	name := []string{"INFO", "WARNING", "ERROR", "FATAL"}[level]
	header := klogHeader().FindString(rest[1+length:])
	c.accept(1+length+len(header), Part{Kind: LoggerTime, Text: rest[1 : 1+length], Time: t}, Part{Kind: Level, Text: name})
	return true
}

func (c *cutter) takeGluedName(rest string) bool {
	if len(c.plainWords) > 0 {
		return false
	}
	found := gluedName().FindStringSubmatch(rest)
	switch {
	case found == nil:
		return false
	case found[1] == "":
		c.accept(len(found[0]), Part{Kind: Source, Text: strings.TrimSuffix(found[0], ":")})
	default:
		c.accept(len(found[0]), Part{Kind: Level, Text: found[1]}, Part{Kind: Source, Text: strings.Trim(found[0][len(found[1]):], ":")})
	}
	return true
}

// firstWord returns a text up to its first space. Spaces within brackets do not count.
func firstWord(text string) string {
	end := 0
	if strings.HasPrefix(text, "[") {
		end = max(0, strings.IndexByte(text, ']'))
		if strings.HasPrefix(text[end:], "][") {
			return text[:end+1]
		}
	}
	for end < len(text) && !isSpace(text[end]) {
		end++
	}
	return text[:end]
}

// endsWord reports whether a word may end before a text.
func endsWord(text string) bool {
	text = strings.TrimPrefix(text, ":")
	return text == "" || isSpace(text[0]) || text[0] == ']'
}

func isSeparator(word string) bool { return strings.Trim(word, "-|:*#") == "" || word == ">" }

// namesLogger reports whether a word is a name such as c.e.LockService or kv::client.
func namesLogger(word string) bool {
	return strings.ContainsAny(word, ".:") || strings.HasPrefix(word, "__")
}

// HasDigit reports whether a word has a digit, as most names of instances have, and no word of a sentence.
func HasDigit(word string) bool { return strings.ContainsAny(word, "0123456789") }

func isCapitals(word string) bool { return word == strings.ToUpper(word) && !HasDigit(word) }
func isSpace(c byte) bool         { return c == ' ' || c == '\t' || c == '\n' || c == '\r' }
func isDigit(c byte) bool         { return '0' <= c && c <= '9' }
func isUpper(c byte) bool         { return 'A' <= c && c <= 'Z' }

package kafkalogs

import (
	"slices"
	"strings"
)

// This file reads the command lines of kafka-topics and kcat, which people often save with the output. Only they show
// who was asked, and whether the answer is complete.

var (
	toolName     = lazyRegexp(`(?:kafka-topics(?:\.sh|\.bat)?|\bkcat|\bkafkacat)(?::\S+)?(?: +[-\\$"]|$)`)
	topicsServer = lazyRegexp(`--(bootstrap-server|zookeeper)[ =]["']?([\w.:,/-]+)(?:["'\s]|$)`)
	topicsTopic  = lazyRegexp(`--topic[ =]["']?([\w.-]+)(?:["'\s]|$)`)
	// topicsFilter matches what may leave out topics: an option, a pipe, or further options on the next line.
	topicsFilter = lazyRegexp(`--(topic|under-|unavailable-|at-min-|exclude-)|\||\\$`)
	// rareSelection matches the options with which a healthy cluster prints nothing.
	rareSelection = lazyRegexp(`--(under-|unavailable-|at-min-|topics-with-|if-exists)`)
	// losslessPipe matches a program that passes on all lines, and rewritingPipe one that may print something else.
	losslessPipe  = lazyRegexp(`\| *(?:sort|tee|cat)\b`)
	rewritingPipe = lazyRegexp(`\| *(?:wc|xargs|awk|sed|cut|md5|sha|diff|grep +-\w*c)`)
	// redirection matches where the output goes to a file.
	redirection = lazyRegexp(`[ &1]>>? *[\w/$.~"]`)
	shellLoop   = lazyRegexp(`\bfor \w+ in |\bdone\b`)

	kcatListing = lazyRegexp(` -[A-Za-z]*L[A-Za-z]*(?: |$)`)
	kcatServer  = lazyRegexp(` -[A-Za-z]*b *["']?([\w.:,-]+)(?:["'\s]|$)`)
)

// namesTool reports whether a line starts kafka-topics or kcat.
func namesTool(text string) bool {
	mayName := strings.Contains(text, "kafka-topics") || strings.Contains(text, "kcat") || strings.Contains(text, "kafkacat")
	return mayName && toolName().MatchString(text)
}

// toolCommand is a command line of kafka-topics or kcat.
type toolCommand struct {
	// line and lastLine differ if the command is wrapped.
	line, lastLine int
	// server is empty if the line does not show it, and topic unless one topic was asked for.
	server, topic string
	// isDescribe and isList are the two requests of kafka-topics that are read.
	isDescribe, isList bool
	asksZooKeeper      bool
	hasAllTopics       bool
	// expectsAnswer is false if a working command may have nothing below it.
	expectsAnswer bool
	// loopWords are the words of a command that loops over servers, or nil. It may print them as headings.
	loopWords []string
}

func parseToolCommand(line int, text string) toolCommand {
	options := text[toolName().FindStringIndex(text)[0]:]
	c := toolCommand{line: line}
	isRedirected := redirection().MatchString(options)
	options = losslessPipe().ReplaceAllString(options, "")
	showsOutput := !isRedirected && !strings.Contains(options, "|")
	if !strings.HasPrefix(options, "kafka-topics") {
		c.expectsAnswer = showsOutput && kcatListing().MatchString(options)
		if m := kcatServer().FindStringSubmatch(options); m != nil {
			c.server = m[1]
		}
		return c
	}
	if m := topicsServer().FindStringSubmatch(options); m != nil {
		c.asksZooKeeper = m[1] == "zookeeper"
		c.server = m[2]
	}
	if m := topicsTopic().FindStringSubmatch(options); m != nil {
		c.topic = m[1]
	}
	if shellLoop().MatchString(text) {
		c.loopWords = strings.Fields(strings.ReplaceAll(text, ";", " "))
	}
	c.isDescribe = strings.Contains(options, "--describe")
	c.isList = strings.Contains(options, "--list") && !isRedirected && !rewritingPipe().MatchString(options)
	c.hasAllTopics = (c.isDescribe || c.isList) && !topicsFilter().MatchString(options)
	c.expectsAnswer = (c.isDescribe || c.isList) && showsOutput && !rareSelection().MatchString(options)
	return c
}

var (
	optionsWithValue = []string{"--bootstrap-server", "--zookeeper", "--topic", "--command-config", "-b", "-t", "-X", "-F"}
	optionsAlone     = []string{
		"--describe", "--list", "--exclude-internal", "--under-replicated-partitions", "--unavailable-partitions", "--under-min-isr-partitions",
		"--at-min-isr-partitions", "--topics-with-overrides", "-L", "-J",
	}
	// wholeValue matches the end of an address or of the usual name of a file with settings.
	wholeValue = lazyRegexp(`(?::\d{4,5}|\.properties)$`)
)

func isOption(word string) bool {
	return slices.Contains(optionsWithValue, word) || slices.Contains(optionsAlone, word)
}

// joinCommand is joinPieces for a command line, which may also be continued with backslashes.
func joinCommand(pieces []string) (line string, used int) {
	line = pieces[0]
	used = 1
	for i := 1; i < len(pieces); i++ {
		next := strings.TrimLeft(pieces[i], "> ") // the shell's second prompt, or a quote in a mail
		if next == "" {
			continue
		}
		joined, continues := continueCommand(line, next)
		if !continues {
			break
		}
		line = joined
		used = i + 1
	}
	return line, used
}

// continueCommand appends the next line to a command if it is a part of it.
func continueCommand(line, next string) (joined string, continues bool) {
	last := line[strings.LastIndexByte(line, ' ')+1:]
	first, rest, _ := strings.Cut(next, " ")
	second, _, _ := strings.Cut(rest, " ")
	switch {
	case strings.HasSuffix(line, `\`):
		return strings.TrimSuffix(line, `\`) + " " + next, true
	case isOption(last + first):
		return line + next, true
	case isOption(first) || slices.Contains(optionsWithValue, last):
		return line + " " + next, true
	case isOption(last) || wholeValue().MatchString(last):
		return "", false
	}
	// The break may be within a value. A single word below --list is a topic, but no answer to --describe.
	endsTopic := rest == "" && strings.HasSuffix(line, "--topic "+last) && strings.Contains(line, "--describe") && listedTopic().MatchString(next)
	return line + next, endsTopic || wholeValue().MatchString(last+first) || isOption(second)
}

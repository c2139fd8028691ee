package kafkalogs

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file finds the time, level, message and logger in a log line of any layout. Log collectors
// wrap Kafka's lines in prefixes, colours and JSON, and operators change log4j's pattern. Only the
// message stays the same, so it is searched for anywhere in the line. Most messages can be
// recognized by their speaker: the component that they name first, such as "[Broker id=2]".

// timeLayout is how Kafka writes times by default.
const timeLayout = "2006-01-02 15:04:05,000"

// lazyRegexp returns a function that compiles a regular expression on first use, so that programs
// which read no logs do not pay for it at startup.
func lazyRegexp(text string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })
}

var levels = lazyRegexp(`\b(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b\]?`)

// speakers lists the ways in which messages about leadership begin.
var speakers = []string{
	"[Broker id=", "[Controller ", "[Partition ", "[RaftManager ", "[QuorumController ", "[BrokerLifecycleManager ", "[SharedServer ",
	"[ReplicaFetcher ", "[ReplicaFetcherManager ", "[Log partition=", "[ZooKeeperClient",
	"[UnifiedLog partition=", "[LogLoader partition=", "[KafkaServer id=", "[BrokerServer id=", "[ReplicaFetcherThread-",
	"[Kafka Server ", "[KafkaApi-", "Partition [", "Cluster ID = ", "Error while creating ephemeral ", "Registered broker ",
}

// beginsSpeaker[a][b] is true if one of the speakers starts with the bytes a and b. This table lets
// indexOfSpeaker skip most positions in a line quickly.
var beginsSpeaker = func() (pairs [128][128]bool) {
	for _, name := range speakers {
		pairs[name[0]][name[1]] = true
	}
	return pairs
}()

// cleanLine removes colour codes, surrounding space, and the byte order mark that concatenating
// files leaves at the start of a line. It also replaces non-breaking spaces.
func cleanLine(s string) string {
	s = logprefix.WithoutColours(s)
	return strings.TrimSpace(strings.TrimPrefix(strings.ReplaceAll(s, "\u00a0", " "), "\ufeff"))
}

// parseAnyLayout parses a log line that cleanLine has cleaned. layout describes the line's layout
// for the user, and is empty for Kafka's default. ok is false if s is not a log line.
func parseAnyLayout(s string) (l line, layout string, ok bool) {
	l, ok = splitLine(s) // expects "[time] LEVEL message (logger)"
	if ok && hasDefaultLayout(l) {
		return l, "", true
	}
	if wrapped, ok := parseJSONLine(s); ok {
		return wrapped, "JSON", true
	}
	other, found := parseCustomLayout(s)
	if !found || other == l { // splitLine's result is as good as any
		return l, "", ok
	}
	return other, "lines with a prefix or another pattern than Kafka's own", true
}

// hasDefaultLayout reports whether a line that splitLine has accepted is exactly in Kafka's default
// layout, so that no other layout needs to be tried.
func hasDefaultLayout(l line) bool {
	const afterDate = len("2006-01-02")
	hasDefaultTime := len(l.time) == len(timeLayout) && l.time[afterDate] == ' ' // ISO 8601 has a T there
	// A speaker in the middle of the message suggests that log4j's pattern has further fields.
	return l.logger != "" && hasDefaultTime && indexOfSpeaker(l.message) <= 0
}

// indexOfSpeaker returns the index in s of the first of the speakers, or -1.
func indexOfSpeaker(s string) int {
	for i := range len(s) - 1 {
		if beginsSpeaker[s[i]%128][s[i+1]%128] && slices.ContainsFunc(speakers, func(name string) bool { return strings.HasPrefix(s[i:], name) }) {
			return i
		}
	}
	return -1
}

// maxPrefixLength is how many bytes at the start of a line are searched for its time and level.
const maxPrefixLength = 400

// parseCustomLayout parses a line with an unknown prefix or log4j pattern. The message begins at
// the speaker. A line without a speaker needs a time and a level, and its message begins after the
// level.
func parseCustomLayout(s string) (l line, ok bool) {
	messageStart := indexOfSpeaker(s)
	hasSpeaker := messageStart >= 0
	if !hasSpeaker && !mayContainTime(s) {
		return l, false // this quickly skips the many lines of stack traces
	}
	if level := levels().FindStringSubmatchIndex(s[:min(len(s), maxPrefixLength)]); level != nil {
		l.level = s[level[2]:level[3]]
		if !hasSpeaker {
			messageStart = level[1] // the end of the match
		}
	}
	if messageStart < 0 {
		return l, false
	}
	prefix := s[:min(messageStart, maxPrefixLength)]
	l.time = lastTime(prefix)
	l.source = sourceIn(prefix) // the host or container that a collector has added
	l.message, l.logger = splitOffLogger(strings.TrimSpace(s[messageStart:]))
	return l, hasSpeaker || l.time != ""
}

// mayContainTime reports whether s has enough dashes and colons for a date and a time of day.
func mayContainTime(s string) bool { return strings.Count(s, "-") >= 2 && strings.Count(s, ":") >= 2 }

// splitOffLogger splits a text such as "started (kafka.server.KafkaServer)" into the message and the
// logger. Anything after the logger is dropped. If that would drop a relevant message, or if there
// is no logger, the whole text is the message.
func splitOffLogger(text string) (message, logger string) {
	i := strings.LastIndex(text, " (")
	if i < 0 {
		return text, ""
	}
	logger, rest, isClosed := strings.Cut(text[i+len(" ("):], ")")
	isClassName := strings.Contains(logger, ".") && !strings.Contains(logger, " ")
	if !isClosed || !isClassName || countRelevantMessages(rest) > 0 {
		return text, ""
	}
	return text[:i], logger
}

// lastTime returns the last timestamp in s, in UTC and in timeLayout, or "". The last one is
// Kafka's, because a collector puts its own timestamp in front.
func lastTime(s string) string {
	all := logprefix.Dates().FindAllStringSubmatch(s, -1)
	if all == nil {
		return ""
	}
	m := all[len(all)-1]
	t, err := time.Parse("2006-01-02 15:04:05Z0700", m[1]+" "+m[2]+cmp.Or(strings.ReplaceAll(m[3], ":", ""), "Z"))
	if err != nil {
		return ""
	}
	return t.UTC().Format(timeLayout)
}

// parseJSONLine parses a line in the JSON of log4j, Logstash, ECS, Docker, journald or Loki. The
// message in it may itself be a whole log line in another layout.
func parseJSONLine(s string) (l line, ok bool) {
	var fields map[string]json.RawMessage
	s = strings.TrimSuffix(s, ",")
	start := strings.IndexByte(s, '{')
	if start < 0 || !strings.HasSuffix(s, "}") || json.Unmarshal([]byte(s[start:]), &fields) != nil {
		return l, false
	}
	// firstString returns the first of the named fields that exists and holds a string.
	firstString := func(names ...string) (found string) {
		for _, name := range names {
			if raw := fields[name]; raw != nil && json.Unmarshal(raw, &found) == nil {
				break
			}
		}
		return found
	}
	message := cleanLine(firstString("message", "MESSAGE", "msg", "log", "line", "textPayload"))
	if l, _, ok = parseAnyLayout(message); !ok {
		l = line{message: message}
	}
	l.logger = cmp.Or(l.logger, firstString("logger_name", "loggerName", "logger", "log.logger"))
	l.time = cmp.Or(l.time, lastTime(firstString("@timestamp", "timestamp", "time", "ts")), parseUnixTime(fields))
	l.source = cmp.Or(l.source, logprefix.WithoutTimes(s[:start]), sourceInFields(fields))
	return l, message != ""
}

// parseUnixTime returns the time of a JSON line that gives it as a number, in timeLayout, or "".
func parseUnixTime(fields map[string]json.RawMessage) string {
	var instant struct{ EpochSecond, NanoOfSecond int64 }
	if json.Unmarshal(fields["instant"], &instant) == nil {
		return time.Unix(instant.EpochSecond, instant.NanoOfSecond).UTC().Format(timeLayout)
	}
	for _, name := range []string{"timeMillis", "timestamp"} {
		if ms, err := strconv.ParseInt(string(fields[name]), 10, 64); err == nil {
			return time.UnixMilli(ms).UTC().Format(timeLayout)
		}
	}
	return ""
}

// countRelevantMessages counts the messages in s that could be evidence of a divergence, going only
// by their characteristic words. The reader uses it to notice an important line that it failed to
// parse, so that the line is not dropped silently.
func countRelevantMessages(s string) (n int) {
	// For speed, each group of phrases is searched only if the line contains a part that they
	// share, such as "poch" for "epoch" and "Epoch". Some phrases omit their first letter, as in
	// "ached" for "Cached", because its case varies.
	if strings.Contains(s, "poch") {
		for _, words := range []string{"starts at leader epoch", "starts at Leader Epoch", "as the controller. Epoch", "the active controller at epoch", "Partition with state LeaderAndIsr("} {
			n += strings.Count(s, words)
		}
		if strings.Contains(s, "leaderEpoch: ") {
			n += strings.Count(s, "partition change for ")
		}
	}
	if strings.Contains(s, "hed ") {
		n += strings.Count(s, "ached leader info") + strings.Count(s, "ached zkVersion ")
	}
	if strings.Contains(s, "runcati") {
		n += strings.Count(s, "log truncation is not allowed") + strings.Count(s, " below high watermark ")
		if strings.Contains(s, "[ReplicaFetcher ") {
			n += strings.Count(s, "] Truncating partition ")
		}
	}
	if strings.Contains(s, "zxid") {
		n += strings.Count(s, "as it has seen zxid")
	}
	if strings.Contains(s, "Record for ") {
		n += strings.Count(s, "eplayed PartitionRecord for ")
	}
	if strings.Contains(s, "ID ") && strings.Contains(s, " with topic ID ") { // a search is faster if its first letter is rare
		n += strings.Count(s, "Created partition ")
	}
	return n
}

// parseTopicID returns the id after " with topic id " in a message, or "".
func parseTopicID(message string) string {
	id := wordAfter(message, " with topic id ")
	if i := strings.IndexAny(id, "(["); i >= 0 { // Some(id), Optional[id]
		return strings.TrimRight(id[i+1:], ")]")
	}
	return ""
}

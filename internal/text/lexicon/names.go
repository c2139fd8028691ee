package lexicon

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Hint is the role that the name of a field suggests. It never rules out another one.
type Hint uint8

// The hints.
const (
	NoHint    Hint = iota
	Measure        // when or how long an operation ran, or how large it was: latency_ms
	Success        // a flag that is set if it happened: applied
	Failure        // something that is set if it may not have happened: is_timeout
	Code           // a code or a word for its outcome: http_status
	Result         // what it returned: read_value
	Key            // its key, or a part of it: table
	Condition      // what a write expected: if_value
)

var (
	measureWords = newVocabulary(`time timestamp ts latency duration elapsed term epoch index revision rev offset version seq round
		count attempt attempts retries retried retry size bytes len length phase final etag zxid lsn`)
	successWords = newVocabulary(`ok success succeeded successful applied committed acked ack acknowledged confirmed accepted swapped matched
		completed done granted acquired written stored`)
	failureWords = newVocabulary(`error err errno errcode errmsg exception exc failed fail failure aborted rejected timeout timedout
		unknown indeterminate ambiguous maybe conflict mismatch`)
	codeWords      = newVocabulary(`outcome status code rc retcode state sqlstate verdict reason cause http`)
	resultWords    = newVocabulary(`output result res reply resp response returned returnvalue readvalue retval got observed`)
	keyWords       = newVocabulary(`key path znode name register reg object obj item row table bucket namespace collection db database tenant account file lock queue counter topic`)
	conditionWords = newVocabulary(`expected expect old prev previous if cond condition compare cmp before nx absent notexists createonly nonematch`)
	// resultParts are the other words that the name of a result may have, as in cas_result.
	resultParts = newVocabulary(`value val data body read return get put cas op`)
)

// HintOf returns what a name suggests. The last word tells a measure, so timeout_ms is no failure.
func HintOf(name string) Hint {
	words := Words(name)
	if len(words) == 0 {
		return NoHint
	}
	last := subjectOf(words)
	switch {
	case measureWords[last] || (len(words) > 1 && Unit(name) != 0):
		return Measure
	case failureWords.matchesAny(words):
		return Failure
	case codeWords.matchesAny(words):
		return Code
	case successWords.matchesAny(words):
		return Success
	case conditionWords.matchesAny(words):
		return Condition
	case keyWords[last]:
		return Key
	case resultWords.matchesAny(words) && !slices.ContainsFunc(words, func(w string) bool { return !resultWords[w] && !resultParts[w] }):
		return Result
	}
	return NoHint
}

// subjectOf returns the word that says what a name is about: trace in parent_trace_id.
func subjectOf(words []string) string {
	if len(words) == 0 {
		return ""
	}
	last := words[len(words)-1]
	if len(words) > 1 && (last == "id" || last == "name") {
		return words[len(words)-2]
	}
	return last
}

// SaysFailure reports whether a field says that an operation may not have happened. text is its value.
// For example, success=false and status=timeout say so, but timeout=500 does not.
func SaysFailure(name, text string) bool {
	set, isFlag := Flag(text)
	switch HintOf(name) {
	case Success:
		return (isFlag && !set) || MayBeFailure(text)
	case Failure:
		isDuration := !isFlag && text != "" && text[0]-'0' <= 9 && MayHaveHappened(name)
		return !SaysNoError(text) && !isDuration
	case Code:
		status, _ := strconv.Atoi(text)
		return text == "false" || MayBeFailure(text) || (status >= 400 && status < 600 && status != 404)
	case Result:
		return MayBeFailure(text)
	}
	return false
}

var noErrorWords = newVocabulary(`ok none nil null success noerror noerr errnone errok nan na undefined`)

// SaysNoError reports whether a text in the field of an error says that there was none.
func SaysNoError(text string) bool {
	if set, isFlag := Flag(text); isFlag {
		return !set
	}
	return strings.Trim(text, "0-") == "" || noErrorWords[Fold(text)]
}

// Units has the units of time by their names.
var Units = map[string]time.Duration{
	"ns": time.Nanosecond, "nsec": time.Nanosecond, "nano": time.Nanosecond, "nanos": time.Nanosecond, "nanoseconds": time.Nanosecond,
	"us": time.Microsecond, "µs": time.Microsecond, "usec": time.Microsecond, "micro": time.Microsecond, "micros": time.Microsecond, "microseconds": time.Microsecond,
	"ms": time.Millisecond, "msec": time.Millisecond, "milli": time.Millisecond, "millis": time.Millisecond, "milliseconds": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "seconds": time.Second,
}

// Unit returns the unit of time that a name gives, as t0_us and "Start (ms)" do, or 0.
func Unit(name string) time.Duration {
	words := Words(name)
	for i := len(words) - 1; i >= 0 && len(words) > 1; i-- {
		isLast := i == len(words)-1
		if unit := Units[words[i]]; unit != 0 && (isLast || len(words[i]) > 1) {
			return unit
		}
	}
	return 0
}

// UnixUnit returns the unit in which some times are dates from 2001 to 2049, with less than ten
// minutes between events on average, or 0. There are n times from first to last.
func UnixUnit(first, last int64, n int) time.Duration {
	if n == 0 {
		return 0
	}
	step := (last - first) / int64(n)
	for unit := time.Second; unit > 0; unit /= 1000 {
		perSecond := int64(time.Second / unit)
		if first/perSecond >= 1e9 && last/perSecond < 25e8 && step/perSecond < 600 {
			return unit
		}
	}
	return 0
}

package histories

import (
	"slices"
	"strings"
)

// Steps of another kind send messages to logs, such as Kafka's partitions, and poll them:
//
//	[[:send 3 57] [:poll]]    and the answer    [[:send 3 [17 57]] [:poll {3 [[16 55] [17 57]]}]]
//
// A message is identified by its log, its offset there and its value. Each message is one
// step of the transaction, even if one poll returned several. The answer also counts for
// operations that failed or whose outcome is unknown: the consumer did receive these
// messages.

// ofMessages replaces the spelling of steps that are messages. No name has a space.
const ofMessages = " "

// ofLogs reports whether a value is a list of steps that send or poll.
func ofLogs(v Value) bool {
	if v.kind != ListKind || len(v.text) < len("[[:poll]]") {
		return false
	}
	name := v.text[3:7]
	return v.text[1] == '[' && (v.text[2] == ':' || v.text[2] == '"') && (name == "send" || name == "poll")
}

// packMessages returns the data for the request and the answer of an operation. A message
// in the request that is missing in the answer was sent too, at an unknown offset. fits is
// false if the answer sends a message that the request does not.
func (d *Data) packMessages(asked Value, e *Event) (argument, result Datum, fits bool) {
	t := d.transactions()
	start := len(t.steps)
	if !ofLogs(e.Value) || !t.parseMessages(d, e.Value.text, e.Value != asked) {
		t.cut(start)
		if e.Type == OK && !e.Value.IsNil() {
			return d.Pack(asked), d.Pack(e.Value), true // not a list of steps
		}
		if !ofLogs(asked) || !t.parseMessages(d, asked.text, false) {
			t.cut(start)
			return d.Pack(asked), nilDatum, true
		}
		return t.end() | askedMark, nilDatum, true
	}
	answered := len(t.steps)
	if !ofLogs(asked) || !t.parseMessages(d, asked.text, false) {
		t.cut(answered)
	}
	requested := t.countSends(answered)
	t.dropAnswered(start, answered)
	fits = !ofLogs(asked) || t.countSends(start) <= requested
	for _, f := range e.Extra {
		if f.Name == "rebalance-log" {
			t.moved(d, f.Value)
		}
	}
	x := t.end()
	return x | askedMark, x, fits
}

// cut removes the steps from a number on.
func (t *transactions) cut(from int) {
	t.steps = t.steps[:from]
	t.versions = t.versions[:min(from, len(t.versions))]
}

// dropAnswered removes from the requested steps, which begin at answered, those that the
// answer repeats. Mostly these are all of them, in the same order.
func (t *transactions) dropAnswered(start, answered int) {
	kept, at := answered, start
	var sent map[packedStep]bool
	for _, s := range t.steps[answered:] {
		if at < answered && t.steps[at] == s {
			at++
			continue
		}
		if sent == nil {
			sent = make(map[packedStep]bool)
			for _, s := range t.steps[start:answered] {
				sent[s] = true
			}
		}
		if !sent[s] {
			t.steps[kept], t.versions[kept] = s, 0
			kept++
		}
	}
	t.cut(kept)
}

// message adds a step that concerns a log, given by its number.
func (t *transactions) message(d *Data, kind StepKind, log int32, offset int64, value Value) bool {
	if t.usual[kind] == 0 {
		if _, ok := t.addSpelling(ofMessages, kind); !ok {
			return false
		}
	}
	if offset == UnknownVersion {
		t.setVersion(0)
	} else {
		t.setVersion(uint64(offset) + 2)
	}
	t.add(stepOf(t.head(log, t.usual[kind]-1), d.Pack(value)))
	return true
}

// log returns the number of a log.
func (t *transactions) log(d *Data, key Value) (int32, bool) { return t.key(d.Pack(LogKey(key))) }

// LogKey returns the name of a log in the form used for comparison: in JSON the keys of a
// map are strings, so "3" becomes 3, and "x" becomes :x.
func LogKey(key Value) Value {
	if n, ok := integer(key); ok {
		return Int(n)
	}
	if name, ok := key.Name(); ok {
		return String(name)
	}
	return key
}

// moved adds the logs that were assigned to a client or taken from it, as reported by
// Jepsen's clients: [{:keys [1 2]} …].
func (t *transactions) moved(d *Data, log Value) {
	events, _ := log.Elements()
	for _, event := range events {
		pairs, _ := event.Pairs()
		for _, p := range pairs {
			if name, _ := p.Key.Name(); name == "keys" {
				p.Value.EachElement(func(key Value) {
					if number, ok := t.log(d, key); ok {
						t.message(d, StepMoved, number, UnknownVersion, Nil)
					}
				})
			}
		}
	}
}

// seeks reports whether a client assigned logs to itself to read them from the beginning.
func (e *Event) seeks() bool {
	return slices.Contains(e.Extra, Field{"seek-to-beginning?", Bool(true)})
}

// packSeek returns the Argument of an assign that reads logs from their beginnings.
func (d *Data) packSeek(logs Value) Datum { return d.Pack(Map(Pair{Keyword("seek"), logs})) }

// Sought returns the logs that a client reads from their beginnings after an assign, or Nil
// if it did not seek.
func (d *Data) Sought(assign *Operation) Value {
	if pairs, _ := d.Unpack(assign.Argument).Pairs(); len(pairs) == 1 && pairs[0].Key == Keyword("seek") {
		return pairs[0].Value
	}
	return Nil
}

// parseMessages adds the messages of canonical text. In an answer a sent value comes
// after its offset.
func (t *transactions) parseMessages(d *Data, text string, answer bool) bool {
	rest := text[1 : len(text)-1]
	for len(rest) > 0 {
		if len(rest) < len("[:poll]") || rest[0] != '[' || rest[1] != ':' && rest[1] != '"' {
			return false
		}
		name, ok := rest[2:6], false
		if rest = rest[6:]; rest[0] == '"' {
			rest = rest[1:]
		}
		switch {
		case name == "poll" && rest[0] == ']':
			ok = true
		case name == "poll" && rest[0] == ' ':
			rest, ok = t.parsePoll(d, rest[1:])
		case name == "send" && rest[0] == ' ':
			rest, ok = t.parseSend(d, rest[1:], answer)
		}
		if !ok || len(rest) == 0 || rest[0] != ']' {
			return false
		}
		rest = strings.TrimPrefix(rest[1:], " ")
	}
	return true
}

func (t *transactions) parseSend(d *Data, text string, answer bool) (rest string, ok bool) {
	key, rest, ok := stepValue(text)
	if !ok || len(rest) < 2 || rest[0] != ' ' {
		return rest, false
	}
	text, offset := rest[1:], UnknownVersion
	var value Value
	isPair := false
	if answer {
		offset, value, rest, isPair = placed(text)
	}
	if !isPair {
		value, rest, ok = stepValue(text)
	}
	log, room := t.log(d, key)
	return rest, ok && room && t.message(d, StepSend, log, offset, value)
}

// placed reads a message with its offset, which may be nil: [17 57].
func placed(text string) (offset int64, value Value, rest string, ok bool) {
	if text == "" || text[0] != '[' {
		return UnknownVersion, Nil, text, false
	}
	place, rest, ok := stepValue(text[1:])
	n, told := integer(place)
	if !ok || !told && !place.IsNil() || len(rest) < 2 || rest[0] != ' ' {
		return UnknownVersion, Nil, text, false
	}
	if !told || n < 0 {
		n = UnknownVersion
	}
	value, rest, ok = stepValue(rest[1:])
	if !ok || len(rest) == 0 || rest[0] != ']' {
		return UnknownVersion, Nil, text, false
	}
	return n, value, rest[1:], true
}

// parsePoll adds what a poll returned: {3 [[16 55] [17 57]], 4 []}.
func (t *transactions) parsePoll(d *Data, text string) (rest string, ok bool) {
	if rest, none := strings.CutPrefix(text, "nil"); none {
		return rest, true
	}
	if text == "" || text[0] != '{' {
		return text, false
	}
	for rest = text[1:]; len(rest) > 0 && rest[0] != '}'; rest = strings.TrimPrefix(rest, ", ") {
		key, after, ok := stepValue(rest)
		log, room := t.log(d, key)
		if !ok || !room || !strings.HasPrefix(after, " [") {
			return rest, false
		}
		for rest = after[2:]; len(rest) > 0 && rest[0] != ']'; rest = strings.TrimPrefix(rest, " ") {
			offset, value, after, ok := placed(rest)
			if !ok || !t.message(d, StepPoll, log, offset, value) {
				return rest, false
			}
			rest = after
		}
		if len(rest) == 0 {
			return rest, false
		}
		rest = rest[1:]
	}
	if len(rest) == 0 {
		return rest, false
	}
	return rest[1:], true
}

// appendMessages appends steps as EDN. Consecutive polls are combined into one.
func (t *transactions) appendMessages(d *Data, dst []byte, from, to uint32, asked bool) []byte {
	message := func(i uint32) Value {
		place := Nil
		if n, told := d.StepVersion(i).Get(); told {
			place = Int(n)
		}
		return List(place, d.Unpack(d.Step(i).Value))
	}
	var steps []Value
	polled := false
	for i := from; i < to; i++ {
		s := d.Step(i)
		key := d.Unpack(t.keys[s.Key])
		switch {
		case s.Kind == StepSend && asked:
			steps = append(steps, List(Keyword("send"), key, d.Unpack(s.Value)))
		case s.Kind == StepSend:
			steps = append(steps, List(Keyword("send"), key, message(i)))
		case s.Kind == StepPoll && !asked:
			messages := []Value{message(i)}
			for ; i+1 < to && t.steps[i+1].head == t.steps[i].head; i++ {
				messages = append(messages, message(i+1))
			}
			steps = append(steps, List(Keyword("poll"), Map(Pair{key, List(messages...)})))
		case s.Kind == StepPoll && !polled:
			steps = append(steps, List(Keyword("poll")))
		}
		polled = s.Kind == StepPoll
	}
	return List(steps...).appendEDN(dst)
}

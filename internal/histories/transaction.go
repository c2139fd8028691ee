package histories

import (
	"bytes"
	"strconv"
	"strings"
)

// A transaction is a list of steps, each of which reads or changes one key:
//
//	[[:r 5 [1 2]] [:append 5 3]]    or    [[:r 5 2] [:w 5 3]]
//
// A step may end with the version of the key that was read or written: [:w 5 3 17].
//
// Histories of transactions consist mostly of lists that were read, and each list is
// usually the one before it with a few elements added at the end. So each list is stored
// once, as its text, and a read stores how much of it was there.

// StepKind is the kind of a step of a transaction.
type StepKind uint8

// The kinds of steps.
const (
	StepRead   StepKind = iota // r: read a value other than a list, or nothing
	StepList                   // r: read a list
	StepPoll                   // poll: a message that was polled from a log; see messages.go
	StepMoved                  // a log was assigned to a client, or taken from it, meanwhile
	StepWrite                  // w
	StepAppend                 // append
	StepSend                   // send: a message that was sent to a log
)

// Step is a read or a change of one key. With more than four fields the compiler would
// not keep it in registers, and loops over steps would be slower.
type Step struct {
	Kind StepKind
	Key  int32 // an index into Data.StepKeys
	// Value is what was read, written or appended. A StepList has a Prefix instead.
	Value Datum
	Prefix
}

// Prefix is the first Length bytes of a list; see Data.StepLists.
type Prefix struct{ List, Length uint32 }

// Changes reports whether a step writes or appends.
func (s Step) Changes() bool { return s.Kind >= StepWrite }

// isSteps reports whether a value is a list of steps.
func isSteps(v Value) bool {
	some, all := false, true
	v.EachElement(func(step Value) {
		if some, all = true, all && step.kind == ListKind; !all {
			return
		}
		parts := step.leading(5)
		if all = len(parts) == 3 || len(parts) == 4; all {
			name, _ := parts[0].Name()
			all = name == "r" || name == "w" || name == "append"
		}
	})
	return some && all
}

// withKeywords returns a transaction whose steps are named by keywords, as in Jepsen's
// and Elle's EDN. In JSON the same names are strings.
func withKeywords(txn Value) Value {
	steps, _ := txn.Elements()
	for i, step := range steps {
		parts, _ := step.Elements()
		if len(parts) == 0 || parts[0].kind != StringKind || !isKeywordName(parts[0].text) {
			return txn
		}
		parts[0] = Keyword(parts[0].text)
		steps[i] = List(parts...)
	}
	if len(steps) == 0 {
		return txn
	}
	return List(steps...)
}

// packedStep is a Step in twelve bytes: the key, how the step's name is spelt, and
// either a Datum or a list and a length.
type packedStep struct{ head, first, second uint32 }

func stepOf(head uint32, x Datum) packedStep { return packedStep{head, uint32(x), uint32(x >> 32)} }

const (
	spellingBits = 3
	listBit      = 1 << spellingBits
	changeBit    = 2 * listBit // for steps that change the key
	keyShift     = spellingBits + 2
	mostStepKeys = 1 << (32 - keyShift)
)

// spelling is a way to write the name of a step.
type spelling struct {
	text string // as EDN
	kind StepKind
}

// stepList is a list that was read from a key.
type stepList struct {
	text   []byte // the elements as EDN, without brackets
	before int32  // another list of the same key, or -1
	plain  bool   // its elements are as for areInts, or words: see wordEnd
}

// transactions is the table that holds the data of transactions.
type transactions struct {
	steps     []packedStep
	starts    []uint32 // start of each transaction in steps, plus one final entry
	spellings []spelling
	usual     [StepSend + 1]uint32 // by kind: the number of its usual spelling in JSON, plus one
	lists     []stepList
	versions  []uint64 // by step, as far as any has one: 0 for none, 1 for nil, else the version + 2
	keys      []Datum
	newest    []int32 // by key: its newest list, or -1
	small     []int32 // the number of each key that is a small integer, plus one
	others    map[Datum]int32
	recent    [256]recentKey // see namedKey
	lastRead  [64]lastRead   // by the number of a list, modulo their number
}

// A Datum that is a transaction ends in 1100. The bit above is set if it represents the
// request, which is the same transaction with nothing read yet.
const (
	transactionMark Datum = 12
	askedMark       Datum = 16
	transactionBits       = 5
)

func isTransaction(x Datum) bool { return x&15 == transactionMark }

// packTransaction returns the Datum for a list of steps. Any other value is packed as
// usual. Unlike other data, two equal transactions need not be ==.
func (d *Data) packTransaction(v Value) Datum {
	x, _, ok := d.packSteps(v, "")
	if !ok {
		x = d.Pack(v)
	}
	return x
}

// packAnswered returns the data for the request and the answer of a transaction. Nearly
// always the two differ only in what was read, and are stored once.
func (d *Data) packAnswered(asked, answer Value) (argument, result Datum) {
	result, same, ok := d.packSteps(answer, asked.text)
	switch {
	case ok && same && asked.kind == ListKind:
		return result | askedMark, result
	case !ok:
		result = d.Pack(answer)
	}
	return d.packTransaction(asked), result
}

// packSteps returns the Datum for a list of steps; ok is false for any other value. same
// reports whether asked is the text of the same steps with nothing read yet.
func (d *Data) packSteps(v Value, asked string) (x Datum, same, ok bool) {
	if v.kind != ListKind {
		return nilDatum, false, false
	}
	t := d.transactions()
	q, start := question{rest: asked}, len(t.steps)
	if !t.parse(d, v.text, &q) {
		t.cut(start)
		return nilDatum, false, false
	}
	return t.end(), !q.differs && q.rest == "", true
}

// question is the text of the request, as far as it has not been compared yet.
type question struct {
	rest    string
	differs bool
}

func (q *question) pass(text string) {
	if q.differs = q.differs || !strings.HasPrefix(q.rest, text); !q.differs {
		q.rest = q.rest[len(text):]
	}
}

// end builds a transaction from the steps that were added last.
func (t *transactions) end() Datum {
	t.starts = append(t.starts, uint32(len(t.steps)))
	return Datum(len(t.starts)-2)<<transactionBits | transactionMark
}

func (d *Data) transactions() *transactions {
	if d.txns == nil {
		d.txns = &transactions{starts: []uint32{0}, others: map[Datum]int32{}}
	}
	return d.txns
}

// parse adds the steps of a transaction, and compares them with the request.
func (t *transactions) parse(d *Data, text string, asked *question) bool {
	rest := text[1 : len(text)-1]
	same := text // text shared with the request, up to the next answer
	for len(rest) > 0 {
		spelt, after, ok := t.spelling(rest)
		if !ok {
			return false
		}
		key, after, ok := stepValue(after)
		if !ok || len(after) == 0 || after[0] != ' ' {
			return false
		}
		number, ok := t.key(d.Pack(key))
		if !ok {
			return false
		}
		step := packedStep{head: t.head(number, spelt)}
		answer := after[1:]
		isRead := t.spellings[spelt].kind == StepRead
		if list, length, ok := t.front(number, answer, isRead); ok {
			step.head |= listBit
			step.first, step.second, after = list, uint32(length), answer[length+2:]
		} else {
			value, left, ok := stepValue(answer)
			if !ok {
				return false
			}
			if value.kind == ListKind && isRead {
				inner := value.text[1 : len(value.text)-1]
				step.head |= listBit
				step.first, step.second = t.list(number, inner, false), uint32(len(inner))
			} else {
				step = stepOf(step.head, d.Pack(value))
			}
			after = left
		}
		if isRead {
			asked.pass(same[:len(same)-len(answer)-1])
			asked.pass("nil")
			same = text[len(text)-len(after)-1:]
		}
		if len(after) > 0 && after[0] == ' ' {
			v, left, ok := stepValue(after[1:])
			n, isInt := v.AsInt()
			if !ok || !v.IsNil() && (!isInt || n < 0) {
				return false
			}
			if isInt {
				t.setVersion(uint64(n) + 2)
			} else {
				t.setVersion(1)
			}
			asked.pass(same[:len(same)-len(after)-1])
			after = left
			same = text[len(text)-len(after)-1:]
		}
		if len(after) == 0 || after[0] != ']' {
			return false
		}
		t.add(step)
		if rest = after[1:]; len(rest) > 0 {
			if rest[0] != ' ' {
				return false
			}
			rest = rest[1:]
		}
	}
	asked.pass(same)
	return true
}

// head returns the first part of a step.
func (t *transactions) head(key int32, spelt uint32) uint32 {
	if t.spellings[spelt].kind >= StepWrite {
		spelt |= changeBit
	}
	return uint32(key)<<keyShift | spelt
}

// add adds a step. It doubles the capacity, which costs memory only once it is used;
// append would copy more often.
func (t *transactions) add(step packedStep) {
	if len(t.steps) == cap(t.steps) {
		t.steps = withCapacity(t.steps, max(64, 2*cap(t.steps)))
	}
	t.steps = append(t.steps, step)
}

// setVersion sets the entry in versions for the step that is added next.
func (t *transactions) setVersion(entry uint64) {
	for len(t.versions) < len(t.steps) {
		t.versions = append(t.versions, 0)
	}
	t.versions = append(t.versions, entry)
}

// spelling reads the name at the beginning of a step, and numbers the ways in which a
// history writes these names.
func (t *transactions) spelling(step string) (spelt uint32, rest string, ok bool) {
	for i := range t.spellings {
		name := t.spellings[i].text
		if n := len(name) + 1; len(step) > n && step[n] == ' ' && step[1:n] == name && step[0] == '[' {
			return uint32(i), step[n+1:], true
		}
	}
	name, rest, ok := strings.Cut(step, " ")
	if !ok || name == "" || name[0] != '[' {
		return 0, "", false
	}
	name = name[1:]
	kind := StepRead
	switch strings.Trim(name, `:"`) {
	case "r", "read":
	case "w", "write":
		kind = StepWrite
	case "append":
		kind = StepAppend
	default:
		return 0, "", false
	}
	spelt, ok = t.addSpelling(strings.Clone(name), kind)
	return spelt, rest, ok
}

// addSpelling numbers a new spelling; ok is false if there are too many.
func (t *transactions) addSpelling(name string, kind StepKind) (spelt uint32, ok bool) {
	if spelt = uint32(len(t.spellings)); spelt == 1<<spellingBits {
		return 0, false
	}
	t.spellings = append(t.spellings, spelling{name, kind})
	switch name {
	case `"r"`, `"w"`, `"append"`, ofMessages:
		t.usual[kind] = spelt + 1
	}
	return spelt, true
}

// key returns the number of a key. Small integers, which nearly all keys are, need no
// hashing.
func (t *transactions) key(x Datum) (int32, bool) {
	n := x >> 1
	isSmall := x&1 == 1 && n < 1<<20
	if isSmall && n < Datum(len(t.small)) && t.small[n] > 0 {
		return t.small[n] - 1, true
	}
	if !isSmall {
		if i, ok := t.others[x]; ok {
			return i, true
		}
	}
	i := int32(len(t.keys))
	if i == mostStepKeys {
		return 0, false
	}
	t.keys = append(t.keys, x)
	t.newest = append(t.newest, -1)
	if isSmall {
		for Datum(len(t.small)) <= n {
			t.small = append(t.small, 0)
		}
		t.small[n] = i + 1
	} else {
		t.others[x] = i
	}
	return i, true
}

// listsTried is how many lists of one key a read is compared with. A store that keeps its
// lists has only one per key.
const listsTried = 8

// front returns the list of a key whose beginning was read, if text begins with a list of
// integers.
func (t *transactions) front(key int32, text string, isRead bool) (list uint32, length int, ok bool) {
	if !isRead || text == "" || text[0] != '[' {
		return 0, 0, false
	}
	length = strings.IndexByte(text, ']') - 1
	if length < 0 {
		return 0, 0, false
	}
	text = text[1 : length+1]
	added := text // to the known list
	if at := t.newest[key]; at >= 0 && t.lists[at].plain {
		l := &t.lists[at]
		if l.begins(text) {
			return uint32(at), length, true
		}
		if n := len(l.text); n > 0 && n < len(text) && text[n] == ' ' && text[:n] == string(l.text) {
			added = text[n+1:]
		}
	}
	if text != "" && !areInts(added) {
		return 0, 0, false
	}
	return t.list(key, text, true), length, true
}

// areInts reports whether text consists of non-negative integers separated by single
// spaces, each in its shortest form and with at most 18 digits.
func areInts(text string) bool {
	digits := 0
	for i, c := range []byte(text) {
		switch {
		case c-'0' <= 9 && digits < 18 && (digits != 1 || text[i-1] != '0'):
			digits++
		case c == ' ' && digits > 0:
			digits = 0
		default:
			return false
		}
	}
	return digits > 0
}

// begins reports whether the list begins with the elements in text.
func (l *stepList) begins(text string) bool {
	n := len(text)
	return n <= len(l.text) && string(l.text[:n]) == text && (n == len(l.text) || n == 0 || l.text[n] == ' ')
}

// list returns a list of the key that begins with the elements in text.
func (t *transactions) list(key int32, text string, plain bool) uint32 {
	at := t.newest[key]
	for tried := 0; at >= 0 && tried < listsTried; tried++ {
		l := &t.lists[at]
		if l.begins(text) {
			return uint32(at)
		}
		if n := len(l.text); n < len(text) && string(l.text) == text[:n] && (n == 0 || text[n] == ' ') {
			l.text, l.plain = append(l.text, text[n:]...), plain
			return uint32(at)
		}
		at = l.before
	}
	t.lists = append(t.lists, stepList{[]byte(text), t.newest[key], plain})
	t.newest[key] = int32(len(t.lists) - 1)
	return uint32(t.newest[key])
}

// stepValue reads one value of canonical text.
func stepValue(text string) (v Value, rest string, ok bool) {
	if v, rest, ok = stepInt(text); ok {
		return v, rest, true // nearly all are integers
	}
	end := 0
	for end < len(text) && text[end] != ' ' && text[end] != ']' {
		end++
	}
	if end > 0 && end < 19 {
		if v, ok = shortInt(text[:end]); ok {
			return v, text[end:], true
		}
	}
	if end > 1 && text[0] == '"' && strings.IndexAny(text[1:end], `"\`) == end-2 && text[end-1] == '"' {
		return Value{kind: StringKind, text: strings.Clone(text[1 : end-1])}, text[end:], true
	}
	// The parser needs a copy. Copying all that follows, for every value of a long poll,
	// would take quadratic time.
	for n := 64; ; n *= 4 {
		p := ednParser{buf: []byte(text[:min(n, len(text))]), final: n >= len(text)}
		if v, found, err := p.next(']'); err == nil || p.final {
			return v, text[min(p.pos, len(text)):], found && err == nil
		}
	}
}

// stepInt reads a non-negative integer with at most 18 digits.
func stepInt(text string) (v Value, rest string, ok bool) {
	n, end := int64(0), 0
	for ; end < len(text) && text[end]-'0' <= 9; end++ {
		n = n*10 + int64(text[end]-'0')
	}
	if end == 0 || end > 18 || end == len(text) || text[end] != ' ' && text[end] != ']' || text[0] == '0' && end > 1 {
		return Nil, text, false
	}
	return Int(n), text[end:], true
}

// appendText appends the EDN of a transaction.
func (t *transactions) appendText(d *Data, dst []byte, x Datum) []byte {
	from, to := t.bounds(x)
	if to > from && t.spellings[t.steps[from].head&(1<<spellingBits-1)].text == ofMessages {
		return t.appendMessages(d, dst, from, to, x&askedMark != 0)
	}
	dst = append(dst, '[')
	for i := from; i < to; i++ {
		if i > from {
			dst = append(dst, ' ')
		}
		s := &t.steps[i]
		spelt := &t.spellings[s.head&(1<<spellingBits-1)]
		dst = append(append(append(dst, '['), spelt.text...), ' ')
		dst = d.appendDatum(dst, t.keys[s.head>>keyShift])
		switch dst = append(dst, ' '); {
		case spelt.kind == StepRead && x&askedMark != 0:
			dst = append(dst, "nil"...)
		case s.head&listBit != 0:
			dst = append(append(append(dst, '['), t.lists[s.first].text[:s.second]...), ']')
		default:
			dst = d.appendDatum(dst, Datum(s.first)|Datum(s.second)<<32)
		}
		if x&askedMark == 0 && i < uint32(len(t.versions)) && t.versions[i] > 0 {
			if dst = append(dst, ' '); t.versions[i] == 1 {
				dst = append(dst, "nil"...)
			} else {
				dst = strconv.AppendUint(dst, t.versions[i]-2, 10)
			}
		}
		dst = append(dst, ']')
	}
	return append(dst, ']')
}

func (t *transactions) bounds(x Datum) (from, to uint32) {
	i := x >> transactionBits
	return t.starts[i], t.starts[i+1]
}

func (d *Data) appendDatum(dst []byte, x Datum) []byte {
	if x&1 == 1 {
		return strconv.AppendInt(dst, int64(x)>>1, 10) // nearly all are integers
	}
	return d.Unpack(x).appendEDN(dst)
}

// Steps returns the steps of a transaction, as the range of their numbers; ok is false
// for any other Datum.
func (d *Data) Steps(x Datum) (from, to uint32, ok bool) {
	if !isTransaction(x) {
		return 0, 0, false
	}
	from, to = d.txns.bounds(x)
	return from, to, true
}

// Asked returns the request that belongs to the answer of a transaction: the same steps with
// nothing read yet.
func (d *Data) Asked(answer Datum) Datum { return answer | askedMark }

// StepCount returns the number of steps in all transactions of the history.
func (d *Data) StepCount() int {
	if d.txns == nil {
		return 0
	}
	return len(d.txns.steps)
}

// Step returns the step with the given number.
func (d *Data) Step(n uint32) Step {
	s := &d.txns.steps[n]
	step := Step{Kind: d.txns.spellings[s.head&(1<<spellingBits-1)].kind, Key: int32(s.head >> keyShift)}
	if s.head&listBit != 0 {
		step.Kind, step.List, step.Length = StepList, s.first, s.second
	} else {
		step.Value = Datum(s.first) | Datum(s.second)<<32
	}
	return step
}

// StepKey returns the key of a step and whether the step changes it. That is enough for
// most loops over millions of steps.
func (d *Data) StepKey(n uint32) (key int32, changes bool) {
	head := d.txns.steps[n].head
	return int32(head >> keyShift), head&changeBit != 0
}

// StepVersion returns the version of a key that a step read or wrote, if the system
// returned it. For a message it is the offset.
func (d *Data) StepVersion(n uint32) Version {
	if int(n) >= len(d.txns.versions) || d.txns.versions[n] < 2 {
		return Version{}
	}
	return At(int64(d.txns.versions[n] - 2))
}

// HasStepVersions reports whether any step may have a version.
func (d *Data) HasStepVersions() bool { return d.txns != nil && len(d.txns.versions) > 0 }

// StepKeys returns the keys that the steps refer to.
func (d *Data) StepKeys() []Datum {
	if d.txns == nil {
		return nil
	}
	return d.txns.keys
}

// StepLists returns the lists that were read from a key: each read returned the beginning
// of one.
func (d *Data) StepLists(key int32) (lists []uint32) {
	for at := d.txns.newest[key]; at >= 0; at = d.txns.lists[at].before {
		lists = append(lists, uint32(at))
	}
	return lists
}

// EachOfList calls visit for every element of a list, with the Length of a read that ends
// after it. known is false for a value that occurs nowhere else in the history.
func (d *Data) EachOfList(list uint32, visit func(element Datum, known bool, length uint32)) {
	text := d.txns.lists[list].text
	for pos := 0; pos < len(text); pos++ {
		end := bytes.IndexByte(text[pos:], ' ') + pos
		if end < pos {
			end = len(text)
		}
		n, ok := int64(0), end-pos < 18
		for _, c := range text[pos:end] {
			ok = ok && c-'0' <= 9
			n = n*10 + int64(c-'0')
		}
		if ok {
			visit(intDatum(n), true, uint32(end))
		} else if d.txns.lists[list].plain && text[pos] == '"' {
			x, known := d.findASCII(text[pos+1 : end-1])
			visit(x, known, uint32(end))
		} else {
			p := ednParser{buf: text, pos: pos, final: true}
			v, _, _ := p.next(']') // the text is canonical
			end = p.pos
			x, known := d.Find(v)
			visit(x, known, uint32(end))
		}
		pos = end
	}
}

package formats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

var (
	yes, no   = histories.Bool(true), histories.Bool(false)
	zero      = histories.Int(0)
	emptyList = histories.List()
)

func foldName(name string) string { return lexicon.Fold(name) }

func isNumber(v histories.Value) bool { return v.Kind() == histories.IntKind }

// wordOf returns a name or number as text.
func wordOf(v histories.Value) string {
	if name, ok := v.Name(); ok || v.IsNil() {
		return strings.TrimPrefix(name, ":")
	}
	return v.EDN()
}

// isFilled reports whether a value is more than what Go leaves in an unused field.
func isFilled(v histories.Value) bool {
	name, isName := v.Name()
	return !v.IsNil() && v != no && v != zero && (!isName || name != "")
}

// meaning is what a word for an event or an outcome says; 0 if it is not known.
type meaning uint8

const (
	called   meaning = iota + 1
	returned         // with an outcome that other fields tell
	happened
	absent // the key has no value
	refused
	uncertain
)

var meanings = map[string]meaning{
	"call": called, "invoke": called, "return": returned, "ok": happened, "absent": absent, "fail": refused, "unknown": uncertain, "info": uncertain,
}

// meaningNames are the words with which a mapping says the meanings of outcomes.
var meaningNames = map[meaning]string{called: "call", returned: "return", happened: "ok", absent: "absent", refused: "fail", uncertain: "unknown"}

var eventTypes = [...]histories.Type{
	called: histories.Invoke, returned: histories.OK, happened: histories.OK, absent: histories.OK, refused: histories.Fail, uncertain: histories.Info,
}

// usualWords has the meanings of folded words. An error may have taken effect.
var usualWords = func() map[string]meaning {
	all := map[string]meaning{}
	for m, words := range map[meaning]string{
		called:    "invoke call invocation invoked start begin request",
		returned:  "return returned response end finish complete completion",
		happened:  "ok success succeeded successful value found some ack acked applied committed written done swapped stored acquired granted released",
		absent:    "empty none nil null missing absent " + strings.Join(absenceWords, " "),
		refused:   "fail failed errversion mismatch casmismatch casfailed preconditionfailed",
		uncertain: "info unknown timeout timedout error err errmaybe maybe indeterminate ambiguous",
	} {
		for w := range strings.FieldsSeq(words) {
			all[w] = m
		}
	}
	return all
}()

// statedMeaning returns the meaning that the mapping gives a word, or 0.
func (m *Mapping) statedMeaning(key string) meaning {
	stated := meanings[m.Words[key]]
	if stated != 0 && m.consulted != nil {
		m.consulted[key] = true
	}
	return stated
}

// meaningOf returns what a value says.
func (m *Mapping) meaningOf(v histories.Value) meaning {
	if _, isName := v.Name(); !isName && len(m.Words) == 0 {
		return 0
	}
	return cmp.Or(m.statedMeaning(wordOf(v)), usualWords[foldName(wordOf(v))])
}

// eventMeaning is meaning for the type of an event. There a word such as done need not mean success.
func (m *Mapping) eventMeaning(v histories.Value) meaning {
	usual := m.meaningOf(v)
	if (usual == happened || usual == absent) && m.Words[wordOf(v)] == "" && !isCalled(wordOf(v), "ok", "success") {
		return 0
	}
	return usual
}

// absenceWords are the folded words with which stores say that a key has no value.
var absenceWords = strings.Fields("notfound keynotfound errnokey errnotfound errkeynotfound nosuchkey nokey nonode errnonode")

// isAbsence reports whether a text is one with which stores say that a key has no value.
func isAbsence(text string) bool {
	const longest = 20
	if text == "" {
		return true
	}
	if isPlainValue(text) || len(text) >= longest {
		return false
	}
	folded := foldName(text)
	return folded == "empty" || folded == "none" || slices.Contains(absenceWords, folded)
}

// isSuccess reports whether the field of an error says that there was none.
func isSuccess(failure histories.Value) bool {
	if entries, isObject := failure.Pairs(); isObject { // such as {"code": 0, "message": ""}
		return !slices.ContainsFunc(entries, func(p histories.Pair) bool { return !isSuccess(p.Value) })
	}
	return !isSet(failure) || failure == emptyList || lexicon.SaysNoError(wordOf(failure))
}

// anyWord stands for all values of a field that are not empty, in a scoped word.
const anyWord = "*"

// scopedWord returns the key of Mapping.Words for a value in one field of one function.
func scopedWord(function, field, word string) string { return function + ":" + field + ":" + word }

// scopedMeaning returns what the mapping says about a value in one field, or 0.
func (m *Mapping) scopedMeaning(function, field string, v histories.Value) meaning {
	words := []string{wordOf(v)}
	if isSet(v) {
		words = append(words, anyWord)
	}
	for _, w := range words {
		if stated := cmp.Or(m.statedMeaning(scopedWord(function, field, w)), m.statedMeaning(field+":"+w)); stated >= happened {
			return stated
		}
	}
	return 0
}

// hasScopedWords reports whether the mapping may have words for single fields.
func (m *Mapping) hasScopedWords() bool {
	for w := range m.Words {
		if strings.Contains(w, ":") {
			return true
		}
	}
	return false
}

// hasWordsFor reports whether the mapping has words for the values of one field.
func (m *Mapping) hasWordsFor(field string) bool { return m.hasWordsAt(field + ":") }

// hasWordsAt reports whether the field of some scoped word begins with a text.
func (m *Mapping) hasWordsAt(prefix string) bool {
	for w := range m.Words {
		_, afterFunction, isScoped := strings.Cut(w, ":")
		if isScoped && (strings.HasPrefix(w, prefix) || (strings.HasPrefix(afterFunction, prefix) && strings.Contains(afterFunction, ":"))) {
			return true
		}
	}
	return false
}

// synonyms maps folded names of functions to the names that the models use.
var synonyms = map[string]string{
	"get": "read", "put": "write", "set": "write", "del": "delete",
	"addandget": functions.AddAndGet.Name(), "compareandset": "cas", "compareandswap": "cas", "broadcast": "add",
}

func synonymOf(function string) string { return cmp.Or(synonyms[function], function) }

// The next functions run several times for each record, so they answer the usual cases themselves.

// writesItsValue reports whether the value of a function is what it writes.
func writesItsValue(f string) bool {
	return f == "write" || (f != "read" && functions.Named(f).StoresValue())
}

// makesNewVersion reports whether a function makes a new version.
func makesNewVersion(f string) bool { return f == "cas" || writesItsValue(f) }

// isCalledForResult reports whether a function is called for its result.
func isCalledForResult(f string) bool {
	return f == "read" || (f != "write" && (f == "get" || functions.Named(f).Reads()))
}

// isConditional reports whether false means for a function that it certainly did nothing.
func isConditional(f string) bool { return f == "cas" || f == "acquire" || f == "release" }

// modelFunction returns the name that the models have for a function.
func (m *Mapping) modelFunction(v histories.Value) string {
	name := wordOf(v)
	if asked, ok := m.Functions[name]; ok {
		return synonymOf(asked)
	}
	if m.knowsVerbs && foldName(name) == "create" { // of a znode or a row
		return "write"
	}
	if known := functions.Named(synonymOf(foldName(name))); known.Known() {
		return known.Name()
	}
	if m.knowsVerbs {
		return cmp.Or(registerFunction(name), name)
	}
	return name
}

// memo remembers the last results of a function. Files use few words, and use them very often.
type memo[K comparable, V any] struct {
	keys   [8]K
	values [8]V
	n      int
}

func (m *memo[K, V]) get(k K, compute func(K) V) V {
	for i := range min(m.n, len(m.keys)) {
		if m.keys[i] == k {
			return m.values[i]
		}
	}
	i := m.n % len(m.keys)
	m.keys[i], m.values[i] = k, compute(k)
	m.n++
	return m.values[i]
}

package formatstest

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
)

// standardNames has, for each part of a record, its role in a mapping and the names that the manual knows.
var standardNames = map[string]struct{ role, names string }{
	"process":  {"process", "client client_id process worker"},
	"instance": {"node", "instance holder node"},
	"broker":   {"node", "broker node"},
	"f":        {"f", "op operation action"},
	"event":    {"f", "event action"},
	"type":     {"type", "type phase"},
	"call":     {"call", "start call invoke"},
	"return":   {"return", "end return complete"},
	"time":     {"time", "time ts timestamp"},
	"duration": {"duration", "duration latency elapsed"},
	"key":      {"key", "key k"},
	"topic":    {"key", "topic queue"},
	"lock":     {"key", "lock resource"},
	"value":    {"value", "value val"},
	"message":  {"value", "value message_id payload"},
	"amount":   {"input", "amount delta"},
	"output":   {"output", "output result"},
	"balances": {"output", "balances result"},
	"expected": {"expected", "expected old"},
	"new":      {"new", "new new_value"},
	"from":     {"expected", "from"},
	"to":       {"new", "to"},
	"outcome":  {"outcome", "status outcome"},
	"offset":   {"version", "offset"},
	"token":    {"token", "token fencing_token"},
	"lease":    {"lease", "ttl lease"},
	"leader":   {"leader", "leader"},
	"epoch":    {"epoch", "leader_epoch epoch"},
}

// standardWords has the words for the functions that have several.
var standardWords = map[string]string{
	"read": "read get GET", "write": "write put SET", "delete": "delete del", "increment": "increment incr",
	"enqueue": "enqueue ENQ", "dequeue": "dequeue DEQ", "send": "produce sent published", "poll": "consume received",
	"acquired": "acquired lock_acquired", "released": "released unlocked",
}

// A vocabulary has the names and words of one script. It chooses each when it is first needed.
type vocabulary struct {
	r *rand.Rand
	// obscurity is the chance that a name is a random string. That of a word is half of it.
	obscurity    float64
	names, words map[string]string
	explanation  explanation
}

// An explanation is the content of a mapping file.
type explanation struct {
	Field    map[string]string `json:"field"`
	Function map[string]string `json:"function"`
	Ignore   []string          `json:"ignore,omitempty"`
}

func newVocabulary(r *rand.Rand) *vocabulary {
	return &vocabulary{
		r: r, obscurity: pick(r, 0, 0.2), names: map[string]string{}, words: map[string]string{},
		explanation: explanation{Field: map[string]string{}, Function: map[string]string{}},
	}
}

// nameOf returns the name for a key of standardNames, which ends in unit. Any other name stays as it is.
func (v *vocabulary) nameOf(part, unit string) string {
	standard, isStandard := standardNames[part]
	if !isStandard {
		return part
	}
	if v.names[part] == "" {
		v.names[part] = pick(v.r, strings.Fields(standard.names)...) + unit
		if v.r.Float64() < v.obscurity {
			v.names[part] = randomName(v.r) + unit
			v.explanation.Field[standard.role] = v.names[part]
		}
	}
	return v.names[part]
}

// wordFor returns the word for a function.
func (v *vocabulary) wordFor(function string) string {
	if v.words[function] == "" {
		v.words[function] = function
		if words := standardWords[function]; words != "" {
			v.words[function] = pick(v.r, strings.Fields(words)...)
		}
		if v.r.Float64() < v.obscurity/2 {
			v.words[function] = randomName(v.r)
			v.explanation.Function[v.words[function]] = function
		}
	}
	return v.words[function]
}

// mappingFile explains the random names and words that were chosen so far.
func (v *vocabulary) mappingFile() string {
	file, err := json.Marshal(v.explanation)
	if err != nil {
		panic(err)
	}
	return string(file)
}

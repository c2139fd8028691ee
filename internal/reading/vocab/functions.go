package vocab

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/functions"
)

var (
	OtherFunctionNames = strings.Fields("query event statement stmt sql verb kind type eventtype querytype httpmethod requesttype opname api msg message")
	OtherKeyNames      = strings.Fields(`rowid row rowkey pk primarykey id docid documentid recordid objectid itemid entityid account accountid acct
		userid item object entity document doc resource uri url name keyid`)
	ValueWords = strings.Fields("value val balance amount data payload body content contents result counter")

	// BalanceWords are the words for reading all balances of a bank.
	BalanceWords = strings.Fields("audit snapshot balances")
	// verbs has the functions of registers for the folded words of databases and HTTP.
	verbs = indexByWord(map[string]string{
		"read":   "select hget getdata getitem getobject find findone fetch load lookup query",
		"write":  "insert update upsert replace hset setdata setex putitem putobject post patch insertone updateone replaceone save store wrote inserted updated",
		"delete": "remove hdel unlink deleteitem deleteobject deleteone deleted",
	})
)

// Synonyms maps folded names of functions to the names that the models use.
var Synonyms = map[string]string{
	"get": "read", "put": "write", "set": "write", "del": "delete",
	"addandget": functions.AddAndGet.Name(), "compareandset": "cas", "compareandswap": "cas", "broadcast": "add", "transferred": "transfer",
}

// SynonymOf returns the models' name for a folded function, or the function itself.
func SynonymOf(function string) string { return cmp.Or(Synonyms[function], function) }

// WritesItsValue reports whether the value of a function is what it writes.
func WritesItsValue(f string) bool {
	return f == "write" || (f != "read" && functions.Named(f).StoresValue())
}

// MakesNewVersion reports whether a function makes a new version.
func MakesNewVersion(f string) bool { return f == "cas" || WritesItsValue(f) }

// IsCalledForResult reports whether a function is called for its result.
func IsCalledForResult(f string) bool {
	return f == "read" || (f != "write" && (f == "get" || functions.Named(f).Reads()))
}

// IsConditional reports whether false means for a function that it certainly did nothing.
func IsConditional(f string) bool { return f == "cas" || f == "acquire" || f == "release" }

// RegisterFunction returns read, write, cas or delete for a word such as HGET or a statement such as "SELECT v FROM t",
// and otherwise "".
func RegisterFunction(text string) string {
	verb, _, _ := strings.Cut(strings.TrimSpace(text), " ")
	for _, word := range []string{Fold(text), Fold(verb)} {
		if function := cmp.Or(verbs[word], SynonymOf(word)); slices.Contains([]string{"read", "write", "cas", "delete"}, function) {
			return function
		}
	}
	return ""
}

var signs = map[string]int64{
	"inc": 1, "incr": 1, "increment": 1, "incremented": 1, "incrby": 1,
	"dec": -1, "decr": -1, "decrement": -1, "decremented": -1, "decrby": -1,
}

// SignOf returns 1 for an increment, -1 for a decrement, and 0 for other functions.
func SignOf(function string) int64 {
	if len(function) < len("inc") || (function[2]|0x20) != 'c' {
		return 0
	}
	return signs[Fold(function)]
}

// PossibleReturns lists what a function may be said to return.
func PossibleReturns(f string) []string {
	switch {
	case f == "append" || f == "add" || SignOf(f) != 0:
		return []string{"old", "new", None}
	case f == "write" || f == "delete" || f == "cas":
		return []string{"old", None}
	case f == "read":
		return []string{ReturnsText, ReturnsTyped, None}
	}
	return []string{None}
}

// A read may return a number as text, or each value with the type that it was written with.
const (
	ReturnsText  = "text"
	ReturnsTyped = "typed"
)

// None unsets a part of a mapping.
const None = "none"

// WithArticle returns the name of a function with "a" or "an" before it.
func WithArticle(function string) string {
	if function != "" && strings.ContainsRune("aeiouAEIOU", rune(function[0])) {
		return "an " + function
	}
	return "a " + function
}

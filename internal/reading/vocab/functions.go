package vocab

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// The functions of lines that are not yet the operations of a data model.
const (
	Increment = "increment"
	Decrement = "decrement"

	Send = "send"
	Poll = "poll"
	// Ack is the answer to a send, or what a consumer logs when it is done with a message.
	Ack = "ack"
	// Drain says that a queue was found empty.
	Drain = "drain"

	// Acquire is a request for a lock, or its grant if the log has no other word for that.
	Acquire  = "acquire"
	Acquired = "acquired"
	Leads    = "leads"
	Renewed  = "renewed"
	Works    = "works"
	Resigns  = "resigns"
	// Follows ends the lead if the instance has it, and otherwise says nothing.
	Follows = "follows"
	// Rejoins is like Follows for an instance that was restarted. It lost the lead at some unknown time before.
	Rejoins = "rejoins"
	// Down is what a poller logs in place of a role.
	Down = "down"
)

// Functions is the table of standard words. It has the folded words of each function, for each kind of log. The name of
// a function is a word for it too.
var Functions = map[Kind]map[string]string{
	Requests: {
		"read":        "get select hget getdata getitem getobject find findone fetch load lookup query audit snapshot balances",
		"write":       "put set insert update upsert replace hset setdata setex putitem putobject post patch insertone updateone replaceone save store wrote inserted updated",
		"delete":      "del remove hdel unlink deleteitem deleteobject deleteone deleted",
		"cas":         "compareandset compareandswap",
		"add":         "broadcast",
		"add-and-get": "addandget",
		Increment:     "inc incr incrby incremented",
		Decrement:     "dec decr decrby decremented",
		"transfer":    "transferred",
		"enqueue":     "enq",
		"dequeue":     "deq",
	},
	Messages: {
		Send: "sent produce produced producer publish published pub enqueue enqueued enq queued submit submitted push pushed scheduled " +
			"write append producersendsuccess producersenderror",
		Poll: "polled consume consumed consumer fetch fetched receive received recv deliver delivered delivery redelivered dequeue dequeued deq " +
			"pop popped picked claimed got read recorddata start started process processing processed handle handling handled " +
			"complete completed done finish finished succeeded",
		Ack:   "acked acknowledged confirm confirmed",
		Drain: "drained empty",
		// The other lines of kafka-verifiable-producer and kafka-verifiable-consumer have no message.
		None: "startupcomplete shutdowncomplete recordsconsumed offsetscommitted partitionsassigned partitionsrevoked tooldata",
	},
	Locks: {
		Acquire:  "lock",
		Acquired: "locked got granted obtained",
		Leads: "leader elected electedleader leaderelected becameleader becomeleader isleader leading startedleading onstartedleading promoted won " +
			"take took gained becameprimary becamemaster primary master",
		Renewed: "renew renews renewal extend extended refresh refreshed keepalive",
		Works:   "work worked working didwork",
		Resigns: "release released unlock unlocked resign resigned stoppedleading onstoppedleading stepdown steppeddown steppingdown demoted revoked relinquished",
		Follows: "lost expired sessionexpired sessionlost follower becamefollower notleader standby crash crashed killed died exit exited shutdown stopped",
		Rejoins: "",
		Down:    "dead offline unreachable unavailable notrunning refused connectionrefused",
	},
	Polls: {
		Poll: "metadata describe status",
	},
}

var functionOfWord = func() map[Kind]map[string]string {
	byKind := map[Kind]map[string]string{}
	for kind, wordsOf := range Functions {
		byKind[kind] = indexByWord(wordsOf)
		for function := range wordsOf {
			byKind[kind][function] = function
		}
	}
	for _, f := range functions.All() {
		byKind[Requests][Fold(f.Name())] = f.Name()
	}
	return byKind
}()

// fillers are the words of a phrase that only name its subject, as in "successfully acquired the lease".
var fillers = strings.Fields("lock lease mutex leadership election job task message msg queue successfully the a was is has been of as for now")

// FunctionOf returns the function that a word or a phrase stands for in a kind of log, or "". A request or a message
// may also be a statement that begins with its verb, such as "SELECT v FROM t" or "sent order".
func FunctionOf(kind Kind, text string) string {
	known := functionOfWord[kind]
	words := lexicon.Words(text)
	isAboutLead := slices.Contains(words, "leadership") || slices.Contains(words, "election")
	essence := slices.DeleteFunc(words, func(word string) bool { return slices.Contains(fillers, word) })
	function := cmp.Or(known[Fold(text)], known[strings.Join(essence, "")])
	if function == Acquired && isAboutLead {
		return Leads
	}
	if kind == Locks {
		return function
	}
	verb, _, _ := strings.Cut(strings.TrimSpace(text), " ")
	return cmp.Or(function, known[Fold(verb)])
}

// FunctionWithin returns the function for which some words of a phrase stand, or "" if there is none or several. That is
// only a proposal for the user. A phrase that reports a failure is proposed only as a request, since that has an outcome.
func FunctionWithin(kind Kind, phrase string) (function string) {
	words := lexicon.Words(phrase)
	if slices.Contains(words, "not") || (kind != Requests && lexicon.MayBeFailure(phrase)) {
		return ""
	}
	for _, word := range words {
		known := functionOfWord[kind][word]
		if known == "" || slices.Contains(fillers, word) {
			continue
		}
		if function != "" && function != known {
			return ""
		}
		function = known
	}
	return function
}

// IsFunctionWord reports whether a word stands for a function in any kind of log.
func IsFunctionWord(word string) bool {
	return FunctionOf(Requests, word)+FunctionOf(Messages, word)+FunctionOf(Locks, word) != ""
}

// Grants reports whether a function of a lock's log gives its instance the lock or the lead.
func Grants(function string) bool {
	return function == Acquire || function == Acquired || function == Leads
}

// Stores reports whether the value of a function is what it puts into the system.
func Stores(function string) bool { return function == Send || functions.Named(function).StoresValue() }

// Observes reports whether a function is called for its result.
func Observes(function string) bool { return functions.Named(function).Reads() }

// IsConditional reports whether false means for a function that it certainly did nothing.
func IsConditional(function string) bool {
	return function == "cas" || function == "release" || Grants(function)
}

// Adds reports whether a function adds an amount, or an element to a set.
func Adds(function string) bool {
	return slices.Contains([]string{"add", "add-and-get", Increment, Decrement}, function)
}

// What a function may be said to return. A read returns a number as text, or with the type that it was written with.
const (
	ReturnsOld   = "old"
	ReturnsNew   = "new"
	ReturnsText  = "text"
	ReturnsTyped = "typed"
)

// PossibleReturns lists what a function may be said to return.
func PossibleReturns(function string) []string {
	switch {
	case function == "append" || Adds(function):
		return []string{ReturnsOld, ReturnsNew, None}
	case slices.Contains([]string{"write", "delete", "cas"}, function):
		return []string{ReturnsOld, None}
	case function == "read":
		return []string{ReturnsText, ReturnsTyped, None}
	}
	return []string{None}
}

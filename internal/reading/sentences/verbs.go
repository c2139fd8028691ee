package sentences

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A topic is what a log is about. One word may be a verb in several: "got" reads a key, or receives a message.
type topic uint8

const (
	requests topic = iota
	locks
	messages
)

// A verb is the words that say what happened.
type verb struct {
	at, length int
	// meaning is the function that the verb needs as a flag, or "" if the reader knows it.
	meaning string
}

// phrases has the verbs of sentences that are not the names of functions or events.
var phrases = [...]map[string]string{
	requests: {
		"written": "write", "writing": "write", "stored": "write", "saved": "write", "setting": "write",
		"got": "read", "reading": "read", "fetched": "read", "loaded": "read", "saw": "read", "observed": "read",
		"removed": "delete", "appended": "append",
		"snapshot": "read", "audit": "read", "balances": "read",
	},
	locks: {
		"no longer leader": "resigns", "gave up": "resigns", "giving up": "resigns", "releasing": "resigns", "failed to renew": "resigns",
		"now leader": "leads", "am leader": "leads", "took over": "leads", "took lock": "leads", "got lease": "leads", "got lock": "leads",
	},
	messages: {},
}

// vagueEndings may be about a lock, but also about a connection or a request.
const vagueEndings = "lost expired stopped shutdown exit exited killed crashed died"

// otherObjects are granted or lost in an election without any change of its leader.
const otherObjects = "vote votes pre-vote prevote heartbeat heartbeats connection contact"

// isSummary reports whether a sentence counts requests, as "Done. 14 operations" and "done: 4 committed" do.
func isSummary(words []word) bool {
	hasCount := vocab.IsDigits(lowerAt(words, 2)) || (lowerAt(words, 3) == "=" && vocab.IsDigits(lowerAt(words, 4)))
	hasHeading := isAmong(lowerAt(words, 0), "done finished") && isAmong(lowerAt(words, 1), ": .") && hasCount
	return hasHeading || slices.ContainsFunc(words, func(w word) bool { return isAmong(w.lower, "summary total totals operations ops requests") })
}

// findVerb returns the verb of a sentence about a topic.
func (t topic) findVerb(words []word) (v verb, ok bool) {
	const maxLength = 4
	var found []verb
	for at := range words {
		phrase := ""
		for length := 1; length <= maxLength && at+length <= len(words); length++ {
			last := words[at+length-1]
			isPlainWord := !last.isData() && !last.isPunctuation() && lowerAt(words, at+length) != "="
			if !isPlainWord || (length == 1 && last.lower == "the") {
				break
			}
			if last.lower == "the" {
				continue
			}
			phrase = strings.TrimSpace(phrase + " " + last.lower)
			if meaning := phrases[t][phrase]; meaning != "" || t.knows(phrase) {
				found = append(found, verb{at, length, meaning})
				if !isAmong(phrase, vagueEndings) { // "lost leadership" says more than "lost"
					break
				}
			}
		}
	}
	if len(found) == 0 {
		hasBalances := t == requests && lowerAt(words, 1) == "balances" && !words[0].isData() // as in "SEED balances={a=5}"
		return verb{0, 1, "read"}, hasBalances
	}
	// In "query SELECT k" and "lock x acquired", the first candidate is a noun.
	rank := func(v verb) int {
		first := words[v.at]
		isWeak := (v.length == 1 && isAmong(first.lower, "lock query store load process delivery")) || (t == locks && first.lower == "lock")
		switch {
		case isWeak:
			return 2
		case t == locks && v.length == 1 && isAmong(first.lower, vagueEndings):
			return 1
		case t == requests && first.text != strings.ToUpper(first.text):
			return 1
		}
		return 0
	}
	return slices.MinFunc(found, func(a, b verb) int { return cmp.Compare(rank(a), rank(b)) }), true
}

// knows reports whether the reader takes a phrase for a function or an event.
func (t topic) knows(phrase string) bool {
	isOneWord := !strings.Contains(phrase, " ")
	switch t {
	case requests:
		return isOneWord && (vocab.RegisterFunction(phrase) != "" || vocab.SignOf(phrase) != 0 || isAmong(phrase, "append add transfer transferred"))
	case locks:
		event := vocab.LockEvents[vocab.Fold(phrase)]
		isChange := event != 0 && event != vocab.WorksAsLeader && !isAmong(phrase, "leader leading")
		return isChange || isAmong(phrase, "renewed extended")
	}
	return isOneWord && (vocab.StageOf(phrase) != 0 || isAmong(phrase, "failed retrying requeued nacked"))
}

// matters reports whether a sentence with a verb may change the answer. "Starting to read" and "waiting for the lock" do not.
func (t topic) matters(words []word, v verb) bool {
	has := func(list string) bool {
		return slices.ContainsFunc(words, func(w word) bool { return isAmong(w.lower, list) })
	}
	text := textOf(words)
	first := words[v.at].lower
	switch t {
	case requests:
		isBeforeVerb := vocab.IsAboutLifecycle(lowerAt(words, 0)) && words[v.at].text != strings.ToUpper(first) && !slices.ContainsFunc(words, word.hasDuration)
		isAboutSetup := vocab.IsAboutLifecycle(text) && isAmong(first, "load loaded store read reading setting") && !slices.ContainsFunc(words, word.hasDuration)
		return !isSummary(words) && (lexicon.MayBeFailure(text) || (!isBeforeVerb && !isAboutSetup))
	case locks:
		isAttempt := isAmong(first, "lock acquire") && (vocab.SaysNotHolding(text) || has("held not cannot could unable"))
		isOnlyNoun := first == "lock" && v.length == 1 && v.at > 1 && !has("got took has holds won")
		isAboutOthers := (has("new") && first == "leader") || (has("all") && isAmong(first, vagueEndings))
		isDenied := isAmong(lowerAt(words, v.at-1), "not never already") || isAmong(words[0].lower, "no nobody")
		hasOtherObject := isAmong(lowerAt(words, v.at+v.length), otherObjects) || isAmong(lowerAt(words, v.at-1), otherObjects)
		isAboutProtocol := hasOtherObject && v.length == 1 && isAmong(first, "granted won "+vagueEndings)
		return !isAttempt && !isOnlyNoun && !isAboutOthers && !isDenied && !isAboutProtocol
	}
	namesMessage := has(messageNouns) || slices.ContainsFunc(words[v.at:], word.isData) || vocab.StageOf(first) == vocab.FoundEmpty
	isAboutProgram := vocab.IsAboutLifecycle(text) && !has(messageNouns)
	return (namesMessage || !vocab.IsAboutLifecycle(text)) && !(isAboutProgram && v.at == len(words)-1)
}

// findTopic returns what most sentences are about.
func findTopic(all [][]word) topic {
	var counts [messages + 1]int
	for _, words := range all {
		for t := range messages + 1 {
			v, ok := t.findVerb(words)
			isAmbiguous := ok && t == locks && v.length == 1 && isAmong(words[v.at].lower, vagueEndings)
			if ok && !isAmbiguous && t.matters(words, v) {
				counts[t]++
			}
		}
	}
	switch {
	case 5*counts[locks] > max(counts[requests], counts[messages]): // a holder also logs its work
		return locks
	case 2*counts[messages] > 3*counts[requests]: // a request may also be "sent" or "done"
		return messages
	}
	return requests
}

package formatstest

import (
	"math/rand/v2"
	"slices"
)

// A style is how one program saves its histories.
type style struct {
	object        object
	firstValue    int // 0 or 1
	repeatsValues bool
	textValues    bool

	shape   shape
	zeros   zeros
	scheme  scheme
	absence absence
	// flag has the words for true and false. The second is empty if false is left out.
	flag   [2]string
	never  string // the time of a return that never came; empty if it is left out
	unit   string
	pascal bool // names are like ClientId
	byCall bool // records are in the order of their calls, and not of their returns
	names  names
	words  words
	noise  []noise
	// secrets has the names and words that are random strings.
	secrets []obscuredName
}

type shape uint8

const (
	flat shape = iota
	table
	nested // input and output
	externallyTagged
	internallyTagged
	flatEvents
	tableOfEvents
	porcupineEvents
	ownEvents // as stalemate records them
	shapes
)

// zeros is what becomes of fields that are unused or zero.
type zeros uint8

const (
	onlyUsed  zeros = iota // each function has its own fields
	allFields              // a struct of Go
	omitEmpty              // the same with omitempty
)

// scheme is how a record says that an operation did not succeed.
type scheme uint8

const (
	statusWord    scheme = iota // one field with ok, fail or timeout
	statusAndFlag               // the same, but a cas has its own flag
	onlyFlags                   // that flag, and one for a timeout
	errorAndFlag                // that flag, and the text of an error
	errorAndOK                  // one flag for all functions, and the text of an error
	inResult                    // words and flags in the field of the result
	httpCode
	schemes
)

// absence is how a read says that a key has no value.
type absence uint8

const (
	asNull absence = iota
	asZero         // 0 or ""
	asFlag
	asWord // in the outcome or the error
)

type names struct {
	client, f, key, value, expected, replacement, result string
	call, done, input, output                            string
	status, swapped, timedOut, err, ok, code, found      string
}

type words struct {
	get, put, cas, incr                       string
	ok, mismatch, rejected, timeout, notFound string
	errTimeout, errRejected, errNotFound      string
	call, done                                string
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// pickMostlyUsual returns one of the usual choices, or one time in 25 one of the unusual ones.
func pickMostlyUsual(r *rand.Rand, usual []string, unusual ...string) string {
	if r.IntN(25) == 0 {
		return pick(r, unusual...)
	}
	return pick(r, usual...)
}

func randomStyle(r *rand.Rand) *style {
	s := &style{
		object:     pick(r, register, register, register, casRegister, casRegister, casRegister, casRegister, counter, lock),
		firstValue: 1, repeatsValues: r.IntN(4) == 0, textValues: r.IntN(2) == 0,
		shape: shape(r.IntN(int(shapes))), zeros: pick(r, onlyUsed, allFields, omitEmpty), scheme: scheme(r.IntN(int(schemes))),
		absence: pick(r, asNull, asZero, asFlag, asWord), flag: [2]string{"true", "false"},
		never: pick(r, "", "-1", "9223372036854775807", "18446744073709551615", "2147483647", "9007199254740991"),
		unit:  pick(r, "", "ns", "us", "ms"), pascal: r.IntN(3) == 0, byCall: r.IntN(2) == 0,
		names: randomNames(r), words: randomWords(r),
	}
	if s.isTable() || r.IntN(5) == 0 {
		s.flag = pick(r, [2]string{"true", "false"}, [2]string{"TRUE", "FALSE"}, [2]string{"1", "0"}, [2]string{"t", "f"}, [2]string{"Y", "N"}, [2]string{"yes", "no"}, [2]string{"Y", ""})
	}
	for _, n := range usualNoise {
		if r.IntN(8) == 0 {
			s.noise = append(s.noise, n)
		}
	}
	s.removeUnrealisticCombinations(r)
	return s
}

// removeUnrealisticCombinations changes the parts of a style that no program would combine.
func (s *style) removeUnrealisticCombinations(r *rand.Rand) {
	if s.object == counter || s.object == lock {
		s.textValues = false
		s.absence = asNull
	}
	if s.shape == ownEvents {
		s.scheme = statusWord
		s.absence = asNull
		s.zeros = onlyUsed
		s.pascal = false
		s.names.client = "process"
		s.names.key = pick(r, "key", "")
	}
	if s.isTagged() {
		s.zeros = onlyUsed
	}
	if s.scheme == inResult {
		s.absence = pick(r, asNull, asWord)
		s.zeros = onlyUsed
	}
	if s.scheme == onlyFlags && s.absence == asWord {
		s.absence = asFlag
	}
	if s.zeros == allFields && s.absence == asNull {
		s.absence = asZero
	}
	tellsZeroFromNone := s.absence == asFlag || (s.absence == asNull && s.zeros == onlyUsed)
	if tellsZeroFromNone && !s.textValues && r.IntN(2) == 0 {
		s.firstValue = 0
	}
	sharesValue := s.shape == flat || s.shape == table || s.shape == flatEvents || s.shape == tableOfEvents
	if !sharesValue || (s.scheme != inResult && s.object != counter && r.IntN(2) == 0) {
		s.names.result = "value"
	}
}

func randomNames(r *rand.Rand) names {
	times := pick(r, [2]string{"call", "return"}, [2]string{"start", "end"}, [2]string{"invoke", "complete"}, [2]string{"start_time", "end_time"})
	halves := pick(r, [2]string{"input", "output"}, [2]string{"request", "response"})
	return names{
		client: pick(r, "client", "client_id", "process", "thread", "worker"), f: pick(r, "op", "operation", "action", "cmd"),
		key: pickMostlyUsual(r, []string{"key", "key", "k", ""}, "path", "register", "name", "slot"), value: "value",
		expected: pick(r, "expected", "expect", "old", "from"), replacement: pick(r, "new", "value", "new_value"),
		result: pickMostlyUsual(r, []string{"result", "output"}, "got", "observed", "seen"),
		call:   times[0], done: times[1], input: halves[0], output: halves[1],
		status:   pickMostlyUsual(r, []string{"status", "outcome"}, "state", "how"),
		swapped:  pickMostlyUsual(r, []string{"swapped", "ok", "applied", "cas_ok", "succeeded"}, "won", "took"),
		timedOut: pickMostlyUsual(r, []string{"timed_out", "unknown", "timeout", "is_timeout"}, "lost_reply", "indeterminate"),
		err:      pickMostlyUsual(r, []string{"error", "err"}, "exception", "err_msg", "problem"),
		ok:       pick(r, "ok", "success"), code: pick(r, "status", "code", "http_status"),
		found: pickMostlyUsual(r, []string{"found", "exists"}, "present", "hit"),
	}
}

func randomWords(r *rand.Rand) words {
	functions := pick(r, [3]string{"get", "put", "cas"}, [3]string{"read", "write", "cas"}, [3]string{"GET", "SET", "CAS"}, [3]string{"Get", "Put", "CompareAndSwap"})
	kinds := pick(r, [2]string{"call", "return"}, [2]string{"start", "end"}, [2]string{"invoke", "complete"})
	return words{
		get: functions[0], put: functions[1], cas: functions[2], incr: pick(r, "incr", "increment", "INC"),
		ok:          pick(r, "ok", "OK", "success", "Ok"),
		mismatch:    pickMostlyUsual(r, []string{"fail", "failed", "mismatch"}, "conflict", "no_match"),
		rejected:    pickMostlyUsual(r, []string{"fail", "failed"}, "rejected", "aborted"),
		timeout:     pickMostlyUsual(r, []string{"timeout", "unknown", "info", "TimedOut"}, "no_answer", "deadline_exceeded"),
		notFound:    pick(r, "not_found", "NotFound", "none"),
		errTimeout:  pick(r, "timeout", "context deadline exceeded", "connection reset by peer", "i/o timeout", "EOF", "rpc error: code = Unavailable"),
		errRejected: pick(r, "request rejected", "transaction aborted"),
		errNotFound: pickMostlyUsual(r, []string{"not found", "ErrKeyNotFound", "key not found", "ErrNoKey"}, "redis: nil", "zk: node does not exist"),
		call:        kinds[0], done: kinds[1],
	}
}

func (s *style) isTable() bool  { return s.shape == table || s.shape == tableOfEvents }
func (s *style) isTagged() bool { return s.shape == externallyTagged || s.shape == internallyTagged }

// randomEnding returns an ending that the style can write. Only the store decides on a mismatch.
func (s *style) randomEnding(r *rand.Rand, f function) ending {
	canReject := f == put && s.scheme != onlyFlags
	switch n := r.IntN(20); {
	case n < 2:
		return timedOut
	case n == 2:
		return neverReturned
	case n == 3 && canReject:
		return rejected
	}
	return succeeded
}

// keepsAllOf reports whether a file in this style says all that happened. It does not if a flag is
// left out where it is false, and is never true: nobody can know that there is such a flag.
func (s *style) keepsAllOf(ops []operation) bool {
	if s.zeros != omitEmpty && s.flag[1] != "" {
		return true
	}
	has := func(such func(op operation) bool) bool { return slices.ContainsFunc(ops, such) }
	swaps := has(func(op operation) bool { return (op.f == cas || op.f == acquire) && op.ending == succeeded })
	finds := has(func(op operation) bool { return op.f == get && op.ending == succeeded && op.value != none })
	return (swaps || !has(func(op operation) bool { return op.ending == mismatched })) && (finds || s.firstValue > 0)
}

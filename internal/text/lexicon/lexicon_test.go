package lexicon

import (
	"strings"
	"testing"
)

func TestWordsOfNames(t *testing.T) {
	for name, want := range map[string]string{"ErrNoKey": "err no key", "err: no key": "err no key", "HTTPStatus": "http status", "t0_us": "t0 us", "OK": "ok", "": ""} {
		if got := strings.Join(Words(name), " "); got != want {
			t.Errorf("%q: got %q", name, got)
		}
	}
}

func TestHintsOfNames(t *testing.T) {
	for name, want := range map[string]Hint{
		"timeout_ms": Measure, "commitIndex": Measure, "is_timeout": Failure, "TimedOut": Failure, "cas_ok": Success, "http_status": Code,
		"reply_node": NoHint, "expected_result": Condition, "account_id": Key, "db_host": NoHint, "cas_result": Result, "read_value": Result, "token": NoHint, "stokes": NoHint,
	} {
		if got := HintOf(name); got != want {
			t.Errorf("%s: got %d, want %d", name, got, want)
		}
	}
}

func TestKindsOfErrors(t *testing.T) {
	type kinds struct{ absence, refusal, late bool }
	for text, want := range map[string]kinds{
		"zk: node does not exist": {absence: true}, "dial tcp: no such host": {}, "leader not found": {},
		"version mismatch": {refusal: true}, "transaction aborted: timeout": {late: true}, "context deadline exceeded": {late: true},
	} {
		if got := (kinds{MayBeAbsence(text), MayBeRefusal(text), MayHaveHappened(text)}); got != want {
			t.Errorf("%s: got %+v", text, got)
		}
	}
}

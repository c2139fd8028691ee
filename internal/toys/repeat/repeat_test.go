package repeat

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestMatches(t *testing.T) {
	const simulated = `{"index":0,"time":1,"process":0,"type":"invoke","f":"write","value":null,"request":"elect b2","target":2}
{"index":1,"time":2,"process":"observer","type":"info","f":"leads","value":"c1"}
{"index":2,"time":3,"process":"nemesis","type":"info","f":"start-pause","value":"c1"}
{"index":3,"time":4,"process":0,"type":"ok","f":"write","value":"b2/1","request":"elect b2","target":2}
`
	const second = `{"index":0,"time":1,"process":0,"type":"invoke","f":"write","value":null,"request":"elect b2","target":2}
{"index":1,"time":3,"process":"nemesis","type":"info","f":"start-pause","value":"c1"}
{"index":2,"time":4,"process":0,"type":"ok","f":"write","value":"b2/1","request":"elect b2","target":2}
{"end":true,"events":3}
`
	first := strings.NewReplacer(`null`, `"elect b2"`, `"request":"elect b2",`, ``).Replace(second)
	var events []histories.Event
	if _, err := histories.ReadEvents(strings.NewReader(simulated), histories.ReadOptions{}, func(e *histories.Event) error {
		events = append(events, *e)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	expect := func(stored string, want bool) {
		t.Helper()
		if got, err := Matches(events, fmt.Sprintf("%x", sha256.Sum256([]byte(stored)))); got != want || err != nil {
			t.Errorf("got %v, %v, want %v for\n%s", got, err, want, stored)
		}
	}
	for _, stored := range []string{first, second} {
		expect(stored, true)
		for was, is := range map[string]string{"elect b2": "elect b3", "b2/1": "b2/2", "c1": "c2", `"time":4`: `"time":5`} {
			expect(strings.ReplaceAll(stored, was, is), false)
		}
	}
}

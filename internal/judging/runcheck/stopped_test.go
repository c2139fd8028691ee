package runcheck

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestAnAnswerOfAStoppedNodeIsADoubt(t *testing.T) {
	const text = `{"time":0,"process":0,"type":"invoke","f":"write","value":1,"node":"n1"}
{"time":1,"process":0,"type":"ok","f":"write","value":1,"node":"n1"}
{"time":1000000000,"process":"nemesis","type":"info","f":"start-%[1]s","value":["n1"],"traits":["%[2]s"]}
{"time":2000000000,"process":0,"type":"invoke","f":"read","node":"%[3]s","path":"get"}
{"time":2100000000,"process":0,"type":"ok","f":"read","value":1,"node":"%[3]s","path":"get"}
{"time":3000000000,"process":"nemesis","type":"info","f":"stop-%[1]s","value":["n1"],"traits":["%[2]s"]}
`
	for _, c := range []struct {
		fault, trait, node, promise, place string
		want                               checker.Answer
	}{
		{"pause-node", "pauses", "n1", "linearizable", "local", checker.Undecided},
		{"kill-node", "kills", "n1", "linearizable", "local", checker.Undecided},
		{"pause-node", "pauses", "n2", "linearizable", "local", checker.Holds},
		{"isolate-node", "cuts", "n1", "linearizable", "local", checker.Holds},
		{"pause-node", "pauses", "n1", "ordered-lag", "local", checker.Holds},  // a cache
		{"kill-node", "kills", "n1", "linearizable", "connect", checker.Holds}, // a pod
		{"own-crash", "kills", "n1", "linearizable", "local", checker.Holds},
	} {
		h, err := histories.ReadHistory(strings.NewReader(fmt.Sprintf(text, c.fault, c.trait, c.node)), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		info := &runs.Info{System: "mine", Deployment: c.place, Model: "register", Promises: map[string]string{"get": c.promise}, Outcome: runs.Finished}
		v, err := JudgeHistory(t.Context(), info, h, nil, checker.Options{})
		if err != nil || v.Answer() != c.want || v.Warns(checker.CodeFaultLeaked) != (c.want == checker.Undecided) {
			t.Errorf("%+v: found %+v, %v", c, v, err)
		}
	}
}

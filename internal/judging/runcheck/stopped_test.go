package runcheck

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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
		want                               verdicts.Answer
	}{
		{"pause-node", "pauses", "n1", "linearizable", "local", verdicts.Undecided},
		{"kill-node", "kills", "n1", "linearizable", "local", verdicts.Undecided},
		{"pause-node", "pauses", "n2", "linearizable", "local", verdicts.Holds},
		{"isolate-node", "cuts", "n1", "linearizable", "local", verdicts.Holds},
		{"pause-node", "pauses", "n1", "ordered-lag", "local", verdicts.Holds},  // a cache
		{"kill-node", "kills", "n1", "linearizable", "connect", verdicts.Holds}, // a pod
		{"own-crash", "kills", "n1", "linearizable", "local", verdicts.Holds},
	} {
		h, err := histories.ReadHistory(strings.NewReader(fmt.Sprintf(text, c.fault, c.trait, c.node)), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		info := &runs.Info{System: "mine", Deployment: c.place, Model: "register", Promises: map[string]string{"get": c.promise}, Outcome: runs.Finished}
		v, err := JudgeHistory(t.Context(), info, h, nil, checker.Options{})
		if err != nil || v.Answer() != c.want || v.Warns(verdicts.CodeFaultLeaked) != (c.want == verdicts.Undecided) {
			t.Errorf("%+v: found %+v, %v", c, v, err)
		}
	}
}

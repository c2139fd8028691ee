package objects_test

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Some checks are left out once an anomaly is found. If that one is allowed, they must be made. A
// policy checks again only if the verdict says that its anomalies may hide others.
func TestAnAllowedAnomalyCutsNoCheckShort(t *testing.T) {
	const (
		lost     = "txn [[:w 1 1]]; txn [[:w 1 2]]; final-reads; 1: txn [[:r 1 1]]"
		stuck    = "a txn [[:w 1 1]]; a txn [[:w 1 2]]; final-reads; a txn [[:r 1 2]]; 1: b txn [[:r 1 1]]"
		versions = "add 1 version=2; add 1 version=1; 1: read 1"
		// Path a is stuck on key 1. On key 2 the paths show the writes in opposite orders.
		paths = "write 1 key=1; write 1 key=2 lasts=15ms; 1: write 2 key=2; 2: read 1 key=2 path=a; 2: read 2 key=2 path=a; " +
			"3: read 2 key=2 path=b; 3: read 1 key=2 path=b; final-reads; 4: read nil key=1 path=a"
	)
	late := checker.Kind(verdicts.KindReadSkew + verdicts.SuffixOfRealTime)
	allow := func(promise checker.Level, kinds ...checker.Kind) checker.Options {
		return checker.Options{Promise: promise, Allowed: kinds}
	}
	checktest.CheckScripts(t, []checktest.Case{
		{lost, allow(checker.Linearizable, late, verdicts.KindStuck), "violated, lost-commit"},
		{lost, allow(checker.Linearizable, late, verdicts.KindStuck, verdicts.KindLostCommit), "holds"},
		{stuck, allow(checker.Linearizable, late), "violated, stuck"},
		{stuck, allow(checker.Linearizable, late, verdicts.KindStuck), "holds"},
		{versions, checker.Options{}, "violated, may hide"},
		{versions, allow(checker.Linearizable, verdicts.KindNotLinearizable), "refused: expected no field version"},
		{paths, allow(checker.OrderedLag, verdicts.KindStuck), "violated, path a holds, path b holds, path together violated"},
	})
}

func TestAllowedAnomaliesOfCoordinationHideNoOthers(t *testing.T) {
	const (
		// The first read shows that the candidate has won, so the next winner cannot have epoch 1. No
		// rule finds that, and only the replay fails. The first operation shows it.
		chain = `1: elect :e {:name "l" :session "s"} -> {:zxid 5 :epoch 1} lasts=25ms; elect :e {:name "l" :session "t"} info; ` +
			`read :e {:zxid 1 :children ["l"]}`
		created   = `create {:name "a"} -> {:zxid 10}; `
		ephemeral = `create {:name "a" :session "u" :ephemeral true} -> {:zxid 10}; `
	)
	cases := []checktest.Case{{chain, checker.Options{Model: checker.Coordination}, "undecided, says found no outcomes, no may hide"}}
	for kind, script := range map[verdicts.Kind]string{
		verdicts.KindMissedWatch: `read {:zxid 0 :session "w"}; ` + created + `read {:zxid 10 :children ["a"] :session "w" :notified false}`,
		verdicts.KindStale:       created + "read {:zxid 0}",
		verdicts.KindPhantom:     created + `read {:zxid 10 :children ["a" "b"]}`,
		verdicts.KindUndeleted:   created + `delete {:name "a"} -> {:zxid 11}; read {:zxid 11 :children ["a"]}`,
		verdicts.KindLost:        created + "read {:zxid 11}",
		verdicts.KindUnfenced:    `create {:name "a" :epoch 2} -> {:zxid 10}; create {:name "b" :epoch 1} -> {:zxid 11}; read {:zxid 11 :children ["a" "b"]}`,
		verdicts.KindOrphan:      ephemeral + `create {:name "b" :session "u" :ephemeral true} -> {:zxid 11}; read {:zxid 12 :children ["b"]}`,
	} {
		allowed := checker.Options{Allowed: []checker.Kind{kind}}
		script = strings.ReplaceAll(script, "; ", " key=:k; ") + " key=:k"
		cases = append(cases,
			checktest.Case{script, checker.Options{}, "violated, no may hide, " + string(kind)}, checktest.Case{script, allowed, "holds"},
			checktest.Case{chain + "; " + script, checker.Options{}, "violated, may hide"}, checktest.Case{chain + "; " + script, allowed, "no pass"})
	}
	// The node is seen before its creation, and later it is lost.
	const early = `read {:zxid 9 :children ["a"]}; ` + created + "read {:zxid 11}"
	checktest.CheckScripts(t, append(cases,
		checktest.Case{early, checker.Options{}, "violated, may hide"}, checktest.Case{early, checker.Options{Allowed: []checker.Kind{verdicts.KindPhantom}}, "no pass"},
		checktest.Case{created + "read {:zxid 0}; final-reads; read nil fail", checker.Options{}, "violated, may hide"}))
}

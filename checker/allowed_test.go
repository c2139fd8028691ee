package checker

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/coordination"
	"github.com/stalemate-io/stalemate/checker/isolation"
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
	late := Kind(isolation.ReadSkew + isolation.OfRealtime)
	allow := func(promise Level, kinds ...Kind) Options { return Options{Promise: promise, Allowed: kinds} }
	checkScripts(t, []scriptCase{
		{lost, allow(Linearizable, late, KindStuck), "violated, lost-commit"},
		{lost, allow(Linearizable, late, KindStuck, KindLostCommit), "holds"},
		{stuck, allow(Linearizable, late), "violated, stuck"},
		{stuck, allow(Linearizable, late, KindStuck), "holds"},
		{versions, Options{}, "violated, may hide"},
		{versions, allow(Linearizable, KindNotLinearizable), "refused: expected no field version"},
		{paths, allow(OrderedLag, KindStuck), "violated, path a holds, path b holds, path together violated"},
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
	cases := []scriptCase{{chain, Options{Model: Coordination}, "undecided, says found no outcomes, no may hide"}}
	for kind, script := range map[coordination.Kind]string{
		coordination.MissedWatch: `read {:zxid 0 :session "w"}; ` + created + `read {:zxid 10 :children ["a"] :session "w" :notified false}`,
		coordination.Stale:       created + "read {:zxid 0}",
		coordination.Phantom:     created + `read {:zxid 10 :children ["a" "b"]}`,
		coordination.Undeleted:   created + `delete {:name "a"} -> {:zxid 11}; read {:zxid 11 :children ["a"]}`,
		coordination.Lost:        created + "read {:zxid 11}",
		coordination.Unfenced:    `create {:name "a" :epoch 2} -> {:zxid 10}; create {:name "b" :epoch 1} -> {:zxid 11}; read {:zxid 11 :children ["a" "b"]}`,
		coordination.Orphan:      ephemeral + `create {:name "b" :session "u" :ephemeral true} -> {:zxid 11}; read {:zxid 12 :children ["b"]}`,
	} {
		allowed := Options{Allowed: []Kind{Kind(kind)}}
		script = strings.ReplaceAll(script, "; ", " key=:k; ") + " key=:k"
		cases = append(cases,
			scriptCase{script, Options{}, "violated, no may hide, " + string(kind)}, scriptCase{script, allowed, "holds"},
			scriptCase{chain + "; " + script, Options{}, "violated, may hide"}, scriptCase{chain + "; " + script, allowed, "no pass"})
	}
	// The node is seen before its creation, and later it is lost.
	const early = `read {:zxid 9 :children ["a"]}; ` + created + "read {:zxid 11}"
	checkScripts(t, append(cases,
		scriptCase{early, Options{}, "violated, may hide"}, scriptCase{early, Options{Allowed: []Kind{KindPhantom}}, "no pass"},
		scriptCase{created + "read {:zxid 0}; final-reads; read nil fail", Options{}, "violated, may hide"}))
}

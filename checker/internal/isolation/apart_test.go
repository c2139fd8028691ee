package isolation_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Which dependency of an allowed cycle is removed must not depend on where the search begins.
func TestAnAllowedCycleHidesNoOther(t *testing.T) {
	const (
		lostUpdate = "txn [[:r x []] [:append x 1] [:append d 1]]; txn [[:r x []] [:append x 2] [:r c []]]"
		readSkew   = "txn [[:append a 1] [:append b 1] [:append d 1]]; txn [[:r a [1]] [:r b []] [:r c []]]"
		// It comes after the second of the two and before the first: a cycle with two missed writes.
		third = "; txn [[:append c 1] [:r d []]]"
	)
	lost, skew := []verdicts.Kind{verdicts.KindLostUpdate}, []verdicts.Kind{verdicts.KindReadSkew}
	for _, c := range []struct {
		history string
		allowed []verdicts.Kind
		want    verdicts.Answer
	}{
		{lostUpdate, lost, verdicts.Holds},
		{lostUpdate + "; txn [[:r x [1 2]]]", lost, verdicts.Holds},
		{lostUpdate + "; txn [[:r x [1 2]]]" + third, lost, verdicts.Violated},
		{readSkew, skew, verdicts.Holds},
		{readSkew + third, skew, verdicts.Violated},
		// The write that was missed is one of several that nobody read.
		{"txn [[:append x 1] [:append y 1]]; txn [[:append x 2]]; txn [[:r y [1]] [:r x []]]", skew, verdicts.Holds},
	} {
		txns := strings.Split(c.history, ";")
		for range txns {
			txns = slices.Concat(txns[1:], txns[:1])
			history := strings.Join(txns, ";")
			r, err := isolation.Apart{Level: verdicts.Serializable, Allowed: c.allowed}.Check(atOnce(t, history), nil)
			if err != nil {
				t.Fatal(err)
			}
			if got := r.Levels[verdicts.Serializable]; got != c.want {
				t.Errorf("%s: serializable apart from %v is %s, want %s", history, c.allowed, got, c.want)
			}
		}
	}
}

// A value that nobody wrote is no part of a transaction, so it fractures none.
func TestReadAtomicApartFromGarbage(t *testing.T) {
	const fork = "txn [[:append a 1]]; txn [[:append b 1]]; txn [[:r a [1]] [:r b []] [:r g [7]]]; txn [[:r a []] [:r b [1]]]"
	r, err := isolation.Apart{Level: verdicts.ReadAtomic, Allowed: []verdicts.Kind{verdicts.KindGarbage}}.Check(atOnce(t, fork), nil)
	if err != nil || r.Levels[verdicts.ReadAtomic] != verdicts.Holds {
		t.Errorf("%+v, %v", r, err)
	}
}

// Any of the writes that overlap may be the last. The stale read of y rules out a strict order, so
// only a guess can show that this is just lag.
func TestAFinalReadMayReturnAnyWriteThatCanBeTheLast(t *testing.T) {
	for last := 1; last <= 3; last++ {
		h := atOnce(t, fmt.Sprintf("0: txn [[:w x 1]]; 1: txn [[:w x 2]]; 2: txn [[:w x 3]]; 3: txn [[:w y 1]]; 1s 0: txn [[:r y nil]]; 2s 0: txn [[:r x %d] [:r y 1]]", last))
		r, err := isolation.Apart{Final: h.Operations[5].Invoked - 1}.CheckRegisters(h, nil)
		if err != nil || r.Lag != verdicts.Holds {
			t.Errorf("the final read returns %d: %+v, %v", last, r, err)
		}
	}
}

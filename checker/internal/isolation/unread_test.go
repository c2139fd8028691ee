package isolation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// What read atomic forbids is to see a part of a transaction.
func TestReadAtomicIsAboutWhatWasSeen(t *testing.T) {
	const fork = "; txn [[:append a 1]]; txn [[:append b 1]]; txn [[:r a [1]] [:r b []]]; txn [[:r a []] [:r b [1]]]"
	for _, c := range []struct {
		history string
		check   func(*histories.History, isolation.Stop) (*isolation.Result, error)
		want    verdicts.Answer
	}{
		// The third has not read k, of which others read what the first wrote.
		{"txn [[:append x 1] [:append k 1]]; txn [[:r k [1]] [:r y []] [:append z 1]]; txn [[:append y 1] [:r z []]]; txn [[:r x []] [:append k 2]]; txn [[:r k [1 2]]]" + fork, isolation.Check, verdicts.Holds},
		{"txn [[:append k 1] [:append x 1]]; txn [[:append k 2]]; txn [[:r k [1 2]] [:r x []]]", isolation.Check, verdicts.Violated},
		// Of a register only the last who wrote it is seen.
		{"txn [[:w k 1 0] [:w x 1 0]]; txn [[:w k 2 2]]; txn [[:r k 2] [:r x nil]]", isolation.CheckRegisters, verdicts.Holds},
		{"txn [[:w k 1 0]]; txn [[:w k 2 2] [:w x 1 0]]; txn [[:r k 2] [:r x nil]]", isolation.CheckRegisters, verdicts.Violated},
	} {
		r, err := c.check(atOnce(t, c.history), nil)
		if err != nil {
			t.Fatal(err)
		}
		if r.Levels[verdicts.PrefixConsistent] != verdicts.Violated || r.Levels[verdicts.ReadAtomic] != c.want {
			t.Errorf("%s: read-atomic is %s, want %s (%v)", c.history, r.Levels[verdicts.ReadAtomic], c.want, r.Levels)
		}
	}
}

// Who appended to a key what nobody read must not have overlapped. There may be more pairs of
// them than are looked at: then a guess at their order may show that snapshot isolation holds,
// and nothing shows it while one pair is left.
func TestManyUnreadAppendsToOneKey(t *testing.T) {
	const writers = 12
	// Each reads what the one before wrote. The last and the first are joined by a transaction
	// that sees neither, so that all lie on a cycle.
	all := []string{"txn [[:append k 0] [:append b0 1] [:append q 1]]"}
	for i := 1; i < writers; i++ {
		all = append(all, fmt.Sprintf("txn [[:append k %d] [:r b%d [1]] [:append b%d 1]]", i, i-1, i))
	}
	all[writers-1] = strings.TrimSuffix(all[writers-1], "]") + " [:r s []]]"
	all = append(all, "txn [[:append s 1] [:r q []]]")
	history := strings.Join(all, "; ")
	for _, c := range []struct {
		history string
		want    verdicts.Answer
	}{
		{history, verdicts.Holds},
		{history + "; txn [[:r u []] [:append v 1] [:append m 1]]; txn [[:r v []] [:append u 1] [:append m 2]]", verdicts.Undecided},
	} {
		r, err := isolation.Check(atOnce(t, c.history), nil)
		if err != nil {
			t.Fatal(err)
		}
		if r.Levels[verdicts.Serializable] != verdicts.Violated || r.Levels[verdicts.SnapshotIsolation] != c.want {
			t.Errorf("%s: snapshot-isolation is %s, want %s", c.history, r.Levels[verdicts.SnapshotIsolation], c.want)
		}
		if strings.Contains(r.Reason, "never read") != (c.want == verdicts.Undecided) {
			t.Errorf("%s for the reason %q", c.want, r.Reason)
		}
	}
}

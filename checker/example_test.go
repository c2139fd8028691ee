package checker_test

import (
	"context"
	"fmt"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Record what clients of your system do and ask what it shows.
func Example() {
	clock := int64(0)
	rec := histories.NewRecorderAt(nil, func() int64 { clock += 1e6; return clock })
	writer, reader := rec.Client(), rec.Client()

	// Two writes, and a read of a replica that is behind.
	writer.Invoke(histories.Event{F: "write", Value: histories.Int(1)}).OK(histories.Event{})
	writer.Invoke(histories.Event{F: "write", Value: histories.Int(2)}).OK(histories.Event{})
	reader.Invoke(histories.Event{F: "read", Node: "replica"}).OK(histories.Event{Value: histories.Int(1)})

	h, err := rec.History()
	if err != nil {
		fmt.Println(err)
		return
	}
	v, err := checker.Check(context.Background(), h, checker.Options{Promise: checker.OrderedLag})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(v.Promise, v.Kept)
	fmt.Println(v.Reason)
	fmt.Println(v.WeakestBroken)
	// Output:
	// ordered-lag holds
	// 1 of 1 read stale by at most 1 ms and 1 version, but one order explains all reads
	// [linearizable]
}

// Transactions are recorded as a list of steps, which is given back with what was read. Here
// two people go off duty, each because the other one seems to be there still.
func ExampleCheck_transactions() {
	rec := histories.NewRecorder(nil)
	begin := func(reads, appends string) *histories.Pending {
		return rec.Client().Invoke(histories.Event{F: "txn", Value: histories.Transaction(
			histories.TxnStep{F: "r", Key: histories.String(reads)},
			histories.TxnStep{F: "append", Key: histories.String(appends), Value: histories.Int(1)},
		)})
	}
	end := func(p *histories.Pending, reads, appends string) {
		p.OK(histories.Event{Value: histories.Transaction(
			histories.TxnStep{F: "r", Key: histories.String(reads), Value: histories.List()}, // nothing was there
			histories.TxnStep{F: "append", Key: histories.String(appends), Value: histories.Int(1)},
		)})
	}
	ann, bob := begin("bob off", "ann off"), begin("ann off", "bob off")
	end(ann, "bob off", "ann off")
	end(bob, "ann off", "bob off")

	h, err := rec.History()
	if err != nil {
		fmt.Println(err)
		return
	}
	v, err := checker.Check(context.Background(), h, checker.Options{Promise: checker.Serializable})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(v.Promise, v.Kept)
	fmt.Println(v.Reason)
	fmt.Println(v.StrongestHeld)
	// Output:
	// serializable violated
	// serializable is broken: write skew (write-skew)
	// [strong-snapshot-isolation]
}

package fromfile_test

import (
	"context"
	"fmt"
	"log"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/fromfile"
)

func ExampleRead() {
	options := checker.Options{Promise: checker.OrderedLag}
	history, err := fromfile.Read(context.Background(), "../examples/operations.csv", fromfile.Options{Check: options})
	if err != nil {
		log.Fatal(err)
	}
	verdict, err := checker.Check(history, options)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(verdict.Answer())
	// Output: holds
}

// The file does not say whether its second put happened. Linearizability depends on that.
func ExampleRead_doubtful() {
	_, err := fromfile.Read(context.Background(), "../examples/operations.csv", fromfile.Options{})
	fmt.Println(err)
	// Output:
	// ../examples/operations.csv:3: it is not clear how a write ended if status is empty, and the answer depends on that; choose an interpretation with its flag
	//   the record: client=1 op="put" key="k" value=2 start_ms=30 end_ms=40
	//   PASS if its outcome is unknown:
	//     --word write:status:=unknown
	//   PASS if it did not happen:
	//     --word write:status:=fail
	//   FAIL if it succeeded:
	//     --word write:status:=ok
}

package stalemate_test

import (
	"context"
	"fmt"
	"log"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/histories"
)

func Example() {
	result, err := stalemate.CheckFile(context.Background(), "examples/stale-leader.jsonl", stalemate.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Answer)
	fmt.Println(result.Incidents[0].Text)
	// Output:
	// violated
	// At 2.0 s n1 was cut off from the other nodes. At 4.0 s n2 took over as leader. From 5.0 s to 6.0 s n1 still answered as leader: 2 stale reads on path leader, up to 1490 ms old.
}

// A client writes 1 and then 2, and another then reads 1.
func ExampleCheck() {
	recorder := histories.NewRecorder(nil)
	writer := recorder.Client()
	writer.Invoke(histories.Event{F: "write", Value: histories.Int(1)}).OK(histories.Event{})
	writer.Invoke(histories.Event{F: "write", Value: histories.Int(2)}).OK(histories.Event{})
	recorder.Client().Invoke(histories.Event{F: "read"}).OK(histories.Event{Value: histories.Int(1)})
	history, err := recorder.History()
	if err != nil {
		log.Fatal(err)
	}
	for _, level := range []stalemate.Level{"linearizable", "ordered-lag"} {
		result, err := stalemate.Check(context.Background(), history, stalemate.Options{Require: level})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(level, result.Answer)
	}
	// Output:
	// linearizable violated
	// ordered-lag holds
}

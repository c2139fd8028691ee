package experiment_test

import (
	"context"
	"fmt"
	"os"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// A program, or a test, fills in what the command line does: this is
// "stalemate run kraft --trouble reordered-push --seed 7".
func ExampleRun() {
	store, err := os.MkdirTemp("", "store-")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(store)
	x := experiment.New(experiment.Named("kraft"))
	x.Place, x.Trouble, x.Seed, x.Store = systems.Simulator, "reordered-push", 7, store
	r, err := experiment.Run(context.Background(), x, experiment.Watch{})
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, path := range []string{"broker", "leader", "quorum"} {
		p := r.Verdict.Paths[path]
		fmt.Printf("%s: %s, promised %s: %s\n", path, p.Verdict, p.Promise, p.Kept)
	}
	// Output:
	// broker: ordered-lag, promised ordered-lag: holds
	// leader: linearizable, promised ordered-lag: holds
	// quorum: linearizable, promised linearizable: holds
}

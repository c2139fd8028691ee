package experiment_test

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment"
)

// This is "stalemate run kraft --trouble reordered-push --seed 7". kraft is simulated, so it needs no servers.
func Example() {
	x, err := experiment.New("kraft")
	if err != nil {
		fmt.Println(err)
		return
	}
	if err := errors.Join(x.Set("trouble", "reordered-push"), x.Set("seed", "7")); err != nil {
		fmt.Println(err)
		return
	}
	if x.Store, err = os.MkdirTemp("", "store-"); err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(x.Store)

	result, err := stalemate.Run(context.Background(), x, stalemate.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(result.Answer)
	// Output: holds
}

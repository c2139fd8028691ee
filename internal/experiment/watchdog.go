package experiment

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/machine/journal"
)

// watchdogTimeout is how long the watchdog tries to remove a run's data. Nodes have to recover first,
// and to notice that the clients are gone.
const watchdogTimeout = 2 * time.Minute

// The watchdog is here and not a command, so that it also works in tests and in users' programs.
func init() {
	if len(os.Args) != 3 || os.Args[1] != place.WatchdogFlag {
		return
	}
	_, _ = io.Copy(io.Discard, os.Stdin) // which ends with the run's program
	if err := cleanAfterDeath(os.Args[2]); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(0)
}

// cleanAfterDeath cleans the folder of a run whose program has ended. Its journals stay locked a moment
// longer, and for as long as a Compose that it started still works.
func cleanAfterDeath(dir string) error {
	for end := time.Now().Add(watchdogTimeout); ; {
		time.Sleep(100 * time.Millisecond)
		err := cleanFolder(context.Background(), dir, watchdogTimeout, os.Stdout)
		if !errors.Is(err, journal.ErrInUse) || time.Now().After(end) {
			return err
		}
	}
}

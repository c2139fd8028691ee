// Package nodetest supports tests that start real nodes of the toy systems. The test
// program itself then runs the nodes, as the command stalemate does.
//
// This package serves the stalemate command, and is not meant to be imported.
package nodetest

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"github.com/stalemate-io/stalemate/internal/toys/processes"
)

// Main runs a node if the program was started with the arguments "lab node". Otherwise it runs
// the tests of the package, and fails if they leave goroutines behind. Call it from
// TestMain.
func Main(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "lab" {
		os.Exit(runNode(os.Args[len(os.Args)-1]))
	}
	goleak.VerifyTestMain(m)
}

func runNode(file string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	c, err := processes.ReadConfig(file)
	if err == nil {
		err = processes.Run(ctx, c)
	}
	if err != nil {
		fmt.Println(err)
		return 1
	}
	return 0
}

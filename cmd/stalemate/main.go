// Command stalemate shows when the nodes of a cluster disagree about who leads.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
)

func main() {
	// Go's runtime exits with 2 after a crash, which means undecided here. With this
	// setting it aborts, which a shell reports as 134.
	debug.SetTraceback("crash")
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	root := rootcmd.New(os.Args[1:])
	cli.EscapeOutput(root, os.Stdout, os.Stderr)
	log.SetOutput(root.ErrOrStderr()) // for libraries
	err := commandline.Execute(ctx, root, os.Args[1:])
	stop()
	os.Exit(cli.PrintError(root.ErrOrStderr(), err))
}

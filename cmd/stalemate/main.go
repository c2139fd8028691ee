// Command stalemate shows when the nodes of a cluster disagree about who leads.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
)

func main() {
	// Go's runtime exits with 2 after a crash, which means undecided here. With this
	// setting it aborts, which a shell reports as 134.
	debug.SetTraceback("crash")
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	root := newRootFor(os.Args[1:])
	escapeOutput(root, os.Stdout, os.Stderr)
	log.SetOutput(root.ErrOrStderr()) // for libraries
	err := execute(ctx, root, os.Args[1:])
	stop()
	os.Exit(exitCode(root.ErrOrStderr(), err))
}

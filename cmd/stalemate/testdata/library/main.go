// Command library checks a file or a run with the root package, and imports no other package of stalemate.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/stalemate-io/stalemate"
)

func main() {
	var o stalemate.Options
	flag.StringVar(&o.Policy, "policy", "", "")
	flag.StringVar(&o.FailOn, "fail-on", "", "")
	flag.DurationVar(&o.MaxOverlap, "max-overlap", 0, "")
	flag.Parse()
	r, err := stalemate.CheckFile(context.Background(), flag.Arg(0), o)
	if err != nil {
		fmt.Println(err)
		os.Exit(254)
	}
	fmt.Print(r)
	os.Exit(r.ExitCode)
}

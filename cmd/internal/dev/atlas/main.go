// Command atlas runs real systems under faults, with the settings that matter, and writes what
// was seen into the tables of docs/results/systems.md, and into docs/results/atlas.html.
//
//	go run ./cmd/internal/dev/atlas [-runs 5] [-store store/atlas] [-at-once 3] [-for 50m] [-only redis]
//
// What the runs showed is kept in docs/results/atlas.jsonl, a line for each cell. Runs that are counted there
// are not done again, so that it goes on where it was stopped, on any machine; with -anew they are.
// Every cell gets its first run before any gets its second.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
)

const (
	resultsFile = "docs/results/atlas.jsonl"
	pageFile    = "docs/results/systems.md"
	htmlFile    = "docs/results/atlas.html"
)

// tables has what is written into pageFile, by the target in the two comments around it.
var tables = map[string]func(tallies) string{"atlas": renderSummary, "atlas (messages)": messagesTable}

func main() {
	r := runner{}
	flag.IntVar(&r.count, "runs", 5, "runs for each cell")
	flag.StringVar(&r.store, "store", "store/atlas", "folder in which runs are kept")
	flag.IntVar(&r.atOnce, "at-once", 1, "runs at the same time; Kafka's keep two cores busy, the others' mostly wait")
	flag.DurationVar(&r.limit, "for", 0, "how long to go on (default: until all are done)")
	only := flag.String("only", "", "do only runs whose command contains this")
	anew := flag.Bool("anew", false, "forget the results so far")
	flag.Parse()
	measure.Main("atlas", func(ctx context.Context, _ string) error { return updateTables(ctx, r, *only, *anew) })
}

// updateTables does the missing runs and writes the tables.
func updateTables(ctx context.Context, r runner, only string, anew bool) error {
	missing := slices.Concat(readTrials(), messagesTrials())
	missing = slices.DeleteFunc(missing, func(t trial) bool { return !strings.Contains(t.commandLine(), only) })
	done, err := readTallies(resultsFile)
	if err != nil {
		return err
	}
	if anew {
		for _, t := range missing {
			delete(done, t.commandLine())
		}
	}
	failed := r.runMissingTrials(ctx, done, missing)
	return errors.Join(failed, writeDocuments(done))
}

func writeDocuments(done tallies) error {
	for target, table := range tables {
		if err := generated.Update(pageFile, target, table(done)); err != nil {
			return err
		}
	}
	html, err := renderPage(done)
	if err != nil {
		return err
	}
	return os.WriteFile(htmlFile, []byte(html), 0o644)
}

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
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
)

// pageFile is the page that has the tables.
const pageFile = "docs/results/systems.md"

// tables are what is written, each between two comments with its marker.
var tables = []struct {
	marker string
	trials []trial
	text   func(tallies) string
}{
	{"atlas", readTrials(), renderSummary},
	{"atlas (messages)", messagesTrials(), messagesTable},
}

// results is the file that keeps the tallies.
const results = "docs/results/atlas.jsonl"

func main() {
	r := runner{}
	flag.IntVar(&r.count, "runs", 5, "runs for each cell")
	flag.StringVar(&r.store, "store", "store/atlas", "folder in which runs are kept")
	flag.IntVar(&r.atOnce, "at-once", 1, "runs at the same time; Kafka's keep two cores busy, the others' mostly wait")
	flag.DurationVar(&r.limit, "for", 0, "how long to go on (default: until all are done)")
	only := flag.String("only", "", "do only runs whose command contains this")
	anew := flag.Bool("anew", false, "forget the results so far")
	flag.Parse()
	measure.Main("atlas", func(ctx context.Context) error { return updateTables(ctx, r, *only, *anew) })
}

// updateTables does the missing runs and writes the tables.
func updateTables(ctx context.Context, r runner, only string, anew bool) error {
	var missing []trial
	for _, t := range tables {
		missing = append(missing, t.trials...)
	}
	missing = slices.DeleteFunc(missing, func(t trial) bool { return !strings.Contains(t.commandLine(), only) })
	done, err := readTallies(results)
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
	texts, err := renderDocuments(done, ".")
	for file, text := range texts {
		err = errors.Join(err, os.WriteFile(file, []byte(text), 0o644))
	}
	return err
}

// renderDocuments returns the documents below root, with new tables.
func renderDocuments(done tallies, root string) (map[string]string, error) {
	old, err := os.ReadFile(filepath.Join(root, pageFile))
	if err != nil {
		return nil, err
	}
	page := string(old)
	for _, t := range tables {
		if page, err = generated.Replace(page, t.marker, t.text(done)); err != nil {
			return nil, fmt.Errorf("%s: %w", pageFile, err)
		}
	}
	html, err := renderPage(done)
	return map[string]string{pageFile: page, "docs/results/atlas.html": html}, err
}

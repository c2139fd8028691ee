// Command troubles plays each trouble on the toys and on real Kafka, and writes the table of
// docs/results/systems.md.
//
//	go run ./cmd/internal/dev/troubles [-runs 3] [-only kafka-zk]
//
// Each run is a line of docs/results/troubles.jsonl. Only the runs that are missing there are done.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const resultsFile = "docs/results/troubles.jsonl"

const resultsPage = "docs/results/systems.md"

// result is what one run has shown.
type result struct {
	Run        string         `json:"run"` // the words after "stalemate run", without the seed
	Seed       int            `json:"seed"`
	MomentCame bool           `json:"moment_came"`
	Broker     verdicts.Class `json:"broker"`
	WorstLagMS int            `json:"worst_lag_ms"` // on the path broker
}

func main() {
	runs := flag.Int("runs", 3, "runs for each cell")
	only := flag.String("only", "", "do only runs whose command contains this")
	flag.Parse()
	measure.Main("troubles", func(ctx context.Context, _ string) error { return updateResults(ctx, *runs, *only) })
}

func updateResults(ctx context.Context, runs int, only string) error {
	done, err := readResults(resultsFile)
	if err != nil {
		return err
	}
	var jobs []measure.Job[result]
	for seed := 1; seed <= runs; seed++ {
		for _, run := range allRuns() {
			if strings.Contains(run, only) && !slices.ContainsFunc(done, func(r result) bool { return r.Run == run && r.Seed == seed }) {
				jobs = append(jobs, measure.Job[result]{Name: fmt.Sprint(run, " --seed ", seed), Do: func(ctx context.Context) (result, error) { return runOnce(ctx, run, seed) }})
			}
		}
	}
	err = measure.All(ctx, jobs, 1, func(_ string, r result) error {
		done = append(done, r)
		return jsonl.Append(resultsFile, r)
	})
	return errors.Join(err, generated.Update(resultsPage, "troubles", wholeTable(done)))
}

func runOnce(ctx context.Context, run string, seed int) (result, error) {
	c := exec.Command("bin/stalemate", strings.Fields(fmt.Sprintf("run %s --seed %d --store store/troubles --policy none --json", run, seed))...)
	v, err := measure.Verdict(ctx, c)
	if err != nil {
		return result{}, err
	}
	broker := v.Paths["broker"]
	if broker == nil || v.Tested.Trouble == nil {
		return result{}, errors.New("the run did not reach its end")
	}
	return result{Run: run, Seed: seed, MomentCame: v.Tested.Trouble.MomentCame, Broker: broker.Class, WorstLagMS: int(broker.StalenessMS.Max)}, nil
}

func readResults(file string) (all []result, err error) {
	err = jsonl.Read(file, func(r result) { all = append(all, r) })
	return all, err
}

// Command detection measures how often a run with default settings catches a stale leader, and
// writes the table of docs/results/detection.md.
//
//	go run ./cmd/internal/dev/detection [-only REGEXP] [-sample RUNS]
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const pageFile = "docs/results/detection.md"

// subject is a system that is run several times.
type subject struct {
	name string
	args []string
	bug  planted.Bug
	// paths get a row each.
	paths []string
	runs  int
	// atOnce is how many runs share the machine.
	atOnce int
	// mayLag is set if the paths promise only ordered lag. They are held to linearizability instead.
	mayLag bool
}

// usualFlags are the flags of all systems but Kafka.
const usualFlags = "--faults isolate-leader,pause-leader --time 30s"

func allSubjects(zoo, raft string) []subject {
	usual := func(name string, paths []string, atOnce int, args ...string) subject {
		return subject{name: name, args: append(args, strings.Fields(usualFlags)...), paths: paths, runs: 20, atOnce: atOnce}
	}
	store := func(name string, bug planted.Bug, runs, atOnce int) subject {
		s := usual(name, []string{"get"}, atOnce, zoo)
		s.bug = bug
		s.runs = runs
		return s
	}
	kafka := func(name string) subject {
		return subject{name: name, args: []string{name}, paths: []string{"fetch"}, runs: 5, atOnce: 1, mayLag: true}
	}
	return []subject{
		store("planted database, `lease-read`", planted.LeaseRead, 10, 1),
		store("planted database, `early-read`", planted.EarlyRead, 10, 1),
		store("planted database, `stale-round`", planted.StaleRound, 10, 1),
		usual("examples/raft", []string{"local", "state", "verified"}, 2, raft),
		store("planted database, no bug", planted.None, 20, 4),
		usual("etcd", []string{"linearizable"}, 4, "etcd"),
		usual("ZooKeeper", []string{"sync", "write"}, 4, "zookeeper"),
		usual("kraft", []string{"quorum"}, 4, "kraft", "--on", "local"),
		kafka("kafka-zk"),
		kafka("kafka-kraft"),
	}
}

func main() {
	var only regexp.Regexp
	flag.TextVar(&only, "only", regexp.MustCompile(""), "measure only the rows whose system matches this `regexp`; the others stay")
	sample := flag.Int("sample", 0, "do at most so many `runs` of each system, and leave the page as it is")
	flag.Parse()
	measure.Main("detection", func(ctx context.Context, scratch string) error { return updateTable(ctx, scratch, &only, *sample) })
}

func updateTable(ctx context.Context, scratch string, only *regexp.Regexp, sample int) error {
	zoo, err := planted.Build(ctx, scratch)
	if err != nil {
		return err
	}
	if err := buildModuleCopy(ctx, "examples/raft", filepath.Join(scratch, "raft")); err != nil {
		return fmt.Errorf("building examples/raft: %w", err)
	}
	page, err := os.ReadFile(pageFile)
	if err != nil {
		return err
	}
	table := "| system | path | runs | fail | pass | stale reads | failovers | reads at the old leader |\n|---|---|--:|--:|--:|--:|--:|--:|\n"
	for _, s := range allSubjects(zoo, filepath.Join(scratch, "raft", "raft.yaml")) {
		if !only.MatchString(s.name) {
			for line := range strings.Lines(string(page)) {
				if strings.HasPrefix(line, "| "+s.name+" |") {
					table += line
				}
			}
			continue
		}
		if sample > 0 {
			s.runs = min(s.runs, sample)
		}
		results, err := s.runAllSeeds(ctx)
		if err != nil {
			return err
		}
		for _, path := range s.paths {
			row := s.formatRow(path, results)
			fmt.Print(row)
			table += row
		}
	}
	if sample > 0 {
		return nil
	}
	return generated.Update(pageFile, "detection", "\n"+table)
}

// buildModuleCopy compiles a copy of a Go module.
func buildModuleCopy(ctx context.Context, source, dir string) error {
	if err := os.CopyFS(dir, os.DirFS(source)); err != nil {
		return err
	}
	return tool.Run(exec.CommandContext(ctx, "go", "build", "-C", dir, "-buildvcs=false"))
}

func (s subject) runAllSeeds(ctx context.Context) (results []*verdicts.Verdict, err error) {
	var jobs []measure.Job[*verdicts.Verdict]
	for seed := 1; seed <= s.runs; seed++ {
		do := func(ctx context.Context) (*verdicts.Verdict, error) { return s.run(ctx, seed) }
		jobs = append(jobs, measure.Job[*verdicts.Verdict]{Name: fmt.Sprint(s.name, ", seed ", seed), Do: do})
	}
	err = measure.All(ctx, jobs, s.atOnce, func(_ string, v *verdicts.Verdict) error {
		results = append(results, v)
		return nil
	})
	return results, err
}

func (s subject) run(ctx context.Context, seed int) (*verdicts.Verdict, error) {
	c := exec.Command("bin/stalemate", slices.Concat([]string{"run"}, s.args, []string{
		"--seed", fmt.Sprint(seed), "--json", "--store", filepath.Join("store", "detection", string(s.bug)),
	})...)
	c.Env = append(os.Environ(), s.bug.Env())
	return measure.Verdict(ctx, c)
}

// formatRow counts the runs. One fails only if an episode names the node that was stale, and on a path that
// may lag only if that node was a deposed leader.
func (s subject) formatRow(path string, results []*verdicts.Verdict) string {
	var fail, pass int
	var stale, failovers, asked []int
	for _, v := range results {
		of := &v.PathResult
		if len(v.Paths) > 0 {
			of = v.Paths[path]
		}
		if of == nil {
			continue
		}
		answer := of.Kept
		if len(v.Paths) == 0 {
			answer = v.Answer() // which also considers the system's own log
		}
		if s.mayLag {
			answer = of.Levels[verdicts.Linearizable]
		}
		names := func(e verdicts.Episode) bool { return e.Path == path && e.Node != "" && (e.DeposedLeader || !s.mayLag) }
		switch {
		case answer == verdicts.Holds:
			pass++
		case answer == verdicts.Violated && slices.ContainsFunc(v.Episodes, names):
			fail++
		}
		reads, _ := v.Tested.OldLeaderReads()
		stale = append(stale, of.StaleReads)
		failovers = append(failovers, len(v.Tested.LeaderChanges))
		asked = append(asked, reads)
	}
	return fmt.Sprintf("| %s | `%s` | %d | %d | %d | %d | %d | %d |\n", s.name, path, len(results), fail, pass, median.Of(stale), median.Of(failovers), median.Of(asked))
}

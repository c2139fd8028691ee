package rootcmd

import (
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// troubleColumn is where the descriptions of troubles begin.
const troubleColumn = 21

// listTroubles returns the text of "stalemate help troubles", which also explains what a trouble
// is. Package troubles has the troubles that work on real nodes. toys.Families has all that work in
// the simulator, and the additional ones get a section of their own.
func listTroubles() string {
	var entries []string
	for _, t := range troubles.OfMetadata() {
		about := t.WithZooKeeper + " " + t.WithKRaft
		if t.Guard != "" {
			about += " (Switched off in push: " + t.Guard + ".)"
		}
		entries = append(entries, cli.ListItem(t.Name, about, troubleColumn))
	}
	var simulated []string
	for _, f := range toys.Families() {
		if _, isReal := troubles.Named(f.Name); !isReal {
			simulated = append(simulated, cli.ListItem(f.Name, f.About, troubleColumn))
		}
	}
	job, _ := troubles.Named(troubles.LastReplica)
	aboutJob := job.WithZooKeeper + " " + job.WithKRaft + " This is the job for CI. It sets --workload data, --replication-factor 2 " +
		"and --min-insync-replicas 1, unless you give these flags."
	return `A trouble is a set of faults, timed to trigger one race in which Kafka's brokers
can come to disagree with their controller about who leads a partition.

  stalemate run push --trouble lost-push         simulated, in seconds
  stalemate run kafka-zk --trouble lost-push     real Kafka with ZooKeeper
  stalemate run kafka-kraft --trouble lost-push  real Kafka with KRaft
  stalemate run kafka --compose compose.yml --trouble lost-push
  stalemate compare                              all troubles on both toys

push and kraft are toys: small control planes that follow Kafka's two designs. With
ZooKeeper, the controller sends ("pushes") each change to the brokers. With
KRaft, the brokers fetch the changes from one log. Where Kafka has a protection
against a trouble, push runs without it, to show what it prevents.

A run can miss the race. It then says so; try another --seed.` +
		cli.HelpSection("Troubles", []string{strings.Join(entries, "\n\n")}) +
		cli.HelpSection("Only on real Kafka", []string{cli.ListItem(job.Name, aboutJob, troubleColumn)}) +
		cli.HelpSection("Only in the simulator", simulated)
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems/kafka"
)

// kafkaScene is the scene that shows both modes of real Kafka.
const kafkaScene = "kafka"

// lateLog is to KRaft what late pushes are to ZooKeeper mode. Its brokers fetch their metadata, so
// there is no single push to hold back.
const lateLog = `at 1s for 3s slow-link 3s b1
at 6s for 3s slow-link 3s b2
at 11s for 3s slow-link 3s b3
`

// kafkaActs returns a run of each mode. schedule is a file with lateLog.
func kafkaActs(schedule string) (pushed, fetched *act) {
	late := func(title string, k *kafka.System) *act {
		k.Partitions = 3
		x := experiment.New(k)
		x.Workload = "leadership"
		x.Name, x.Load, x.Settle = "demo-"+k.Describe().Name, 16*time.Second, 5*time.Second
		x.FaultFor, x.Healthy = 3*time.Second, time.Second
		return &act{Experiment: x, title: title, paths: []string{"broker", "role"}}
	}
	zk := kafka.NewZooKeeper()
	zk.PushTimeout = time.Second
	pushed, fetched = late("Kafka, ZooKeeper", zk), late("Kafka, KRaft", kafka.NewKRaft())
	pushed.Faults, pushed.regresses, fetched.Schedule = "late-push", "broker", schedule
	return pushed, fetched
}

// playKafka shows what late metadata does to a broker in each mode.
func (d *demo) playKafka(ctx context.Context) error {
	schedule, err := os.CreateTemp("", "stalemate-schedule-")
	if err != nil {
		return err
	}
	defer os.Remove(schedule.Name())
	_, err = schedule.WriteString(lateLog)
	if err := errors.Join(err, schedule.Close()); err != nil {
		return err
	}
	pushed, fetched := kafkaActs(schedule.Name())
	all, style := []*act{pushed, fetched}, textStyle(d.c.OutOrStdout())
	for _, a := range all {
		if err := a.System.Find(ctx, a.Place); err != nil {
			return err
		}
	}
	d.print("%s", reports.Wrap("Real Kafka meets the same trouble in both modes: metadata from the controller reaches a broker 3 s late. "+
		"Clients move the leaders of partitions, and ask each broker who leads. This takes about a minute.", style))
	for _, a := range all {
		if err := d.perform(ctx, a); err != nil {
			return fmt.Errorf("%s: %w", a.title, err)
		}
	}
	if fetched.verdict.Verdict != checker.ClassOrderedLag {
		d.missing = append(d.missing, fmt.Sprintf("%s: expected ordered lag, found %s", fetched.title, reports.ClassWord(fetched.verdict.Verdict)))
	}
	d.print("\n%s\n%s", actTable(all, ""), reports.Wrap(kafkaMoral(pushed, fetched), style))
	return nil
}

// regress returns the proof that a node went back to an older value, or nil.
func (a *act) regress() *checker.Anomaly {
	p := a.verdict.Paths[a.regresses]
	if p == nil {
		return nil
	}
	if i := slices.IndexFunc(p.Anomalies, func(a checker.Anomaly) bool { return a.Kind == checker.KindRegress }); i >= 0 {
		return &p.Anomalies[i]
	}
	return nil
}

// kafkaMoral says what each mode did.
func kafkaMoral(pushed, fetched *act) (text string) {
	if a := pushed.regress(); a != nil {
		reads := slices.DeleteFunc(slices.Clone(a.Witness), func(w checker.Witness) bool { return w.F != "read" })
		newer, older := reads[0], reads[len(reads)-1]
		text = fmt.Sprintf("With ZooKeeper, a late push set %s back. At %s s it said that %s is led by %s, and at %s s by %s. ",
			older.Node, reports.Seconds(newer.ReturnMS), newer.Key, inEpoch(newer), reports.Seconds(older.ReturnMS), inEpoch(older))
	}
	if fetched.verdict.Verdict == checker.ClassOrderedLag {
		text += "With KRaft, brokers were behind, but none went back: one ordered log removes divergence, not lag."
	}
	return text
}

// inEpoch turns the value b2/7 of a read into "b2 in epoch 7".
func inEpoch(read checker.Witness) string {
	return strings.Replace(read.Value.String(), "/", " in epoch ", 1)
}

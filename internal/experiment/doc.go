// Package experiment runs experiments: it starts a system, has clients work on it while
// it breaks things, and judges what the clients saw.
//
// Users reach it through the command, and through [github.com/stalemate-io/stalemate/experiment].
//
// An Experiment is a plain value. Run does all of it, and leaves a run's folder:
//
//	x := experiment.New(experiment.Named("kraft"))
//	x.Place, x.Faults = systems.Processes, "kill-leader"
//	r, err := experiment.Run(ctx, x, experiment.Watch{})
//	if err != nil || r.Verdict.Answer() != verdicts.Holds { … }
//
// Simulate is Run for the simulator without a folder, for callers that need many seeds.
//
// Judge judges the folder of a run again, also of one that was killed. The systems are
// listed once, in systems.go: a further one is a package that has a systems.System, and
// a line there.
//
// # For those who change it
//
// This package turns an Experiment into a place and a plan (plan.go). The module's internal/judging/runcheck
// judges the run, and the rest is in the packages below this one:
//
//	place   what a place is, and below it one package for each
//	plan    checks the settings, and draws the faults
//	run     starts, loads, heals and settles
//	load    the clients of each workload, and what they leave in a cluster
//	folder  the files of a run that only experiments have
//
// A run reports when it did not do what was requested. If a node exits by itself, the run
// fails. If a run failed, never settled or tested nothing, "holds" becomes
// "undecided". A missed request rate and a fault that never happened are warnings in run.json
// and in the verdict.
//
// clean.go undoes what a killed run has left in clusters that somebody else runs. The process in
// watchdog.go does so at once, for containers and pods of the user.
//
// canary.go watches a live system with the clients that runs use. evidence.go keeps the runs of
// all watches. evidence_canary.go writes the operations around an alarm as the history of a
// run, and evidence_kafka.go the answers of Kafka's brokers, as if clients had asked each who
// leads. The rest of the program treats these like runs on a cluster that somebody else runs.
//
// # Who is asked for the leader
//
//	ZooKeeper, etcd, PostgreSQL, the toys  each server                           every 100 ms
//	Redis                                  the Sentinels                         every 200 ms
//	NATS                                   a majority of the servers             every 200 ms
//	Kafka                                  ZooKeeper, or the files quorum-state  every 200 ms
//	the user's own system                  its command, or who accepts writes    every 200 ms
//
// While a new leader is expected, they are asked up to every 15 ms.
//
// # Writes that never resumed
//
// A run has the doubt never-resumed if at least its last three writes did not succeed, and the cluster
// was free of faults for 5 s of that time. If writes failed for most of the run, 2 s are enough.
// Otherwise 2 s give only a warning.
package experiment

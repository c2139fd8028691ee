package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/paxos"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// subjectGroup is a group of subjects that has a table of its own.
type subjectGroup struct {
	name, title string
	// correct is true if the subjects have no bug, so that a finding is a false alarm.
	correct bool
	// virtual is true if they are hunted in virtual time.
	virtual bool
}

func (g subjectGroup) membersAmong(subjects []subject) []subject {
	return slices.DeleteFunc(slices.Clone(subjects), func(s subject) bool { return s.group != g })
}

var (
	given   = subjectGroup{name: "given", title: "Raft database as processes, first set"}
	known   = subjectGroup{name: "known", title: "Raft database as processes, second set"}
	heldOut = subjectGroup{name: "held-out", title: "Raft database as processes, third set"}
	inSync  = subjectGroup{name: "isr", title: "Database of Kafka's design as processes"}
	guards  = subjectGroup{name: "toy", title: "Toys without a guard, as processes"}
	correct = subjectGroup{name: "correct", title: "Correct systems as processes", correct: true}

	recovery        = subjectGroup{name: "recovery", title: "Bugs of recovery as processes"}
	recoveryHeldOut = subjectGroup{name: "recovery-held-out", title: "Bugs of recovery as processes, held out"}

	virtualRaft    = subjectGroup{name: "virtual-raft", title: "Raft database in virtual time", virtual: true}
	virtualInSync  = subjectGroup{name: "virtual-isr", title: "Database of Kafka's design in virtual time", virtual: true}
	virtualPaxos   = subjectGroup{name: "virtual-paxos", title: "Multi-Paxos database in virtual time", virtual: true}
	virtualHeldOut = subjectGroup{name: "virtual-held-out", title: "Multi-Paxos database in virtual time, held out", virtual: true}
	virtualClocks  = subjectGroup{name: "virtual-clocks", title: "Leases on wrong clocks, in virtual time", virtual: true}
	virtualCorrect = subjectGroup{name: "virtual-correct", title: "Correct systems in virtual time", virtual: true, correct: true}
	virtualPlays   = subjectGroup{name: "virtual-plays", virtual: true} // see samePlays

	groups = []subjectGroup{given, known, heldOut, recovery, recoveryHeldOut, inSync, guards, correct, virtualRaft, virtualInSync, virtualPaxos, virtualHeldOut, virtualClocks, virtualCorrect}
)

// plantedStore names a store with planted bugs. The zero value is the store on Raft.
type plantedStore string

const (
	raftStore plantedStore = ""
	// isrStore has Kafka's design. Some of its bugs only stop it, so no recovery counts.
	isrStore   plantedStore = "isr"
	paxosStore plantedStore = "paxos"
)

// A subject is something to hunt.
type subject struct {
	group subjectGroup
	name  string
	// system is a built-in system and its flags. Without it, the planted store is hunted with bug.
	system []string
	bug    planted.Bug
	store  plantedStore
	// faults lists the faults for a planted store in virtual time, if not the usual ones.
	faults string
	policy string // the text of a policy file, if the system's own promises are not enough
	// excused reports whether a symptom comes from a real bug other than the one that is hunted.
	// It is neither a find nor a false alarm.
	excused func(hunt.Symptom) bool
	// example is a directory of examples/in-process, which is hunted in place of a planted store.
	example string
	// unseeded is set for virtual time without the seeded runtime.
	unseeded bool
	// obstacle says why the subject cannot be hunted, if so.
	obstacle string
}

// id names the subject in the results and for -only.
func (s subject) id() string { return s.group.name + "/" + s.name }

// isZooKeeper2354 reports whether a crash is ZOOKEEPER-2354, which a kill can cause in 3.9.5.
func isZooKeeper2354(s hunt.Symptom) bool {
	return strings.Contains(s.Line, "is older than the last zxid")
}

// withoutPowerLoss returns the faults that a hunt draws by default, except power losses. ZooKeeper 3.9.5
// does not survive power losses: see the reports in docs/findings.
func withoutPowerLoss() string {
	faults := xslices.Filter(nemesis.Catalog(nemesis.Settings{}), func(f nemesis.Fault) bool {
		return !f.OnRequest() && !f.Traits().Any(histories.CutsPower)
	})
	return strings.Join(xslices.ConvertAll(faults, nemesis.Fault.Name), ",")
}

// lateRetry reports whether a divergence of push may come from a push that arrived after its own retry,
// which no guard prevents.
func lateRetry(s hunt.Symptom) bool {
	return s.Diverged() && (s.Cause == "" || s.Cause == toys.CauseOutOfOrder)
}

const jumps = "+clock-ahead,+clock-behind"

func clockDriftFaults(factor float64) string {
	return fmt.Sprintf("+clock-fast %gx,+clock-slow %[1]gx", factor)
}

func allSubjects() []subject {
	var all []subject
	addBugs := func(group subjectGroup, store plantedStore, bugs []planted.Bug) {
		for _, b := range bugs {
			all = append(all, subject{group: group, name: string(b), bug: b, store: store})
		}
	}
	addBugs(given, raftStore, planted.Given)
	addBugs(known, raftStore, planted.Known)
	addBugs(heldOut, raftStore, planted.HeldOut)
	addBugs(recovery, raftStore, planted.Recovery)
	addBugs(recoveryHeldOut, raftStore, planted.RecoveryHeldOut)
	addBugs(inSync, isrStore, planted.ISR)
	addBugs(virtualRaft, raftStore, planted.OfRaft())
	addBugs(virtualInSync, isrStore, planted.ISR)
	addBugs(virtualPaxos, paxosStore, paxos.Tuning)
	addBugs(virtualHeldOut, paxosStore, paxos.HeldOut)
	for _, g := range toys.VisibleGuards() {
		all = append(all, unguardedToy(g))
	}
	all = append(all,
		subject{group: virtualClocks, name: "drift-1.5x", store: paxosStore, faults: clockDriftFaults(1.5)},
		subject{group: virtualClocks, name: string(paxos.WallClockLease), bug: paxos.WallClockLease, store: paxosStore, faults: jumps},
		subject{group: virtualCorrect, name: "paxos", store: paxosStore, faults: jumps + "," + clockDriftFaults(1+paxos.MaxDrift)},
		subject{group: virtualCorrect, name: "planted"},
		subject{group: virtualCorrect, name: "planted-unseeded", unseeded: true},
		subject{group: virtualCorrect, name: "isr", store: isrStore},
	)
	for _, group := range []subjectGroup{virtualCorrect, virtualPlays} {
		for _, example := range []string{"kvserver", "etcd", "nats", "kvserver/program", "etcd/program", "nats/program"} {
			all = append(all, subject{group: group, name: strings.ReplaceAll(example, "/", "-"), example: example})
		}
	}
	return append(all,
		subject{group: correct, name: "planted"},
		subject{group: correct, name: "isr", store: isrStore},
		// Distributions have versions with published bugs, which a hunt finds.
		subject{group: correct, name: "etcd", system: []string{"etcd", "--server-version", "3.7.4"}},
		subject{group: correct, name: "zookeeper", system: []string{"zookeeper", "--server-version", "3.9.5", "--faults", withoutPowerLoss(), "--set", "snapshotSizeFactor=-1"}, excused: isZooKeeper2354}, // which avoids ZOOKEEPER-2846
		subject{group: correct, name: "push", system: []string{"push", "--on", "local"}, policy: policyRequiring("push", "broker", verdicts.OrderedLag), excused: lateRetry},
		subject{group: correct, name: "kraft", system: []string{"kraft", "--on", "local"}},
		subject{group: correct, name: "kraft-log", system: []string{"kraft", "--on", "local", "--workload", "log", "--guards-on", "data-flush"}},
	)
}

// unguardedToy returns a toy without a guard. The workload data runs only in the simulator. Of its
// failures, the workload log shows lost writes too, but no stale reads.
func unguardedToy(g toys.VisibleGuard) subject {
	s := subject{group: guards, name: g.System + "/" + g.Guard, system: []string{g.System, "--on", "local", "--guards-off", g.Guard}}
	switch {
	case g.Workload != toys.Data:
		s.system = append(s.system, "--workload", g.Workload)
		s.policy = policyRequiring(g.System, g.Path, g.Broken)
	case g.Broken == verdicts.Linearizable:
		s.obstacle = "its workload runs only in the simulator"
	default:
		s.system = append(s.system, "--workload", "log")
	}
	if g.System == "push" {
		s.excused = lateRetry
	}
	return s
}

// policyRequiring returns a policy that requires a level on a path. Most paths of the toys promise nothing.
func policyRequiring(system, path string, level verdicts.Level) string {
	return fmt.Sprintf("version: 1\nrequire:\n  %s:\n    %s: %s\n", system, path, level)
}

//go:build unix

package main

import (
	"bufio"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// minSize is the least size at which every generator has room for its defect.
const minSize = 1000

// A sample is one of the inputs that a generator can write.
type sample struct {
	Size   int
	Seed   uint64
	Broken bool
}

func (s sample) newRandom() *rand.Rand { return rand.New(rand.NewPCG(s.Seed, uint64(s.Size))) }

// isDefectAt reports whether the nth of count steps is the one near the end at which a broken sample has its defect.
func (s sample) isDefectAt(n, count int) bool { return s.Broken && n == count*9/10 }

// A generator writes a sample. It may ignore the errors of out, because Flush returns them.
type generator func(out *bufio.Writer, s sample) error

// A workload is a kind of input, with what is required of it.
type workload struct {
	name  string
	write generator
	// model is detected if it is zero.
	model   checker.Model
	initial histories.Value
	// require is the level that a correct sample keeps, and a broken one does not. It is the default level if it is empty.
	require verdicts.Level
	// failsByDefault says that all samples only keep require. The failing row then requires the default level.
	failsByDefault bool
	// via has the interfaces through which the workload is checked.
	via []userInterface
}

// A row is a workload in one interface, which must either pass or fail.
type row struct {
	workload
	userInterface userInterface
	fails         bool
}

func (r row) name() string {
	verdict := "pass"
	if r.fails {
		verdict = "fail"
	}
	return r.workload.name + " / " + r.userInterface.name + " / " + verdict
}

func (r row) requiredLevel() verdicts.Level {
	if r.fails && r.failsByDefault {
		return ""
	}
	return r.require
}

// allRows begins with the row of plain registers, with which the others are compared.
func allRows() (rows []row) {
	for _, w := range slices.Concat(plainWorkloads(), modelWorkloads(), hardWorkloads(), logWorkloads()) {
		for _, fails := range []bool{false, true} {
			for _, via := range w.via {
				rows = append(rows, row{w, via, fails})
			}
		}
	}
	return rows
}

// workload returns the workload of a store, with the name of its model and any details.
func (s store) workload(details string, via ...userInterface) workload {
	w := workload{name: s.model.String() + details, write: s.write, model: s.model, via: via}
	if s.model == checker.Bank {
		w.initial = new(object).balancesValue(0)
	}
	return w
}

// plainWorkloads has 100 registers in every interface and format.
func plainWorkloads() []workload {
	plain := store{model: checker.Register, clients: 10, keys: 100}
	return []workload{{name: "plain", write: plain.write, via: slices.Concat(commonInterfaces, otherFormats)}}
}

// modelWorkloads has each model in each of the common interfaces, and some as a user's own model.
func modelWorkloads() (all []workload) {
	for _, model := range []checker.Model{
		checker.Register, checker.CASRegister, checker.VersionedRegister, checker.Leadership, checker.Mutex, checker.Counter,
		checker.Set, checker.Queue, checker.UnorderedQueue, checker.PriorityQueue, checker.Stack, checker.KeyValue,
		checker.Registers, checker.FencedLock, checker.AckQueue, checker.RWRegister, checker.MessageQueue, checker.UniqueIDs,
	} {
		all = append(all, store{model: model, clients: 10}.workload("", commonInterfaces...))
	}
	// Without these flags, an output that is an object is taken apart into fields.
	wholeOutput := []string{"--field", "input=input,output=output"}
	withObjects := []userInterface{ours, script.withFlags(wholeOutput...), merged.withFlags(wholeOutput...), folder, goAPI}
	// A script's log with offsets has another form, which is the workload "messages".
	mergedEvents := userInterface{name: merged.name, save: ourJSONL.saveByClient, flags: merged.flags}
	return append(all,
		store{model: checker.Coordination, clients: 10}.workload("", withObjects...),
		store{model: checker.Bank, clients: 10}.workload("", withObjects...),
		workload{name: "list-append", write: txnStore{}.write, model: checker.ListAppend, via: commonInterfaces},
		workload{name: "log", write: writeLogHistory, model: checker.Log, via: []userInterface{ours, mergedEvents, folder, goAPI}},
		store{model: checker.Register, clients: 5, keys: 10}.workload(", 10 keys", ownModel),
		store{model: checker.CASRegister, clients: 10, keys: 10, values: 5}.workload(", 10 keys, 5 values", ownModel),
		store{model: checker.KeyValue, clients: 10, keys: 10}.workload(", 10 keys", ownModel),
		store{model: checker.Counter, clients: 5, keys: 10}.workload(", 10 keys", ownModel),
	)
}

// hardWorkloads has histories with timeouts, lag, failovers and many anomalies.
func hardWorkloads() []workload {
	inOurFormat := []userInterface{ours}
	lagging := func(name string, write generator) workload {
		return workload{name: name, write: write, require: verdicts.OrderedLag, failsByDefault: true, via: inOurFormat}
	}
	laggingStore := func(s store) workload {
		w := s.workload(", lag", ours)
		w.require = verdicts.OrderedLag
		return w
	}
	atLevel := func(level verdicts.Level, details string, write generator) workload {
		return workload{name: string(level) + details, write: write, require: level, via: inOurFormat}
	}
	return []workload{
		store{model: checker.CASRegister, clients: 30}.workload(", 30 clients", ours),
		store{model: checker.CASRegister, clients: 10, values: 5}.workload(", 5 values", ours),
		store{model: checker.CASRegister, clients: 10, values: 5, unknown: 5}.workload(", 5 values, timeouts", ours),
		store{model: checker.Counter, clients: 10, values: 5, unknown: 1}.workload(", timeouts", ours),
		store{model: checker.Counter, clients: 10, values: 5, unknown: 1, returnsSums: true}.workload(", add-and-get, timeouts", ours),
		store{model: checker.Bank, clients: 10, unknown: 2}.workload(", timeouts", ours),
		store{model: checker.Set, clients: 10, unknown: 2}.workload(", timeouts", ours),
		store{model: checker.Set, clients: 10, loseEvery: 200}.workload(", lossy", ours),
		store{model: checker.Set, clients: 10, hasStrings: true}.workload(", strings", ours),
		store{model: checker.Queue, clients: 10, unknown: 1}.workload(", timeouts", ours),
		store{model: checker.KeyValue, clients: 10, keys: 100, unknown: 1}.workload(", 100 keys, timeouts", ours),
		store{model: checker.RWRegister, clients: 2}.workload(", 2 clients", ours),
		laggingStore(store{model: checker.Bank, clients: 10, maxLag: 30}),
		laggingStore(store{model: checker.Counter, clients: 10, values: 5, maxLag: 30}),
		lagging("register, lag", replicatedStore{nodes: fixedNodes}.write),
		lagging("register, many nodes", replicatedStore{nodes: growingNodes}.write),
		lagging("failovers", failoverStore{every: 500, overlap: 30}.write),
		lagging("failovers, unrecorded", failoverStore{every: 500, overlap: 30, unrecorded: true}.write),
		lagging("failovers, polled", failoverStore{every: 12, overlap: 4, polled: true}.write),
		{name: "failovers, lossy", write: writeLossyFailovers, via: inOurFormat},
		{name: "stuck follower", write: writeStuckFollower, via: inOurFormat},
		{name: "divergences, 1 key", write: divergingStore{keys: 1}.write, via: inOurFormat},
		{name: "divergences, 100 keys", write: divergingStore{keys: 100}.write, via: inOurFormat},
		{name: "write skew", write: txnStore{skew: true}.write, require: verdicts.SnapshotIsolation, failsByDefault: true, via: inOurFormat},
		atLevel(verdicts.Causal, "", replicatedStore{}.write),
		atLevel(verdicts.CausalConvergent, ", timeouts", replicatedStore{timeoutEvery: 100}.write),
		atLevel(verdicts.Sequential, "", replicatedStore{}.write),
		atLevel(verdicts.Sequential, ", versions, timeouts", replicatedStore{hasVersions: true, timeoutEvery: 100}.write),
	}
}

// logWorkloads has the logs that exist only in the formats of other programs.
func logWorkloads() []workload {
	asLog := []userInterface{{name: "log", save: saveUnchanged}}
	return []workload{
		{name: "roles", write: roleLog{servers: 3}.write, via: asLog},
		{name: "roles, new pods", write: roleLog{}.write, via: asLog},
		{name: "messages", write: writeMessageLog, via: asLog},
		{name: "jobs", write: jobLog{backlog: 20}.write, via: asLog},
		{name: "jobs, backlog", write: jobLog{backlog: 5000}.write, via: asLog},
		{name: "lock", write: writeLockLog, via: asLog},
		{name: "polls", write: writePollLog, via: asLog},
		{name: "Kafka's state changes", write: writeStateChangeLogs, via: []userInterface{{name: "log", save: saveByBroker}}},
	}
}

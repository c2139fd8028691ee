//go:build unix

package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"runtime"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// modelRow is a history that is checked in memory.
type modelRow struct {
	store
	operations int
}

// generated lists the models for which objects.go and its neighbours can make histories.
var generated = []checker.Model{
	checker.Register, checker.CASRegister, checker.VersionedRegister, checker.Leadership, checker.Mutex, checker.Counter, checker.Set,
	checker.Queue, checker.UnorderedQueue, checker.PriorityQueue, checker.Stack, checker.KeyValue, checker.Registers, checker.FencedLock,
	checker.AckQueue, checker.Bank, checker.ListAppend, checker.RWRegister, checker.Log, checker.MessageQueue, checker.UniqueIDs, checker.Coordination,
}

// modelRows returns an honest and a broken row for each of these, and some harder ones.
func modelRows(operations int) (rows []modelRow) {
	stores := xslices.ConvertAll(generated, func(m checker.Model) store { return store{model: m, clients: 10} })
	stores = append(stores,
		store{model: checker.CASRegister, clients: 5, values: 5},
		store{model: checker.CASRegister, clients: 20, values: 5, unknown: 5},
		store{model: checker.Counter, clients: 10, values: 5, unknown: 1},
		store{model: checker.RWRegister, clients: 2},
	)
	for _, s := range stores {
		for _, s.broken = range []bool{false, true} {
			rows = append(rows, modelRow{s, operations})
		}
	}
	return rows
}

func (r modelRow) name() string {
	name := r.model.String() + map[bool]string{false: ", honest", true: ", broken"}[r.broken]
	if r.clients != 10 {
		name += fmt.Sprintf(", %d clients", r.clients)
	}
	if r.values > 0 {
		name += fmt.Sprintf(", %d values", r.values)
	}
	if r.unknown > 0 {
		name += fmt.Sprintf(", %d%% unknown", r.unknown)
	}
	return name
}

func (r modelRow) generateHistory() (*histories.History, error) {
	write := generator(r.write)
	late := 0
	if r.broken {
		late = r.operations * 9 / 10
	}
	switch r.model {
	case checker.ListAppend:
		write = txnStore{fork: late}.write
	case checker.Log:
		write = logStore{lose: late}.write
	}
	var text bytes.Buffer
	out := bufio.NewWriter(&text)
	if err := cmp.Or(write(out, r.operations), out.Flush()); err != nil {
		return nil, err
	}
	return histories.ReadHistory(&text, histories.ReadOptions{})
}

// A checkFunc answers whether a history keeps the promise of its model.
type checkFunc func(context.Context, *histories.History) (verdicts.Answer, error)

func checkWith(o checker.Options) checkFunc {
	return func(ctx context.Context, h *histories.History) (verdicts.Answer, error) {
		v, err := checker.Check(ctx, h, o)
		if ctx.Err() != nil {
			return verdicts.Undecided, nil
		}
		if err != nil {
			return verdicts.Undecided, err
		}
		return v.Kept, nil
	}
}

// checkFuncs returns our own check and porcupine's, which is nil if the model asks for something
// other than a linearization.
func (r modelRow) checkFuncs() (ours, porcupine checkFunc) {
	o := checker.Options{Model: r.model}
	if r.model == checker.Bank {
		o.Default = new(object).balancesValue(0)
	}
	ours = checkWith(o)
	switch o.Engine = verdicts.EnginePorcupine; r.model {
	case checker.Log, checker.MessageQueue, checker.Coordination:
		return ours, nil
	case checker.ListAppend:
		return ours, porcupineOnLists
	case checker.RWRegister:
		o.Model = checker.Registers
	}
	return ours, checkWith(o)
}

// timeCheck returns the answer of a check and its CPU time. It is an error if the answer is wrong.
// A short check is repeated, and the least time counts.
func (r modelRow) timeCheck(j checkFunc, h *histories.History, limit time.Duration) (answer verdicts.Answer, fastest time.Duration, err error) {
	for n := 0; n < 5 && fastest < 200*time.Millisecond; n++ {
		runtime.GC()
		before := cpuTime()
		ctx, cancel := untilCPU(before + limit)
		answer, err = j(ctx, h)
		cancel()
		if took := cpuTime() - before; n == 0 || took < fastest {
			fastest = took
		}
		if err == nil && answer != verdicts.Undecided && r.broken != (answer == verdicts.Violated) {
			err = fmt.Errorf("the answer is %q", answer)
		}
		if err != nil {
			return answer, 0, fmt.Errorf("%s: %w", r.name(), err)
		}
	}
	return answer, fastest, nil
}

// untilCPU returns a context that ends when this process has used some CPU time. Unlike a
// timeout, that does not depend on what else the machine does.
func untilCPU(end time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		for ctx.Err() == nil && cpuTime() < end {
			time.Sleep(20 * time.Millisecond)
		}
	}()
	return ctx, cancel
}

func cpuTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // it fails only for wrong arguments
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// checkModels prints the CPU time of each model beside porcupine's.
func (b *bench) checkModels() error {
	t := table{format: "%-58s %10v %10v %12v %9v\n", head: []any{"model, CPU time in memory", "operations", "stalemate", "porcupine", "x faster"}}
	for _, r := range modelRows(b.operations) {
		if !b.only.MatchString("model " + r.name()) {
			continue
		}
		h, err := r.generateHistory()
		if err != nil {
			return fmt.Errorf("%s: %w", r.name(), err)
		}
		ours, porcupine := r.checkFuncs()
		answer, took, err := r.timeCheck(ours, h, time.Minute)
		if err != nil {
			return err
		}
		own := formatMilliseconds(took)
		theirs := "-"
		ratio := "-"
		if porcupine != nil {
			decided, reference, err := r.timeCheck(porcupine, h, max(b.limit, 2*took))
			if err != nil {
				return fmt.Errorf("porcupine on %w", err)
			}
			theirs = formatMilliseconds(reference)
			ratio = fmt.Sprintf("%.1f", float64(reference)/float64(took))
			if decided == verdicts.Undecided {
				theirs = "stopped"
				ratio = ">" + ratio
			}
		}
		if answer == verdicts.Undecided {
			own = "undecided"
			ratio = "-"
		}
		t.printRow(r.name(), r.operations, own, theirs, ratio)
	}
	return nil
}

func formatMilliseconds(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }

// table prints rows as they come, and its head before the first.
type table struct {
	format string
	head   []any
}

func (t *table) printRow(cells ...any) {
	if t.head != nil {
		fmt.Printf("\n"+t.format, t.head...)
		t.head = nil
	}
	fmt.Printf(t.format, cells...)
}

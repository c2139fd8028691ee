package load

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads"
	"github.com/stalemate-io/stalemate/workloads/listappend"
	"github.com/stalemate-io/stalemate/workloads/register"
)

// writeShare is the fraction of the operations on registers that write. txnWriteShare is the same
// fraction for transactions.
const (
	writeShare    = 0.25
	txnWriteShare = 0.5
)

// KeyOptions returns the settings that all workloads on keys have; writes is the fraction
// of the operations that write.
func (s *Spec) KeyOptions(writes float64) workloads.Options {
	return workloads.Options{
		Keys: s.Keys, Clients: s.Clients, Rate: s.Rate, Writes: writes,
		Seed: uint64(s.Seed), Timeout: s.Timeout, Settle: s.Settle, Writers: s.Offer.Writers, WritePath: s.Offer.WritePath,
		Paths: xslices.ConvertAll(s.Paths, func(path systems.Path) string { return path.Name }),
	}
}

// registerOptions returns the settings of the registers.
func (s *Spec) registerOptions() register.Options {
	o := register.Options{Options: s.KeyOptions(writeShare), Final: s.Offer.Paths[0].Name, Model: s.Offer.Model, InTurn: s.WriteOnce}
	for _, path := range s.Paths {
		o.OneWriter = o.OneWriter || (s.Offer.Model == "register" && path.Promise != string(verdicts.Linearizable))
		if path.Promise == string(verdicts.None) {
			o.Unpromised = append(o.Unpromised, path.Name)
		}
		if path.Cached {
			o.Caches = append(o.Caches, path.Name)
		} else if verdicts.Level(path.Promise).IsAboutSessions() {
			o.WritersRead = append(o.WritersRead, path.Name)
		}
	}
	// A register of its own would have another leader than the one that a spare writer follows.
	o.NoSpareWriters = o.OneWriter && s.Offer.KeyLeaders
	return o
}

// checkRegisters checks the settings of a workload that beginRegisters begins.
func checkRegisters(s *Spec) error {
	if err := checkPaths(s); err != nil {
		return err
	}
	return s.registerOptions().Check()
}

// checkKeys checks the settings of another workload on keys.
func checkKeys(s *Spec) error {
	if err := checkPaths(s); err != nil {
		return err
	}
	if s.WriteOnce {
		return fmt.Errorf("--write-once is for registers; the workload %s overwrites nothing", s.Workload)
	}
	return s.KeyOptions(txnWriteShare).Check()
}

func checkPaths(s *Spec) (err error) {
	if s.Paths, err = systems.ParsePaths(s.Read, s.Offer.Paths); err != nil {
		return fmt.Errorf("--read: %w", err)
	}
	model, err := checker.ParseModel(s.CheckedAs())
	if err != nil {
		return err
	}
	if s.Require != "" {
		if err := model.Ask(verdicts.Level(s.Require)); err != nil {
			return fmt.Errorf("--require: %w", err)
		}
	}
	for _, path := range s.Paths {
		if err := model.Ask(verdicts.Level(path.Promise)); err != nil {
			return fmt.Errorf("the promise of the read path %s: %w", path.Name, err)
		}
	}
	return nil
}

// workloadPhases are the phases of a workload on keys.
type workloadPhases interface {
	Setup(context.Context) error
	Load(ctx context.Context, stop <-chan struct{})
	Settle(context.Context) error
	Final(ctx context.Context, settled bool)
	Counts() workloads.Counts
	Close() error
}

// onKeys is the workload of such clients.
type onKeys struct {
	workloadPhases
	*Env
	keys Data
}

func beginRegisters(_ context.Context, e *Env) (Work, error) {
	if e.Cluster.Can.Registers == nil {
		return nil, errors.New("the system has no registers")
	}
	name, err := e.recordKeysAsLeftover()
	if err != nil {
		return nil, err
	}
	of := e.Cluster.Can.Registers(name, e.Offer.Model)
	o := e.registerOptions()
	o.Admit = e.gateWrites()
	w, err := register.New(of, e.Recorder, o)
	return &onKeys{w, e, of}, err
}

func beginTransactions(_ context.Context, e *Env) (Work, error) {
	if e.Cluster.Can.Lists == nil {
		return nil, errors.New("the system has no transactions")
	}
	name, err := e.recordKeysAsLeftover()
	if err != nil {
		return nil, err
	}
	of := e.Cluster.Can.Lists(name)
	w, err := listappend.New(of, e.Recorder, e.KeyOptions(txnWriteShare))
	return &onKeys{w, e, of}, err
}

// KeysName distinguishes the keys of one run from the keys of other runs.
func KeysName(run *runs.Run) string {
	return strconv.FormatInt(run.Info.Started.UnixNano(), 36)
}

func (k *onKeys) Setup(ctx context.Context) error {
	k.Say("connecting clients")
	if k.Preflight == nil {
		return k.connect(ctx)
	}
	// Clients that a file describes may go on trying a node that has died.
	return crash.Interrupt(ctx, k.Cluster.Died, func(ctx context.Context) error {
		if err := k.Preflight(ctx, k.keys); err != nil {
			return err
		}
		return k.connect(ctx)
	})
}

func (k *onKeys) connect(ctx context.Context) error {
	if err := k.workloadPhases.Setup(ctx); err != nil {
		return err
	}
	return k.openSpares(ctx)
}

func (k *onKeys) Load(ctx context.Context, length time.Duration) error {
	stop := make(chan struct{})
	defer time.AfterFunc(length, func() { close(stop) }).Stop()
	k.workloadPhases.Load(ctx, stop)
	return nil
}

func (k *onKeys) Final(ctx context.Context, settled bool) error {
	k.workloadPhases.Final(ctx, settled)
	return nil
}

func (k *onKeys) Close() error {
	err := k.workloadPhases.Close()
	can := k.keys.DataAbilities()
	return errors.Join(err, k.keepDoubtfulAnswers(can.DoubtfulAnswers), k.removeRunData(can, k.Counts().OK > 0), k.keys.Close())
}

// keepDoubtfulAnswers notes in run.json if answers may have been misread, so that every check of the
// run knows it. describe may be nil.
func (e *Env) keepDoubtfulAnswers(describe func() string) error {
	if describe == nil {
		return nil
	}
	text := describe()
	if text == "" {
		return nil
	}
	return folder.Warn(e.Run, folder.Notes(verdicts.CodeDoubtfulAnswers, text))
}

// Committed keeps the system's own log with the run, if it is available. Without it
// the history is judged as the clients saw it.
func (k *onKeys) Committed(context.Context) (map[string]int64, error) {
	if k.Cluster.Can.RegisterLog == nil || k.ResumedKeys != "" { // a log need not go back to the earlier run
		return nil, nil
	}
	if err := k.Cluster.Close(); err != nil {
		return nil, err
	}
	log, err := k.Cluster.Can.RegisterLog(KeysName(k.Run))
	if err != nil {
		k.Say("checking without the logs of the servers: %v", err)
		return nil, nil
	}
	if log == nil {
		return nil, nil
	}
	text, err := histories.AppendLog(nil, log)
	if err != nil {
		return nil, err
	}
	if err := k.Run.WriteFile(runs.LogFile, text); err != nil {
		return nil, err
	}
	return nil, folder.UpdateInfo(k.Run, func(info *runs.Info) { info.LoggedWrites = len(log.Writes) })
}

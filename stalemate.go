package stalemate

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options say what is required. The zero value requires of a run what was required when it was made, and
// of any other history that it is linearizable. Each field is the flag of the same name of stalemate check.
type Options struct {
	// Model is detected if it is zero. Package checker has the built-in ones, and package fromporcupine
	// adapts yours.
	Model checker.Model
	// Require is a consistency level, such as "ordered-lag" or "serializable".
	Require Level
	// Initial is the value of every key before its first write.
	Initial histories.Value
	// MaxStaleness limits how old the answer to a read may be, and MaxOutage for how long no write, or
	// no read, may succeed.
	MaxStaleness, MaxOutage time.Duration
	// MaxOverlap limits for how long an old leader may answer after its successor's first write.
	MaxOverlap time.Duration
	// Allow accepts known weaknesses, separated by commas. Each is a kind of anomaly, which may be followed by a colon and
	// a read path, such as "lost-writes" or "stale:sync".
	Allow string
	// FailOn demands evidence against these, separated by commas: stale-leader, divergence, lost-writes or untested.
	FailOn string
	// ByWork lets an instance of an election keep its role beside another, as long as it does no work.
	ByWork bool
	// Timeout limits the check. The default is five minutes.
	Timeout time.Duration
	// ExplainSteps has no flag. It limits each search that only explains the failure of a model of your own, such as
	// for a shorter proof. Zero means 10,000, and math.MaxInt as many as built-in models get. It changes no answer.
	ExplainSteps int
	// Policy is a file with requirements, or "none". The default is stalemate.yaml in the working
	// directory, if that exists.
	Policy string
	// Mapping is a file that says how CheckFile reads a history in another format.
	Mapping string
	// StrictInput makes CheckFile refuse what has no standard name and is not in the mapping.
	StrictInput bool
}

// Level is a consistency level.
type Level = checker.Level

func (o Options) forJudging() (judge.Options, error) {
	check := checker.Options{Model: o.Model, Default: o.Initial, MaxStaleness: o.MaxStaleness, Timeout: o.Timeout, ExplainSteps: o.ExplainSteps}
	if min(o.MaxStaleness, o.MaxOutage, o.MaxOverlap, o.Timeout) < 0 {
		return judge.Options{}, errors.New("MaxStaleness, MaxOutage, MaxOverlap and Timeout must not be negative")
	}
	if o.Require != "" {
		level, err := verdicts.ParseLevel(string(o.Require))
		if err != nil {
			return judge.Options{}, fmt.Errorf("the option Require: %w", err)
		}
		check.Promise = level
	}
	required, err := judge.WithPolicy(o.Policy)
	if err != nil {
		return required, err
	}
	if o.FailOn != "" {
		if required.FailOn, err = judge.AddConditions(nil, o.FailOn); err != nil {
			return required, fmt.Errorf("the option FailOn: %w", err)
		}
	}
	if o.Allow != "" {
		if required.Allow, err = judge.AddAllowances(nil, o.Allow); err != nil {
			return required, fmt.Errorf("the option Allow: %w", err)
		}
	}
	// These requirements are decided from what would otherwise only explain a failure, such as the kind of an anomaly.
	if required.Policy != nil || o.FailOn != "" || o.Allow != "" {
		check.ExplainSteps = math.MaxInt
	}
	required.Check = check
	required.MaxOutage = o.MaxOutage
	required.MaxOverlap = o.MaxOverlap
	required.ByWork = o.ByWork
	required.Now = time.Now()
	return required, nil
}

// Check checks a history, such as one from a [histories.Recorder]. There is an error if nothing
// could be checked. A broken promise is no error, but the answer of the result.
func Check(ctx context.Context, h *histories.History, o Options) (_ *Result, err error) {
	defer func() { err = secrets.HideInError(err, secrets.Hide) }() // it may quote the history
	required, err := o.forJudging()
	if err != nil {
		return nil, err
	}
	if h == nil {
		return nil, errors.New("expected a history, found nil")
	}
	return resultOf(judge.Judge(ctx, judge.Subject{Name: "the history", History: h}, required), "")
}

// CheckFile is like Check for a history in a file, in any format of histories that the command reads, which
// excludes Kafka's own logs. The name may also be the folder of a run. It changes no file.
func CheckFile(ctx context.Context, name string, o Options) (_ *Result, err error) {
	defer func() { err = secrets.HideInError(err, secrets.Hide) }() // it may quote the file
	required, err := o.forJudging()
	if err != nil {
		return nil, err
	}
	if folders.IsFolder(name) {
		return checkRun(ctx, name, required)
	}
	options, err := required.Reading(convert.Options{Strict: o.StrictInput}).WithMappingFile(o.Mapping)
	if err != nil {
		return nil, err
	}
	read, err := formats.ReadFile(ctx, name, options)
	if err != nil {
		return nil, err
	}
	return resultOf(judge.Files(ctx, judge.Subject{Name: name}, read, required), "")
}

func checkRun(ctx context.Context, dir string, required judge.Options) (*Result, error) {
	if !folders.IsRun(dir) {
		return nil, fmt.Errorf("%s: expected a file or the folder of a run; the command stalemate check searches other folders", dir)
	}
	subject, err := judge.ReadRun(dir, os.DirFS(dir))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	r := judge.Judge(ctx, subject, required)
	if r.Err == nil {
		runcheck.ExplainIncident(&subject.Run.Info, subject.Files(), r.Verdict)
	}
	return resultOf(r, dir)
}

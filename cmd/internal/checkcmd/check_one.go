package checkcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file reads one source (a history in files, or the folder of a run) and passes it to package
// judge, which checks it and applies the user's requirements. In these functions, o says what to
// check and parse says how to parse the files. The result type, reported, is a judge.Result with the
// extra details that reports need.

// judgeSource reads and checks one history or run. Errors are returned in the result's Err, so that
// the caller can go on with other sources. It returns soon after the context of in is done, whatever
// the reader or the check is doing. The caller must then only close in.
func (f *checkFlags) judgeSource(in *inputs, s source, o judge.Options, parse convert.Options) judgedSource {
	judged, err := cli.UnlessInterrupted(in.Context(), func() (judgedSource, error) { return f.readAndJudge(in, s, o, parse), nil })
	// A search that is stopped says only that it was cancelled.
	if err == nil && cli.IsOutOfMemory(in.Context()) && judged.Answer() == verdicts.Undecided {
		err = cli.InterruptionError(in.Context())
	}
	if err != nil {
		return failedSource(s.displayName(), err)
	}
	return judged
}

// A judgedSource is the result for a source, and what shows whether its file is part of a larger history.
type judgedSource struct {
	*cli.Reported
	part judge.Part
}

func failedSource(name string, err error) judgedSource {
	return judgedSource{Reported: &cli.Reported{Result: judge.Failed(name, err)}}
}

// displayName returns what messages call a source.
func (s *source) displayName() string {
	if s.Name == "-" {
		return reports.StandardInput
	}
	return s.Name
}

func (f *checkFlags) readAndJudge(in *inputs, s source, o judge.Options, parse convert.Options) judgedSource {
	if s.err != nil {
		return failedSource(s.Name, s.err)
	}
	if parse.Strict && s.unexplainedFiles != "" {
		return failedSource(s.Name, errors.New(s.unexplainedFiles))
	}
	var r judgedSource
	if len(s.Files) == 0 {
		r.Reported = f.judgeRun(in, s, o, parse)
	} else {
		r = f.judgeHistory(in, s, o, parse)
	}
	if r.Err != nil && len(s.folderSummaries) > 0 {
		r.Err = fmt.Errorf("%w\n%s", r.Err, strings.Join(s.folderSummaries, "\n"))
	}
	return r
}

// judgeHistory checks a history that is given as files, not as a run.
func (f *checkFlags) judgeHistory(in *inputs, s source, o judge.Options, parse convert.Options) judgedSource {
	subject := s.subject()
	subject.Name = s.displayName()
	failed := func(name string, err error) judgedSource {
		const direct = false // no history was read, so there are no line numbers
		return judgedSource{Reported: f.reportedFiles(judge.Failed(name, err), s, direct)}
	}
	if err := judge.ErrIfNothingToCheck(subject, o); err != nil {
		return failed(subject.Name, err)
	}
	if f.log != "" {
		var err error
		if subject.Log, err = in.readWriteLog(f.log); err != nil {
			return failed(f.log, err)
		}
	}
	read, err := in.readHistory(s.Files, s.readOptions(parse))
	if err != nil {
		return failed(subject.Name, err)
	}
	if !in.isOneOfBatch {
		if !read.Direct {
			cli.CollectIfLarge(read.History)
		}
		defer cli.LimitMemory(o.Check)()
		defer cli.UseDefaultGCUnlessLarge(read.History)()
	}
	result := judge.Files(in.Context(), subject, read, o)
	s.suggestFolder(&result)
	return judgedSource{f.reportedFiles(result, s, read.Direct), judge.PartOf(s.Name, read)}
}

// readOptions returns parse, adjusted by what Jepsen or Maelstrom recorded about the test that
// produced the source. An explicit --keyed takes precedence.
func (s *source) readOptions(parse convert.Options) convert.Options {
	if s.Test.Keyed && parse.Keyed == nil {
		parse.Keyed = &s.Test.Keyed
	}
	// The recorded level may be one that depends on which client made each operation.
	parse.BySession = parse.BySession || s.Test.Level != ""
	return parse
}

// readWriteLog reads the file of --log, in which the tested system recorded the order of its
// writes.
func (all *inputs) readWriteLog(name string) (*histories.Log, error) {
	text, err := all.take(name)
	if err != nil {
		return nil, err
	}
	defer text.Close()
	return histories.ReadLog(text.Plaintext, text.Name)
}

// judgeRun checks a run again.
func (f *checkFlags) judgeRun(in *inputs, s source, o judge.Options, parse convert.Options) *cli.Reported {
	subject := s.subject()
	var err error
	if subject.Run, err = f.openRun(in, s.Name, o, parse); err == nil {
		subject.History, err = in.readRunHistory(subject.Run)
	}
	if err != nil {
		return &cli.Reported{Result: judge.Failed(s.Name, err), Again: f.again(s.Name)}
	}
	defer cli.LimitMemory(o.Check)()
	defer cli.UseDefaultGCUnlessLarge(subject.History)()
	return &cli.Reported{Result: judge.Again(in.Context(), subject, o), Again: f.again(s.Name)}
}

// openRun opens the folder of a run. A run records how its history is to be read, so the flags for
// reading a history are refused.
func (f *checkFlags) openRun(in *inputs, name string, o judge.Options, parse convert.Options) (*runs.Run, error) {
	if f.merge {
		return nil, errMergedRun
	}
	run, err := runs.Open(name)
	if err != nil {
		return nil, err
	}
	if f.log != "" {
		return nil, errors.New("--log applies to a history in a file; the folder of a run already contains this setting")
	}
	for _, flag := range []string{"format", "keyed"} {
		if in.c.Flags().Changed(flag) {
			return nil, fmt.Errorf("--%s applies to a history in a file; %s is a run, whose history is JSONL and names its keys", flag, name)
		}
	}
	if parse.Unit != 0 || parse.Order != "" || parse.ClockError != 0 || parse.IsSet() {
		return nil, errors.New("--time-unit, --order, --clock-error, --field and the other flags of a mapping apply to a history in a file, not to a run")
	}
	// "--initial first-read" is always refused, and "--initial VALUE" if the run recorded its own.
	overridesInitial := !o.Check.Default.IsNil() && len(run.Info.Initial) > 0
	if o.FirstValues || overridesInitial {
		return nil, errors.New("--initial " + f.initial + " applies to a history in a file; the folder of a run already has the initial values")
	}
	return run, nil
}

// readRunHistory reads the history of a run. If the run ended without writing one, it returns nil
// and no error: judge.Again then either recovers the history or explains why there is none.
func (all *inputs) readRunHistory(run *runs.Run) (*histories.History, error) {
	text, err := all.take(run.Path(runs.HistoryFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer text.Close()
	o := run.Info.ReadOptions()
	o.Name = text.Name
	return histories.ReadHistory(text.Plaintext, o)
}

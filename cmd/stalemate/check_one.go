package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
)

// This file reads one history or run, and hands it to package judge.

// judgeSource judges a history or a run.
func (f *checkFlags) judgeSource(in *inputs, s source, o judge.Options, read formats.Options) *reported {
	if s.err != nil {
		return &reported{Result: judge.Failed(s.Name, s.err)}
	}
	if read.Strict && s.unexplainedFiles != "" {
		return &reported{Result: judge.Failed(s.Name, errors.New(s.unexplainedFiles))}
	}
	var r *reported
	if len(s.Files) == 0 {
		r = f.judgeRun(in, s, o, read)
	} else {
		r = f.judgeHistory(in, s, o, read)
	}
	if r.Err != nil && len(s.folderSummaries) > 0 {
		r.Err = fmt.Errorf("%w\n%s", r.Err, strings.Join(s.folderSummaries, "\n"))
	}
	return r
}

// judgeHistory judges a history that does not belong to a run.
func (f *checkFlags) judgeHistory(in *inputs, s source, o judge.Options, read formats.Options) *reported {
	subject := s.subject()
	if s.Name == "-" {
		subject.Name = reports.StandardInput
	}
	if err := judge.ErrIfNothingToCheck(subject, o); err != nil {
		return f.reportedFiles(judge.Failed(subject.Name, err), s, false)
	}
	if f.log != "" {
		var err error
		if subject.Log, err = in.readWriteLog(f.log); err != nil {
			return f.reportedFiles(judge.Failed(f.log, err), s, false)
		}
	}
	result, direct := judgeFiles(in, subject, s.Files, o, s.readOptions(read))
	s.suggestFolder(&result)
	return f.reportedFiles(result, s, direct)
}

// readOptions completes options with what the test of a source recorded.
func (s *source) readOptions(read formats.Options) formats.Options {
	if s.Test.Keyed && read.Keyed == nil {
		read.Keyed = &s.Test.Keyed
	}
	read.BySession = read.BySession || s.Test.Level != ""
	return read
}

// judgeFiles reads the history of a subject from files, and judges it. For direct, see formats.Result.
func judgeFiles(in *inputs, s judge.Subject, files []string, o judge.Options, read formats.Options) (_ judge.Result, direct bool) {
	got, err := in.readHistory(files, read)
	if err != nil {
		return judge.Failed(s.Name, err), false
	}
	defer limitMemory(o.Check)()
	defer useDefaultGCUnlessLarge(got.History)()
	return judge.Files(in.context(), s, got, o), got.Direct
}

// readWriteLog reads a system's own log.
func (all *inputs) readWriteLog(name string) (*histories.Log, error) {
	text, err := all.take(name)
	if err != nil {
		return nil, err
	}
	defer text.Close()
	return histories.ReadLog(text.Plaintext, text.name)
}

// judgeRun judges a run.
func (f *checkFlags) judgeRun(in *inputs, s source, o judge.Options, read formats.Options) *reported {
	subject := s.subject()
	var err error
	if subject.Run, err = f.openRun(in, s.Name, o, read); err == nil {
		subject.History, err = in.readRunHistory(subject.Run)
	}
	if err != nil {
		return &reported{Result: judge.Failed(s.Name, err), again: f.again(s.Name)}
	}
	defer limitMemory(o.Check)()
	defer useDefaultGCUnlessLarge(subject.History)()
	r := &reported{Result: judge.Judge(in.context(), subject, o), again: f.again(s.Name)}
	if r.Revised {
		r.RunErr = rewriteReports(in.c, subject.Run)
	}
	return r
}

// openRun opens a run, and refuses the flags that do not apply to it.
func (f *checkFlags) openRun(in *inputs, name string, o judge.Options, read formats.Options) (*runs.Run, error) {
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
			warnIgnored(in.c, flag, name+" is a run, whose history is JSONL and names its keys")
		}
	}
	if read.Unit != 0 || read.Order != "" || read.ClockError != 0 || read.IsSet() {
		return nil, errors.New("--time-unit, --order, --clock-error, --field and the other flags of a mapping apply to a history in a file, not to a run")
	}
	if o.FirstValues || (!o.Check.Default.IsNil() && len(run.Info.Initial) > 0) {
		return nil, errors.New("--initial " + f.initial + " applies to a history in a file; the folder of a run already has the initial values")
	}
	return run, nil
}

// readRunHistory reads the history of a run. It returns nil if the run ended without one, since judging
// then either completes the history or explains why there is none.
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
	o.Name = text.name
	return histories.ReadHistory(text.Plaintext, o)
}

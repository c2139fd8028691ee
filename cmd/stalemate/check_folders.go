package main

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/folders"
	"github.com/stalemate-io/stalemate/internal/formats"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
)

// subject is one history or run that the arguments stand for.
type subject struct {
	folders.History
	// accounts say what was taken from folders and what was left, and doubts what keeps them
	// from passing.
	accounts, doubts []string
	searched         bool  // it was found in a folder
	err              error // why a folder has nothing to check
}

// search searches the arguments that are folders, except for runs.
func (f *checkFlags) search(c *cobra.Command, args []string) (err error) {
	o := folders.Options{PreferLogs: f.format == kafkaLogs}
	if !o.PreferLogs {
		if o.Read, err = f.read.options(f.format); err != nil {
			return &exitError{exitUsage, err}
		}
	}
	f.found = map[string]*folders.Found{}
	for _, name := range args {
		if !folders.IsFolder(name) || folders.IsRun(name) && !o.PreferLogs {
			continue
		}
		if f.found[name], err = folders.Search(c.Context(), name, o); c.Context().Err() != nil {
			return errInterrupted
		} else if err != nil {
			return &exitError{exitUsage, err}
		}
	}
	return nil
}

// logs reports whether the arguments are Kafka's logs: because the format says so, or
// because one has logs and none has a history.
func (f *checkFlags) logs(in *inputs, args []string) bool {
	if f.format != "auto" {
		return f.format == kafkaLogs
	}
	return slices.ContainsFunc(args, func(name string) bool {
		return f.found[name] != nil && len(f.found[name].Logs) > 0 || in.isLog(name) || in.ofZooKeeper(name)
	}) && !slices.ContainsFunc(args, func(name string) bool {
		return f.found[name] != nil && len(f.found[name].Histories) > 0 || in.isHistory(name)
	})
}

// judgeFoundLogs judges the logs that the arguments stand for. The doubts say what was not read.
func (f *checkFlags) judgeFoundLogs(in *inputs, args []string) (report *forensics.Report, doubts []string, err error) {
	var files, accounts []string
	for _, name := range args {
		found := f.found[name]
		if found == nil {
			files = append(files, name)
			continue
		}
		files, accounts = append(files, found.Logs...), append(accounts, found.Account(f.json || f.verbose))
		if doubt := found.Doubt(); doubt != "" {
			doubts = append(doubts, doubt)
		}
	}
	report, err = judgeLogs(in, files)
	if exit, ok := errors.AsType[*exitError](err); ok && len(accounts) > 0 {
		return nil, nil, &exitError{exit.code, fmt.Errorf("%w\n%s", exit.err, strings.Join(accounts, "\n"))}
	} else if err != nil {
		return nil, nil, err
	}
	report.Input = append(accounts, report.Input...)
	for _, doubt := range doubts {
		report.Doubt(doubt)
	}
	return report, doubts, nil
}

// subjects returns the histories and runs that the arguments stand for.
func (f *checkFlags) subjects(args []string) (all []subject) {
	for _, name := range args {
		switch found := f.found[name]; {
		case found != nil:
			all = append(all, subjectsIn(found, f.json || f.verbose)...)
		case folders.IsFolder(name):
			all = append(all, subject{History: folders.History{Name: name}})
		default:
			all = append(all, subject{History: folders.History{Name: name, Files: []string{name}}})
		}
	}
	if f.merge {
		return []subject{merged(all)}
	}
	return all
}

// subjectsIn returns what was found in a folder. The first has the account for all.
func subjectsIn(found *folders.Found, whole bool) (all []subject) {
	for _, h := range found.Histories {
		s := subject{History: h, searched: true}
		if doubt := found.Doubt(); doubt != "" {
			s.doubts = []string{doubt}
		}
		all = append(all, s)
	}
	if len(all) > 0 {
		all[0].accounts = []string{found.Account(whole)}
		return all
	}
	err := fmt.Errorf("expected a history, a run or logs of Kafka in this folder; %s; to see why a file is not read, name it", found.Account(whole))
	if len(found.Logs) > 0 {
		err = fmt.Errorf("expected a history, found logs of Kafka; check them apart from histories, with `stalemate check %s`", reports.ShellWord(found.Folder))
	}
	return []subject{{History: folders.History{Name: found.Folder}, err: err}}
}

// only returns the one history that a command can take.
func only(all []subject, name string) (subject, error) {
	if len(all) > 1 {
		return subject{}, &exitError{exitUsage, fmt.Errorf("%s: expected one history, found %d; name one of them, such as %s", name, len(all), all[0].Name)}
	} else if all[0].err != nil {
		return subject{}, &exitError{exitUsage, errors.New(named(name, all[0].err))}
	}
	return all[0], nil
}

// historyFile returns the one file that an argument stands for. Of a folder, it says what was taken.
func historyFile(c *cobra.Command, name string, o formats.Options) (string, error) {
	if !folders.IsFolder(name) {
		return name, nil
	}
	found, err := folders.Search(c.Context(), name, folders.Options{Read: o})
	if err != nil {
		return "", &exitError{exitUsage, err}
	}
	s, err := only(subjectsIn(found, false), name)
	switch {
	case err != nil:
		return "", err
	case len(s.Files) > 1:
		return "", &exitError{exitUsage, fmt.Errorf("%s: expected a history in one file, found %d files; name one of them, such as %s", name, len(s.Files), s.Files[0])}
	case len(s.Files) == 0:
		return filepath.Join(s.Name, runs.HistoryFile), nil
	}
	return s.Files[0], complain(c.ErrOrStderr(), s.accounts[0])
}

// promised completes the options with what the subject's test recorded. It returns what to say of that.
func (s *subject) promised(o *checker.Options, read *formats.Options) (notes []string) {
	t := s.Test
	if o.Promise == "" {
		notes = slices.Clone(t.Notes)
	}
	if t.Keyed && read.Keyed == nil {
		read.Keyed = &t.Keyed
	}
	var taken []string
	if o.Model == (checker.Model{}) && t.Model != (checker.Model{}) {
		o.Model, taken = t.Model, append(taken, "the model is "+t.Model.String())
	}
	if o.Promise == "" && t.Level != "" && (o.Model == (checker.Model{}) || o.Model.Ask(t.Level) == nil) {
		o.Promise, taken = t.Level, append(taken, fmt.Sprintf("the promise is %s, unless --require or a policy sets another", t.Level))
	}
	if len(taken) > 0 {
		notes = append(notes, fmt.Sprintf("this is %s, so %s", t.Workload, strings.Join(taken, " and ")))
	}
	return notes
}

// markFinal marks the final reads of a test that does not mark them itself.
func (s *subject) markFinal(h *histories.History) (notes []string) {
	if formats.MarkLastReads(h, s.Test.FinalReads) {
		return []string{"the test ends with a pause and one read by each client, so these reads must show the final state"}
	}
	return nil
}

// amend adds what the search of a folder has to say to a result. If a file was named that does
// not pass, it mentions the level in the file's folder.
func (s *subject) amend(r *checked) {
	r.files, r.folder = s.Files, s.Folder
	v := r.verdict
	if r.err != nil {
		if len(s.accounts) > 0 && s.err == nil {
			r.err = fmt.Errorf("%w\n%s", r.err, strings.Join(s.accounts, "\n"))
		}
		return
	}
	v.Input = slices.Concat(s.accounts, v.Input)
	for _, doubt := range s.doubts {
		r.doubt(checker.CodeFilesUnread, doubt)
	}
	if s.searched || len(s.Files) != 1 || s.Name == "-" || r.options.Promise != "" || v.Answer() == checker.Holds {
		return
	}
	dir := filepath.Dir(s.Name)
	if t := folders.TestIn(dir); t.Level != "" && (t.Model == checker.Log || !t.Level.Implies(cmp.Or(v.Promise, checker.Linearizable)) && t.Level != checker.StrictSerializable) {
		v.Input = append(v.Input, fmt.Sprintf("the file is part of %s; to check what that promises, try `stalemate check %s`", t.Workload, reports.ShellWord(dir)))
	}
}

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
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/shell"
	"github.com/stalemate-io/stalemate/runs"
)

// source says where one history or run is, and what the search of its folder has to say.
type source struct {
	folders.History
	// folderSummaries say what was taken from folders and what was left, and doubts what keeps them
	// from passing.
	folderSummaries []string
	doubts          []checker.Note
	// unexplainedFiles names the files beside it that strict input does not accept.
	unexplainedFiles string
	foundInFolder    bool  // it was found in a folder
	err              error // why a folder has nothing to check
}

// subject returns what is known of a source before it is read.
func (s *source) subject() judge.Subject {
	return judge.Subject{Name: s.Name, Test: s.Test, FolderNotes: s.folderSummaries, Doubts: s.doubts}
}

// searchFolders searches the arguments that are folders, except for runs.
func (f *checkFlags) searchFolders(in *inputs, args []string) (err error) {
	o := folders.Options{PreferLogs: f.format == kafkaLogs}
	if !o.PreferLogs {
		if o.Read, err = f.read.options(f.format); err != nil {
			return &exitError{exitUsage, err}
		}
	}
	f.found = map[string]*folders.Found{}
	for _, name := range args {
		if !folders.IsFolder(name) || (folders.IsRun(name) && !o.PreferLogs) {
			continue
		}
		f.found[name], err = folders.Search(in.context(), name, o)
		if err == nil {
			continue
		}
		if in.context().Err() != nil {
			return interruptionError(in.context())
		}
		return &exitError{exitUsage, err}
	}
	return nil
}

// doubtsOf returns what keeps a folder from passing.
func doubtsOf(found *folders.Found) []checker.Note {
	if text := found.Doubt(); text != "" {
		return []checker.Note{{Code: checker.CodeFilesUnread, Text: text}}
	}
	return nil
}

// areKafkaLogs reports whether the arguments are Kafka's logs: because the format says so, or
// because one has logs and none has a history.
func (f *checkFlags) areKafkaLogs(in *inputs, args []string) bool {
	if f.format != "auto" {
		return f.format == kafkaLogs
	}
	return slices.ContainsFunc(args, func(name string) bool {
		return (f.found[name] != nil && len(f.found[name].Logs) > 0) || in.isLog(name) || in.isRelatedLog(name)
	}) && !slices.ContainsFunc(args, func(name string) bool {
		return (f.found[name] != nil && len(f.found[name].Histories) > 0) || in.isHistory(name)
	})
}

// judgeFoundLogs judges the logs that the arguments stand for. The doubts say what was not read.
func (f *checkFlags) judgeFoundLogs(in *inputs, args []string) (report *forensics.Report, doubts []checker.Note, err error) {
	var files, empty, summaries []string
	for _, name := range args {
		found := f.found[name]
		if found == nil {
			files = append(files, name)
			continue
		}
		files = append(files, found.Logs...)
		empty = append(empty, found.Empty()...)
		summaries = append(summaries, found.Account(f.json || f.verbose))
		doubts = append(doubts, doubtsOf(found)...)
	}
	report, err = judgeLogs(in, files, empty)
	if exit, ok := errors.AsType[*exitError](err); ok && len(summaries) > 0 {
		return nil, nil, &exitError{exit.code, fmt.Errorf("%w\n%s", exit.err, strings.Join(summaries, "\n"))}
	} else if err != nil {
		return nil, nil, err
	}
	report.Input = append(summaries, report.Input...)
	return report, doubts, nil
}

// sources returns the histories and runs that the arguments stand for.
func (f *checkFlags) sources(args []string) (all []source) {
	for _, name := range args {
		switch found := f.found[name]; {
		case found != nil:
			all = append(all, sourcesIn(found, f.json || f.verbose)...)
		case folders.IsFolder(name):
			all = append(all, source{History: folders.History{Name: name}})
		default:
			all = append(all, source{History: folders.History{Name: name, Files: []string{name}}})
		}
	}
	if f.merge {
		return []source{mergeSources(all)}
	}
	return all
}

// sourcesIn returns what was found in a folder. The first has the account for all.
func sourcesIn(found *folders.Found, listAll bool) (all []source) {
	for _, h := range found.Histories {
		all = append(all, source{History: h, doubts: append(doubtsOf(found), judge.DoubtsOfOrphan(h.Name)...), unexplainedFiles: found.Unexplained(), foundInFolder: true})
	}
	if len(all) > 0 {
		all[0].folderSummaries = []string{found.Account(listAll)}
		return all
	}
	err := fmt.Errorf("expected a history, a run or logs of Kafka in this folder; %s; to see why a file is not read, name it", found.Account(listAll))
	if len(found.Logs) > 0 {
		err = fmt.Errorf("expected a history, found logs of Kafka; check them apart from histories, with `stalemate check %s`", shell.Word(found.Folder))
	}
	return []source{{History: folders.History{Name: found.Folder}, err: err}}
}

// singleSource returns the one history that a command can take.
func singleSource(all []source, name string) (source, error) {
	if len(all) > 1 {
		return source{}, &exitError{exitUsage, fmt.Errorf("%s: expected one history, found %d; name one of them, such as %s", name, len(all), all[0].Name)}
	} else if all[0].err != nil {
		return source{}, &exitError{exitUsage, errors.New(prefixWithName(name, all[0].err))}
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
	s, err := singleSource(sourcesIn(found, false), name)
	switch {
	case err != nil:
		return "", err
	case len(s.Files) > 1:
		return "", &exitError{exitUsage, fmt.Errorf("%s: expected a history in one file, found %d files; name one of them, such as %s", name, len(s.Files), s.Files[0])}
	case len(s.Files) == 0:
		return filepath.Join(s.Name, runs.HistoryFile), nil
	}
	return s.Files[0], printMessage(c.ErrOrStderr(), s.folderSummaries[0])
}

// suggestFolder mentions the level in the folder of a file that was named, and does not pass.
func (s *source) suggestFolder(r *judge.Result) {
	wasNamed := !s.foundInFolder && len(s.Files) == 1 && s.Name != "-"
	if !wasNamed || r.Err != nil || r.Options.Check.Promise != "" || r.Answer() == checker.Holds {
		return
	}
	dir := filepath.Dir(s.Name)
	t := folders.TestIn(dir)
	weaker := !t.Level.Implies(cmp.Or(r.Verdict.Promise, checker.Linearizable)) && t.Level != checker.StrictSerializable
	if t.Level != "" && (t.Model == checker.Log || weaker) {
		r.Remark(fmt.Sprintf("the file is part of %s; to check what that promises, try `stalemate check %s`", t.Workload, shell.Word(dir)))
	}
}

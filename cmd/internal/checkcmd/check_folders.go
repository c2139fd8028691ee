package checkcmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file turns the arguments of check and report into a list of things to check. An argument is
// a history file, a run (a folder that "stalemate run" wrote), or any other folder. Package folders
// searches the other folders for histories, runs and Kafka's logs.

// source is one history or run to check. The embedded History says where it is: a run has no Files,
// and its Name is its folder.
type source struct {
	folders.History
	// folderSummaries tell the user which files of the searched folders were used and which were
	// skipped.
	folderSummaries []string
	// doubts turn a pass into "undecided". An example is a file in the same folder that may belong
	// to the history, but could not be read.
	doubts []verdicts.Note
	// unexplainedFiles is a message about the files of unknown format in the same folder, or "".
	// With --strict-input it becomes an error.
	unexplainedFiles string
	foundInFolder    bool  // the user named its folder, not the source itself
	err              error // set if the folder has nothing to check
}

// subject returns the input for package judge. The caller still has to read the history.
func (s *source) subject() judge.Subject {
	return judge.Subject{Name: s.Name, Test: s.Test, FolderNotes: s.folderSummaries, Doubts: s.doubts}
}

// searchFolders searches the arguments that are folders, and stores the results in f.found. The
// folder of a run is searched only if --format asks for Kafka's logs.
func (f *checkFlags) searchFolders(in *inputs, args []string) (err error) {
	o := folders.Options{PreferLogs: f.format == kafkaLogs}
	if !o.PreferLogs {
		if o.Read, err = f.read.options(f.format); err != nil {
			return cli.ExitWith(cli.ExitUsage, err)
		}
	}
	f.found = map[string]*folders.Found{}
	for _, name := range args {
		if !folders.IsFolder(name) || (folders.IsRun(name) && !o.PreferLogs) {
			continue
		}
		f.found[name], err = folders.Search(in.Context(), name, o)
		if err == nil {
			continue
		}
		if in.Context().Err() != nil {
			return cli.InterruptionError(in.Context())
		}
		return cli.ExitWith(cli.ExitUsage, err)
	}
	return nil
}

// doubtsOf returns a note if the folder has a file that may be a history but was not read. Such a
// folder must not pass, because the violation could be in that file.
func doubtsOf(found *folders.Found) []verdicts.Note {
	if text := found.Doubt(); text != "" {
		return []verdicts.Note{{Code: verdicts.CodeFilesUnread, Text: text}}
	}
	return nil
}

// areKafkaLogs reports whether the arguments are logs of Kafka's servers rather than histories.
// Unless the flags decide, at least one argument must have logs, and none may have a history.
func (f *checkFlags) areKafkaLogs(in *inputs, args []string) bool {
	if f.format != "auto" || f.read.explainsLines() {
		return f.format == kafkaLogs
	}
	hasLogs := func(name string) bool {
		if found := f.found[name]; found != nil && len(found.Logs) > 0 {
			return true
		}
		// A log of ZooKeeper or of a Kafka client counts too, so that the error about it
		// can say which logs to bring instead.
		return in.beginsLike(name, kafkalogs.Detect, kafkalogs.OfZooKeeper, kafkalogs.OfClient)
	}
	hasHistory := func(name string) bool {
		if found := f.found[name]; found != nil && len(found.Histories) > 0 {
			return true
		}
		return (folders.IsFolder(name) && folders.IsRun(name)) || in.beginsLike(name, formats.IsHistory)
	}
	return !slices.ContainsFunc(args, hasHistory) && slices.ContainsFunc(args, hasLogs)
}

// judgeFoundLogs analyzes all Kafka logs that the arguments name or contain, as one cluster. The
// doubts name the files that were not read, which prevent a pass.
func (f *checkFlags) judgeFoundLogs(in *inputs, args []string) (report *forensics.Report, doubts []verdicts.Note, err error) {
	var files, summaries []string
	var unread []kafkalogs.Reading
	for _, name := range args {
		found := f.found[name]
		if found == nil { // the argument is a file
			files = append(files, name)
			continue
		}
		files = append(files, found.Logs...)
		unread = append(unread, unreadFilesIn(found)...)
		summaries = append(summaries, found.Account(f.json || f.verbose)) // which files were used and skipped
		doubts = append(doubts, doubtsOf(found)...)
	}
	report, err = judgeLogs(in, files, unread)
	if exit, ok := errors.AsType[*cli.ExitError](err); ok && len(summaries) > 0 {
		return nil, nil, cli.ExitWith(exit.Code, fmt.Errorf("%w\n%s", exit.Err, strings.Join(summaries, "\n")))
	} else if err != nil {
		return nil, nil, err
	}
	report.Input = append(summaries, report.Input...)
	return report, doubts, nil
}

// sources returns the histories and runs that the arguments name or contain. With --merge, the
// result is one source with all files. Call searchFolders first.
func (f *checkFlags) sources(args []string) (all []source) {
	for _, name := range args {
		switch found := f.found[name]; {
		case found != nil:
			all = append(all, sourcesIn(found, f.json || f.verbose)...)
		case folders.IsFolder(name): // a folder that was not searched is a run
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

// sourcesIn returns a source for each history or run in a searched folder. If there is none, it
// returns one source with an error. Only the first source carries the folder's summary, so that the
// summary is printed once. Unless listAll is set, long lists of files in it are shortened.
func sourcesIn(found *folders.Found, listAll bool) (all []source) {
	for _, h := range found.Histories {
		// An orphan is the history of a run whose run.json is missing.
		doubts := append(doubtsOf(found), judge.DoubtsOfOrphan(h.Name)...)
		all = append(all, source{History: h, doubts: doubts, unexplainedFiles: found.Unexplained(), foundInFolder: true})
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

// singleSource returns the only element of all, for commands that take exactly one history. name is
// the argument that the sources came from.
func singleSource(all []source, name string) (source, error) {
	if len(all) > 1 {
		return source{}, cli.ExitWith(cli.ExitUsage, fmt.Errorf("%s: expected one history, found %d; name one of them, such as %s", name, len(all), all[0].Name))
	} else if all[0].err != nil {
		return source{}, cli.ExitWith(cli.ExitUsage, errors.New(cli.PrefixWithName(name, all[0].err)))
	}
	return all[0], nil
}

// historyFile returns the history file that an argument refers to. If the argument is a folder, it
// must contain exactly one history in one file. Unless that history is a run's, the user is told
// which file was chosen. doubts are what the folder shows to be missing.
func historyFile(c *cobra.Command, name string, o convert.Options) (file string, doubts []verdicts.Note, err error) {
	if !folders.IsFolder(name) {
		return name, nil, nil
	}
	found, err := folders.Search(c.Context(), name, folders.Options{Read: o})
	if err != nil {
		return "", nil, cli.ExitWith(cli.ExitUsage, err)
	}
	const listAllFiles = false
	s, err := singleSource(sourcesIn(found, listAllFiles), name)
	switch {
	case err != nil:
		return "", nil, err
	case len(s.Files) > 1:
		return "", nil, cli.ExitWith(cli.ExitUsage, fmt.Errorf("%s: expected a history in one file, found %d files; name one of them, such as %s", name, len(s.Files), s.Files[0]))
	case len(s.Files) == 0:
		return filepath.Join(s.Name, runs.HistoryFile), s.doubts, nil
	}
	return s.Files[0], s.doubts, cli.PrintMessage(c.ErrOrStderr(), s.folderSummaries[0])
}

// suggestFolder adds a hint to the result of a single file that did not pass, if the file may have
// been checked too strictly.
//
// For example, a Maelstrom test expects only read committed, and records that next to its history.
// check reads that record only if it is given the folder. Given the file alone, it checks a
// stronger level, and may fail. So the hint suggests checking the folder. It does the same for a
// test of a Kafka-like log.
func (s *source) suggestFolder(r *judge.Result) {
	wasNamed := !s.foundInFolder && len(s.Files) == 1 && s.Name != "-"
	userChoseLevel := r.Options.Check.Promise != ""
	failedOrUndecided := r.Err == nil && r.Answer() != verdicts.Holds
	if !wasNamed || userChoseLevel || !failedOrUndecided {
		return
	}
	dir := filepath.Dir(s.Name)
	test := folders.TestIn(dir)
	if test.Level == "" {
		return
	}
	checkedLevel := cmp.Or(r.Verdict.Promise, verdicts.Linearizable)
	// No level is stronger than strict serializability.
	expectsLess := !test.Level.Implies(checkedLevel) && test.Level != verdicts.StrictSerializable
	if expectsLess || test.Model == checker.Log {
		r.Remark(fmt.Sprintf("the file is part of %s; to check what that promises, try `stalemate check %s`", test.Workload, shell.Word(dir)))
	}
}

package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
)

// This file finds the files that a command reads, so that no output replaces one. It takes them from the
// command line, so a new command needs no code here, and a new flag only has to call its value `file` in its help.

// ReadsVerdictsAnnotation marks a command that reads the verdicts in the folders that it is given. For other
// commands, a verdict in such a folder is only an earlier report.
const ReadsVerdictsAnnotation = "reads-verdicts"

// settingsFlags name files that name other inputs in turn, such as key stores or files with variables.
var settingsFlags = []string{"command-config", "controller-config", "compose"}

// InputFiles returns what a command may read. It includes more than that where it cannot know.
func InputFiles(c *cobra.Command) outfile.Inputs {
	in := outfile.Inputs{Files: append(implicitInputs(), policy.File)}
	in.Stdin, _ = c.InOrStdin().(*os.File)
	for _, argument := range c.Flags().Args() {
		if folders.IsFolder(argument) {
			in.Folders = append(in.Folders, argument)
			in.Files = append(in.Files, recordsIn(argument)...)
		} else {
			in.Files = append(in.Files, argument)
		}
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		in.Files = append(in.Files, filesOfFlag(f)...)
	})
	if experiment := c.Annotations[ExperimentFileAnnotation]; experiment != "" {
		in.Files = append(in.Files, experiment)
		in.Files = append(in.Files, filesMentionedIn(experiment)...)
	}
	in.Files = append(in.Files, composeFilesBeside(in.Files)...)
	readsVerdicts := c.Annotations[ReadsVerdictsAnnotation] != ""
	in.IsEarlierOutput = func(path string) bool {
		head := readHead(path)
		if readsVerdicts && isOurVerdict(head) {
			return false
		}
		return beginsLikeReport(head)
	}
	return in
}

// recordsIn returns the paths of a run's records, or nil if the folder is not a run.
func recordsIn(folder string) (paths []string) {
	if !folders.IsRun(folder) {
		return nil
	}
	for _, name := range runRecords {
		paths = append(paths, filepath.Join(folder, name))
	}
	return paths
}

// filesOfFlag returns the files that a flag makes a command read. An experiment file may have set its value.
func filesOfFlag(f *pflag.Flag) []string {
	if f.Name == "property" { // such as ssl.keystore.location=FILE
		return possiblePath.FindAllString(f.Value.String(), -1)
	}
	if valueName, _ := pflag.UnquoteUsage(f); valueName != "file" {
		return nil
	}
	files := strings.Split(f.Value.String(), "\n") // a flag that is repeated has a line for each value
	if slices.Contains(settingsFlags, f.Name) {
		return withFilesMentionedIn(files)
	}
	return files
}

// implicitInputs returns the files that Compose and kubectl read although no flag names them.
func implicitInputs() []string {
	home, _ := os.UserHomeDir() // without one, kubectl has no such file either
	settings := slices.Concat(
		[]string{filepath.Join(home, ".kube", "config")},
		filepath.SplitList(os.Getenv("KUBECONFIG")),
		filepath.SplitList(os.Getenv("COMPOSE_FILE")),
	)
	return slices.Concat(withFilesMentionedIn(settings), strings.Split(os.Getenv("COMPOSE_ENV_FILES"), ","))
}

// composeFilesBeside returns what Compose reads from the folders of some files without being told to.
func composeFilesBeside(files []string) (paths []string) {
	dirs := xslices.ConvertAll(files, filepath.Dir)
	slices.Sort(dirs)
	for _, folder := range slices.Compact(dirs) {
		overrides, _ := fs.Glob(os.DirFS(folder), "*compose.override.y*ml") // the pattern is valid
		for _, name := range append(overrides, ".env") {
			paths = append(paths, filepath.Join(folder, name))
		}
	}
	return paths
}

// withFilesMentionedIn returns some files of settings, and the files that they mention.
func withFilesMentionedIn(settings []string) []string {
	all := slices.Clone(settings)
	for _, file := range settings {
		all = append(all, filesMentionedIn(file)...)
	}
	return all
}

var (
	comment      = regexp.MustCompile(`(?m)(^|\s)#.*`)
	possiblePath = regexp.MustCompile(`[^\s"'=:,;\[\]{}]+`)
)

// filesMentionedIn returns each word of a file of settings as a path, both from the working directory and from
// the file's folder. An experiment names its client and its programs within command lines, which only a shell
// could understand.
func filesMentionedIn(settings string) (paths []string) {
	text := comment.ReplaceAllString(string(readHead(settings)), "")
	for _, word := range possiblePath.FindAllString(text, -1) {
		paths = append(paths, word, filepath.Join(filepath.Dir(settings), word))
	}
	return slices.DeleteFunc(paths, func(path string) bool {
		head := readHead(path)
		return len(head) == 0 || beginsLikeReport(head) // a word may happen to be the name of a report
	})
}

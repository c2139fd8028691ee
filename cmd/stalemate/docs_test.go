package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/watchcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// document is a Markdown file: its text and the code in it, line by line.
type document struct {
	path, text string
	lines      []string // of code blocks, fenced or indented
	spans      []string // of code within sentences
}

var codeSpan = regexp.MustCompile("`([^`\n]+(?:\n[^`\n]+)?)`")

// documents reads all that people are told: the Markdown files of the repository.
func documents(t *testing.T) []*document {
	t.Helper()
	var all []*document
	for _, path := range sourceFiles(t) {
		if filepath.Ext(path) != ".md" || strings.Contains(path, "/testdata/") {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		d := &document{path: strings.TrimPrefix(path, "../../"), text: string(text)}
		fenced, prose := false, ""
		for line := range strings.Lines(d.text) {
			line = strings.TrimSuffix(line, "\n")
			switch {
			case strings.HasPrefix(line, "```"):
				fenced = !fenced
			case fenced, strings.HasPrefix(line, "    "):
				d.lines = append(d.lines, strings.TrimSpace(line))
			default:
				prose += line + "\n"
			}
		}
		for _, m := range codeSpan.FindAllStringSubmatch(prose, -1) {
			d.spans = append(d.spans, strings.ReplaceAll(m[1], "\n", " "))
		}
		all = append(all, d)
	}
	return all
}

var wordOfShell = regexp.MustCompile(`"[^"]*"|'[^']*'|[^\s"']+`)

// commandIn returns the words after "stalemate" of a line that is a command of
// it, without what belongs to the shell.
func commandIn(line string) (words []string, is bool) {
	line = strings.TrimSuffix(strings.TrimPrefix(line, "$ "), printsCode)
	for _, prefix := range []string{"stalemate ", "bin/stalemate "} {
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			for _, w := range wordOfShell.FindAllString(rest, -1) {
				if w == "\\" || w == "|" || w == "||" || w == "&&" || w == ";" || strings.HasPrefix(w, ">") || strings.HasPrefix(w, "#") {
					break
				}
				w, _, _ = strings.Cut(strings.Trim(w, `"'`), "|") // of alternatives the first
				words = append(words, w)
			}
			return words, true
		}
	}
	return nil, false
}

// placeholder is a word that a reader is to replace.
var placeholder = regexp.MustCompile(`^[A-Z]+(\.\.\.)?$`)

// ofAFile is the command that run makes of a file.
func ofAFile() *cobra.Command { return runcmd.NewRunOfFile(experiment.New(new(own.System))) }

// understood reports why a command line is none that this program takes. Within a
// sentence a command may be named without its arguments.
func understood(words []string, whole bool) error {
	c, rest, err := rootcmd.New(words).Find(words)
	if err != nil {
		return err
	}
	if len(rest) > 0 && commandline.IsExperiment(rest[0]) {
		switch c.Name() {
		case "run":
			c, rest = ofAFile(), rest[1:]
		case "hunt":
			c, rest = cli.WithJudgingFlags(runcmd.NewHuntOf(experiment.New(new(own.System)), rest[0])), rest[1:]
		case "watch":
			c, rest = watchcmd.NewWatchOfFile(experiment.New(new(own.System))), rest[1:]
		}
	}
	if c.HasSubCommands() && c.Name() != "scenario" && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") && !placeholder.MatchString(rest[0]) {
		return fmt.Errorf("%s has no command %q", c.CommandPath(), rest[0])
	}
	var given []string
	for _, w := range rest {
		if w != "…" {
			given = append(given, w)
		}
	}
	c.InitDefaultHelpFlag()
	if !whole { // a flag may be named without its value
		for _, w := range given {
			if name, is := strings.CutPrefix(w, "--"); is {
				name, _, _ = strings.Cut(name, "=")
				if c.Flag(name) == nil {
					return fmt.Errorf("%s has no flag --%s", c.CommandPath(), name)
				}
			}
		}
		return nil
	}
	if err := c.ParseFlags(given); err != nil {
		return err
	}
	if err := cli.ValidateFlags(c.Flags()); err != nil {
		return err
	}
	if c.Args != nil {
		return c.Args(c, c.Flags().Args())
	}
	return nil
}

func TestDocumentsNameCommandsThatThereAre(t *testing.T) {
	t.Parallel()
	found := map[string]int{}
	for _, d := range documents(t) {
		for _, line := range d.lines {
			if words, is := commandIn(line); is {
				found[words[0]]++
				if err := understood(words, true); err != nil {
					t.Errorf("%s: %q: %v", d.path, line, err)
				}
			}
		}
		for _, span := range d.spans {
			if words, is := commandIn(span); is {
				found[words[0]]++
				if err := understood(words, false); err != nil {
					t.Errorf("%s: `%s`: %v", d.path, span, err)
				}
			}
		}
	}
	for _, c := range newRoot().Commands() {
		if found[c.Name()] == 0 && !c.IsAdditionalHelpTopicCommand() && !c.Hidden && c.Name() != "completion" && c.Name() != "help" {
			t.Errorf("no document tells of stalemate %s", c.Name())
		}
	}
}

func TestDocumentsNameFlagsThatThereAre(t *testing.T) {
	t.Parallel()
	known := map[string]bool{}
	know := func(c *cobra.Command) {
		c.InitDefaultHelpFlag()
		c.Flags().VisitAll(func(f *pflag.Flag) { known[f.Name] = true })
		c.PersistentFlags().VisitAll(func(f *pflag.Flag) { known[f.Name] = true })
	}
	walk(newRoot(), know)
	know(ofAFile())
	looked := 0
	for _, d := range documents(t) {
		if d.path == "CHANGELOG.md" { // which also names the flags that are gone
			continue
		}
		for _, span := range d.spans {
			name, is := strings.CutPrefix(span, "--")
			if !is || strings.HasPrefix(span, "---") {
				continue
			}
			looked++
			if name = strings.FieldsFunc(name, func(r rune) bool { return r == ' ' || r == '=' })[0]; !known[name] {
				t.Errorf("%s: no command has the flag `%s`", d.path, span)
			}
		}
	}
	if looked == 0 {
		t.Error("no flag was found in the documents")
	}
}

func TestExamplesOfHelpPagesAreUnderstood(t *testing.T) {
	t.Parallel()
	examples := 0
	walk(newRoot(), func(c *cobra.Command) {
		for line := range strings.Lines(c.Example) {
			words, is := commandIn(strings.TrimSpace(line))
			if !is {
				continue
			}
			examples++
			if err := understood(words, true); err != nil {
				t.Errorf("stalemate %s --help: %q: %v", c.Name(), strings.TrimSpace(line), err)
			}
		}
		if c.Runnable() && c.Short == "" {
			t.Errorf("%s does not say in a line what it does", c.CommandPath())
		}
	})
	if examples == 0 {
		t.Error("no help page has an example")
	}
}

func walk(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		walk(sub, visit)
	}
}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	noSlug  = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	target  = regexp.MustCompile(`(?m)^([a-z][a-z-]*):`)
	makes   = regexp.MustCompile(`(?:^|\s)make ([a-z][a-z-]*)`)
)

// slug is the anchor that a heading gets.
func slug(heading string) string {
	return strings.ReplaceAll(strings.ToLower(noSlug.ReplaceAllString(heading, "")), " ", "-")
}

func TestLinksInDocumentsLeadSomewhere(t *testing.T) {
	t.Parallel()
	all := documents(t)
	anchors := anchorsOf(all)
	links := 0
	for _, d := range all {
		for _, m := range link.FindAllStringSubmatch(d.text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			links++
			file, anchor, _ := strings.Cut(m[1], "#")
			path := d.path
			if file != "" {
				path = filepath.Join(filepath.Dir(d.path), file)
			}
			if _, err := os.Stat(filepath.Join("../..", path)); err != nil {
				t.Errorf("%s: the link %s: %v", d.path, m[1], err)
			} else if anchor != "" && !anchors[path+"#"+anchor] {
				t.Errorf("%s: the link %s: no heading there is called so", d.path, m[1])
			}
		}
	}
	if links == 0 {
		t.Error("no link was found in the documents")
	}
}

func TestDocumentsNameEveryLevelModelAndFile(t *testing.T) {
	t.Parallel()
	told := map[string]string{}
	for _, d := range documents(t) {
		told[d.path] = d.text
	}
	need := func(document, what, name string) {
		t.Helper()
		if !strings.Contains(told[document], "`"+name+"`") {
			t.Errorf("%s does not tell of the %s `%s`", document, what, name)
		}
	}
	for _, level := range verdicts.Levels() {
		// The page explains the strong forms by their prefixes.
		need("docs/reference/verdict.md", "level", strings.TrimPrefix(strings.TrimPrefix(string(level), "strong-"), "session-"))
	}
	for _, model := range checker.Models() {
		need("docs/reference/file-formats.md", "model", model.String())
	}
	for _, f := range cli.ReportFormats {
		need("docs/reference/file-formats.md", "file", f.File)
	}

	store := runtest.Store(t)
	if out, code := stalemate(t, "", "run", "push", "--time", "1s", "--store", store); code != exitHolds {
		t.Fatalf("exit code %d: %s", code, out)
	}
	left, err := os.ReadDir(filepath.Join(store, "latest"))
	if err != nil || len(left) == 0 {
		t.Fatal("the run left nothing: ", err)
	}
	for _, file := range left {
		need("docs/reference/file-formats.md", "file", file.Name())
	}
	for _, file := range []string{runs.InfoFile, runs.HistoryFile, runs.LogFile, runs.VerdictFile, folder.BeginningFile, runfolder.ClientsFile} {
		need("docs/reference/file-formats.md", "file", file)
	}
}

func TestDocumentsNameTargetsOfMakeThatThereAre(t *testing.T) {
	t.Parallel()
	targets := map[string]bool{}
	for _, m := range target.FindAllStringSubmatch(makefiles(t), -1) {
		targets[m[1]] = true
	}
	for _, d := range documents(t) {
		for _, code := range append(d.lines, d.spans...) {
			for _, m := range makes.FindAllStringSubmatch(code, -1) {
				if strings.HasPrefix(code, "make ") && !targets[m[1]] {
					t.Errorf("%s: %q: the Makefile has no target %s", d.path, code, m[1])
				}
			}
		}
	}
}

// go test passes if -run matches nothing, so a renamed test would silently leave its target.
func TestTargetsOfMakeSelectTestsThatExist(t *testing.T) {
	t.Parallel()
	commands := regexp.MustCompile(`(?:-C (\S+).*?)?-run '?([\w|]+).*?((?: \./\S+)+)\n`).FindAllStringSubmatch(makefiles(t), -1)
	if len(commands) == 0 {
		t.Fatal("found no go test with -run")
	}
	for _, command := range commands {
		for dir := range strings.FieldsSeq(command[3]) {
			files, _ := filepath.Glob(filepath.Join("../..", command[1], dir, "*_test.go"))
			for name := range strings.SplitSeq(command[2], "|") {
				test := regexp.MustCompile(`func \w*` + name + `\w*\(t \*testing\.T\)`)
				if !slices.ContainsFunc(files, func(file string) bool {
					source, err := os.ReadFile(file)
					return err == nil && test.Match(source)
				}) {
					t.Errorf("-run %s selects no test in %s", name, dir)
				}
			}
		}
	}
}

package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// notRun holds the documents whose commands are run by a test, and for each the commands
// that are not run, with the reason.
var notRun = map[string]map[string]string{
	"README.md": {
		"make demo":                  "needs ZooKeeper, and a minute",
		"make test":                  "runs this test",
		"go install ./cmd/stalemate": "the test builds the program itself",
	},
	"docs/tutorial.md": {
		"make build":                            "the test builds the program itself",
		"export PATH=$PWD/bin:$PATH":            "the test sets PATH itself",
		"stalemate doctor --get java,zookeeper": "make test has done that",
		"stalemate serve":                       "runs until it is stopped",
	},
	"docs/own-system.md": {
		"stalemate run experiment.yaml": "takes half a minute; TestWhatInitWritesRunsAtOnce tries the file",
	},
	"docs/check-a-history.md":     {},
	"docs/test-a-cluster.md":      {},
	"docs/zookeeper-and-kraft.md": {},
	"docs/ci.md":                  {},
}

// kept holds a run in testdata for commands that print something else each time. The document
// shows what is printed for this run.
var kept = map[string]string{
	"stalemate run zookeeper --compose examples/zookeeper/docker-compose.yml --read get,sync,check --rate 50 --keys 2": "testdata/tutorial/zookeeper/20261226T060101.015Z",
	"stalemate run zookeeper --read get,sync,check --rate 50 --keys 2":                                                 "testdata/tutorial/zookeeper/20261229T124918.778Z",
	"stalemate run zookeeper --compose examples/zookeeper/docker-compose.yml --read check --rate 50 --keys 2":          "testdata/tutorial/zookeeper/20270102T030224.164Z",
}

// pictured is the run in the picture of the README.
const pictured = "testdata/tutorial/zookeeper/20261226T060101.015Z"

// TestDocumentsShowThePictureOfAStoredRun draws that picture. With -rewrite it replaces the file.
func TestDocumentsShowThePictureOfAStoredRun(t *testing.T) {
	t.Parallel()
	c := program(t)
	c.Args = append(c.Args, "report", storeAgain(t, c.Dir, pictured), "--format", "svg", "--output", "picture.svg")
	comparePicture(t, c, "../../docs/deposed-leader.svg")
}

func TestDocumentsShowThePictureOfADivergence(t *testing.T) {
	t.Parallel()
	c := program(t, "run", "push", "--trouble", "write-then-crash", "--seed", "7", "--allow", "divergence,lost-writes", "--report", "svg=picture.svg")
	comparePicture(t, c, "../../docs/divergence.svg")
}

func TestDocumentsShowThePictureOfASmallHistory(t *testing.T) {
	t.Parallel()
	history, err := filepath.Abs("testdata/tutorial/small-history.csv")
	if err != nil {
		t.Fatal(err)
	}
	comparePicture(t, program(t, "report", history, "--output", "picture.svg"), "../../docs/small-history.svg")
}

// comparePicture runs a command that writes picture.svg, and compares that with a file.
func comparePicture(t *testing.T, c *exec.Cmd, file string) {
	t.Helper()
	if _, said, code := outcome(t, c); code != exitHolds {
		t.Fatalf("exit code %d: %s", code, said)
	}
	drawn, err := os.ReadFile(filepath.Join(c.Dir, "picture.svg"))
	if err == nil && rewrite() {
		err = os.WriteFile(file, drawn, 0o666)
	}
	if shown, _ := os.ReadFile(file); err != nil || !bytes.Equal(shown, drawn) {
		t.Errorf("%s is out of date, and make picture draws it again: %v", file, err)
	}
}

// printsCode ends a command whose exit code a document shows.
const printsCode = `; echo "exit code $?"`

// codeBlock matches a fenced block with a language, which is skipped, or an indented block: the
// commands. A fenced block without a language right after them is what the last one prints.
var codeBlock = regexp.MustCompile("(?m)^```[a-z]+\n(?s:.*?)^```\n|((?:^    .+\n)+)(?:\n```\n((?s:.*?))^```\n)?")

// TestDocumentsShowWhatIsPrinted runs the commands of documents, one after the other, and compares
// what they print with what the document shows. With -rewrite it changes the document.
func TestDocumentsShowWhatIsPrinted(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("the commands in documents are for a shell: ", err)
	}
	program, err := build()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Dir(program) + string(os.PathListSeparator) + os.Getenv("PATH")
	for document, left := range notRun {
		t.Run(document, func(t *testing.T) {
			t.Parallel()
			file := filepath.Join("../..", document)
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := exec.LookPath("python3"); err != nil && bytes.Contains(text, []byte("stalemate init python")) {
				t.Skip("the client in this document needs Python: ", err)
			}
			dir, ran, skipped := t.TempDir(), 0, map[string]bool{}
			if err := os.CopyFS(filepath.Join(dir, "examples"), os.DirFS("../../examples")); err != nil {
				t.Fatal(err)
			}
			changed := replaceOutputs(string(text), func(command, shown string) string {
				command, _, _ = strings.Cut(command, " #")
				command = strings.TrimSpace(command)
				if left[command] != "" {
					skipped[command] = true
					return shown
				}
				if kept[command] != "" {
					command = "stalemate check " + storeAgain(t, dir, kept[command])
				}
				ran++
				var stdout, stderr bytes.Buffer
				c := exec.CommandContext(t.Context(), "sh", "-c", command)
				c.Dir, c.Env, c.Stdout, c.Stderr = dir, append(os.Environ(), "PATH="+path), &stdout, &stderr
				if err := c.Run(); err != nil && c.ProcessState.ExitCode() != exitViolated {
					t.Errorf("%s: %v\n%s%s", command, err, &stdout, &stderr)
					return shown
				}
				if shown == "" || shows(shown, stdout.String()) {
					return shown
				}
				if !rewrite() {
					t.Errorf("%s prints something else than %s shows; -rewrite changes the document:\n%s", command, document, &stdout)
				}
				return shortened(stdout.String(), shown)
			})
			if ran == 0 {
				t.Error("no command was run")
			}
			for command := range left {
				if !skipped[command] {
					t.Errorf("%s has no command %q, which is not to be run", document, command)
				}
			}
			if rewrite() && changed != string(text) {
				if err := os.WriteFile(file, []byte(changed), 0o666); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// storeAgain copies a kept run into the store below dir, as its latest, and returns its path there.
func storeAgain(t *testing.T, dir, run string) string {
	t.Helper()
	name := filepath.Join(filepath.Base(filepath.Dir(run)), filepath.Base(run))
	if err := os.RemoveAll(filepath.Join(dir, "store", name)); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(dir, "store", name), os.DirFS(run)); err != nil {
		t.Fatal(err)
	}
	history := filepath.Join(dir, "store", name, "history.jsonl")
	if packed, err := os.ReadFile(history + ".gz"); err == nil {
		var text []byte
		r, err := gzip.NewReader(bytes.NewReader(packed))
		if err == nil {
			text, err = io.ReadAll(r)
		}
		if err := errors.Join(err, os.WriteFile(history, text, 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	latest := filepath.Join(dir, "store", "latest")
	if err := errors.Join(os.RemoveAll(latest), os.Symlink(name, latest)); err != nil {
		t.Fatal(err)
	}
	return filepath.Join("store", name)
}

// rewrite is the flag of package datadriven.
func rewrite() bool { return flag.Lookup("rewrite").Value.String() == "true" }

// replaceOutputs calls output for each command of a document, with what is shown for it, and
// returns the document with what output returned.
func replaceOutputs(text string, output func(command, shown string) string) string {
	var b strings.Builder
	end := 0
	for _, m := range codeBlock.FindAllStringSubmatchIndex(text, -1) {
		if m[2] < 0 {
			continue
		}
		commands := strings.Split(strings.TrimSpace(text[m[2]:m[3]]), "\n")
		for i, command := range commands {
			if i < len(commands)-1 || m[4] < 0 {
				output(command, "")
				continue
			}
			b.WriteString(text[end:m[4]])
			b.WriteString(output(command, text[m[4]:m[5]]))
			end = m[5]
		}
	}
	return b.String() + text[end:]
}

// ellipsis is the line that stands for lines that a document leaves out.
const ellipsis = "…\n"

var started = regexp.MustCompile(`\d{8}T\d{6}\.\d{3}Z`) // the name of a run's folder

// shows reports whether a document shows what was printed.
func shows(shown, printed string) bool {
	pattern := regexp.QuoteMeta(started.ReplaceAllString(shown, "TIME"))
	pattern = strings.ReplaceAll(pattern, ellipsis, `(?:.*\n)*`)
	return regexp.MustCompile("^" + pattern + "$").MatchString(started.ReplaceAllString(printed, "TIME"))
}

// shortened leaves out of what was printed what the document left out before. The parts that stay
// begin and end with the lines that are most like those that the document showed.
func shortened(printed, before string) string {
	var b strings.Builder
	lines := strings.SplitAfter(printed, "\n")
	parts := strings.Split(before, ellipsis)
	for i, part := range parts {
		if i > 0 {
			b.WriteString(ellipsis)
		}
		if part == "" {
			continue
		}
		was := strings.Split(strings.TrimSpace(part), "\n")
		if i > 0 {
			lines = lines[mostLike(was[0], lines):]
		}
		end := len(lines)
		if i < len(parts)-1 {
			end = mostLike(was[len(was)-1], lines) + 1
		}
		b.WriteString(strings.Join(lines[:end], ""))
		lines = lines[end:]
	}
	return b.String()
}

// mostLike returns the first of the lines that have the most words in common with line.
func mostLike(line string, lines []string) (best int) {
	most := -1
	for i, other := range lines {
		common := 0
		for _, word := range strings.Fields(line) {
			if strings.Contains(other, word) {
				common++
			}
		}
		if common > most {
			best, most = i, common
		}
	}
	return best
}

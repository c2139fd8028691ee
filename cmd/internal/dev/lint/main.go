// Command lint checks the rules of this project that golangci-lint does not know. Run it in the root of the module:
//
//	lint style          fail on statements that do more than one thing, except in the files of exempt.txt
//	lint fix [FILE...]  correct most of those statements, in all checked files or only in some
//	lint layers         fail on imports that point up: see layers.go
package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

const exemptList = "cmd/internal/dev/lint/exempt.txt"

func main() {
	problems, err := run(os.Args[1:])
	for _, p := range problems {
		fmt.Println(p)
	}
	tool.ExitOnError("lint", err)
	if len(problems) > 0 {
		os.Exit(1)
	}
}

func run(args []string) (problems []string, err error) {
	switch {
	case len(args) == 1 && args[0] == "layers":
		return layeringProblems(".")
	case len(args) > 1 && args[0] == "fix":
		return checkStyle(".", args[1:], true)
	case len(args) == 1 && (args[0] == "style" || args[0] == "fix"):
		files, err := filesNotInList(".", exemptList)
		if err != nil {
			return nil, err
		}
		return checkStyle(".", files, args[0] == "fix")
	}
	return nil, errors.New("expected style, fix [FILE...] or layers")
}

// readLines returns the lines of a file that are neither blank nor comments.
func readLines(name string) (lines []string, err error) {
	text, err := os.ReadFile(name)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines, err
}

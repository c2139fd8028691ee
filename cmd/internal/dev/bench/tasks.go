//go:build unix

package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// taskVariable is the environment variable that makes this program do a task.
const taskVariable = "STALEMATE_BENCH_TASK"

// A task writes the input of a row, or checks it through the Go API. It runs in a child process. The parent must stay
// small, because on Linux a command's peak memory is at least that of its parent.
type task struct {
	Row    string
	Sample sample
	// Input is the path of the row's input. The rows of one sample share its folder.
	Input  string
	IsCall bool
}

func (t task) command() (*exec.Cmd, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(t)
	command := exec.Command(self)
	command.Env = append(os.Environ(), taskVariable+"="+string(text))
	return command, err
}

// runTaskIfChild does the task of this process and exits, if it has one.
func runTaskIfChild() {
	text := os.Getenv(taskVariable)
	if text == "" {
		return
	}
	var t task
	tool.ExitOnError("bench", json.Unmarshal([]byte(text), &t))
	tool.ExitOnError(t.Row, t.run())
	os.Exit(0)
}

func (t task) run() error {
	rows := allRows()
	r := rows[slices.IndexFunc(rows, func(r row) bool { return r.name() == t.Row })]
	if t.IsCall {
		result, err := r.userInterface.call(r, t.Input)
		if err != nil {
			return err
		}
		return json.NewEncoder(os.Stdout).Encode(result)
	}
	from := source{sample: t.Sample, write: r.write, file: filepath.Join(filepath.Dir(t.Input), "source")}
	if _, err := os.Stat(from.file); err != nil {
		if err := r.write.toFile(from.file, t.Sample); err != nil {
			return err
		}
	}
	return r.userInterface.save(from, t.Input)
}

//go:build unix

package main

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// The exit codes of stalemate check. A check that reaches the time limit gets exitStopped.
const (
	exitPass      = 0
	exitFail      = 1
	exitUndecided = 2
	exitStopped   = -1
)

// usage is the CPU time and the peak memory of a check.
type usage struct {
	cpu   time.Duration
	bytes int64
}

func usageOf(used *syscall.Rusage) usage {
	u := usage{cpu: time.Duration(used.Utime.Nano() + used.Stime.Nano()), bytes: int64(used.Maxrss)}
	if runtime.GOOS != "darwin" { // the others count kilobytes
		u.bytes <<= 10
	}
	return u
}

func ownUsage() usage {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // it fails only for wrong arguments
	return usageOf(&used)
}

// A measurement is the check of one row at one size.
type measurement struct {
	usage
	exitCode int
	// headline is the beginning of what the check printed.
	headline string
	input    inputFacts
	// otherCPU is the time of porcupine or of the other program. It is 0 if neither was measured.
	otherCPU time.Duration
	// otherDiffers says that the other program had another exit code, so that otherCPU is no time for the same answer.
	otherDiffers bool
}

type inputFacts struct {
	lines, bytes int64
	// hashCPU is the time that reading the input and computing its SHA-256 takes.
	hashCPU time.Duration
}

// measureRows measures rows, and prints each to progress as soon as it is done. It measures plain registers again
// from time to time, so that their median is typical of the whole run even if the speed of the machine changes.
func (b *bench) measureRows(rows []row, dir string, progress io.Writer) (report, error) {
	const rowsBetweenPlain = 15
	all := report{size: b.size}
	inputs := cmp.Or(b.keep, filepath.Join(dir, "inputs"))
	for n, r := range rows {
		if n > 0 && r.workload.name != rows[n-1].workload.name {
			if err := os.RemoveAll(filepath.Join(dir, "inputs")); err != nil {
				return all, err
			}
		}
		if n%rowsBetweenPlain == 0 {
			plain, err := b.measureRow(allRows()[0], dir)
			if err != nil {
				return all, err
			}
			all.plain = append(all.plain, plain)
		}
		measured, err := b.measureRow(r, inputs)
		if err != nil {
			return all, err
		}
		all.results = append(all.results, measured)
		fmt.Fprintf(progress, "%d/%d %s: %s %s\n", n+1, len(rows), r.name(), formatSeconds(measured.last().cpu), measured.problem())
	}
	return all, nil
}

// measureRow measures a row at both sizes. It leaves out the larger one if the smaller did not get the right answer.
func (b *bench) measureRow(r row, inputs string) (result, error) {
	measured := result{row: r}
	for _, size := range []int{b.size / 10, b.size} {
		s := sample{Size: size, Seed: b.seed, Broken: r.fails && !r.failsByDefault}
		m, err := b.measureSample(task{Row: r.name(), Sample: s, Input: inputPath(inputs, r, s)}, r)
		if err != nil {
			return measured, fmt.Errorf("%s: %w", r.name(), err)
		}
		measured.sizes = append(measured.sizes, m)
		if !measured.isRight() {
			break
		}
	}
	return measured, nil
}

var notInFileNames = regexp.MustCompile(`\W+`)

func inputPath(inputs string, r row, s sample) string {
	sampleName := fmt.Sprint(r.workload.name, " ", choose(s.Broken, "broken", "correct"), " ", s.Size, " ", s.Seed)
	return filepath.Join(inputs, notInFileNames.ReplaceAllString(sampleName, "-"), notInFileNames.ReplaceAllString(r.userInterface.name, "-"))
}

// measureSample writes an input and checks it. A short check is repeated, and the least time counts.
func (b *bench) measureSample(t task, r row) (best measurement, err error) {
	const maxRounds, enoughTime = 3, 250 * time.Millisecond
	if err := writeInput(t); err != nil {
		return best, err
	}
	input, err := examineInput(t.Input)
	if err != nil {
		return best, err
	}
	for round, total := 0, time.Duration(0); round < maxRounds && total < enoughTime; round++ {
		m, err := b.checkOnce(t, r)
		if err != nil {
			return best, err
		}
		total += m.cpu + m.otherCPU
		if round == 0 || m.cpu < best.cpu {
			best = m
		}
	}
	best.input = input
	return best, nil
}

// writeInput writes the input of a task, unless it exists.
func writeInput(t task) error {
	if _, err := os.Stat(t.Input); err == nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(t.Input), 0o777); err != nil {
		return err
	}
	command, err := t.command()
	if err != nil {
		return err
	}
	return tool.Run(command)
}

// lineCounter counts what is written to it.
type lineCounter struct{ *inputFacts }

func (c lineCounter) Write(text []byte) (int, error) {
	c.lines += int64(bytes.Count(text, []byte("\n")))
	c.bytes += int64(len(text))
	return len(text), nil
}

// examineInput reads a file, or all files in a folder.
func examineInput(input string) (facts inputFacts, err error) {
	before := ownUsage()
	sink := io.MultiWriter(sha256.New(), lineCounter{&facts})
	err = filepath.WalkDir(input, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		_, err = io.Copy(sink, f)
		return err
	})
	facts.hashCPU = ownUsage().cpu - before.cpu
	return facts, err
}

func (b *bench) checkOnce(t task, r row) (measurement, error) {
	if r.userInterface.call != nil {
		return b.callOnce(t)
	}
	m, err := b.measureCommand(exec.Command(b.program, r.arguments(t.Input)...))
	if err != nil || len(b.against) == 0 {
		return m, err
	}
	other, err := b.measureCommand(exec.Command(b.against[0], slices.Concat(r.arguments(t.Input), b.against[1:])...))
	m.otherCPU = other.cpu
	m.otherDiffers = other.exitCode != m.exitCode
	return m, err
}

// arguments returns the arguments of the command that checks a row's input.
func (r row) arguments(input string) []string {
	arguments := append([]string{"check", input}, r.userInterface.flags...)
	if r.model != (checker.Model{}) {
		arguments = append(arguments, "--model", r.model.String())
	}
	if !r.initial.IsNil() {
		arguments = append(arguments, "--initial", r.initial.EDN())
	}
	if level := r.requiredLevel(); level != "" {
		arguments = append(arguments, "--require", string(level))
	}
	return arguments
}

// callOnce checks an input through the Go API, in a child process.
func (b *bench) callOnce(t task) (measurement, error) {
	t.IsCall = true
	command, err := t.command()
	if err != nil {
		return measurement{}, err
	}
	m, err := b.measureCommand(command)
	if err != nil || m.exitCode == exitStopped {
		return m, err
	}
	var call callResult
	if json.Unmarshal([]byte(m.headline), &call) != nil {
		return m, fmt.Errorf("the call ended with %s", m.headline)
	}
	return measurement{
		usage: usage{call.CPU, call.Bytes}, exitCode: call.ExitCode, headline: call.Reason,
		otherCPU: call.PorcupineCPU, otherDiffers: call.PorcupineDiffers,
	}, nil
}

// measureCommand runs a command until it has used the limit of CPU time, which unlike a timeout does not depend on what
// else the machine does. It is an error if the command dies earlier.
func (b *bench) measureCommand(command *exec.Cmd) (measurement, error) {
	shellScript := fmt.Sprintf(`ulimit -t %.0f && exec "$0" "$@"`, math.Ceil(b.limit.Seconds()))
	limited := exec.Command("sh", append([]string{"-c", shellScript}, command.Args...)...)
	limited.Env = command.Env
	out, err := limited.CombinedOutput()
	state := limited.ProcessState
	if state == nil {
		return measurement{}, err
	}
	headline, _, _ := strings.Cut(string(out), "\n")
	m := measurement{usage: usageOf(state.SysUsage().(*syscall.Rusage)), exitCode: state.ExitCode(), headline: strings.Clone(headline)}
	if m.exitCode == exitStopped && m.cpu < b.limit/2 {
		return m, fmt.Errorf("%s: %w", command, err)
	}
	return m, nil
}

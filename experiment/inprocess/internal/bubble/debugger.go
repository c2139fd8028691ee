package bubble

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// Nodes run in a worker, so a debugger must start that, and not the test. go test gives a test no terminal
// either. So the test writes a script, which starts the worker of one play under Delve.

// playVariable is in the environment of such a worker, and holds its play as JSON.
const playVariable = "STALEMATE_DEBUGGED_PLAY"

// nodeVariable names the node whose program Delve follows.
const nodeVariable = "STALEMATE_DEBUGGED_NODE"

var isDebugged = os.Getenv(playVariable) != ""

// replayableRequest is a request with the content of its schedule, so that it can be done again elsewhere.
type replayableRequest struct {
	Request  request
	Schedule string
}

func (l *Lab) rememberPlay(r request, schedule string) {
	if r.Searching {
		return
	}
	text, _ := os.ReadFile(schedule) // a run without faults has none
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastPlay = replayableRequest{r, string(text)}
}

// requestIn returns the request, with its files in a directory.
func (p replayableRequest) requestIn(dir string) (request, error) {
	r := p.Request
	r.Store = dir
	if p.Schedule == "" {
		return r, nil
	}
	file := filepath.Join(dir, runs.ScheduleFile)
	r.Flags = append(slices.Clip(r.Flags), lab.Flag{Name: "schedule", Value: file})
	return r, os.WriteFile(file, []byte(p.Schedule), 0o666)
}

// forwardRequestOfDebugger first empties the worker's directory, since a debugger can restart its program.
func forwardRequestOfDebugger(requests chan<- request) {
	var p replayableRequest
	err := errors.Join(json.Unmarshal([]byte(os.Getenv(playVariable)), &p), os.RemoveAll(nodesDir))
	r, unwritten := p.requestIn(ownDir)
	if err := errors.Join(err, unwritten); err != nil {
		log.Fatal("stalemate: ", err)
	}
	requests <- r
}

// stopDebugger stops the program at a failure, if it is debugged.
func stopDebugger(why string) {
	if isDebugged {
		seeded.AsKernel(func() { fmt.Fprintln(notes, "stalemate:", inert.Lines(why)) })
		runtime.Breakpoint() // the command stack shows what has led here
	}
}

const debugScript = `#!/bin/sh
# Plays a finding of stalemate under Delve. Arguments go to dlv exec.
command -v dlv >/dev/null || { echo "get dlv first: go install github.com/go-delve/delve/cmd/dlv@latest" >&2; exit 2; }
scratch=$(mktemp -d) || exit
trap 'rm -rf "$scratch"' EXIT
trap : INT TERM HUP
%secho %s
env %s \
	dlv exec %s --wd %s "$@" -- %s 3<"$scratch"
`

// followNode is the part of that script for a cluster with programs. Each start of the node is a new process.
const followNode = `node=%[1]s
case ${1:--} in
%[2]s) node=$1; shift ;;
-*) ;;
*) echo "$1: expected one of the nodes %[2]s" >&2; exit 2 ;;
esac
export ` + nodeVariable + `="$node"
cat >"$scratch/follow.star" <<END
# Delve's own command sets a breakpoint only in the processes that run now.
def command_break(args):
    "Sets a breakpoint in this and all later starts of the node: break LOCATION [if CONDITION]"
    where, _, condition = args.partition(" if ")
    for found in find_location(cur_scope(), where or "+0").Locations:
        made = create_breakpoint({"File": found.File, "Line": found.Line, "Cond": condition}).Breakpoint
        print("Breakpoint {} set at {}:{}".format(made.ID, found.File, found.Line))

def main():
    dlv_command("target follow-exec -on ^%[3]s/$node%[4]s/")
    dlv_command("continue")
END
echo "source $scratch/follow.star" >"$scratch/commands"
set -- --init "$scratch/commands" "$@"
echo "Delve follows the program of $node. To choose another node, give its name as the first argument."
`

// nodeChoice returns followNode, or "".
func (l *Lab) nodeChoice(crashed string) string {
	var nodes []string
	for _, p := range l.store.Programs {
		nodes = append(nodes, p.Nodes...)
	}
	if nodes == nil {
		return ""
	}
	usual := nodes[max(0, slices.Index(nodes, crashed))]
	return fmt.Sprintf(followNode, usual, strings.Join(nodes, "|"), seededNodesDir, virtual.ProgramDirSuffix)
}

const debugAdvice = `Set a breakpoint, and continue. It can wait for a time of the report:
  break store.go:42 if runtime.historySeconds > 6.2`

// WriteDebugScript writes a script that does the last play again under Delve. crashed names the node that has crashed, or is "".
func (l *Lab) WriteDebugScript(ctx context.Context, file outfile.File, crashed string) error {
	advice := debugAdvice
	program, mains, err := l.withoutOptimizations(ctx)
	if err != nil {
		program = l.program
		mains = l.mains
		advice += "\nThe program is optimized, so some variables are missing. Without optimizations, " + inert.Lines(err.Error())
	}
	l.lastPlay.Request.Mains = mains
	cmd, err := l.seededWorker(program, l.lastPlay.Request)
	if err != nil {
		return err
	}
	text, _ := json.Marshal(l.lastPlay) // its types can be encoded
	added := slices.DeleteFunc(cmd.Environ(), func(variable string) bool { return slices.Contains(os.Environ(), variable) })
	added = append(added, "GOMAXPROCS=1", playVariable+"="+string(text))
	script := fmt.Sprintf(debugScript, l.nodeChoice(crashed), shell.Word(advice), shellWords(added), shell.Word(string(program)), shell.Word(cmd.Dir), shellWords(cmd.Args[1:]))
	return errors.Join(os.MkdirAll(filepath.Dir(file.Path()), 0o777), file.Executable().Write([]byte(script)))
}

func shellWords(words []string) string {
	return strings.Join(xslices.ConvertAll(words, shell.Word), " ")
}

// withoutOptimizations builds the test and its programs for a debugger. It returns an error unless they do the same
// in the last play.
func (l *Lab) withoutOptimizations(ctx context.Context) (seeded.Program, []seeded.Main, error) {
	test, err := seeded.BuildForDebugger(ctx, testreports.PackageDir)
	mains, other := buildMains(ctx, l.store.Programs, true)
	if err = cmp.Or(err, other); err != nil {
		return "", nil, err
	}
	first, err := l.playAgain(ctx, l.program, l.mains)
	second, other := l.playAgain(ctx, test, mains)
	if err = cmp.Or(err, other); err != nil {
		return "", nil, err
	}
	if differs, err := ComparePlays(first, second); err != nil || differs != "" {
		return "", nil, errors.Join(errors.New("the run would be another"), err)
	}
	return test, mains, nil
}

// playAgain does the last play with other builds, and returns the folder of the run.
func (l *Lab) playAgain(ctx context.Context, test seeded.Program, mains []seeded.Main) (string, error) {
	r, err := l.lastPlay.requestIn(l.dir)
	if err != nil {
		return "", err
	}
	r.Mains = mains
	if r.Store, err = os.MkdirTemp(l.dir, "play"); err != nil {
		return "", err
	}
	a, err := l.attemptSeeded(ctx, test, r, nil)
	if err != nil {
		return "", err
	}
	return a.dir, nil
}

package seeded

import (
	"iter"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// loggers are the packages that read the clock for the lines of a log. Their readings do not move it, and they
// are not preempted, so that a further line changes nothing.
var loggers = []string{
	"log", "log/slog", "testing",
	"github.com/go-kit/log", "github.com/golang/glog", "github.com/hashicorp/go-hclog", "github.com/rs/zerolog",
	"github.com/sirupsen/logrus", "go.uber.org/zap", "go.uber.org/zap/zapcore", "k8s.io/klog/v2",
}

// packageOfFiles is the path of a package that the go command was given as a list of files.
const packageOfFiles = "command-line-arguments"

func kindOfCaller(pc uintptr) callerKind {
	f := runtime.FuncForPC(pc - 1)
	if PackageOf(f.Name()) == "sync/atomic" { // which is inlined in the function that matters
		f = runtime.FuncForPC(f.Entry())
	}
	return kindOfFunction(f.Name())
}

func kindOfFunction(name string) callerKind {
	pkg := strings.TrimSuffix(PackageOf(name), "_test")
	host, _, _ := strings.Cut(pkg, "/")
	switch {
	case slices.Contains(loggers, pkg):
		return loggerCaller
	case slices.ContainsFunc(ourFolders, func(folder string) bool { return strings.HasPrefix(pkg, folder) }):
		return machineCaller
	case strings.Contains(host, "."), strings.HasPrefix(pkg+"/", mainModule+"/"), pkg == packageOfFiles, pkg == "main":
		return programCaller
	}
	return libraryCaller
}

// PackageOf returns the path of a function's package, given its name in a stack.
func PackageOf(function string) string {
	function, _, _ = strings.Cut(function, "\n")
	function, _, _ = strings.Cut(function, "[") // type arguments have paths too
	dir, name := path.Split(function)
	name, _, _ = strings.Cut(name, ".")
	return dir + name
}

// A Stack has the return addresses of a goroutine, the innermost first.
type Stack []uintptr

// deepestStack is how many frames are enough to find the code of the tested program.
const deepestStack = 64

// OwnStack returns the stack of the calling goroutine.
func OwnStack() Stack { return ownStack(deepestStack) }

// CallerFrames yields the frames of the calling goroutine, from the caller's caller on.
func CallerFrames(maxFrames int) iter.Seq[runtime.Frame] { return ownStack(maxFrames).frames() }

func ownStack(maxFrames int) Stack {
	addresses := make(Stack, maxFrames)
	return addresses[:runtime.Callers(4, addresses)]
}

func (s Stack) frames() iter.Seq[runtime.Frame] {
	frames := runtime.CallersFrames(s)
	return func(yield func(runtime.Frame) bool) {
		for more := true; more; {
			var frame runtime.Frame
			frame, more = frames.Next()
			if !yield(frame) {
				return
			}
		}
	}
}

// PreparesChild reports whether the goroutine is about to start a child process.
func (s Stack) PreparesChild() bool {
	for frame := range s.frames() {
		if frame.Function == "syscall.forkExec" || PackageOf(frame.Function) == "os/exec" {
			return true
		}
	}
	return false
}

// ProgramCaller returns the innermost function that belongs to the tested program, with its
// line. During a panic it begins at the place of the panic. It returns "" if there is no such function.
func (s Stack) ProgramCaller() (caller string) {
	for frame := range s.frames() {
		isWrapper := PackageOf(frame.Function) == "golang.org/x/sys/unix" || path.Base(frame.File) == "_cgo_gotypes.go"
		if frame.Function == "runtime.gopanic" {
			caller = ""
		} else if caller == "" && !isWrapper && kindOfFunction(frame.Function) == programCaller {
			caller = frame.Function + " (" + path.Base(frame.File) + ":" + strconv.Itoa(frame.Line) + ")"
		}
	}
	return caller
}

// AllStacks returns a dump of all goroutines.
func AllStacks() string {
	for dump := make([]byte, 1<<20); ; dump = make([]byte, 4*len(dump)) {
		if size := runtime.Stack(dump, true); size < len(dump) {
			return string(dump[:size])
		}
	}
}

// Locks returns a line for each [Lock] of a node, the oldest first. A line has the mutex, the goroutine and the quoted
// place of the call. A goroutine that waits for a mutex does so in its last line.
func Locks() string {
	if !Active() {
		return ""
	}
	var lines strings.Builder
	for _, l := range SeededHooks.locks() {
		f := runtime.FuncForPC(l.Caller - 1)
		if f.Name() == "sync.(*RWMutex).Lock" || f.Name() == "sync.(*RWMutex).TryLock" { // which lock a Mutex at their own address
			continue
		}
		file, line := f.FileLine(l.Caller - 1)
		lines.WriteString(strconv.Itoa(int(l.Mutex)) + " " + strconv.Itoa(int(l.Goroutine)) + " " + strconv.Quote(file+":"+strconv.Itoa(line)) + "\n")
	}
	return lines.String()
}

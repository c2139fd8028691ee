package seeded

import (
	"fmt"
	"iter"
	"path"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// loggers are the packages that read the clock for the lines of a log. Their readings do not move it, and they
// are not preempted, so that a further line changes nothing.
var loggers = []string{
	"log", "log/slog", "testing",
	"github.com/go-kit/log", "github.com/golang/glog", "github.com/hashicorp/go-hclog", "github.com/rs/zerolog",
	"github.com/sirupsen/logrus", "go.uber.org/zap", "go.uber.org/zap/zapcore", "k8s.io/klog/v2",
}

// ourPackages begins the paths of those that provide nodes with a network and disks.
var ourPackages = path.Dir(reflect.TypeFor[Process]().PkgPath()) + "/"

// mainModule is the path of the test's module. Like those of the standard library, it may have no dot.
var mainModule = func() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info.Main.Path
	}
	return ""
}()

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
	case strings.HasPrefix(pkg, ourPackages):
		return machineCaller
	case strings.Contains(host, "."), strings.HasPrefix(pkg+"/", mainModule+"/"), pkg == packageOfFiles:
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

// CallerFrames yields the frames of the calling goroutine, the innermost first.
func CallerFrames(most int) iter.Seq[runtime.Frame] {
	addresses := make([]uintptr, most)
	frames := runtime.CallersFrames(addresses[:runtime.Callers(3, addresses)])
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

// PreparesChild reports whether the calling goroutine is about to start a child process.
func PreparesChild() bool {
	for frame := range CallerFrames(24) {
		if frame.Function == "syscall.forkExec" || PackageOf(frame.Function) == "os/exec" {
			return true
		}
	}
	return false
}

// ProgramCaller returns the innermost function of the calling goroutine that belongs to the tested program, with its
// line. During a panic it begins at the place of the panic. It returns "" if there is no such function.
func ProgramCaller() (caller string) {
	for frame := range CallerFrames(64) {
		isWrapper := PackageOf(frame.Function) == "golang.org/x/sys/unix" || path.Base(frame.File) == "_cgo_gotypes.go"
		if frame.Function == "runtime.gopanic" {
			caller = ""
		} else if caller == "" && !isWrapper && kindOfFunction(frame.Function) == programCaller {
			caller = fmt.Sprintf("%s (%s:%d)", frame.Function, path.Base(frame.File), frame.Line)
		}
	}
	return caller
}

// Locks returns those of all nodes, the oldest first. A goroutine that waits for a mutex does so in its last one.
func Locks() []Lock {
	if !Active() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(SeededHooks.locks()), func(l Lock) bool { // an RWMutex locks a Mutex at its own address
		name := runtime.FuncForPC(l.Caller - 1).Name()
		return name == "sync.(*RWMutex).Lock" || name == "sync.(*RWMutex).TryLock"
	})
}

package seeded

import (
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
	pkg := strings.TrimSuffix(PackageOf(runtime.FuncForPC(pc-1).Name()), "_test")
	host, _, _ := strings.Cut(pkg, "/")
	switch {
	case slices.Contains(loggers, pkg):
		return loggerCaller
	case strings.HasPrefix(pkg, ourPackages):
		return libraryCaller
	case strings.Contains(host, "."), strings.HasPrefix(pkg+"/", mainModule+"/"):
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

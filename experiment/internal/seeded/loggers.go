package seeded

import (
	"path"
	"runtime"
	"slices"
	"strings"
)

// loggers are the packages that read the clock for the lines of a log. Their readings do not move it, so that
// a further line changes no later reading.
var loggers = []string{
	"log", "log/slog", "testing",
	"github.com/go-kit/log", "github.com/golang/glog", "github.com/hashicorp/go-hclog", "github.com/rs/zerolog",
	"github.com/sirupsen/logrus", "go.uber.org/zap", "go.uber.org/zap/zapcore", "k8s.io/klog/v2",
}

// isLogger reports whether a return address is in one of the loggers.
func isLogger(pc uintptr) bool {
	return slices.Contains(loggers, PackageOf(runtime.FuncForPC(pc-1).Name()))
}

// PackageOf returns the path of a function's package, given its name in a stack.
func PackageOf(function string) string {
	function, _, _ = strings.Cut(function, "\n")
	function, _, _ = strings.Cut(function, "[") // type arguments have paths too
	dir, name := path.Split(function)
	name, _, _ = strings.Cut(name, ".")
	return dir + name
}

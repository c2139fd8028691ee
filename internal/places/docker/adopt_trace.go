package docker

import (
	"context"
	"fmt"
)

// Trace lets a run follow Adopt. Each field may be nil.
type Trace struct {
	// Say is told what the user should know before the load.
	Say func(text string)
	// Found is called once the containers run, before the nodes are looked for among them. Its error ends Adopt.
	Found func(*Adopted) error
}

type traceKey struct{}

// WithTrace returns a context in which Adopt calls the functions of a trace, unless its Choice has one.
//
// Deprecated: Set Choice.Trace.
func WithTrace(ctx context.Context, t Trace) context.Context {
	return context.WithValue(ctx, traceKey{}, t)
}

func traceOf(ctx context.Context, c Choice) Trace {
	if c.Trace != nil {
		return *c.Trace
	}
	t, _ := ctx.Value(traceKey{}).(Trace)
	return t
}

func (a *Adopted) traceFound(context.Context) error {
	if a.trace.Found == nil {
		return nil
	}
	return a.trace.Found(a)
}

// printProgress tells the user something before the load.
func (a *Adopted) printProgress(format string, args ...any) {
	if a.trace.Say != nil {
		a.trace.Say(fmt.Sprintf(format, args...))
	}
}

// addWarning is like printProgress, for something that the verdict has to show too.
func (a *Adopted) addWarning(format string, args ...any) {
	a.warnings = append(a.warnings, fmt.Sprintf(format, args...))
	a.printProgress(format, args...)
}

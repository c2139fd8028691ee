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

func (a *Adopted) traceFound(context.Context) error {
	if a.choice.Trace.Found == nil {
		return nil
	}
	return a.choice.Trace.Found(a)
}

// printProgress tells the user something before the load.
func (a *Adopted) printProgress(format string, args ...any) {
	if a.choice.Trace.Say != nil {
		a.choice.Trace.Say(fmt.Sprintf(format, args...))
	}
}

// addWarning is like printProgress, for something that the verdict has to show too.
func (a *Adopted) addWarning(format string, args ...any) {
	a.warnings = append(a.warnings, fmt.Sprintf(format, args...))
	a.printProgress(format, args...)
}

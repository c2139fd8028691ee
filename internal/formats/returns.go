package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/shell"
)

// returnable lists what a function may be said to return.
func returnable(f string) []string {
	switch f {
	case "append":
		return []string{"old", "new", none}
	case "write", "delete":
		return []string{"old", none}
	}
	return []string{none}
}

// returned handles what a change returned. A change that returns the old value is a cas of it.
func (f *file) returned(call, done *item, output histories.Value) error {
	how := f.layout.returns[call.F]
	if f.layout.rewrites {
		how = cmp.Or(f.layout.Returns[word(f.cols.get(fRole))], how) // by the file's own word
	}
	if how == "" {
		return f.checkAnswer(call, output)
	} else if how == none {
		return nil
	}
	old, next := output, call.Value
	switch call.F {
	case "delete":
		next = histories.Nil
	case "append":
		text, tail := word(output), word(call.Value)
		if output.Kind() == histories.ListKind || call.Value.Kind() == histories.ListKind {
			return fmt.Errorf("--returns append=%s: expected text, found a list; set --returns append=none", how)
		}
		if how == "old" && isAbsence(text) {
			text = ""
		}
		if next = histories.String(text + tail); how == "new" {
			// A result without the tail is a value that cannot have been there.
			head, ok := strings.CutSuffix(text, tail)
			if old, next = histories.String(head), histories.String(text); !ok {
				old = histories.String(text + " (without the appended " + tail + ")")
			}
		}
	}
	f.note("a change that returned a value counts as a cas")
	f.values.blanks = true
	call.F, call.Value = "cas", histories.List(old, next)
	done.F, done.Value = "cas", call.Value
	return nil
}

// checkAnswer returns an error if a change returns more than an acknowledgement.
func (f *file) checkAnswer(call *item, output histories.Value) error {
	if f.trial != nil || f.layout.explicit && !f.cols.has(outputRole) {
		return nil
	}
	written := call.Value
	if call.F == "cas" {
		_, written, _ = written.AsPair()
	}
	if !isFilled(output) || output == call.Value || output == written || output == yes && call.F != "delete" || f.meaning(output) >= happened {
		output = histories.Nil
	}
	first, seen := f.answers[call.F]
	if !seen {
		f.answers[call.F], first = output, output
	}
	if output != first || call.F == "append" && !output.IsNil() && output.Kind() != histories.IntKind {
		return unchecked(call.F, cmp.Or(output, first))
	}
	return nil
}

// unchecked returns the error for a result of a change.
func unchecked(f string, result histories.Value) error {
	var choices []string
	if name, ok := result.Name(); ok && slices.Contains(badWords, fold(name)) {
		choices = append(choices, fmt.Sprintf("--word %s if it did not happen", shell.Word(name+"=fail")), fmt.Sprintf("--word %s if it may have", shell.Word(name+"=unknown")))
	}
	for _, how := range returnable(f) {
		choices = append(choices, fmt.Sprintf("--returns %s=%s %s", f, how, map[string]string{
			"old": "if it is the value before", "new": "if it is the value after", none: "to leave it unchecked",
		}[how]))
	}
	return fmt.Errorf("expected %s to return only an acknowledgement, found %.40q; set %s", f, result, strings.Join(choices, ", or "))
}

package cli

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file lets the name under which runs store a setting work as a flag, such as --members for
// --size. That old name is a hidden flag that sets the same variable as the current flag. Giving both
// names with different values is an error.

// formerName is the pflag.Value of a flag's old name.
type formerName struct {
	pflag.Value // sets the same variable as the current flag
	current     *pflag.Flag
	// requestedValues lets errIfNamesDisagree detect a conflict, although both flags overwrite the
	// same variable. Its last element is the value given by the old name. If the current name came
	// earlier on the command line, its value is the first element.
	requestedValues []string
}

// addFormerName adds the stored name of a setting as a hidden second name of the flag called name.
func addFormerName(set *pflag.FlagSet, name string, stored systems.Setting) {
	current := set.Lookup(name)
	f := set.VarPF(&formerName{Value: stored, current: current}, stored.Name, "", current.Usage)
	f.Hidden = true
	f.NoOptDefVal = current.NoOptDefVal
}

// Set sets the shared variable, and marks the current flag as given.
func (n *formerName) Set(text string) error {
	if len(n.requestedValues) > 0 {
		n.requestedValues = n.requestedValues[:len(n.requestedValues)-1] // the old name was repeated, and its last value wins
	} else if n.current.Changed {
		n.requestedValues = []string{n.current.Value.String()}
	}
	if err := n.Value.Set(text); err != nil {
		return err
	}
	n.current.Changed = true
	n.requestedValues = append(n.requestedValues, n.current.Value.String())
	return nil
}

// CurrentFlag returns the current flag if f is an old name, and otherwise f.
func CurrentFlag(f *pflag.Flag) *pflag.Flag {
	if n, ok := f.Value.(*formerName); ok {
		return n.current
	}
	return f
}

// errIfNamesDisagree returns an error if f is an old name, and the command line also gave the
// current name with a different value.
func errIfNamesDisagree(f *pflag.Flag) error {
	if n, ok := f.Value.(*formerName); ok {
		for _, value := range n.requestedValues {
			if value != n.current.Value.String() {
				return fmt.Errorf("--%s and its former name --%s contradict each other; give only --%[1]s", n.current.Name, f.Name)
			}
		}
	}
	return nil
}

// typedFlagName returns the name under which the user gave a flag, old or current, for use in
// messages.
func typedFlagName(set *pflag.FlagSet, name string) string {
	typed := name
	set.Visit(func(f *pflag.Flag) {
		if CurrentFlag(f).Name == name {
			typed = f.Name
		}
	})
	return typed
}

package main

import (
	"fmt"

	"github.com/spf13/pflag"
)

// formerName is the value of a flag that is the former name of another.
type formerName struct {
	pflag.Value // sets the variable of current
	current     *pflag.Flag
	// requestedValues are the values of current that the command line has asked for: one by this name,
	// after one by the current name if that came first.
	requestedValues []string
}

// addFormerName makes old a second name of a flag, which help does not list. value sets the same
// variable as that flag. It is the flag's own value, unless that accumulates or counts differently.
func addFormerName(set *pflag.FlagSet, name, old string, value pflag.Value) {
	current := set.Lookup(name)
	f := set.VarPF(&formerName{Value: value, current: current}, old, "", current.Usage)
	f.Hidden = true
	f.NoOptDefVal = current.NoOptDefVal
}

// Set sets the variable. The current flag then counts as given.
func (n *formerName) Set(text string) error {
	if len(n.requestedValues) > 0 {
		n.requestedValues = n.requestedValues[:len(n.requestedValues)-1] // of a repeated flag, the last value counts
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

// currentFlag returns the flag that f is the former name of, or else f.
func currentFlag(f *pflag.Flag) *pflag.Flag {
	if n, ok := f.Value.(*formerName); ok {
		return n.current
	}
	return f
}

// errIfNamesDisagree returns an error if f is a former name, and the current one was given another value.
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

// typedFlagName returns the name by which a flag was given.
func typedFlagName(set *pflag.FlagSet, name string) string {
	typed := name
	set.Visit(func(f *pflag.Flag) {
		if currentFlag(f).Name == name {
			typed = f.Name
		}
	})
	return typed
}

package systems

import (
	"slices"
	"strings"
)

// Lines is the value of a setting that may be given several times, and is kept in one string with a
// line for each value. The first value replaces the default.
type Lines struct {
	Text *string
	// Given is set once Text is no longer the default.
	Given *bool
}

func (l Lines) add(value string) {
	switch {
	case !*l.Given:
		*l.Text = value
	case !slices.Contains(strings.Split(*l.Text, "\n"), value):
		*l.Text += "\n" + value
	}
	*l.Given = true
}

package systems

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Setting is something that can be set by name from a text: by a flag, or from a
// run's folder. Flag packages call this a value.
type Setting struct {
	Name, Usage string
	// Short is a letter that stands for the name on the command line, if there is one.
	Short string
	// To points to the variable to set: a bool, int, int64, float64, string, time.Duration,
	// []string, whose text is separated by commas, Repeated, Overrides or Lines.
	To any
	// Of are the only accepted words; nil for any. Such are examples, which shells offer.
	Of, Such []string
	// Places are where the setting has an effect, nil for everywhere. Beside names a
	// setting without which it has none, and Instead one that has the same effect
	// elsewhere.
	Places          []Place
	Beside, Instead string
	// Unless names settings with which it has an effect in every place.
	Unless []string
	// Unsaid makes help omit the default.
	Unsaid bool

	// Group is the heading under which help lists the setting. Usual puts it before the
	// others of its group.
	Group Group
	Usual bool
	// Given, if not nil, is set to true by Set. It tells a default from the same value that the user gave.
	Given *bool
}

// Group names settings that belong together.
type Group string

// The groups of an experiment's settings.
const (
	GroupCluster    Group = "Cluster"    // which nodes are started, and how
	GroupLoad       Group = "Load"       // what clients do
	GroupFaults     Group = "Faults"     // what breaks, and when
	GroupConnection Group = "Connection" // how to reach an existing cluster
)

// Repeated is the value of a setting that may be given several times: all texts, unchanged.
type Repeated []string

// Concealed returns the texts as they may be stored: a secret in a key=value gives way to a ${NAME}.
func (r Repeated) Concealed() []string { return secrets.ConcealArguments(r) }

// Type names the type of the text.
func (s Setting) Type() string {
	switch s.To.(type) {
	case *bool:
		return "bool"
	case *int, *int64:
		return "int"
	case *float64:
		return "float"
	case *time.Duration:
		return "duration"
	case *[]string:
		return "strings"
	}
	return "string"
}

// String returns the value as Set takes it, without its secrets.
func (s Setting) String() string {
	switch to := s.To.(type) {
	case *bool:
		return strconv.FormatBool(*to)
	case *int:
		return strconv.Itoa(*to)
	case *int64:
		return strconv.FormatInt(*to, 10)
	case *float64:
		return strconv.FormatFloat(*to, 'g', -1, 64)
	case *time.Duration:
		return to.String()
	case *[]string:
		return strings.Join(*to, ",")
	case *Repeated:
		return strings.Join(to.Concealed(), " ")
	case *Overrides:
		return secrets.Conceal(string(*to))
	case Lines:
		return *to.Text
	case *string:
		return *to
	case *Place:
		return string(*to)
	}
	return "" // for the zero Setting
}

// Set parses a text and sets the variable.
func (s Setting) Set(text string) (err error) {
	if s.Of != nil && !slices.Contains(s.Of, text) {
		return errors.New(suggest.Among(text, s.Of))
	}
	if s.Given != nil {
		*s.Given = true
	}
	switch to := s.To.(type) {
	case *bool:
		*to, err = strconv.ParseBool(text)
	case *int:
		*to, err = strconv.Atoi(text)
	case *int64:
		*to, err = strconv.ParseInt(text, 10, 64)
	case *float64:
		*to, err = strconv.ParseFloat(text, 64)
	case *time.Duration:
		*to, err = time.ParseDuration(text)
	case *[]string:
		*to = nil
		if text != "" {
			*to = strings.Split(text, ",")
		}
	case *Repeated:
		*to = append(*to, text)
		err = secrets.CheckSet(text)
	case *Overrides:
		err = to.add(text)
	case Lines:
		to.add(text)
	case *string:
		*to = text
	case *Place:
		*to = Place(text)
	default:
		err = fmt.Errorf("a setting of type %T", s.To)
	}
	return err
}

// Either lists words, one of which is expected.
func Either[S ~string](words []S) string { return suggest.Either(words) }

package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// AddChoiceFlag adds a flag that accepts one of several words, the first of which is the
// default.
func AddChoiceFlag(set *pflag.FlagSet, to *string, name, usage string, of ...string) {
	*to = of[0]
	set.Var(systems.Setting{To: to, Of: of}, name, usage)
}

// BindSettings adds a flag for each setting of what can run in some places.
func BindSettings(set *pflag.FlagSet, places []systems.Place, settings []systems.Setting) {
	for _, s := range settings {
		f := set.VarPF(s, s.Name, s.Short, s.Usage)
		if s.Type() == "bool" {
			f.NoOptDefVal = "true" // as for all such flags, it needs no value
		}
		if s.Unsaid {
			f.DefValue = "" // in help, which omits empty defaults
		}
		SetFlagGroup(set, s.Group, s.Name)
		if s.Usual {
			ListFirstInGroup(set, s.Name)
		}
		if beside := onIn(places, s.Places, s.Unless...); beside != "" {
			OnlyWith(set, beside, s.Instead, s.Name)
		}
		if s.Beside != "" {
			OnlyWith(set, "--"+s.Beside, "", s.Name)
		}
	}
}

// onIn returns the flags with which a setting for some of the places has an effect,
// "" if it has one everywhere.
func onIn(places, some []systems.Place, unless ...string) string {
	var on []string
	for _, p := range places {
		if slices.Contains(some, p) {
			on = append(on, "--on "+string(p))
		}
	}
	if some == nil || len(on) == len(places) {
		return ""
	}
	for _, name := range unless {
		on = append(on, "--"+name)
	}
	return strings.Join(on, " or ")
}

// The annotations of flags that OnlyWith sets.
const (
	PrerequisiteAnnotation = "beside"
	AlternativeAnnotation  = "instead"
)

// OnlyWith declares that flags only have an effect together with others: with "--on
// local or --on docker", or with "--faults", which means any value except none.
// Without these they are refused, since whoever sets a flag relies on its effect.
// instead names the flag that has the same effect then, if there is one.
func OnlyWith(set *pflag.FlagSet, beside, instead string, names ...string) {
	for _, name := range names {
		f := set.Lookup(name)
		Annotate(f, PrerequisiteAnnotation, append(f.Annotations[PrerequisiteAnnotation], beside)...)
		if instead != "" {
			Annotate(f, AlternativeAnnotation, instead)
		}
	}
}

func Annotate(f *pflag.Flag, key string, values ...string) {
	if f.Annotations == nil {
		f.Annotations = make(map[string][]string)
	}
	f.Annotations[key] = values
}

// Annotation returns an annotation that has one value, or "".
func Annotation(f *pflag.Flag, key string) string { return strings.Join(f.Annotations[key], "") }

// FlagError rewords an error about the flags of a command: it says what was expected.
func FlagError(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var invalid *pflag.InvalidValueError
	switch {
	case errors.As(err, &unknown) && slices.Contains(containerFlags, unknown.GetSpecifiedName()):
		return fmt.Errorf("no flag --%s here; %s", unknown.GetSpecifiedName(), containersHint(unknown.GetSpecifiedName()+" …"))
	case errors.As(err, &unknown) && unknown.GetSpecifiedName() == "trouble":
		return errors.New("no flag --trouble here; it works with compare, and with run of push, kraft and Kafka, as in: stalemate run push --trouble write-then-crash --on local")
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "":
		return fmt.Errorf("no flag --%s; %s", unknown.GetSpecifiedName(), similarFlag(c, unknown.GetSpecifiedName()))
	case errors.As(err, &unknown): // the rest of the word may be a password, as in -pSECRET
		return fmt.Errorf("no flag -%s; see %s --help", unknown.GetSpecifiedName(), c.CommandPath())
	case errors.As(err, &invalid):
		expected := invalid.Unwrap().Error()
		switch invalid.GetFlag().Value.Type() {
		case "duration":
			expected = "expected a duration such as 30s or 5m"
		case "int", "uint64":
			expected = "expected an integer"
		case "float", "float64":
			expected = "expected a number"
		case "bool":
			expected = "expected true or false"
		}
		return fmt.Errorf("--%s %s: %s", invalid.GetFlag().Name, quotableValue(invalid), expected)
	}
	return err
}

var afterKey = regexp.MustCompile(`(?s)([^\w.-]).+`)

// quotableValue leaves out what follows the key of a server's or a client's setting, since that may be a secret.
func quotableValue(invalid *pflag.InvalidValueError) string {
	setting, _ := invalid.GetFlag().Value.(systems.Setting)
	switch setting.To.(type) {
	case *systems.Overrides, *systems.Repeated:
		return afterKey.ReplaceAllString(invalid.GetValue(), "$1…")
	}
	return invalid.GetValue()
}

// similarFlag suggests the flag that resembles a name, or else the help page.
func similarFlag(c *cobra.Command, name string) string {
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if meant := suggest.Closest(name, names); meant != "" {
		return suggest.Question("--" + meant)
	}
	return "see " + c.CommandPath() + " --help"
}

// exclusive is cobra's annotation of flags that exclude each other: their names, separated by
// spaces.
const exclusive = "cobra_annotation_mutually_exclusive"

// ValidateFlags returns an error for the first flag that is missing, that was given and has no
// effect, or that excludes another.
func ValidateFlags(set *pflag.FlagSet) (err error) {
	if err := implyOnConnect(set); err != nil {
		return err
	}
	set.VisitAll(func(f *pflag.Flag) {
		if f.Annotations[cobra.BashCompOneRequiredFlag] != nil && !f.Changed && err == nil {
			_, usage := pflag.UnquoteUsage(f)
			err = fmt.Errorf("--%s is required: %s", f.Name, usage)
		}
	})
	set.Visit(func(f *pflag.Flag) {
		for _, names := range f.Annotations[exclusive] {
			for other := range strings.FieldsSeq(names) {
				if other != f.Name && set.Changed(other) && err == nil {
					err = fmt.Errorf("--%s and --%s cannot be used together", f.Name, other)
				}
			}
		}
		if why := WhyIneffective(set, f); err == nil && why != "" {
			err = fmt.Errorf("--%s %s", f.Name, why)
		}
	})
	return err
}

// WhyIneffective returns why a flag has no effect, or "" if it has one.
func WhyIneffective(set *pflag.FlagSet, f *pflag.Flag) string {
	beside := missing(set, f)
	if beside == "" {
		return ""
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(beside, "--"), " ")
	why := fmt.Sprintf("works only with %s, not with --%s %s", beside, name, set.Lookup(name).Value)
	if !set.Changed(name) && set.Lookup(name).Value.String() == "" {
		why = "works only with " + beside
	}
	for _, instead := range f.Annotations[AlternativeAnnotation] {
		if missing(set, set.Lookup(instead)) == "" {
			why += "; use --" + instead + " instead"
		}
	}
	return why
}

// missing returns the flags that a flag needs and that are not set.
func missing(set *pflag.FlagSet, f *pflag.Flag) string {
	for _, beside := range f.Annotations[PrerequisiteAnnotation] {
		if !slices.ContainsFunc(strings.Split(beside, " or "), func(flag string) bool { return IsSet(set, flag) }) {
			return beside
		}
	}
	return ""
}

// IsSet reports whether a flag has the given value, as in "--on local", or any value
// except none, as in "--faults".
func IsSet(set *pflag.FlagSet, flag string) bool {
	name, want, certain := strings.Cut(strings.TrimPrefix(flag, "--"), " ")
	value := set.Lookup(name).Value.String()
	if certain {
		return value == want
	}
	if list, ok := set.Lookup(name).Value.(pflag.SliceValue); ok {
		return len(list.GetSlice()) > 0
	}
	return value != "" && value != "none"
}

// RealDefaultAnnotation is the annotation of a flag whose default applies only to real nodes.
const RealDefaultAnnotation = "real-default"

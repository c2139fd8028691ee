package experiment

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// This file applies the rules of the command line to the calls of Set. Like the command, it takes most of
// them from the fields of systems.Setting.

// flag is one call of Set.
type flag struct{ name, value string }

// flags lists the calls of Set in their order, which matters for a flag that may be repeated.
type flags []flag

// hostFlags name the user's containers, pods or hosts.
var hostFlags = systems.HostSettings()

// randomFaultFlags describe random faults, which a schedule replaces.
var randomFaultFlags = []string{"faults", "fault-every", "fault-for", "fault-rest", "faults-at-once", "depose-within"}

func (all flags) has(name string) bool {
	return slices.ContainsFunc(all, func(f flag) bool { return f.name == name })
}

// settings has the settings of an experiment, indexed by the names of their flags.
type settings map[string]systems.Setting

func settingsOf(x *experiment.Experiment) settings {
	byFlag := settings{}
	for _, s := range x.Settings() {
		byFlag[s.Name] = s
	}
	return byFlag
}

// applyTo sets the setting of each flag in x. Its errors do not repeat a value, since the value may be a secret.
func (all flags) applyTo(x *experiment.Experiment) error {
	known := settingsOf(x)
	for _, f := range all {
		s, ok := known[f.name]
		if !ok {
			hint := suggest.Or(f.name, slices.Sorted(maps.Keys(known)), "the help of stalemate run lists the settings")
			return fmt.Errorf("%s has no setting %q; %s", x.System.Describe().Name, f.name, hint)
		}
		if err := s.Set(f.value); err != nil {
			return fmt.Errorf("--%s: %w", f.name, err)
		}
	}
	return nil
}

// implyConnect adds --on connect if a flag names the user's containers or pods.
func (all flags) implyConnect(x *experiment.Experiment) error {
	i := slices.IndexFunc(hostFlags, all.has)
	if i < 0 {
		return nil
	}
	known := settingsOf(x)
	name := hostFlags[i]
	if known[name].String() == "" {
		return fmt.Errorf("--%s: expected a name, found nothing", name)
	}
	if all.has("on") && x.Place == systems.Processes {
		return fmt.Errorf("--%s and --on local cannot be used together", name)
	}
	return known["on"].Set(string(systems.Connected))
}

// check returns an error for flags that exclude each other. It also refuses a flag that has no effect, since
// whoever sets a flag relies on its effect.
func (all flags) check(x *experiment.Experiment) error {
	// A trouble is a named failure scenario, which --trouble chooses.
	if ignored := x.IgnoredByTrouble(all.has); len(ignored) > 0 {
		return fmt.Errorf("--%s has no effect, because a trouble has its own faults and times", ignored[0])
	}
	known := settingsOf(x)
	for _, f := range all {
		s := known[f.name]
		if all.has("schedule") && slices.Contains(randomFaultFlags, f.name) {
			return fmt.Errorf("--%s and --schedule cannot be used together", f.name)
		}
		if !known.worksAt(s, x.Place) {
			return fmt.Errorf("--%s has no effect with --on %s", f.name, x.Place)
		}
		if prerequisite := s.Beside; prerequisite != "" && !known.isSet(prerequisite) {
			return fmt.Errorf("--%s works only with --%s", f.name, prerequisite)
		}
	}
	return nil
}

// worksAt reports whether a setting has an effect in a place, which is where the nodes run (--on). A setting
// works everywhere if it lists no Places, or if one of the settings in its list Unless is set.
func (known settings) worksAt(s systems.Setting, place systems.Place) bool {
	return s.Places == nil || slices.Contains(s.Places, place) || slices.ContainsFunc(s.Unless, known.isSet)
}

// isSet evaluates a condition from Setting.Beside or Setting.Unless. A condition has one of two forms:
//
//	"workload log"  the setting workload has the value "log"
//	"faults"        the setting faults has any value other than "" and "none"
func (known settings) isSet(condition string) bool {
	name, wanted, wantsValue := strings.Cut(condition, " ")
	value := known[name].String()
	if wantsValue {
		return value == wanted
	}
	return value != "" && value != "none"
}

package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// This file lists all faults, and parses the value of --faults. Most faults combine an action with
// a target, as in kill-leader. The basic faults are network and process faults at the two usual
// targets, "leader" and "node". The catalog adds all other actions, and the further targets such as
// "minority" and "broker".

// hardwareActions lists the actions that need a simulated disk or clock.
func hardwareActions() []action { return slices.Concat(diskActions(), clockActions()) }

// clusterTriggers lists the events that a cluster itself reports, and that a script can wait for.
func clusterTriggers() []trigger { return diskTriggers() }

func basicActions() []action { return slices.Concat(networkActions(), processActions()) }

// All lists the basic faults, which hit one node or split the network, and the faults that only
// this system has (Settings.Own). Despite its name, it is a subset of Catalog.
func All(s Settings) (faults []Fault) {
	if s.Delay <= 0 {
		s.Delay = DefaultDelay
	}
	if s.Hold <= 0 {
		s.Hold = DefaultHold
	}
	for _, a := range basicActions() {
		faults = append(faults, a.faultsAt(usualTargets)...)
	}
	return slices.Concat(faults, networkFaults(s), s.Own)
}

// Catalog lists every fault. A fault in Settings.Own hides a general fault of the same name.
func Catalog(s Settings) []Fault {
	faults := All(s)
	taken := faultNames(faults)
	more := extendedFaults()
	faults = slices.Grow(faults, len(more))
	for i := range more {
		if !slices.Contains(taken, more[i].name) {
			faults = append(faults, more[i])
		}
	}
	return faults
}

// extendedFaults lists every action at every target, and the special faults that All lacks. There
// are hundreds, and no setting changes them, so they are built once.
var extendedFaults = sync.OnceValue(func() (all []Fault) {
	targets := slices.Concat(usualTargets, furtherTargets, []target{keyLeaderTarget}, roleTargets())
	for _, a := range slices.Concat(basicActions(), hardwareActions(), memberActions(), connectionActions(), roleLinkActions(), podActions(), []action{terminateAction()}) {
		all = append(all, a.faultsAt(targets)...)
	}
	return slices.Concat(all, []Fault{rollingUpgrade()}, updateFaults(), []Fault{expireStandbys()}, topicFaults(), []Fault{rollingRestart()})
})

// Names lists the names of the basic faults.
func Names() []string { return faultNames(All(Settings{})) }

func faultNames(faults []Fault) (names []string) {
	for _, f := range faults {
		names = append(names, f.Name())
	}
	return names
}

// filterFaults returns the faults for which keep is true. It modifies its argument.
func filterFaults(faults []Fault, keep func(Fault) bool) []Fault {
	return slices.DeleteFunc(faults, func(f Fault) bool { return !keep(f) })
}

// Summary lists the names of faults for a help text. To stay short, it names each further target
// only once, at the end, and not with every action.
func Summary(faults []Fault) string {
	var plain, further []string
	for _, f := range faults {
		suffix := "-" + string(f.target)
		if !f.further() {
			plain = append(plain, f.name)
		} else if !slices.Contains(further, suffix) {
			further = append(further, suffix)
		}
	}
	if len(further) == 0 {
		return strings.Join(plain, ", ")
	}
	return strings.Join(plain, ", ") + " (instead of -node also " + strings.Join(further, ", ") + ")"
}

// Parse converts a comma-separated list of names into faults. An empty list and "none" mean no
// fault.
//
// The first words of a name select all faults that begin with them, unless they are the whole name
// of a fault. So "kill" means kill-leader and kill-node. Other targets than these two need the
// whole name. "partition" is an alias of the action "isolate".
//
// If keys have leaders of their own, as Kafka's partitions do, "kill-leader" means kill-key-leader
// too. That name may be followed by a space and a key. Other faults may be followed by their
// amount, as in "clock-fast 1.05x".
func Parse(list string, s Settings) ([]Fault, error) {
	if list = strings.TrimSpace(list); list == "" || list == noFaults {
		return nil, nil
	}
	var faults []Fault
	for name := range strings.SplitSeq(list, ",") {
		name, argument, _ := strings.Cut(strings.TrimSpace(name), " ")
		argument = strings.TrimSpace(argument)
		selected := s.selectFaults(name)
		if len(selected) == 0 {
			return nil, s.unknownFaultError(name, Meant(name, s))
		}
		if argument != "" && selected[0].target != AtKeyLeader && selected[0].action.checkAmount != nil {
			selected = s.addKeyLeaderFaults(selected)
			if err := setAmounts(selected, argument); err != nil {
				return nil, err
			}
			faults = append(faults, selected...)
			continue
		}
		if argument != "" && (selected[0].target != AtKeyLeader || len(strings.Fields(argument)) > 1) {
			return nil, fmt.Errorf("%.40q after %s: expected a comma between faults; only the target %s is followed by a key", argument, name, AtKeyLeader)
		}
		selected[0].key = argument
		faults = append(faults, s.addKeyLeaderFaults(selected)...)
	}
	return faults, nil
}

// setAmounts replaces the default amounts of some faults.
func setAmounts(faults []Fault, amount string) error {
	for i, f := range faults {
		if f.action.checkAmount == nil {
			return fmt.Errorf("%.40q after %s: expected a comma between faults", amount, f.name)
		}
		if err := f.action.checkAmount(amount); err != nil {
			return fmt.Errorf("after %s: %w", f.name, err)
		}
		faults[i].action.amount = amount
	}
	return nil
}

package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// This file lists all faults, and parses the value of --faults.
//
// Most faults combine an action, which says what is done, with a target, which says to which nodes.
// For example, kill-leader is the action "kill" at the target "leader". A few faults, such as
// halves and rolling-restart, choose their own nodes and have no target.
//
// There are two lists. All returns the short list of basic faults, and Catalog returns every fault.
// The default targets are "leader" and "node" (usualTargets). Faults with any other target, such as
// "minority" or "broker", are only in Catalog.

// hardwareActions lists the actions that need a simulated disk or clock.
func hardwareActions() []action { return slices.Concat(diskActions(), clockActions()) }

// basicActions lists the actions that cut off, pause or kill nodes.
func basicActions() []action { return slices.Concat(networkActions(), processActions()) }

// All lists the basic faults. Despite its name, it is only a part of Catalog. It has the basic
// actions at the default targets, the faults that choose network links, and any faults that the
// system under test defines itself (s.Own).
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

// Catalog lists every fault: the basic faults, followed by each fault of extendedFaults whose name
// is not among them.
func Catalog(s Settings) []Fault {
	faults := All(s)
	basicNames := faultNames(faults)
	extended := extendedFaults()
	faults = slices.Grow(faults, len(extended))
	for i := range extended {
		if !slices.Contains(basicNames, extended[i].name) {
			faults = append(faults, extended[i])
		}
	}
	return faults
}

// extendedFaults lists the faults that Catalog adds to the basic ones. It combines every action
// with every target, so it repeats some basic faults. There are hundreds, and no setting changes
// them, so they are built once.
var extendedFaults = sync.OnceValue(func() (all []Fault) {
	targets := slices.Concat(usualTargets, furtherTargets, []target{keyLeaderTarget}, roleTargets())
	actions := slices.Concat(
		basicActions(), hardwareActions(), memberActions(), connectionActions(), roleLinkActions(),
		podActions(), []action{terminateAction()},
	)
	for _, a := range actions {
		all = append(all, a.faultsAt(targets)...)
	}
	withoutTarget := slices.Concat(
		[]Fault{rollingUpgrade()}, updateFaults(), []Fault{expireStandbys()}, topicFaults(), []Fault{rollingRestart()},
	)
	return slices.Concat(all, withoutTarget)
})

// Names lists the names of the basic faults.
func Names() []string { return faultNames(All(Settings{})) }

func faultNames(faults []Fault) []string { return xslices.ConvertAll(faults, Fault.Name) }

// Summary lists the names of faults for a help text. To stay short, it names each target other than
// the default ones only once, at the end:
//
//	kill-leader, kill-node, halves (instead of -node also -minority, -all)
func Summary(faults []Fault) string {
	var names, otherTargets []string
	for _, f := range faults {
		hasOtherTarget := f.further()
		suffix := "-" + string(f.target)
		if !hasOtherTarget {
			names = append(names, f.name)
		} else if !slices.Contains(otherTargets, suffix) {
			otherTargets = append(otherTargets, suffix)
		}
	}
	if len(otherTargets) == 0 {
		return strings.Join(names, ", ")
	}
	return strings.Join(names, ", ") + " (instead of -node also " + strings.Join(otherTargets, ", ") + ")"
}

// Parse converts a comma-separated list into faults. An empty list and "none" mean no fault. An
// item of the list has one of these forms:
//
//	kill-minority          the full name of one fault
//	kill                   a prefix, for the default targets: kill-leader and kill-node
//	clock-fast 1.05x       a name or a prefix, with an amount that replaces the default
//	kill-key-leader t-0    a fault at the leader of one key, here the Kafka partition t-0
//
// A full name takes precedence over a prefix. "partition" is an alias of the action "isolate".
//
// In some systems, such as Kafka, each key has a leader of its own besides the cluster's leader.
// There, a fault at the leader selects both: kill-leader also adds kill-key-leader.
func Parse(list string, s Settings) ([]Fault, error) {
	if list = strings.TrimSpace(list); list == "" || list == noFaults {
		return nil, nil
	}
	var faults []Fault
	for item := range strings.SplitSeq(list, ",") {
		selected, err := s.parseListItem(item)
		if err != nil {
			return nil, err
		}
		faults = append(faults, selected...)
	}
	return faults, nil
}

// parseListItem returns the faults that one item of a list selects, by the rules of Parse.
func (s Settings) parseListItem(item string) ([]Fault, error) {
	name, argument, _ := strings.Cut(strings.TrimSpace(item), " ")
	argument = strings.TrimSpace(argument)
	selected := s.selectFaults(name)
	if len(selected) == 0 {
		return nil, s.unknownFaultError(name, Meant(name, s))
	}
	if argument == "" {
		return s.addKeyLeaderFaults(selected), nil
	}
	// The first fault decides what the argument means. Only a full name selects a fault that takes
	// a key, so there is then no other fault. An amount is checked for each fault by setAmounts.
	takesKey := selected[0].target == AtKeyLeader
	takesAmount := !takesKey && selected[0].action.checkAmount != nil
	switch {
	case takesKey && len(strings.Fields(argument)) == 1:
		selected[0].key = argument
		return selected, nil
	case takesAmount:
		selected = s.addKeyLeaderFaults(selected)
		return selected, setAmounts(selected, argument)
	}
	return nil, fmt.Errorf("%.40q after %s: expected a comma between faults; only the target %s is followed by a key", argument, name, AtKeyLeader)
}

// setAmounts replaces the default amount of each fault. It fails if one of the faults takes no
// amount, or does not accept this one.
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

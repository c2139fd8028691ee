package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// newFaultsHelp returns the help page that lists all faults. Below it is a page for each system.
func newFaultsHelp(all []systems.System) *cobra.Command {
	c := &cobra.Command{
		Use:   "faults",
		Short: "The faults that run and hunt can inject",
	}
	if len(all) == 0 {
		return c // the page is not asked for, and would take half of the start-up time
	}
	c.Long = listFaults(nemesis.Catalog(nemesis.Settings{}), nil) + `

No system supports all of these, and some systems have further faults.
"stalemate help faults SYSTEM" lists those of one system. docs/faults.md says
how to write a schedule, and docs/reference/faults.md what each fault needs.`
	for _, s := range all {
		name := s.Describe().Name
		c.AddCommand(&cobra.Command{Use: name, Short: "The faults of " + name, Long: systemFaultsPage(s)})
	}
	return c
}

// faultSettings returns settings that have the system's own faults.
func faultSettings(s systems.System) nemesis.Settings {
	return nemesis.Settings{Own: nemesis.OwnFaultsOf(s)}
}

// systemFaultsPage returns the page about the faults that a system supports with its default settings.
func systemFaultsPage(s systems.System) string {
	d := s.Describe()
	settings := faultSettings(s)
	shapes := experiment.Shapes(s)
	possible := func(p systems.Place) []nemesis.Fault {
		return slices.DeleteFunc(nemesis.Catalog(settings), func(f nemesis.Fault) bool {
			return !slices.Contains(d.Places, p) || f.Available(shapes[slices.Index(d.Places, p)]) != nil
		})
	}
	faults := possible(systems.Processes)
	var notes []string
	inContainers := possible(systems.Containers)
	if only := faultsMissingFrom(faults, inContainers); only != nil {
		where := "Only with --on local: "
		if slices.Contains(d.Places, systems.Simulator) {
			where = "Not with --on docker: "
		}
		notes = append(notes, where+strings.Join(only, ", ")+".")
	}
	if only := faultsMissingFrom(inContainers, faults); only != nil {
		notes = append(notes, "Only with --on docker: "+strings.Join(only, ", ")+".")
	}
	for _, f := range inContainers {
		if !slices.ContainsFunc(faults, func(g nemesis.Fault) bool { return g.Name() == f.Name() }) {
			faults = append(faults, f)
		}
	}
	if canAdopt(s) {
		adopted := slices.DeleteFunc(nemesis.Catalog(nemesis.Settings{}), func(f nemesis.Fault) bool { return f.Available(shapes[len(shapes)-1]) != nil })
		if len(faults) == 0 {
			return listFaults(adopted, nil) + "\n\nThese faults need --compose, --containers or --pods."
		}
		notes = append(notes, "Not with --compose, --containers or --pods: "+strings.Join(faultsMissingFrom(faults, adopted), ", ")+".")
		faults = append(faults, slices.DeleteFunc(adopted, func(f nemesis.Fault) bool { return f.Action() != nemesis.DeletePod })...)
	}
	if slices.Contains(d.Places, systems.Simulator) {
		simulated := slices.DeleteFunc(possible(systems.Simulator), func(f nemesis.Fault) bool { return !experiment.CanSimulate(f) })
		notes = append(notes, "Not with --on sim: "+strings.Join(faultsMissingFrom(faults, simulated), ", ")+".")
		if only := faultsMissingFrom(simulated, faults); only != nil {
			notes = append(notes, "Only with --on sim: "+strings.Join(only, ", ")+".")
		}
		faults = append(faults, slices.DeleteFunc(simulated, func(f nemesis.Fault) bool {
			return slices.ContainsFunc(faults, func(g nemesis.Fault) bool { return g.Name() == f.Name() })
		})...)
	}
	if shapes[0].Updates.By != "" {
		notes = append(notes, "--trouble aims some of these faults at one way to diverge; see \"stalemate help troubles\".")
	}
	notes = append(notes, `These are the faults of `+d.Name+` with its default settings. "stalemate help faults" also lists those that need other settings.`)
	return listFaults(faults, d.Faults) + "\n\n" + strings.Join(notes, "\n\n")
}

// faultsMissingFrom names the entries of some faults that others do not have.
func faultsMissingFrom(some, others []nemesis.Fault) (names []string) {
	have := nemesis.Index(others)
	for _, e := range nemesis.Index(some) {
		if !slices.ContainsFunc(have, func(o nemesis.Entry) bool { return o.Name == e.Name }) {
			names = append(names, e.Name)
		}
	}
	return names
}

// listFaults lists actions, targets, and faults without a target. own describes the faults that
// only one system has.
func listFaults(faults []nemesis.Fault, own map[string]string) string {
	var actions, targets, others, allTargets []string
	for _, t := range nemesis.TargetIndex() {
		targets = append(targets, listed(t.Name, t.About, faultColumn))
		allTargets = append(allTargets, t.Name)
	}
	for _, e := range nemesis.Index(faults) {
		about := cmp.Or(own[e.Name], e.About)
		if e.Targets == nil {
			others = append(others, listed(e.Name, about, faultColumn))
			continue
		}
		if len(e.Targets) < len(allTargets) {
			about += " (targets: " + strings.Join(e.Targets, ", ") + ")"
		}
		actions = append(actions, listed(e.Name, about, faultColumn))
	}
	var roles []string
	for _, e := range nemesis.RoleIndex(faults) {
		if len(e.Targets) > 0 {
			e.About += "; also " + strings.Join(e.Targets, ", ")
		}
		roles = append(roles, listed(e.Name, e.About, faultColumn))
	}
	return `--faults takes a list of faults, such as --faults kill-leader,halves.

Most faults are an action and a target: kill-leader kills the leader. An action
alone stands for two faults: kill means kill-leader and kill-node. Other names
can be shortened to their first word: cut means cut-one-way.` +
		section("Actions, and what they do to a node", actions) + section("Targets", targets) +
		section("Targets for nodes with roles, and for keys with leaders", roles) + section("Faults without a target", others)
}

// faultColumn is where the descriptions of faults begin.
const faultColumn = 19

package rootcmd

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file generates "stalemate help faults" and "stalemate help faults SYSTEM" from the catalog
// in package nemesis. Which faults a system supports depends on its place: whether its nodes are
// local processes, containers or simulated. A systems.Shape describes what a cluster in one place
// allows.

// newFaultsHelp returns the help page that lists all faults, with a subpage for each system. The
// caller passes no systems if the command line does not ask for this page.
func newFaultsHelp(all []systems.System) *cobra.Command {
	c := &cobra.Command{
		Use:   "faults",
		Short: "The faults that run and hunt can inject",
	}
	if len(all) == 0 {
		return c // building the unneeded text would take half of the start-up time
	}
	c.Long = ListFaults(nemesis.Catalog(nemesis.Settings{}), nil) + `

No system supports all of these, and some systems have further faults.
"stalemate help faults SYSTEM" lists one system's faults. docs/reference/faults.md
says what each fault needs, and how to write a schedule.`
	for _, s := range all {
		name := s.Describe().Name
		c.AddCommand(&cobra.Command{Use: name, Short: "The faults of " + name, Long: systemFaultsPage(s)})
	}
	return c
}

// systemFaultsPage returns the help page for one system. It lists every fault that the system
// supports in some place with its default settings, followed by notes on the faults that some
// places lack.
func systemFaultsPage(s systems.System) string {
	description := s.Describe()
	settings := nemesis.Settings{Own: nemesis.OwnFaultsOf(s)}
	// shapes has one entry for each of description.Places. If the system can also run in the user's
	// own containers or pods (CanAdopt), one more entry at the end describes those nodes.
	shapes := experiment.Shapes(s)
	supportedIn := func(p systems.Place) []nemesis.Fault {
		i := slices.Index(description.Places, p)
		if i < 0 {
			return nil
		}
		return availableFaults(settings, shapes[i])
	}
	hasSimulator := slices.Contains(description.Places, systems.Simulator)

	// Start with the faults of local processes. Each further place adds its faults to the list, and
	// notes on how it differs from the list so far.
	faults := supportedIn(systems.Processes)
	var notes []string

	inContainers := supportedIn(systems.Containers)
	if names := faultsMissingFrom(faults, inContainers); names != nil {
		where := "Only with --on local: "
		if hasSimulator {
			where = "Not with --on docker: "
		}
		notes = append(notes, where+strings.Join(names, ", ")+".")
	}
	if names := faultsMissingFrom(inContainers, faults); names != nil {
		notes = append(notes, "Only with --on docker: "+strings.Join(names, ", ")+".")
	}
	faults = appendNewFaults(faults, inContainers)

	if cli.CanAdopt(s) {
		adopted := availableFaults(nemesis.Settings{}, shapes[len(shapes)-1])
		if len(faults) == 0 { // stalemate cannot start this system itself
			return ListFaults(adopted, nil) + "\n\nThese faults need --compose, --containers, --pods or --ssh."
		}
		notes = append(notes, "Not with --compose, --containers, --pods or --ssh: "+strings.Join(faultsMissingFrom(faults, adopted), ", ")+".")
		// Of these faults, add only the deletion of a pod, which no other place has.
		faults = append(faults, slices.DeleteFunc(adopted, func(f nemesis.Fault) bool { return f.Action() != nemesis.DeletePod })...)
	}

	if hasSimulator {
		simulated := slices.DeleteFunc(supportedIn(systems.Simulator), func(f nemesis.Fault) bool { return !experiment.CanSimulate(f) })
		notes = append(notes, "Not with --on sim: "+strings.Join(faultsMissingFrom(faults, simulated), ", ")+".")
		if names := faultsMissingFrom(simulated, faults); names != nil {
			notes = append(notes, "Only with --on sim: "+strings.Join(names, ", ")+".")
		}
		faults = appendNewFaults(faults, simulated)
	}

	// Only systems in which brokers get metadata updates from a controller support --trouble.
	if shapes[0].Updates.By != "" {
		notes = append(notes, "--trouble aims some of these faults at one way to diverge; see \"stalemate help troubles\".")
	}
	notes = append(notes, `These are the faults of `+description.Name+` with its default settings. "stalemate help faults" also lists those that need other settings.`)
	return ListFaults(faults, description.Faults) + "\n\n" + strings.Join(notes, "\n\n")
}

// availableFaults returns the faults of the catalog that a cluster of the given shape allows.
func availableFaults(settings nemesis.Settings, shape systems.Shape) []nemesis.Fault {
	return slices.DeleteFunc(nemesis.Catalog(settings), func(f nemesis.Fault) bool { return f.Available(shape) != nil })
}

// appendNewFaults appends each fault in more whose name is not yet in faults.
func appendNewFaults(faults, more []nemesis.Fault) []nemesis.Fault {
	for _, f := range more {
		if !slices.ContainsFunc(faults, func(g nemesis.Fault) bool { return g.Name() == f.Name() }) {
			faults = append(faults, f)
		}
	}
	return faults
}

// faultsMissingFrom returns the names of the faults that are in some but not in others. The names
// are the entries of the help page, so kill-leader and kill-node count as one entry, kill.
func faultsMissingFrom(some, others []nemesis.Fault) (names []string) {
	have := nemesis.Index(others)
	for _, e := range nemesis.Index(some) {
		if !slices.ContainsFunc(have, func(o nemesis.Entry) bool { return o.Name == e.Name }) {
			names = append(names, e.Name)
		}
	}
	return names
}

// ListFaults formats faults as the sections of a help page: actions, targets, targets that depend
// on a node's role, and faults without a target. own maps the names of a system's own faults to
// their descriptions.
func ListFaults(faults []nemesis.Fault, own map[string]string) string {
	var actions, targets, others, allTargets []string
	for _, t := range nemesis.TargetIndex() {
		targets = append(targets, cli.ListItem(t.Name, t.About, faultColumn))
		allTargets = append(allTargets, t.Name)
	}
	for _, e := range nemesis.Index(faults) {
		about := cmp.Or(own[e.Name], e.About)
		if e.Targets == nil {
			others = append(others, cli.ListItem(e.Name, about, faultColumn))
			continue
		}
		if len(e.Targets) < len(allTargets) {
			about += " (targets: " + strings.Join(e.Targets, ", ") + ")"
		}
		actions = append(actions, cli.ListItem(e.Name, about, faultColumn))
	}
	var roles []string
	for _, e := range nemesis.RoleIndex(faults) {
		if len(e.Targets) > 0 {
			e.About += "; also " + strings.Join(e.Targets, ", ")
		}
		roles = append(roles, cli.ListItem(e.Name, e.About, faultColumn))
	}
	return `--faults takes a list of faults, such as --faults kill-leader,halves.

Most faults are an action and a target: kill-leader kills the leader. An action
alone stands for two faults: kill means kill-leader and kill-node. Other names
can be shortened to their first word: cut means cut-one-way.` +
		cli.HelpSection("Actions, and what they do to a node", actions) + cli.HelpSection("Targets", targets) +
		cli.HelpSection("Targets for nodes with roles, and for keys with leaders", roles) + cli.HelpSection("Faults without a target", others)
}

// faultColumn is where the descriptions of faults begin.
const faultColumn = 19

package experiment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/experiment/place/containers"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// The settings that name containers of the user.
const (
	composeSetting    = "compose"
	containersSetting = "containers"
	podsSetting       = "pods"
	sshSetting        = "ssh"
)

// Adopts reports whether the nodes are containers that the user names with Compose, Containers or Pods, or hosts of SSH.
func (x *Experiment) Adopts() bool { return cmp.Or(x.Compose, x.Containers, x.Pods, x.SSH) != "" }

// canAdopt reports whether the system can be given such containers.
func (x *Experiment) canAdopt() bool { return x.System.Abilities().Adoption != nil }

func (x *Experiment) adoptionSettings() []systems.Setting {
	if !x.canAdopt() {
		return nil
	}
	all := []systems.Setting{
		{Name: composeSetting, Usual: true, To: systems.Lines{Text: &x.Compose, Given: &x.given.compose},
			Usage: "test the cluster of a Compose `file`, which is started if it does not run; may be repeated"},
		{Name: containersSetting, Usual: true, To: &x.Containers, Given: &x.given.containers, Usage: "test the cluster in running containers, whose `names` are separated by commas"},
		{Name: "services", To: &x.Services, Given: &x.given.services, Beside: composeSetting, Usage: "`names` of the services that are the nodes (default: those that answer)"},
		{Name: "project-name", To: &x.ProjectName, Given: &x.given.projectName, Beside: composeSetting, Usage: "`name` of the Compose project (default: the one that was made from the file)"},
		{Name: "profile", To: systems.Lines{Text: &x.Profiles, Given: &x.given.profiles}, Beside: composeSetting, Usage: "`name` of a Compose profile to enable; may be repeated"},
		{Name: "env-file", To: systems.Lines{Text: &x.EnvFiles, Given: &x.given.envFiles}, Beside: composeSetting, Usage: "`file` with variables for Compose, instead of .env; may be repeated"},
	}
	for i := range all {
		all[i].Group, all[i].Places = systems.GroupCluster, []systems.Place{systems.Connected}
	}
	return all
}

// containersPlace returns the place of an experiment whose settings or whose file name containers.
func (x Experiment) containersPlace() (_ containers.Deployment, contained bool, _ error) {
	if x.Compose != "" || x.Containers != "" {
		in, err := x.namedContainers()
		return in, true, err
	}
	if file := x.systemFromFile(); file != nil {
		choice, ok := file.Choice()
		return containers.Deployment{Guest: guestOf(file, x.Place), Chosen: choice}, ok, nil
	}
	return containers.Deployment{}, false, nil
}

// namedContainers is containersPlace for the settings.
func (x Experiment) namedContainers() (in containers.Deployment, err error) {
	g, ok := guest.BuiltIn(x.System, x.clientPort)
	switch {
	case !ok:
		return in, fmt.Errorf("%s cannot run in containers that it did not start", x.System.Describe().Name)
	case x.Compose != "" && x.Containers != "":
		return in, errors.New("--compose and --containers cannot be used together; --services chooses among the services of a Compose file")
	case slices.Contains(splitList(x.Containers), "") || slices.Contains(splitList(x.Services), ""):
		return in, errors.New("--containers and --services: expected names that are separated by single commas")
	}
	choice := docker.Choice{
		Services: splitList(x.Services), Containers: splitList(x.Containers),
		Project: x.ProjectName, Profiles: splitList(strings.ReplaceAll(x.Profiles, "\n", ",")), EnvFiles: linesOf(x.EnvFiles),
	}
	if files := linesOf(x.Compose); files != nil {
		choice.Compose = files[0]
		choice.MoreFiles = files[1:]
	}
	if slices.Contains(slices.Concat(linesOf(x.Compose), choice.Profiles, choice.EnvFiles), "") {
		return in, errors.New("--compose, --profile and --env-file: expected a name, found nothing")
	}
	return containers.Deployment{Guest: g, Chosen: choice}, nil
}

// linesOf splits the value of a setting of type systems.Lines.
func linesOf(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}

// splitList splits names that are separated by commas.
func splitList(names string) []string {
	if names == "" {
		return nil
	}
	return strings.Split(strings.ReplaceAll(names, " ", ""), ",")
}

// UseContainerDefaults gives an experiment that Adopts containers the workload and the faults that its
// system usually has there. given reports whether the user has set a setting, which then stays. So does
// one that an experiment file has set.
func (x *Experiment) UseContainerDefaults(given func(setting string) bool) {
	if !x.canAdopt() || !x.Adopts() || x.given.workload || given("workload") || x.hasRealTrouble() {
		return
	}
	for _, setting := range x.Settings() {
		if setting.Beside == "workload "+x.Workload && given(setting.Name) {
			return
		}
	}
	usual := x.System.Abilities().Adoption()
	x.Workload = cmp.Or(usual.Workload, x.Workload)
	hasOwnFaults := x.given.faults || x.given.schedule || given("faults") || given("schedule")
	if usual.Faults != "" && !hasOwnFaults {
		x.Faults = usual.Faults
		x.optionalFaults = true
	}
}

package migrate

import (
	"encoding/json"
	"io/fs"
	"path"
	"slices"
)

// HuntFormat is the current version of hunt.json.
const HuntFormat = 2

// huntFormat returns the format of the hunt.json in a folder.
func huntFormat(folder fs.FS) format {
	return format{
		name: "a hunt", versionField: "format", current: HuntFormat,
		steps: map[int]func(object) error{
			1: func(hunt object) error { return upgradeHunt1(hunt, folder) },
		},
	}
}

// UpgradeHunt returns the content of a hunt.json of any release in the current version. folder is the hunt's.
func UpgradeHunt(text []byte, folder fs.FS) ([]byte, error) {
	return huntFormat(folder).upgrade(text)
}

// upgradeHunt1 turns a hunt of format 1 into format 2.
func upgradeHunt1(hunt object, folder fs.FS) error {
	renameSettingsOfHunt(hunt)
	givenFlags := field[[]object](field[object](hunt, "subject"), "flags")
	hunt.changeElements("findings", func(finding object) {
		finding.changeObject("required", expandTabsOfPolicy)
		if wasInVirtualTime(folder, field[string](finding, "run")) {
			addHandshakes(finding, givenFlags)
		}
	})
	return nil
}

// renameSettingsOfHunt gives each setting in a hunt the name of its flag.
func renameSettingsOfHunt(hunt object) {
	system := field[string](field[object](hunt, "subject"), "target")
	rename := func(flag object) { renameFlag(system, flag) }
	hunt.changeObject("subject", func(subject object) { subject.changeElements("flags", rename) })
	hunt.changeElements("findings", func(finding object) {
		finding.changeObject("trial", func(trial object) { trial.changeElements("flags", rename) })
	})
	hunt.changeObject("covered", func(covered object) {
		counts := object{}
		for assignment, count := range field[object](covered, "settings") {
			counts[renamedAssignment(system, assignment)] = count
		}
		setField(covered, "settings", counts)
	})
}

// wasInVirtualTime reports whether a run that a hunt has kept was made by go test.
func wasInVirtualTime(folder fs.FS, runName string) bool {
	text, err := fs.ReadFile(folder, path.Join("runs", runName, "run.json"))
	var run object
	if err != nil || json.Unmarshal(text, &run) != nil {
		return false
	}
	return field[string](run, "deployment") == "test"
}

// addHandshakes does for a finding what [UpgradeSchedule] does for its schedule. The hunt writes that schedule again, in the
// current version, and it has to keep its meaning. givenFlags are those that the user gave for all trials.
func addHandshakes(finding object, givenFlags []object) {
	length := field[[]object](finding, "length")
	var names []string
	for _, flag := range slices.Concat(field[[]object](field[object](finding, "trial"), "flags"), length) {
		names = append(names, field[string](flag, "name"))
	}
	setsHandshakes := func(flag object) bool { return field[string](flag, "name") == quickHandshakes }
	if !impliesQuickHandshakes(names) || slices.ContainsFunc(givenFlags, setsHandshakes) {
		return
	}
	flag := object{}
	setField(flag, "name", quickHandshakes)
	setField(flag, "value", "true")
	setField(finding, "length", append(length, flag))
}

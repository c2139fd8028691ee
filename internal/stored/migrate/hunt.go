package migrate

import (
	"encoding/json"
	"io/fs"
	"path"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// This file upgrades hunt.json. A hunt searches for bugs with many short random runs, called trials. A bug that it has
// found is a finding. These parts of hunt.json matter here:
//
//	subject.flags             the flags that the user gave for all trials
//	covered.settings          counts by setting, with keys such as "servers=3"
//	findings[].trial.flags    the flags that the hunt chose for the trial that showed the finding
//	findings[].length         the flags that are added to those when the finding is replayed, such as time
//	findings[].required       what was required of the trial's run, which may include the text of a policy
//	findings[].seen           how many trials showed it, of which findings[].inherited were in earlier rounds
//	findings[].run            the name of that run, in the hunt's folder "runs"

// HuntFormat is the current version of hunt.json.
const HuntFormat = 3

// huntFormat returns the format of the hunt.json in a folder.
func huntFormat(folder fs.FS) format {
	return format{
		name: "a hunt", versionField: "format", current: HuntFormat,
		steps: map[int]func(object) error{
			1: func(hunt object) error { return upgradeHunt1(hunt, folder) },
			2: upgradeHunt2,
		},
	}
}

// UpgradeHunt returns the content of a hunt.json of any release in the current version. folder is the folder of
// the hunt, from which it reads the runs of the findings.
func UpgradeHunt(text []byte, folder fs.FS) ([]byte, error) {
	return huntFormat(folder).upgrade(text)
}

// upgradeHunt1 turns a hunt of format 1 into format 2. Each change lets today's code replay the findings as they ran:
//
//   - Settings get the names of their flags, since their other names are no longer accepted.
//   - A policy that is indented with tabs gets spaces, since a replay requires that policy again, and YAML forbids tabs.
//   - A finding in virtual time gets the setting for quick handshakes, if it relied on them without saying so.
func upgradeHunt1(hunt object, folder fs.FS) error {
	renameSettingsOfHunt(hunt)
	givenFlags := field[[]object](field[object](hunt, "subject"), "flags")
	hunt.changeElements("findings", func(finding object) {
		finding.changeObject("required", expandTabsOfPolicy)
		if wasInVirtualTime(folder, field[string](finding, "run")) {
			addQuickHandshakes(finding, givenFlags)
		}
	})
	return nil
}

// upgradeHunt2 turns a hunt of format 2 into format 3, in which "findings" has only what showed in the present round.
// A finding that a round has only inherited was never replayed, so it moves to "old_findings", with the hunt's subject.
func upgradeHunt2(hunt object) error {
	var shown, inherited []object
	for _, finding := range field[[]object](hunt, "findings") {
		inheritedCount := field[int](finding, "inherited")
		if inheritedCount == 0 || field[int](finding, "seen") > inheritedCount {
			shown = append(shown, finding)
			continue
		}
		setField(finding, "subject", field[object](hunt, "subject"))
		inherited = append(inherited, finding)
	}
	if len(inherited) > 0 {
		setField(hunt, "findings", shown)
		setField(hunt, "old_findings", inherited)
	}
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

// wasInVirtualTime reports whether a run that a hunt has kept was made by go test, which uses a simulated clock.
//
// It returns false if the run is missing or cannot be read, so the finding gets no further setting, and the hunt can still
// be opened. Package hunt skips such a run too when it decides whether go test replays the findings.
func wasInVirtualTime(folder fs.FS, runName string) bool {
	text, err := fs.ReadFile(folder, path.Join("runs", runName, "run.json"))
	var run object
	if err != nil || json.Unmarshal(text, &run) != nil {
		return false
	}
	return field[string](run, "deployment") == "test"
}

// addQuickHandshakes adds quick-handshakes=true to a finding that ran before that setting existed. The setting exempts
// handshakes from the delays of the network. Those releases always did so, but the current default does not, so a replay
// would have another timing.
//
// [UpgradeSchedule] adds the same setting to a schedule of version 1. That is not enough, because the hunt writes the
// finding's schedule again from hunt.json, and marks it with the current version.
//
// givenFlags are the flags that the user gave for all trials.
func addQuickHandshakes(finding object, givenFlags []object) {
	if slices.Contains(namesOfFlags(givenFlags), quickHandshakes) {
		return // the user chose how the handshakes were
	}
	// Decide as UpgradeSchedule would, from the flags in the finding's schedule. givenFlags are not written there.
	trialFlags := field[[]object](field[object](finding, "trial"), "flags")
	replayFlags := field[[]object](finding, "length")
	if !impliesQuickHandshakes(namesOfFlags(slices.Concat(trialFlags, replayFlags))) {
		return
	}
	// Despite its name, "length" can hold any flag. From there the setting reaches the schedule and the replays, while the
	// trial's flags remain those that the hunt chose.
	flag := object{}
	setField(flag, "name", quickHandshakes)
	setField(flag, "value", "true")
	setField(finding, "length", append(replayFlags, flag))
}

// namesOfFlags returns the name of each flag. A flag is an object such as {"name": "keys", "value": "3"}.
func namesOfFlags(flags []object) []string {
	return xslices.ConvertAll(flags, func(flag object) string { return field[string](flag, "name") })
}

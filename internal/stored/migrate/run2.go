package migrate

import (
	"encoding/json"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file upgrades a run.json of version 2. All releases from 148db75 to c6db57f7 wrote that version, although each
// added fields. So the step has to look at which fields a run has.

// upgradeRun2 turns a run of version 2 into version 3.
func upgradeRun2(run object, readVerdict func() ([]byte, error)) error {
	if err := replaceWarningsWithNotes(run); err != nil {
		return err
	}
	addCrashes(run)
	renameSettingsOfRun(run)
	run.changeObject("required", expandTabsOfPolicy)

	if verdict := verdictOrNil(readVerdict); verdict != nil {
		addRequired(run, field[object](verdict, "final"))
		markOutdatedVerdict(run, verdict)
	}
	return nil
}

// verdictOrNil returns the verdict of a run, or nil if it is missing or damaged. The run must open even then, since
// checking it again is the remedy.
func verdictOrNil(readVerdict func() ([]byte, error)) (verdict object) {
	text, err := readVerdict()
	if err != nil || json.Unmarshal(text, &verdict) != nil {
		return nil
	}
	return verdict
}

// replaceWarningsWithNotes leaves a single list of warnings. Version 2 has their texts in "warnings", and most releases
// repeated them in "notes", together with their codes.
func replaceWarningsWithNotes(run object) error {
	if !run.has("warnings") {
		return nil
	}
	var warnings []string
	if err := json.Unmarshal(run["warnings"], &warnings); err != nil {
		return err // a damaged warning may be the one that keeps the run from passing
	}
	setField(run, "notes", notesOf(warnings, field[[]histories.Note](run, "notes")))
	delete(run, "warnings")
	return nil
}

// addCrashes sets "crashes" in a run that lacks it. The first releases noticed a crash only if a node ended while it was
// restarted after a fault, and listed that node in "not_restarted".
func addCrashes(run object) {
	if run.has("crashes") {
		return
	}
	var crashes []object
	for _, node := range field[[]object](run, "not_restarted") {
		if field[bool](node, "ended") {
			crashes = append(crashes, object{"node": node["node"], "fault": node["fault"]})
		}
	}
	if crashes != nil {
		setField(run, "crashes", crashes)
	}
}

// renameSettingsOfRun gives each setting in a run the name of its flag.
func renameSettingsOfRun(run object) {
	system := field[string](run, "system")
	run.changeObject("settings", func(settings object) { renameSettings(system, settings) })
	if command := field[[]string](run, "command"); command != nil {
		setField(run, "command", renamedCommand(system, command))
	}
}

// addRequired sets "required" in a run that had requirements but did not save them, like the runs of release f523b8e.
// final is the final answer in the run's verdict, or nil.
//
// That answer lists each requirement with its result, but not the anomalies that a policy allowed. That is enough to
// report the answer, but not to compute it again. So the requirements are marked as incomplete.
func addRequired(run, final object) {
	if run.has("required") {
		return
	}
	required := object{}
	for _, requirement := range field[[]object](final, "requirements") {
		switch field[string](requirement, "from") {
		case "--fail-on":
			conditions := field[[]string](required, "fail_on")
			setField(required, "fail_on", append(conditions, field[string](requirement, "about")))
		case "--max-overlap":
			required["max_overlap_ns"] = requirement["limit_ns"]
		}
	}
	hadFlags := required.has("fail_on") || required.has("max_overlap_ns")
	hadPolicy := field[string](final, "policy") != ""
	if hadFlags || hadPolicy {
		setField(required, "incomplete", true)
		setField(run, "required", required)
	}
}

// markOutdatedVerdict marks an interrupted run whose verdict ignores the interruption. The first releases let such a run pass.
func markOutdatedVerdict(run, verdict object) {
	if field[string](run, "outcome") == "interrupted" && !verdict.has("unfinished") {
		setField(run, "verdict_outdated", true)
	}
}

package migrate

// This file upgrades journals, which say what "stalemate clean" has to undo after a killed run. Releases up to commit
// c6db57f7 wrote their records without a version. Such records count as version 1.

// The current versions of the records in journals.
const (
	// LeftoverVersion is the version of to-remove.json, which names the data that a run has created in somebody's cluster.
	LeftoverVersion = 2
	// ContainersVersion is the version of to-restore.jsonl, which says what a run has done to somebody's containers.
	ContainersVersion = 2
)

var leftoverFormat = format{
	name: "a journal", versionField: "version", current: LeftoverVersion, mayLackVersion: true,
	steps: map[int]func(object) error{
		1: upgradeLeftover1,
	},
}

var containersFormat = format{
	name: "a journal", versionField: "version", current: ContainersVersion, mayLackVersion: true,
	steps: map[int]func(object) error{
		1: upgradeContainers1,
	},
}

// UpgradeLeftover returns a record of to-remove.json in the current version.
func UpgradeLeftover(text []byte) ([]byte, error) { return leftoverFormat.upgrade(text) }

// UpgradeContainers returns a record of to-restore.jsonl in the current version.
func UpgradeContainers(text []byte) ([]byte, error) { return containersFormat.upgrade(text) }

// upgradeLeftover1 gives each setting the name of its flag (see setting_names.go). Unlike in renameSettings, each setting
// has a list of values, as in {"brokers": ["3"]}.
func upgradeLeftover1(leftover object) error {
	leftover.changeObject("settings", func(settings object) {
		for stored, r := range renamings[field[string](leftover, "system")] {
			values := field[[]string](settings, stored)
			if values == nil {
				// The setting is absent, or is not a list of strings. Leave such a value, so that decoding reports it.
				continue
			}
			for i := range values {
				values[i] = r.convert(values[i])
			}
			setField(settings, r.flag, values)
			delete(settings, stored)
		}
	})
	return nil
}

// upgradeContainers1 sets "started_all" in a record that names a Compose project but has no field "start". The first
// releases always started the whole project, and so did not record which parts of it they had started.
func upgradeContainers1(record object) error {
	if record.has("compose") && !record.has("start") {
		setField(record, "started_all", true)
	}
	return nil
}

package migrate

// This file upgrades run.json, which describes a run. The step from version 2 is in run2.go.

// RunVersion is the current version of run.json.
const RunVersion = 3

// runFormat returns the format of run.json. readVerdict is as in [UpgradeRun].
func runFormat(readVerdict func() ([]byte, error)) format {
	return format{
		name: "a run", versionField: "version", current: RunVersion,
		steps: map[int]func(object) error{
			1: upgradeRun1,
			2: func(run object) error { return upgradeRun2(run, readVerdict) },
		},
	}
}

// UpgradeRun returns the content of a run.json of any release in the current version. readVerdict returns the content of
// the verdict.json in the same folder. It is called only for earlier versions, and may fail.
func UpgradeRun(text []byte, readVerdict func() ([]byte, error)) ([]byte, error) {
	return runFormat(readVerdict).upgrade(text)
}

// upgradeRun1 turns a run of version 1 into version 2. The versions differ only in their histories: in version 1, what
// a write wrote has to be taken from its response, whatever its invocation says. The step leaves the history alone, and
// sets the field that tells the reader of the history to do that.
func upgradeRun1(run object) error {
	setField(run, "writes_in_answers", true)
	return nil
}

package migrate

import "testing"

func TestEveryVersionHasAStep(t *testing.T) {
	for _, f := range []format{verdictFormat, runFormat(nil), huntFormat(nil), leftoverFormat, containersFormat} {
		for version := 1; version < f.current; version++ {
			if f.steps[version] == nil {
				t.Errorf("no step upgrades %s of format %d", f.name, version)
			}
		}
	}
	for version := 1; version < ScheduleVersion; version++ {
		if scheduleSteps[version] == nil {
			t.Errorf("no step upgrades a schedule of version %d", version)
		}
	}
}

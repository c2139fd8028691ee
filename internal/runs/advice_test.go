package runs

import "testing"

func TestAdviceNamesOnlyFlagsThatCanHelp(t *testing.T) {
	type settings = map[string]string
	paced := settings{"time": "30s", "faults": "isolate-leader", "fault-for": "0s", "depose-within": "20s"}
	fixed := settings{"time": "30s", "faults": "isolate-leader", "fault-for": "1s", "depose-within": "0s"}
	scheduled := settings{"time": "90s", "faults": "none", "schedule": "faults.txt", "fault-for": "5s", "depose-within": "0s"}
	for _, c := range []struct {
		info         Info
		more, longer string
	}{
		{
			Info{Settings: paced, Repeats: RepeatsUpToLimit},
			"a busy machine makes that likely, so try again with less load on it", "raise --depose-within",
		},
		{
			Info{Settings: paced, Repeats: RepeatsWithoutTime},
			"leave out --time, so that the run repeats its faults until they hit", "raise --depose-within, and --time to make room",
		},
		{Info{Settings: fixed}, "raise --time", "raise --fault-for, and --time to make room"},
		{Info{Settings: scheduled}, "run the schedule again", "make these faults longer in the schedule"},
		{Info{}, "", ""},
	} {
		if more, longer := c.info.AdviseMoreFaults(), c.info.AdviseLongerFaults(); more != c.more || longer != c.longer {
			t.Errorf("%v, %q: got %q and %q", c.info.Settings, c.info.Repeats, more, longer)
		}
	}
}

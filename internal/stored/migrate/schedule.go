package migrate

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
)

// This file upgrades schedules. A schedule is a text file that lists faults. A hunt, which is a search for bugs with
// many random trials, writes a schedule for each bug that it finds. If the trial ran in virtual time, the schedule
// begins with comments that give its version and the settings of the trial:
//
//	# stalemate schedule, version 2
//	# set seed=7
//	# set keys=5
//
// A schedule without the first of these lines is of version 1.

// ScheduleVersion is the current version of schedules with settings.
const ScheduleVersion = 2

// ScheduleVersionLine returns the comment that says that a schedule has the current version.
func ScheduleVersionLine() string {
	return fmt.Sprintf("# stalemate schedule, version %d", ScheduleVersion)
}

var (
	scheduleVersionLine = regexp.MustCompile(`^\s*# stalemate schedule, version (\d{1,9})\s*$`)
	// settingLine1 matches a line such as "# set keys=5" in version 1, and captures the name of the setting.
	settingLine1 = regexp.MustCompile(`^\s*#\s*set\s+([\w-]+)\s*=`)
)

// scheduleSteps has, for each earlier version, the function that upgrades the lines of a schedule to the next. Steps only
// append lines, so that the line numbers in errors are those of the file.
var scheduleSteps = map[int]func(lines []string) []string{
	1: upgradeSchedule1,
}

// UpgradeSchedule returns the lines of a schedule as the current version would have them, apart from the line with the
// version. It refuses a schedule of an unknown version.
func UpgradeSchedule(lines []string) ([]string, error) {
	version := versionOfSchedule(lines)
	if version < 1 || version > ScheduleVersion {
		return nil, fmt.Errorf("expected a schedule of version 1 to %d, found %d", ScheduleVersion, version)
	}
	for ; version < ScheduleVersion; version++ {
		lines = scheduleSteps[version](lines)
	}
	return lines, nil
}

func versionOfSchedule(lines []string) int {
	for _, line := range lines {
		if found := scheduleVersionLine.FindStringSubmatch(line); found != nil {
			version, _ := strconv.Atoi(found[1]) // the pattern allows only numbers that fit
			return version
		}
	}
	return 1
}

// upgradeSchedule1 turns a schedule of version 1 into version 2. It adds the setting for quick handshakes if the
// schedule relies on them.
func upgradeSchedule1(lines []string) []string {
	var names []string
	for _, line := range lines {
		if found := settingLine1.FindStringSubmatch(line); found != nil {
			names = append(names, found[1])
		}
	}
	if !impliesQuickHandshakes(names) {
		return lines
	}
	return slices.Concat(lines, []string{"# set " + quickHandshakes + "=true"})
}

// quickHandshakes is the setting that exempts handshakes from the delays of the network. Releases up to d1c24cfc always did
// that, and had no such setting.
const quickHandshakes = "quick-handshakes"

// impliesQuickHandshakes reports whether a trial ran with quick handshakes, although its settings do not say so. names are
// the names of these settings. A schedule that sets nothing but a seed may have been written by hand, so it gets today's
// defaults instead.
func impliesQuickHandshakes(names []string) bool {
	hasMoreThanSeed := slices.ContainsFunc(names, func(name string) bool { return name != "seed" })
	return hasMoreThanSeed && !slices.Contains(names, quickHandshakes)
}

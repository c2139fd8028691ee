package plan

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/text/textlines"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ScheduleSetting is a line such as "# set keys=5", with which a finding in virtual time keeps a setting of its trial.
type ScheduleSetting struct {
	Name, Value string
	Line        int
}

var settingLine = regexp.MustCompile(`^#\s*set\s+([\w-]+)\s*=\s*(.*)$`)

// SettingsInSchedule returns the settings that the lines of a schedule contain.
func SettingsInSchedule(lines []string) (all []ScheduleSetting) {
	for i, line := range lines {
		if found := settingLine.FindStringSubmatch(strings.TrimSpace(line)); found != nil {
			all = append(all, ScheduleSetting{Name: found[1], Value: found[2], Line: i + 1})
		}
	}
	return all
}

// unappliedSettings warns of the settings in the text of a schedule that the run does not have.
func (p *Plan) unappliedSettings(schedule []byte) []verdicts.Note {
	lines := textlines.Split(schedule)
	own := p.Named()
	var flags, foreign []string
	for _, s := range SettingsInSchedule(lines) {
		switch i := slices.IndexFunc(own, func(setting systems.Setting) bool { return setting.Name == s.Name }); {
		case i < 0:
			foreign = append(foreign, s.Name)
		case own[i].String() != s.Value:
			flags = append(flags, shell.Word("--"+s.Name+"="+s.Value))
		}
	}
	if flags == nil && foreign == nil {
		return nil
	}
	text := fmt.Sprintf("the lines \"# set\" of %s are not applied", p.Schedule)
	if flags != nil {
		text += ". For the same load, add " + strings.Join(flags, " ")
	}
	if foreign != nil {
		text += ". These work only in go test: " + strings.Join(foreign, ", ")
	}
	return folder.Notes(verdicts.CodeSystemRemark, text)
}

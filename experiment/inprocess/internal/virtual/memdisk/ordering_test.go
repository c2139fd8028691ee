package memdisk

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// afterSteps returns what a power loss leaves of the file f, which began with the synced content "old".
func afterSteps(t *testing.T, steps string, cut systems.PowerCut) string {
	v := newDisk(Options{}).Mount()
	write(t, v, "f", "old", true)
	write(t, v, "wal", "data", true)
	file, err := v.Open("f")
	must(t, err)
	for step := range strings.FieldsSeq(steps) {
		switch verb, arg, _ := strings.Cut(step, "="); verb {
		case "open":
			file, err = v.OpenFile(arg, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
		case "create":
			file, err = v.Create(arg)
		case "write":
			_, err = file.WriteString(arg)
		case "size":
			size, _ := strconv.ParseInt(arg, 10, 64)
			err = file.Truncate(size)
		case "sync":
			err = file.Sync()
		case "close":
			err = file.Close()
		case "rename":
			err = v.Rename(arg, "f")
		case "wait":
			time.Sleep(commitInterval)
		case "restart":
			v.Detach()
			v = v.disk.Mount()
		default:
			t.Fatal("no step", step)
		}
		must(t, err)
	}
	v.Detach()
	_, err = v.disk.LosePower(t.Context(), cut)
	must(t, err)
	return contents(t, v.disk.Mount())["f"]
}

func TestAPowerLossLeavesOnlyStatesOfExt4(t *testing.T) {
	const renamed = "open=tmp write=new sync rename=tmp "
	plain, names := systems.PowerCut{}, systems.PowerCut{Names: true}
	for _, c := range []struct {
		steps string
		cut   systems.PowerCut
		want  string
	}{
		// What lasts keeps the names before it.
		{renamed, names, "old"},
		{renamed + "open=wal size=0", names, "new"},
		{renamed + "open=wal size=9", names, "new"},
		{renamed + "create=wal", names, "new"},
		{renamed + "size=2", names, "ne"},
		{renamed + "wait", names, "new"},
		{renamed + "open=wal size=4", names, "old"},
		{renamed + "open=fresh size=9", names, "old"},

		// A size that was set lasts, and brings no old content back.
		{"open=f size=0 size=2", plain, "\x00\x00"},
		{"open=f write=er size=4", plain, "old\x00"},
		{"open=f write=er size=5", plain, "old"},

		// A file that replaces other content is written back.
		{"open=tmp write=new rename=tmp write=er", plain, "new"},
		{"open=tmp write=new rename=tmp", names, "old"},
		{"create=f write=new close open=wal write=more sync", plain, "new"},
		{"create=f write=new close open=g", plain, "new"},
		{"create=f write=new close open=f write=er wait", plain, "new"},
		{"open=f size=0 write=new restart open=g", plain, "new"},
		{"create=f write=new close", plain, ""},
		{"create=f write=new open=g sync wait", plain, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := afterSteps(t, c.steps, c.cut); got != c.want {
				t.Errorf("%s, %+v: got %q, want %q", c.steps, c.cut, got, c.want)
			}
		})
	}
}

//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// report cuts the power, and says briefly what that did.
func (b *bench) report(how systems.PowerCut) string {
	loss := must(b.LosePower(b.t.Context(), how))
	var parts []string
	add := func(what string, c histories.FileCount) {
		if c.Files > 0 {
			parts = append(parts, fmt.Sprint(what, " ", strings.Join(c.Names, ","), " ", c.Bytes))
		}
	}
	add("dropped", loss.Dropped)
	add("torn", loss.Torn)
	add("reverted", loss.Reverted)
	add("ext4", loss.Ext4Keeps)
	for _, s := range loss.Spared {
		add(string(s.Reason), s.FileCount)
	}
	return strings.Join(parts, "; ")
}

func TestWhatAPowerLossReports(t *testing.T) {
	plain, torn, names := systems.PowerCut{}, systems.PowerCut{Tear: true}, systems.PowerCut{Names: true}
	for _, c := range []struct {
		how         systems.PowerCut
		steps, want string
	}{
		{plain, "write=a sync", ""},
		{plain, "write=abc sync reopen write=axc write=de", "dropped f 3"},
		{plain, "write=a remove=f", ""},
		{plain, "open=g write=ab rename=g", "replace f 2"},
		{plain, "remove=f open=g write=ab rename=g", "dropped f 2"},
		{plain, "open=g rename=g write=ab", "dropped f 2"},
		{plain, "write=a sync reopen=empty write=b write=c", "dropped f 2; ext4 f 2"},
		{plain, "write=a sync size=0 pwrite=bc", "dropped f 2; ext4 f 2"},
		{plain, "open=g write=a sync rename=g reopen=empty write=bc", "dropped f 2; ext4 f 2"},
		{plain, "write=a sync reopen=empty write=b sync write=c", "dropped f 1"},
		{plain, "write=ab sync size=1 reopen=append write=c", "dropped f 1"},
		{plain, "write=a sync reopen remove=f close reopen=empty write=b", "dropped f 1"},
		{plain, "write= punch write=a", "dropped f 1"},

		{plain, "write=a map=anonymous msync", "dropped f 1"},
		{plain, "write=a map=private msync", "dropped f 1"},
		{plain, "write=a map msync=async", "dropped f 1"},
		{plain, "write=a open=g size=1 map msync", "dropped f 1"},
		{plain, "write=a map msync", ""},
		{plain, "pages=2 map msync", "msync f 8192"},
		{plain, "pages=2 sync write=a map msync", "dropped f 1"},
		{plain, "pages=2 map msync sync", ""},
		{plain, "size=9 map", ""},
		{plain, "size=9 map store", "mmap f 9"},
		{plain, "size=9 map store msync", ""},
		{plain, "size=9 map store sync", ""},
		{plain, "size=99999999 map store", "mmap f 4096"},
		{plain, "size=9 map store remove=f", ""},
		{plain, "write=a syncfs=/proc", "dropped f 1"},
		{plain, "write=a syncfs=.", ""},

		{plain, "reopen=sync write=a remove=f close reopen write=bc", "dropped f 2"},
		{plain, "reopen=sync write=a reopen=append write=bc", "dropped f 2"},
		{plain, "write=abc reopen=sync write=d", "o-sync f 3"},
		{plain, "write=abc reopen=sync write=d remove=f", ""},
		{plain, "write=a reopen=sync write=bc", ""},
		{plain, "pages=2 sync write=ab reopen=sync pwrite=c", "dropped f 2"},

		{plain, "write=ab mode=400", "dropped f 2"},
		{plain, "write=ab sync mode=0 pwrite=c", "dropped f 1"},
		{plain, "write=abc sync write=d punch", "unsupported f 1"},
		{plain, "open=g write=xy sync reopen write=abc sync copy=g", "dropped f 2"},

		{torn, "write=a", "dropped f 1"},
		{torn, "pages=2 sync", ""},
		{torn, "pages=2 write=a", "dropped f 4097; torn f 4096"},
		{torn, "size=1000 pwrite=" + strings.Repeat("a", 600), "dropped f 88; torn f 512"},

		{names, "", "reverted f 0"},
		{names, "write=a sync", ""},
		{names, "sync open=g sync rename=g", "reverted f,g 0"},
		{names, "sync open=g write=a rename=g", "reverted f 0"},
		{names, "sync open=g sync rename=g syncdir", ""},
		{names, "sync open=g sync rename=g open=h sync", "order f 0"},
		{names, "sync open=g sync rename=g open=h sync syncdir", ""},
		{names, "write=a open=g sync", "dropped f 1"},
		{names, "sync open=../out rename=../out", "unsupported f 0"},
		{names, "sync open=log", ""},
	} {
		t.Run(c.steps[:min(60, len(c.steps))], func(t *testing.T) {
			b := newBench(t)
			if said := b.run(c.steps); said != "" {
				t.Fatal(said)
			}
			if got := b.report(c.how); got != c.want {
				t.Errorf("%+v: %q, want %q", c.how, got, c.want)
			}
			if again := b.report(c.how); again != "" {
				t.Errorf("a second power loss: %q", again)
			}
		})
	}
}

func TestANewFileThatIsLeftEmptyIsReported(t *testing.T) {
	for _, c := range []struct {
		steps string
		how   systems.PowerCut
		age   time.Duration
		want  int
	}{
		{steps: "write=a write=b", want: 1},
		{steps: "write=a sync write=b"},
		{steps: "write=a open=g sync"},
		{steps: "write=a sync reopen=empty write=b"},
		{steps: "write=a", age: maxNameAge + time.Second},
		{steps: "write=a", how: systems.PowerCut{Names: true}},
		{steps: "pages=2", how: systems.PowerCut{Tear: true}},
	} {
		b := newBench(t)
		b.run(c.steps)
		b.age(c.age)
		if got := must(b.LosePower(t.Context(), c.how)).LeftEmpty; got.Files != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

func TestAPowerLossIsNotTakenForATruncation(t *testing.T) {
	b := newBench(t)
	for range 2 {
		b.run("write=a")
		if got := b.report(systems.PowerCut{}); got != "dropped f 1" {
			t.Error(got)
		}
	}
}

func TestAReadOnlyFileLosesItsWritesAndKeepsItsMode(t *testing.T) {
	b := newBench(t)
	b.run("write=a sync write=b mode=400")
	b.cut("f", "a")
	if must(os.Stat(b.dir+"/f")).Mode() != 0o400 {
		t.Error("its mode has changed")
	}
}

func TestWhatIsOldIsSpared(t *testing.T) {
	b := newBench(t)
	b.run("write=a")
	b.age(maxAge + time.Second)
	b.run("reopen=append write=bc")
	if got, want := b.report(systems.PowerCut{Names: true}), "dropped f 2; age f 1"; got != want || b.read("f") != "a" {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAWriteWhoseBuffersCannotBeReadIsUndoneToTheEndOfTheFile(t *testing.T) {
	b := newBench(t)
	// The kernel refuses this list too. The write after it passes no filter.
	b.run("write=abc sync reopen map badwritev store")
	b.cut("f", "abc")
}

func TestANodeThatCannotBeInspectedFailsThePowerLoss(t *testing.T) {
	b := newBench(t)
	b.run("hide write=a")
	if _, err := b.LosePower(t.Context(), systems.PowerCut{}); (err == nil) != (b.read("f") == "") {
		t.Errorf("the file has %q, and the error is %v", b.read("f"), err)
	}
}

func TestATearWaitsForALongWrite(t *testing.T) {
	b := newBench(t)
	cmd, _ := b.start("steps", "await=go write=a sync pages=1 sync write=b sync")
	go func() {
		until(func() bool { b.mu.Lock(); defer b.mu.Unlock(); return len(b.watches) > 0 })
		check(os.WriteFile(b.dir+"/go", nil, 0o644))
	}()
	release := must(b.AwaitTear(patience.Context(t)))
	must(b.AwaitTear(patience.Context(t)))() // at once, since a sync is held
	check(cmd.Process.Kill())
	_ = cmd.Wait()
	release()
	if got, want := b.report(systems.PowerCut{Tear: true}), "dropped f 1; torn f 4095"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAProcessThatSurvivesIsNamed(t *testing.T) {
	b := newBench(t)
	cmd, _ := b.start("steps", "write=a await=never")
	patience.Until(t, "the program to use the disk", b.Used)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := b.LosePower(ctx, systems.PowerCut{}); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), fmt.Sprintf("(process %d)", cmd.Process.Pid)) {
		t.Errorf("%v: want an error that names process %d", err, cmd.Process.Pid)
	}
	check(cmd.Process.Kill())
	_ = cmd.Wait()
}

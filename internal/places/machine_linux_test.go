package places

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// scripted installs a node that runs a shell script, in a folder with a long path behind a link.
func scripted(t *testing.T, h systems.Hardware, script string) (*Node, systems.Machine) {
	if err := FindDisks(t.Context(), systems.Processes); err != nil {
		t.Skip(err)
	}
	dir := filepath.Join(t.TempDir(), strings.Repeat("long ", 30))
	g, err := Here().Group(t.Context(), Layout{Dir: dir, Names: []string{"n"}, Log: "log"})
	noError(t, err, os.Symlink(t.TempDir(), dir))
	t.Cleanup(func() { noError(t, g.Close()) })
	n := g.Members["n"]
	n.hardware = h
	noError(t, n.Install(t.Context(), map[string]string{"data/id": "1"}, Command{Path: "sh", Args: []string{"-c", script}}))
	return n, g.Machine("n")
}

// lastSays waits until the last line of a node's log ends with a text.
func lastSays(t *testing.T, n *Node, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	noError(t, systems.Await(ctx, n, text, func() error {
		if last := local.Tail(n.Log, 1); !strings.HasSuffix(last, text) {
			return errors.New(last)
		}
		return nil
	}))
}

func TestPowerLossAndWipeSpareTheLogAndTheInstalledFiles(t *testing.T) {
	n, m := scripted(t, systems.Disks, "echo a >data/f; sync data/f; echo b >>data/f; echo written; sleep 600")
	has := func(want string) {
		t.Helper()
		if got := fmt.Sprint([]string{local.Tail(n.Dir+"/data/f", 9), local.Tail(n.Dir+"/data/id", 9), local.Tail(n.Log, 9)}); got != want {
			t.Errorf("the files have %q, want %q", got, want)
		}
	}
	noError(t, n.Start())
	lastSays(t, n, "written")
	noError(t, n.Kill(t.Context()))
	has("[a\nb 1 written]")
	noError(t, m.DropUnsynced(t.Context()))
	has("[a 1 written]")
	noError(t, m.Wipe())
	has("[ 1 written]")
	if kept, _ := filepath.Glob(n.Dir + "/former-*/data/f"); len(kept) != 1 {
		t.Errorf("the lost file is kept as %v", kept)
	}
}

func TestANodeThatEndsOnAnInjectedErrorHasNotDied(t *testing.T) {
	n, m := scripted(t, systems.Disks, "echo a >f")
	_, heal, err := m.BreakDisk(systems.DiskFault{Full: true})
	for _, died := range []bool{false, true} {
		noError(t, err, n.Start())
		patience.Until(t, "the node to end", func() bool { return n.Asleep() != nil })
		heal()
		if (n.Died() != nil) != died {
			t.Errorf("Died() = %v, want an error: %v", n.Died(), died)
		}
	}
}

func TestANodeWithoutHardwareRunsItsCommandUnchanged(t *testing.T) {
	n, m := scripted(t, 0, "true")
	if c := n.member.(*local.Member).Command; m != nil || c.Path != "sh" || c.Env != nil || c.Inherit != "" {
		t.Errorf("machine %v, command %+v", m, c)
	}
}

func TestANodeReportsItsDialsWithoutADisk(t *testing.T) {
	n, _ := scripted(t, systems.Dials, "true")
	if n.dialsWatched() {
		t.Error("the dials are watched, although nobody listens")
	}
	dials := make(chan netip.AddrPort, 1)
	n.dialled = func(to netip.AddrPort) { dials <- to }
	server, err := net.ListenPacket("udp4", "127.0.0.1:0")
	noError(t, err)
	defer server.Close()
	at := server.LocalAddr().String()
	script := "echo a >/dev/udp/" + strings.Replace(at, ":", "/", 1)
	n.hardware = systems.Dials
	noError(t, n.Install(t.Context(), nil, Command{Path: "bash", Args: []string{"-c", script}}), n.Start())
	if to := patience.Receive(t, dials); to.String() != at || !n.dialsWatched() {
		t.Errorf("dialled %v, want %s; watched: %v", to, at, n.dialsWatched())
	}
	if _, _, err := n.machine.BreakDisk(systems.DiskFault{Full: true}); !errors.Is(err, errNoDisk) {
		t.Errorf("BreakDisk: %v", err)
	}
}

func TestTheClockOfANodeJumps(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if _, err := FindFaketime(); err != nil {
		t.Skip(err)
	}
	n, m := scripted(t, systems.Disks|systems.Clocks, `t=$(date +%s); while sleep 0.05; do echo "days: $(( ($(date +%s)-t) / 86400 ))"; done`)
	noError(t, n.Start())
	for days, hours := range map[string]time.Duration{"days: 2": 60, "days: -1": -36} {
		lastSays(t, n, "days: 0")
		heal, err := m.SkewClock(hours*time.Hour, 1)
		noError(t, err)
		lastSays(t, n, days)
		noError(t, heal())
	}
	litter := fmt.Sprint("/dev/shm/*faketime*_", n.member.(*local.Member).Pid())
	noError(t, n.Close())
	if left, _ := filepath.Glob(litter); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
	if err := usesFaketime("self"); !errors.Is(err, ErrOwnTime) {
		t.Errorf("a Go program: %v", err)
	}
}

package crashimage

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/nemesis"
)

// fakeCluster has the nodes n1 to n3, each with one file.
type fakeCluster struct {
	systems.Cluster
	t               *testing.T
	written, synced map[string]string
	stopped         int // disks
	saver           *Saver
	recorder        *histories.Recorder
	history         bytes.Buffer
}

type fakeMachine struct {
	systems.Machine
	of   *fakeCluster
	node string
}

func (*fakeCluster) Nodes() []string { return []string{"n1", "n2", "n3"} }

func (c *fakeCluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{Machine: func(node string) systems.Machine { return fakeMachine{of: c, node: node} }}
}

func (m fakeMachine) BreakDisk(systems.DiskFault) (hits func() int, heal func(), err error) {
	m.of.stopped++
	return nil, func() { m.of.stopped-- }, nil
}

func (m fakeMachine) MachineAbilities() systems.MachineAbilities {
	return systems.MachineAbilities{CopyDisk: func(context.Context) (systems.DiskCopy, error) {
		if m.of.stopped != 3 {
			m.of.t.Errorf("%s was copied while %d disks were stopped", m.node, m.of.stopped)
		}
		return systems.DiskCopy{Killed: folderWith(m.of.written[m.node]), PowerLost: folderWith(m.of.synced[m.node])}, nil
	}}
}

func folderWith(text string) foldercopy.Folder {
	f := foldercopy.File{Path: "wal", Mode: 0o644}
	_ = f.ReadContent(strings.NewReader(text))
	return foldercopy.Folder{f}
}

func newCluster(t *testing.T, r Request) *fakeCluster {
	c := &fakeCluster{t: t, written: map[string]string{}, synced: map[string]string{}}
	if r.PassOf == nil {
		r.PassOf = func(nemesis.CrashPoint) int { return 1 }
	}
	c.recorder = histories.NewRecorder(&c.history)
	c.saver = NewSaver(r, &Source{Identity: new(systems.Identity)}, c, c.recorder)
	c.saver.SaveControl()
	return c
}

var bothCrashes = Request{Kills: true, PowerLosses: true}

func pointAt(role, file string) nemesis.CrashPoint {
	return nemesis.CrashPoint{Role: role, Op: systems.FileOp{Kind: systems.FileSync, Name: file}, Previous: systems.FileOp{Kind: systems.ProcessStart}}
}

// sync has a node append to its file, pass a point, and sync.
func (c *fakeCluster) sync(node, role, file, text string) {
	c.written[node] += text
	if whileStopped := c.saver.Reached(node, pointAt(role, file)); whileStopped != nil {
		whileStopped()
	}
	c.synced[node] = c.written[node]
}

func (c *fakeCluster) do(f string, value int64) *histories.Pending {
	return c.recorder.Client().Invoke(histories.Event{F: f, Value: histories.Int(value)})
}

// finish returns the images, with the writes as their history.
func (c *fakeCluster) finish() *Set {
	var events []histories.Event
	_, err := histories.ReadEvents(&c.history, histories.ReadOptions{Format: histories.JSONL}, func(e *histories.Event) error {
		events = append(events, *e)
		return nil
	})
	if err != nil && c.recorder.Events() > 0 {
		c.t.Fatal(err)
	}
	c.saver.Set().SetHistory(events, func(e *histories.Event) bool { return e.F == "write" })
	return c.saver.Set()
}

// describe returns lines such as "kill a: n1 has ab|a|, after 2 events".
func describe(s *Set) (lines []string) {
	for _, image := range s.Images {
		var crashes, files []string
		for _, c := range image.Crashes {
			crashes = append(crashes, map[bool]string{false: "kill ", true: "power "}[c.PowerLoss]+c.Op.Name)
		}
		for _, node := range []string{"n1", "n2", "n3"} {
			files = append(files, image.Files[node][0].Text())
		}
		lines = append(lines, fmt.Sprintf("%s: %s has %s, after %d events", strings.Join(crashes, ", "), image.Node, strings.Join(files, "|"), len(image.History)))
	}
	return lines
}

func wantImages(t *testing.T, s *Set, want ...string) {
	t.Helper()
	if got := describe(s); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestOnlyTheNodeAtThePointLosesPowerAndTheHistoryEndsThere(t *testing.T) {
	c := newCluster(t, bothCrashes)
	c.do("write", 1).OK(histories.Event{})
	c.do("read", 1).OK(histories.Event{})
	open := c.do("write", 2)
	c.written["n2"] = "x"
	c.sync("n1", "leader", "a", "y")
	open.OK(histories.Event{})
	c.sync("n1", "leader", "a", "z") // the point was saved already
	wantImages(t, c.finish(), "kill a: n1 has y|x|, after 3 events", "power a: n1 has |x|, after 3 events")
}

func TestEqualImagesAreOneWithTheLaterHistory(t *testing.T) {
	c := newCluster(t, bothCrashes)
	c.sync("n1", "leader", "a", "")
	c.do("write", 1).OK(histories.Event{})
	c.sync("n1", "leader", "b", "x")
	wantImages(t, c.finish(), "power b, power a, kill a: n1 has ||, after 2 events", "kill b: n1 has x||, after 2 events")
}

func TestAPointIsSavedAtThePassThatWasAskedFor(t *testing.T) {
	c := newCluster(t, Request{Kills: true, PassOf: func(p nemesis.CrashPoint) int { return map[string]int{"a": 2}[p.Op.Name] }})
	for _, node := range []string{"n1", "n2", "n2", "n1"} {
		c.sync(node, "follower", "a", "x")
		c.sync(node, "follower", "never", "")
	}
	s := c.finish()
	wantImages(t, s, "kill a: n2 has x|xx|, after 0 events")
	if s.Images[0].Pass != 2 || s.Passes[pointAt("follower", "never")] != 2 {
		t.Errorf("pass %d of %v", s.Images[0].Pass, s.Passes)
	}
}

func TestAPointIsSavedAgainWhenANodeIsBehind(t *testing.T) {
	c := newCluster(t, Request{Kills: true, PassOf: func(p nemesis.CrashPoint) int { return map[string]int{"a": 1}[p.Op.Name] }})
	c.sync("n3", "leader", "log", "x")
	c.sync("n1", "follower", "a", "x")
	for range laggingOps {
		c.sync("n3", "leader", "log", "x")
		c.sync("n1", "follower", "a", "x")
	}
	c.sync("n2", "follower", "a", "x")
	var got []string
	for _, image := range c.finish().Images {
		got = append(got, fmt.Sprintf("%s without %v %+v", image.Node, image.Minority, image.Situation))
	}
	want := []string{
		"n1 without [n3] {CatchesUp:false PeerLags:false}",
		"n1 without [n3] {CatchesUp:false PeerLags:true}",
		"n2 without [n3] {CatchesUp:true PeerLags:false}",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// Kafka's brokers rely on each other's memory, so a crash of all may lose writes by design once one has lost power.
func TestNoImageIsSavedThatMayLoseWritesByDesign(t *testing.T) {
	for fault, want := range map[string]int{"kill-all": 4, "isolate-leader": 4, "power-loss-node": 1, "wipe-disk-node": 1, "clock-ahead-node": 1} {
		c := newCluster(t, Request{Kills: true, PowerLosses: true, Unsynced: []string{"n1"}})
		c.sync("n1", "broker", "a", "x")
		steps, err := nemesis.ParseSteps([]byte("at 0s "+fault), "", nemesis.Settings{})
		if err != nil {
			t.Fatal(err)
		}
		c.saver.BeforeFault(steps[0].Fault())
		c.sync("n1", "broker", "b", "x")
		c.sync("n2", "controller", "c", "x")
		if got := describe(c.finish()); len(got) != want {
			t.Errorf("after %s: %q", fault, got)
		}
	}
}

func savedRecovery(t *testing.T) (r Recovery, archive []byte) {
	t.Helper()
	c := newCluster(t, bothCrashes)
	c.do("write", 1).OK(histories.Event{})
	c.do("write", 2)
	c.sync("n1", "leader", "a", strings.Repeat("\x00", 3*foldercopy.BlockSize)+"secret")
	r = Recovery{Image: c.finish().Images[0], MajorityFirst: true}
	r.Source.Identity.Ports = map[string][]int{"nodes": {12345}}
	var buffer bytes.Buffer
	if err := r.Write(&buffer); err != nil {
		t.Fatal(err)
	}
	return r, buffer.Bytes()
}

func readBytes(t *testing.T, archive []byte) (Recovery, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), FileName)
	if err := os.WriteFile(file, archive, 0o644); err != nil {
		t.Fatal(err)
	}
	return Read(file)
}

func TestAnImageIsReadAsItWasWritten(t *testing.T) {
	want, archive := savedRecovery(t)
	got, err := readBytes(t, archive)
	if err != nil {
		t.Fatal(err)
	}
	summarize := func(r Recovery) string {
		return fmt.Sprint(r.Crashes, r.Minority, r.MajorityFirst, r.Source.Identity.Ports, len(r.History), r.History[2].Value)
	}
	if !got.hasFilesOf(want.Image) || summarize(got) != summarize(want) {
		t.Errorf("got %s, want %s", summarize(got), summarize(want))
	}
}

// withEntry returns an archive in which change has replaced the content of an entry. An empty result removes it.
func withEntry(archive []byte, name string, change func(string) string) []byte {
	in, _ := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	var buffer bytes.Buffer
	out := zip.NewWriter(&buffer)
	for _, entry := range in.File {
		r, _ := entry.Open()
		content, _ := io.ReadAll(r)
		if entry.Name == name {
			if content = []byte(change(string(content))); len(content) == 0 {
				continue
			}
		}
		w, _ := out.Create(entry.Name)
		_, _ = w.Write(content)
	}
	_ = out.Close()
	return buffer.Bytes()
}

// A file or a write that is missing would look like a bug of the server, or hide one.
func TestADamagedImageIsRefused(t *testing.T) {
	_, archive := savedRecovery(t)
	replace := func(old, new string) func(string) string {
		return func(text string) string { return strings.Replace(text, old, new, 1) }
	}
	firstLine := func(text string) string { return text[:strings.IndexByte(text, '\n')+1] }
	for want, damaged := range map[string][]byte{
		"expected the crash-image.zip":      archive[:len(archive)/2],
		"nodes/n1/wal: file does not exist": withEntry(archive, "nodes/n1/wal", func(string) string { return "" }),
		"nodes/n1/wal: expected 49158":      withEntry(archive, "nodes/n1/wal", replace("secret", "")),
		"history.jsonl: expected 3 events":  withEntry(archive, historyEntry, firstLine),
		"expected format 1, found 2":        withEntry(archive, indexEntry, replace(`"format": 1`, `"format": 2`)),
		`files of the node "n9"`:            withEntry(archive, indexEntry, replace(`"node": "n1"`, `"node": "n9"`)),
		"expected a source":                 withEntry(archive, indexEntry, func(string) string { return `{"format": 1}` }),
	} {
		if _, err := readBytes(t, damaged); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestASecretInAFileIsNoticed(t *testing.T) {
	r, _ := savedRecovery(t)
	if err := r.CheckSecrets(); err != nil {
		t.Error(err)
	}
	r.Source.Secrets = secrets.Texts{Commands: []string{"server --password secret"}}.Mask()
	if err := r.CheckSecrets(); !errors.Is(err, ErrHasSecret) {
		t.Errorf("got %v", err)
	}
}

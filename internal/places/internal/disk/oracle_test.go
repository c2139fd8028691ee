//go:build linux && (amd64 || arm64)

package disk

import (
	"bytes"
	"encoding/gob"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// The oracle is the program on the disk itself: it reads what it is about to sync.
type testimony struct {
	SyncedTree, Tree       tree
	SyncedContent, Content map[uint64][]byte // by inode
}

// tree has the files, folders and links below a folder, by their paths.
type tree map[string]node

type node struct {
	Mode   fs.FileMode
	Inode  uint64
	Target string
}

func readTree(dir string) tree {
	t := tree{}
	check(filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		var stat unix.Stat_t
		check(unix.Lstat(path, &stat))
		target, _ := os.Readlink(path)
		t[must(filepath.Rel(dir, path))] = node{info.Mode(), stat.Ino, target}
		return err
	}))
	return t
}

// rearrange makes random calls, many of which fail, and prints its testimony.
func rearrange(seed int) {
	rng := rand.New(rand.NewPCG(uint64(seed), 0))
	name := func() string {
		return []string{"", "", "a/", "b/", "a/b/"}[rng.IntN(5)] + []string{"a", "b", "c"}[rng.IntN(3)]
	}
	files := map[uint64]*os.File{} // they stay open, so that no inode is used twice
	open := func(name string, flags int) (*os.File, uint64) {
		f, err := os.OpenFile(name, os.O_RDWR|unix.O_NOFOLLOW|flags, 0o640)
		if err != nil {
			return nil, 0
		}
		i := pin(f.Fd()).stat().Ino
		files[i] = f
		return f, i
	}
	read := func(f *os.File) []byte { return must(os.ReadFile(ownPath(f))) }
	said := testimony{SyncedTree: readTree("."), SyncedContent: map[uint64][]byte{}, Content: map[uint64][]byte{}}
	for path := range said.SyncedTree {
		if f, i := open(path, 0); f != nil {
			said.SyncedContent[i] = read(f)
		}
	}
	for range 1 + rng.IntN(60) {
		switch a, b := name(), name(); rng.IntN(16) {
		case 0, 1, 2, 3, 4:
			if f, _ := open(a, os.O_CREATE); f != nil {
				must(f.WriteAt(bytes.Repeat([]byte{byte(1 + rng.IntN(255))}, rng.IntN(6000)), rng.Int64N(9000)))
			}
		case 5, 6:
			_ = unix.Mkdir(a, 0o750)
		case 7, 8:
			_ = unix.Rename(a, b)
		case 9:
			_ = unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE)
		case 10:
			_ = os.Remove(a)
		case 11:
			_ = os.RemoveAll(a)
		case 12:
			_ = unix.Link(a, b)
		case 13:
			_ = unix.Symlink("b", a)
		case 14:
			if f, i := open(a, 0); f != nil {
				said.SyncedTree, said.SyncedContent[i] = readTree("."), read(f)
				check(f.Sync())
			}
		case 15:
			if rng.IntN(3) == 0 {
				said.SyncedTree = readTree(".")
				check(must(os.Open(".")).Sync())
			}
		}
	}
	for i, f := range files {
		said.Content[i] = read(f)
	}
	said.Tree = readTree(".")
	check(gob.NewEncoder(os.Stdout).Encode(said))
}

// tornFrom reports whether a file is new up to a boundary of sectors, and as synced from there on.
func tornFrom(got, synced, written []byte) bool {
	for at := 512; at < len(written); at += 512 {
		if bytes.Equal(got, slices.Concat(written[:at], synced[min(at, len(synced)):])) {
			return true
		}
	}
	return false
}

func TestRandomPowerLossesLeaveWhatWasSynced(t *testing.T) {
	cuts := scale.Count(t, 300)
	if _, err := os.Stat("/dev/shm"); err == nil {
		t.Setenv("TMPDIR", "/dev/shm") // real syncs would only take time
	}
	b := newBench(t)
	var dropping, tearing, reverting int
	for seed := range cuts {
		how := systems.PowerCut{Names: seed%3 > 0, Tear: seed%2 == 0, Seed: uint64(seed)}
		var said testimony
		cmd, out := b.start("rearrange", strconv.Itoa(seed))
		check(gob.NewDecoder(out).Decode(&said))
		check(cmd.Wait())
		loss, want := must(b.LosePower(t.Context(), how)), said.Tree
		if how.Names {
			want = said.SyncedTree
		}
		got := readTree(b.dir)
		if !maps.EqualFunc(got, want, func(a, b node) bool { return a.Mode == b.Mode && a.Target == b.Target }) {
			t.Fatalf("seed %d: the disk has\n%v, want\n%v", seed, got, want)
		}
		dropped, torn := map[uint64]bool{}, map[uint64]bool{}
		for path, n := range want {
			if !n.Mode.IsRegular() {
				continue
			}
			content, synced, written := []byte(b.read(path)), said.SyncedContent[n.Inode], said.Content[n.Inode]
			if !bytes.Equal(content, synced) {
				torn[n.Inode] = true
				if !how.Tear || !tornFrom(content, synced, written) {
					t.Fatalf("seed %d: %s has %d bytes, which are not the %d synced ones", seed, path, len(content), len(synced))
				}
			}
			if !bytes.Equal(content, written) {
				dropped[n.Inode] = true
			}
		}
		// Files are counted by their last names, which two of them may have had.
		if !how.Names && ((loss.Dropped.Files > 0) != (len(dropped) > 0) || (loss.Torn.Files > 0) != (len(torn) > 0) || loss.Spared != nil) {
			t.Fatalf("seed %d: %d files lost writes and %d are torn, but the report is %+v", seed, len(dropped), len(torn), loss)
		}
		dropping, tearing, reverting = dropping+min(1, len(dropped)), tearing+min(1, len(torn)), reverting+min(1, loss.Reverted.Files)
	}
	t.Logf("of %d cuts, %d dropped writes, %d tore some and %d reverted names", cuts, dropping, tearing, reverting)
	if min(dropping, tearing, reverting) < cuts/10 {
		t.Error("too few to show anything")
	}
}

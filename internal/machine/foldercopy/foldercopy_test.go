package foldercopy

import (
	"bytes"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

func fileWith(t *testing.T, path string, content []byte) File {
	t.Helper()
	f := File{Path: path, Mode: 0o644}
	if err := f.ReadContent(bytes.NewReader(content)); err != nil {
		t.Fatal(err)
	}
	return f
}

// randomContent has long runs of zeros.
func randomContent(rng *rand.Rand, size int) []byte {
	content := make([]byte, size)
	for range rng.IntN(6) {
		if size > 0 {
			content[rng.IntN(size)] = byte(1 + rng.IntN(255))
		}
	}
	return content
}

func TestPagesChangeAFileAsTheyWouldItsBytes(t *testing.T) {
	const page = 4096
	rng := rand.New(rand.NewPCG(1, 2))
	randomSize := func() int { return rng.IntN(5)*BlockSize + rng.IntN(2)*rng.IntN(BlockSize) }
	for round := range 2000 {
		content := randomContent(rng, randomSize())
		want := make([]byte, randomSize())
		copy(want, content)
		pages := map[int64][]byte{}
		for range rng.IntN(4) {
			pages[page*rng.Int64N(20)] = randomContent(rng, rng.IntN(page+1))
		}
		for offset, data := range pages {
			copy(want[min(int(offset), len(want)):], data)
		}
		before := fileWith(t, "f", content)
		after := before.WithPages(int64(len(want)), pages)
		var got bytes.Buffer
		if err := after.WriteContent(&got); err != nil || !bytes.Equal(got.Bytes(), want) {
			t.Fatalf("round %d: other content, or %v", round, err)
		}
		if !(Folder{after}).Equal(Folder{fileWith(t, "f", want)}) || !(Folder{before}).Equal(Folder{fileWith(t, "f", content)}) {
			t.Fatalf("round %d: equal content has other blocks", round)
		}
		if (Folder{after}).Equal(Folder{before}) != bytes.Equal(want, content) {
			t.Fatalf("round %d: Equal is wrong", round)
		}
	}
}

// A saved copy may come from somebody else.
func TestRestoreWritesNothingOutsideOfItsFolder(t *testing.T) {
	parent := t.TempDir()
	victim := filepath.Join(parent, "victim")
	if err := os.WriteFile(victim, []byte("kept"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, folder := range map[string]Folder{
		"a path":      {fileWith(t, "../new", []byte("x"))},
		"a link":      {{Path: "up", Mode: fs.ModeSymlink, Target: parent}, fileWith(t, "up/new", []byte("x"))},
		"a hard link": {{Path: "alias", Mode: 0o666, Target: "../victim"}},
	} {
		dir := filepath.Join(parent, "dir")
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if folder.Restore(dir, Owner{-1, -1}) == nil {
			t.Errorf("%s that leads outside was restored", name)
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		entries, _ := os.ReadDir(parent)
		if info, _ := os.Stat(victim); len(entries) != 1 || info.Mode() != 0o600 {
			t.Errorf("%s has changed the parent", name)
		}
	}
}

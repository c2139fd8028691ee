package kubernetes

import (
	"bytes"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
)

func TestEachEncodingIsUndoneByItsTool(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	const awkward = "\x00\x00\x00\x01\x7f\\cx07a%\n \xff\xc3"
	content := make([]byte, 10*partSize)
	for i := range content {
		content[i] = awkward[rng.IntN(len(awkward))]
		if rng.IntN(4) == 0 {
			content[i] = byte(rng.Uint32())
		}
	}
	for _, e := range encodings {
		t.Run(e.tool, func(t *testing.T) {
			if _, err := exec.LookPath(e.tool); err != nil {
				t.Skip("the test needs ", e.tool)
			}
			for _, want := range [][]byte{nil, {0}, make([]byte, partSize), content} {
				c := exec.Command("sh", "-c", e.decode)
				c.Stdin = bytes.NewReader(e.encode(want))
				if got, err := c.Output(); err != nil || !bytes.Equal(got, want) {
					t.Errorf("%d bytes became %d others: %v", len(want), len(got), err)
				}
			}
		})
	}
}

func TestTheLoadedPartOfAProgramRuns(t *testing.T) {
	whole, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "part")
	if err := os.WriteFile(file, stripDebugSections(whole), 0o755); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(file, "-test.list", t.Name()).Output(); string(out) != t.Name()+"\n" {
		t.Errorf("it printed %q: %v", out, err)
	}
}

func TestAnImageNeedsSomeTools(t *testing.T) {
	here, err := exec.Command("sh", "-c", toolsScript).Output()
	if err != nil {
		t.Fatal(err)
	}
	for out, want := range map[string]string{
		string(here):                      runtime.GOARCH,
		"aarch64\n/bin/ip\nsleep\nbash\n": "arm64",
		"x86_64\n\nsleep\ncat\n":          "",
		"x86_64\n./stalemate\nsleep\n":    "",
		"x86_64\n./stalemate\ncat\n":      "",
		"":                                "",
	} {
		if got, err := parseTools(out); got.arch != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v", out, got.arch, err)
		}
	}
}

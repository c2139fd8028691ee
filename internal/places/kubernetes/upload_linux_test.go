package kubernetes

import (
	"bytes"
	"math/rand/v2"
	"os/exec"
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
		t.Run(e.Tool, func(t *testing.T) {
			if _, err := exec.LookPath(e.Tool); err != nil {
				t.Skip("the test needs ", e.Tool)
			}
			for _, want := range [][]byte{nil, {0}, make([]byte, partSize), content} {
				c := exec.Command("sh", "-c", e.decode)
				c.Stdin = bytes.NewReader(e.Encode(want))
				if got, err := c.Output(); err != nil || !bytes.Equal(got, want) {
					t.Errorf("%d bytes became %d others: %v", len(want), len(got), err)
				}
			}
		})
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

package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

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

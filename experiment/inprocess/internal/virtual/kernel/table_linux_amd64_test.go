package kernel

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

func TestTheTableHasEachSystemCallOfThePlatform(t *testing.T) {
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-f", "{{.Dir}}", "golang.org/x/sys/unix").Output()
	check(err)
	source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), "zsysnum_linux_amd64.go"))
	check(err)
	all := regexp.MustCompile(`SYS_(\w+) += (\d+)`).FindAllStringSubmatch(string(source), -1)
	if len(all) < 300 {
		t.Fatalf("found only %d calls", len(all))
	}
	for _, found := range all {
		if number, _ := strconv.Atoi(found[2]); number >= len(systemCalls) || systemCalls[number].name != strings.ToLower(found[1]) {
			t.Errorf("the table lacks %s", found[0])
		}
	}
}

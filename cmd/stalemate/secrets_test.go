package main

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/owntest"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// passwordMarker is what the test searches for in all output. It must be long: an HTML report has many kilobytes of
// base64, in which any three letters occur by chance.
const passwordMarker = "QXZJWKVHQZXJ"

// drawPassword returns a password with the marker at several places, so that a part that is left behind is found too.
func drawPassword(random *rand.Rand) string {
	const odd = `/-,;:&#=@!*?()[]{}<>|\"' +%~^.`
	password := ""
	for range 3 {
		password += fmt.Sprintf("%c%s%d", odd[random.IntN(len(odd))], passwordMarker, random.IntN(1000))
	}
	return password
}

func TestARunLeavesNoPasswordBehind(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	random := rand.New(rand.NewPCG(6, 113))
	arguments := []string{
		"--proxy-bypass=true",
		"--password=/" + passwordMarker + "1", "--secret=-" + passwordMarker + "2", "--db-password=Head1," + passwordMarker + "3",
	}
	for range 30 {
		arguments = append(arguments,
			"--password="+shell.Word(drawPassword(random)), shell.Word("--token="+drawPassword(random)),
			"--primaryauth "+shell.Word(drawPassword(random)), "DB_SECRET="+strconv.Quote(drawPassword(random)))
	}
	command := `printf '%s\n' ` + strings.Join(arguments, " ") + "; exec " + owntest.Program + " node ${port}"
	c := program(t, "run", "secret.yaml", "--verbose")
	write(t, c.Dir, "secret.yaml", fmt.Sprintf(`processes: {n1: %q}
client: {read: 'GET /${key}', write: 'PUT /${key}'}
reads: {get: linearizable}
rate: 50
time: 1s
`, command))
	out, said, code := outcome(t, c)
	if code != exitHolds {
		t.Fatalf("exit code %d\n%s\n%s", code, out, said)
	}
	left := out + said
	err := filepath.WalkDir(filepath.Join(c.Dir, "store"), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			left += fileIn(t, filepath.Dir(path), entry.Name())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if leaks := regexp.MustCompile(`.{0,30}`+passwordMarker+`.{0,20}`).FindAllString(left, 10); leaks != nil {
		t.Errorf("left behind:\n%s", strings.Join(leaks, "\n"))
	}
	if !strings.Contains(left, "--proxy-bypass=true\n--password=${") {
		t.Error("the node's log lacks its arguments")
	}
}

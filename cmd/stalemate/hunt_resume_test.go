package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// storedFinding has a server with a bug in its compaction, and the hunt in which a crash image showed that bug.
const storedFinding = "testdata/stored/768dd9df/finding"

// wantCodeIn runs a command line in a folder, and returns all that it has printed.
func wantCodeIn(t *testing.T, dir, line string, want int) string {
	t.Helper()
	c := program(t, strings.Fields(line)...)
	c.Dir = dir
	out, said, code := outcome(t, c)
	if code != want {
		t.Fatalf("%s: exit code %d, expected %d\n%s%s", line, code, want, said, out)
	}
	return inOneLine(said + out)
}

func TestAStoredFindingOpensWithItsCrashImage(t *testing.T) {
	t.Parallel()
	dir := copyOfRun(t, storedFinding)
	out := wantCodeIn(t, dir, "hunt merge hunt --out merged", exitViolated)
	if !strings.Contains(out, "The image failed in 2 of 2 repeats.") || !strings.Contains(out, "--crash-image=") {
		t.Error(out)
	}
	merged, err := hunt.Read(filepath.Join(dir, "merged"))
	if err != nil {
		t.Fatal(err)
	}
	fields := jsonFields("", []byte(fileIn(t, dir, "merged/hunt.json")))
	for field := range jsonFields("", []byte(fileIn(t, dir, "hunt/hunt.json"))) {
		if !fields[field] && field != ".begun" { // that stays in the file of its shard
			t.Errorf("hunt.json has lost %s", field)
		}
	}

	finding := merged.Findings[0]
	run := strings.TrimSuffix(finding.Run, "-0")
	for name := range filesBelow(t, filepath.Join(dir, "hunt/runs", run)) {
		stored := fileIn(t, filepath.Join(storedFinding, "hunt/runs", run), name)
		if fileIn(t, filepath.Join(dir, "merged/runs", finding.Run), name) != stored {
			t.Errorf("%s is not as it was stored", name)
		}
	}

	image, err := crashimage.Read(filepath.Join(dir, "merged/findings/divergence", crashimage.FileName))
	if err != nil {
		t.Fatal(err)
	}
	if len(image.History) != 13 || image.Source.System != "journal" || !slices.Equal(image.Crashes, []crashimage.Crash{*finding.CrashAt}) {
		t.Errorf("the image has %d events of %s, and the crashes %v", len(image.History), image.Source.System, image.Crashes)
	}
	files := image.Files["n1"]
	if len(files) != 2 || files[1].Path != "compacted" || len(files[1].Text()) != 219 {
		t.Errorf("the image has the files %+v", files)
	}
}

// The fix prevents the files of the image, so the image goes on failing.
func TestAStoredCrashImageRepeatsItsBugAndAFixClearsItsFinding(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	if err := places.FindDisks(t.Context(), systems.Processes); err != nil {
		t.Skip(err)
	}
	t.Parallel()
	dir := copyOfRun(t, storedFinding)
	const huntAgain = "hunt experiment.yaml --time 1s --faults kill-all --shrink-for 0 --repeat 0 --parallel 1 --out hunt"
	if out := wantCodeIn(t, dir, huntAgain, exitViolated); !strings.Contains(out, "it still shows") {
		t.Error(out)
	}
	replaceInFile(t, dir, "server.py", `os.remove("journal")`, "pass")
	wantCodeIn(t, dir, "run experiment.yaml --crash-image hunt/findings/divergence/crash-image.zip", exitViolated)
	if out := wantCodeIn(t, dir, huntAgain, exitHolds); !strings.Contains(out, "It no longer shows") {
		t.Error(out)
	}
}

// serverWithSwitch serves stale reads if its command has --bug, or if the file named bug says so, which no hunt notices.
const serverWithSwitch = `import http.server, os, sys
BUG = False
data, old, reads = {}, {}, 0

class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, code, body=b""):
        self.send_response(code)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        if self.path in data:
            old[self.path] = data[self.path]
        data[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.reply(200)

    def do_GET(self):
        global reads
        reads += 1
        is_broken = BUG or "--bug" in sys.argv or open("bug").read() != "off"
        source = old if is_broken and reads > 15 and self.path in old else data
        self.reply(200, source[self.path]) if self.path in source else self.reply(404)

    def log_message(self, *args):
        pass

http.server.HTTPServer.request_queue_size = 128
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
`

const experimentWithSwitch = `name: one
processes:
  n1: python3 server.py ${port} --correct --password=hunter2
client: {read: "GET /${key}", write: "PUT /${key}"}
reads: {get: linearizable}
rate: 100
`

func TestAHuntFollowsABugAndItsFixWhereverTheyAre(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	for _, c := range []struct{ file, correct, broken, change string }{
		{file: "x.yaml", correct: "--correct", broken: "--bug", change: "experiment file"},
		{file: "server.py", correct: "BUG = False", broken: "BUG = True", change: "programs"},
		{file: "bug", correct: "off", broken: "switched on"},
	} {
		t.Run(c.file, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			write(t, dir, "server.py", serverWithSwitch)
			write(t, dir, "x.yaml", experimentWithSwitch)
			write(t, dir, "bug", "off")
			const huntBriefly = "hunt x.yaml --time 1s --shrink-for 0 --repeat 1 --parallel 1 --faults pause --seed 1 --out hunt"
			wantCodeIn(t, dir, huntBriefly, exitHolds)

			// This is what an interrupt leaves after an hour.
			replaceInFile(t, dir, "hunt/hunt.json", `"finished": true`, `"finished": false, "spent_ns": 3600000000000`)
			replaceInFile(t, dir, c.file, c.correct, c.broken)
			wantCodeIn(t, dir, huntBriefly, exitViolated)

			before := filesBelow(t, filepath.Join(dir, "hunt/runs"))
			replaceInFile(t, dir, c.file, c.broken, c.correct)
			out := wantCodeIn(t, dir, huntBriefly, exitHolds)
			namesChange := strings.Contains(out, "a new round begins, since this has changed: "+c.change)
			if namesChange != (c.change != "") || !strings.Contains(out, "It no longer shows") {
				t.Error(out)
			}
			after := filesBelow(t, filepath.Join(dir, "hunt"))
			for path, content := range before {
				if after["runs/"+path] != content {
					t.Errorf("%s was changed or removed", path)
				}
			}
			for path, content := range after {
				if strings.Contains(content, "hunter2") {
					t.Errorf("%s has the password", path)
				}
			}
		})
	}
}

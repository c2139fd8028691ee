package main

import (
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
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
	left := expectNoMarker(t, out+said, filepath.Join(c.Dir, "store"))
	if !strings.Contains(left, "--proxy-bypass=true\n--password=***") {
		t.Error("the node's log lacks its arguments")
	}
}

var (
	// markerInBase64 has the marker at each of the three offsets that it can have in an encoded text.
	markerInBase64 = []string{"UVhaSldLVkhRWlhK", "FYWkpXS1ZIUVpYS", "RWFpKV0tWSFFaWE"}
	markerPattern  = regexp.MustCompile(`(?i).{0,60}(?:` + passwordMarker + "|" + strings.Join(markerInBase64, "|") + `).{0,20}`)
	gzipInBase64   = regexp.MustCompile(`H4sI[A-Za-z0-9+/=]+`)
)

// expectNoMarker searches what was printed, and some files or folders. It returns all of that.
func expectNoMarker(t *testing.T, printed string, folders ...string) string {
	t.Helper()
	texts := map[string]string{"the output": printed}
	for _, folder := range folders {
		_ = filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error { // a folder may be missing
			if err == nil && entry.Type().IsRegular() {
				text, _ := os.ReadFile(path) // a watchdog may have removed it
				texts[path] = string(text) + unpackedParts(t, string(text))
			}
			return nil
		})
	}
	for name, text := range texts {
		if hasMarker(text) {
			t.Errorf("%s has:\n%s", name, strings.Join(markerPattern.FindAllString(text, 5), "\n"))
		}
	}
	return strings.Join(slices.Collect(maps.Values(texts)), "\n")
}

// hasMarker is much faster than markerPattern.
func hasMarker(text string) bool {
	isInText := func(form string) bool { return strings.Contains(text, form) }
	return isInText(passwordMarker) || isInText(strings.ToLower(passwordMarker)) || slices.ContainsFunc(markerInBase64, isInText)
}

// unpackedParts returns the compressed data of an HTML report.
func unpackedParts(t *testing.T, page string) (all string) {
	t.Helper()
	for _, encoded := range gzipInBase64.FindAllString(strings.ReplaceAll(page, "&#43;", "+"), -1) {
		unpacking, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(unpacking)
		if err != nil {
			t.Fatal(err)
		}
		all += string(text)
	}
	return all
}

// withMarkers makes each SECRET of a text another password, so that hiding one does not hide the rest.
func withMarkers(text string) string {
	for n := 10; strings.Contains(text, "SECRET"); n++ {
		text = strings.Replace(text, "SECRET", fmt.Sprint(passwordMarker, n), 1)
	}
	return text
}

// fileWithSecrets has one in each place where a user can put one. Its commands print their arguments.
const fileWithSecrets = `# the password is SECRET
processes:
  n1: echo -pSECRET --credentials SECRET ${LOGIN} $OTHER $(cat dsn) | tee ${dir}/conf; printf '\0%s' ${LOGIN} >${dir}/db; DB=SECRET exec ${stalemate} lab store --port ${port}
client:
  read: GET /${key}?sig=SECRET
  write: PUT /${key}?who=SECRET
  headers: {Authorization: Basic YWRtaW46UVhaSldLVkhRWlhK, Cookie: a=SECRET; b=SECRET, X-Key: SECRET, X-Login: "${LOGIN}"}
reads: {get: linearizable}
setup: echo "host=db pw=SECRET" -a SECRET >&2 # SECRET
ready: echo -u admin:SECRET >&2
leader: echo n1; echo --id=SECRET >&2
role: echo leader; echo -k SECRET >&2
faults:
  - name: flood
    break: echo -pSECRET >&2; touch broken
    heal: echo 'https://u:SECRET@host/?x=SECRET' >&2; touch healed
rate: 50
time: 1s
fault-for: 200ms
fault-rest: 200ms
`

// programWithSecrets returns a command on that file, after some changes. Its temporary files are in the folder tmp.
func programWithSecrets(t *testing.T, args string, changes ...string) *exec.Cmd {
	t.Helper()
	c := program(t, strings.Fields(withMarkers(args))...)
	write(t, c.Dir, "x.yaml", withMarkers(strings.NewReplacer(changes...).Replace(fileWithSecrets)))
	write(t, c.Dir, "dsn", "postgres://u:"+passwordMarker+"@db/shop")
	if err := os.Mkdir(filepath.Join(c.Dir, "tmp"), 0o700); err != nil {
		t.Fatal(err)
	}
	c.Env = append(os.Environ(), "LOGIN=a"+passwordMarker, "OTHER=b"+passwordMarker, "TMPDIR="+filepath.Join(c.Dir, "tmp"))
	return c
}

func outputsIn(dir string) []string {
	reports, _ := filepath.Glob(filepath.Join(dir, "report.*"))
	return append(reports, filepath.Join(dir, "store"), filepath.Join(dir, "hunts"), filepath.Join(dir, "tmp"))
}

func reportFlags() (flags string) {
	for _, format := range []string{"html", "json", "junit", "markdown", "sarif", "svg"} {
		flags += fmt.Sprintf(" --report %s=report.%[1]s", format)
	}
	return flags
}

func TestNoSecretOfAFileIsStoredOrPrinted(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, password, _ := r.BasicAuth()
		fmt.Fprint(w, "hello ", password, " ", r.RequestURI, " ", string(body), r.Header)
	}))
	t.Cleanup(echo.Close)
	line := func(key string) string {
		return regexp.MustCompile(`(?m)^` + key + `:.*\n(?:  .*\n)*`).FindString(fileWithSecrets)
	}
	run := "run x.yaml --verbose" + reportFlags()
	echoing := []string{
		line("processes"), "addresses: {n1: '" + echo.Listener.Addr().String() + "'}\n", line("setup"), "",
		"who=SECRET", `who=SECRET {"as":"SECRET","v":${value}}`,
	}
	for _, test := range []struct {
		name, args string
		changes    []string
		code       int
		want       string
	}{
		{"a run", run, nil, exitHolds, "-p*** --credentials *** ${LOGIN} ${OTHER} postgres://***@db/shop"},
		{"a try", "run x.yaml --try", nil, exitHolds, "/stry-k0?…"},
		{"a dry run", "run x.yaml --dry-run", nil, exitHolds, "the command break (x.yaml:15)"},
		{"a hunt", "hunt x.yaml --faults flood --time 1s --parallel 1", nil, exitHolds, "trial"},
		{"a server that does not start", run, []string{"; DB=", "; exit 7; DB="}, exitFailed, "exit status 7"},
		{"a try that fails", "run x.yaml --try", []string{"; DB=", "; exit 7; DB="}, exitFailed, "The logs are kept"},
		{"a setup that fails", run, []string{">&2 #", ">&2; false #"}, exitFailed, "x.yaml:9: setup: exit status 1: host=db"},
		{"a node that is not ready", run + " --start-within 2s", []string{"ready: echo", "ready: no-program"}, exitFailed, "to be ready (x.yaml:10)"},
		{"a leader that is not named", "run x.yaml --try", []string{"leader: echo n1;", "leader: echo -pSECRET;", line("role"), ""}, exitFailed, "names no node"},
		{"a role that is none", run, []string{"role: echo leader;", "role: echo -pSECRET;"}, exitFailed, "the command role (x.yaml:12)"},
		{"a fault that fails", run, []string{"touch broken", "false"}, exitFailed, "the command break (x.yaml:15): exit status 1"},
		{"a fault that is not healed", run, []string{"touch healed", "false"}, exitFailed, "the command heal (x.yaml:16) for n1"},
		{"a client that fails", run, []string{line("client"), "client: echo -pSECRET; echo --as SECRET >&2; exit 127\n"}, exitFailed, "--as ***"},
		{"a server that repeats requests", run + " --yes --settle 1s", echoing, exitFailed, "hello ***"},
		{"a command in place of nodes", run, []string{line("processes"), "processes: server -pSECRET\n"}, exitUsage, "x.yaml:2: "},
		{"a header without a name", run, []string{"  headers: {", "  headers: SECRET\n  answers: {"}, exitUsage, "x.yaml:7: "},
		{"a request without a method", run, []string{"read: GET /", "read: /"}, exitUsage, "x.yaml:5: "},
		{"a continued command", run, []string{"rate: 50", "curl -pSECRET -H X-Key: SECRET"}, exitUsage, "x.yaml:17: "},
		{"a command as a setting", run, []string{"rate: 50", "rate: curl -pSECRET"}, exitUsage, "x.yaml:17: "},
		{"a login in an address", run, []string{line("processes"), "addresses: {n1: 'SECRET@127.0.0.1:1'}\n"}, exitUsage, "x.yaml:2: "},
		{"a login in a flag", "run redis --on connect --addr redis://u:SECRET@127.0.0.1:1", nil, exitUsage, "without a login"},
		{"a password after the user", "run etcd --on connect --addr 127.0.0.1:1 --user root:SECRET", nil, exitUsage, "--password-file"},
		{"a connection string", "run postgres --on connect --addr password=SECRET", nil, exitUsage, "connection string"},
		{"the flag of another tool", "run redis -aSECRET", nil, exitUsage, "no flag -a"},
		{"a setting without its sign", "run redis --set requirepass:SECRET", nil, exitUsage, "expected key=value"},
		{"a property of a client", "run kafka --addr 127.0.0.1:1 -X sasl.password=SECRET", nil, exitUsage, "sasl.password"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := programWithSecrets(t, test.args, test.changes...)
			out, said, code := outcome(t, c)
			left := expectNoMarker(t, out+said, outputsIn(c.Dir)...)
			if code != test.code || !strings.Contains(strings.Join(strings.Fields(left), " "), test.want) {
				t.Errorf("exit code %d, want %d and %q\n%s%s", code, test.code, test.want, out, said)
			}
		})
	}
}

// killWhen starts a command, and kills it as soon as a file matches a pattern below its folder. Before that, it
// searches the store, so that it does not matter what a watchdog does afterwards.
func killWhen(t *testing.T, c *exec.Cmd, pattern string) {
	t.Helper()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() string {
		if found, _ := filepath.Glob(filepath.Join(c.Dir, pattern)); found == nil {
			return "there is no " + pattern
		}
		return ""
	})
	expectNoMarker(t, "", filepath.Join(c.Dir, "store"))
	_ = c.Process.Kill()
	_ = c.Wait()
}

// awaitEmptyTmp waits until the watchdog of a killed programWithSecrets has removed its temporary files.
func awaitEmptyTmp(t *testing.T, c *exec.Cmd) {
	t.Helper()
	eventually(t, func() string {
		if left, _ := filepath.Glob(filepath.Join(c.Dir, "tmp", "*")); left != nil {
			return left[0] + " is left"
		}
		return ""
	})
}

func TestAKilledRunLeavesNoSecretAndIsHealed(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := programWithSecrets(t, "run x.yaml --time 60s --fault-for 50s --fault-every 51s")
	killWhen(t, c, "broken")
	clean := in(t, c.Dir, "clean")
	clean.Env = c.Env
	out, said, _ := outcome(t, clean) // which heals, or waits until the watchdog has
	awaitEmptyTmp(t, c)
	if left := expectNoMarker(t, out+said, outputsIn(c.Dir)...); !exists(c.Dir, "healed") || !strings.Contains(left, "healing: the command heal") {
		t.Errorf("it is not healed: %s%s", out, said)
	}
	for _, file := range []string{"n1/server.log", "n1.data/conf"} {
		if text := fileIn(t, c.Dir, "store/latest/nodes/"+file); !strings.Contains(text, "--credentials *** ${LOGIN}") {
			t.Errorf("%s has %q", file, text)
		}
	}
}

func TestServersWithASecretSettingHaveTheirFilesElsewhereUntilTheyHaveEnded(t *testing.T) {
	needs.Declare(t, needs.Servers, needs.Long)
	t.Parallel()
	const run = "run redis --faults none --rate 50 --set tls-key-file-pass=SECRET"
	killed := programWithSecrets(t, run+" --time 60s")
	killWhen(t, killed, "store/latest/history.jsonl")
	awaitEmptyTmp(t, killed)
	expectNoMarker(t, "", outputsIn(killed.Dir)...)

	finished := programWithSecrets(t, run+" --time 1s")
	out, said, code := outcome(t, finished)
	if left := expectNoMarker(t, out+said, outputsIn(finished.Dir)...); code != exitHolds || !strings.Contains(left, "\ntls-key-file-pass ${TLS_KEY_FILE_PASS}\n") {
		t.Errorf("exit code %d, or the settings of the servers were not kept\n%s%s", code, out, said)
	}
}

func TestContainersPrintNoSecretIntoARun(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, _ := members(t)
	// The server logs the variables whose names begin with ETCD_.
	const environment = "    environment: {ETCD_DATABASE: 'postgres://u:SECRET@db/shop', OTHER: SECRET}\n    restart: always\n"
	write(t, dir, "docker-compose.yml", withMarkers(strings.ReplaceAll(etcdProject(), "    restart: always\n", environment)))
	out, said, code := outcome(t, in(t, dir, strings.Fields("run etcd --compose docker-compose.yml --faults none --time 1s --rate 50 -v")...))
	if left := expectNoMarker(t, out+said, outputsIn(dir)...); code != exitHolds || !strings.Contains(left, "postgres://***@db/shop") {
		t.Errorf("exit code %d\n%s%s", code, out, said)
	}
}

func TestNoSecretOfALogIsQuoted(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	const node = "redis://user:" + passwordMarker + "-and-enough-to-be-shortened-" + passwordMarker + "@"
	for name, test := range map[string]struct {
		log  string
		code int
		want string
	}{
		"nodes with logins": {`{"client":1,"op":"write","value":1,"node":"NODEa:1","start_ms":0,"end_ms":10}
{"client":1,"op":"write","value":2,"node":"NODEa:1","start_ms":20,"end_ms":30}
{"client":2,"op":"read","value":1,"node":"NODEb:1","start_ms":40,"end_ms":50}
`, exitViolated, "redis://***@b:1"},
		"values that differ only in a password": {`client,op,value,start_ms,end_ms
1,write,redis://u:SECRET@a,0,10
1,write,redis://u:` + passwordMarker + `@a,20,30
2,read,redis://u:` + passwordMarker + `10@a,40,50
`, exitViolated, "redis://***@a"},
		"passwords in errors": {`{"client":0,"op":"set","key":"k","value":1,"start_ms":0,"end_ms":2}
{"client":0,"op":"set","key":"k","value":2,"start_ms":20,"end_ms":22}
{"client":1,"op":"get","key":"k","value":1,"start_ms":30,"end_ms":32}
{"client":0,"op":"set","key":"k","value":3,"start_ms":50,"end_ms":52,"error":"dial host=db1 user=app password=SECRET: timeout"}
{"client":2,"op":"set","key":"k","value":4,"start_ms":50,"end_ms":52,"error":"timeout of {\"api_key\": \"a SECRET\"}, Bearer SECRET"}
`, exitViolated, "password=***: timeout"},
		"values that differ only after a name": {`client,op,value,start_ms,end_ms
1,write,password=` + passwordMarker + `1,0,10
1,write,password=` + passwordMarker + `2,20,30
2,read,password=` + passwordMarker + `1,40,50
`, exitViolated, "password=***"},
		"a question about JSON": {`{"client":1,"op":"write","value":1,"status":"hmm","password":"SECRET","login":{"as":"SECRET"},"start_ms":0,"end_ms":10}
{"client":2,"op":"read","value":1,"status":"ok","password":"SECRET","start_ms":40,"end_ms":50}
`, exitUsage, "(not used: password, login.as)"},
		"broken JSON": {`{"process":0,"type":"invoke","f":"read"}
{"process":0,"password":SECRET,"type":"ok"}
{"process":1,"type":"invoke","f":"read"}
`, exitUsage, "log:2:25: expected a JSON value"},
		"a literal of Python": {`{"process":0,"type":"invoke","f":"read"}
{"process":0,"value":NaN,"password":"SECRET","type":"ok"}
{"process":1,"type":"invoke","f":"read"}
`, exitUsage, `found "NaN"`},
		"broken EDN": {`{:process 0, :type :invoke, :f :read}
{:process 0, :password @SECRET, :type :ok}
{:process 1, :type :invoke, :f :read}
`, exitUsage, "log:2:24: expected a value"},
		"a question about a table": {"client,op,value,status,pw,start_ms,end_ms\n1,write,1,hmm,SECRET,0,10\n2,read,1,ok,SECRET,40,50\n", exitUsage, "(not used: pw)"},
		"a question about logfmt":  {"client=1 op=write value=1 status=hmm pw=SECRET start_ms=0 end_ms=10\nclient=2 op=read value=1 status=ok pw=SECRET start_ms=40 end_ms=50\n", exitUsage, "(not used: pw)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := program(t).Dir
			write(t, dir, "log", withMarkers(strings.ReplaceAll(test.log, "NODE", node)))
			printed, code := runLineIn(t, dir, "check log"+reportFlags())
			explained, _ := runLineIn(t, dir, "check log --explain-input")
			expectNoMarker(t, printed+explained, outputsIn(dir)...)
			if code != test.code || !strings.Contains(printed, test.want) {
				t.Errorf("exit code %d, want %d and %q\n%s", code, test.code, test.want, printed)
			}
		})
	}
}

func TestTheAdviceOnAWordWithAPasswordHasNoneAndWorks(t *testing.T) {
	t.Parallel()
	const log = `{"client":1,"op":"write","value":1,"start_ms":0,"end_ms":10,"status":"ok"}
{"client":1,"op":"write","value":2,"start_ms":40,"end_ms":50,"status":"hmm password=SECRET"}
{"client":2,"op":"read","value":2,"start_ms":60,"end_ms":70,"status":"ok"}
`
	saved := filepath.Join(t.TempDir(), "mapping.yaml")
	explained, _ := stalemate(t, withMarkers(log), "check", "-", "--explain-input", "--save-mapping", saved)
	const word = `write:status:hmm password\=***`
	if all := expectNoMarker(t, explained, saved); !strings.Contains(all, "--word '"+word+"=fail'") || !strings.Contains(all, `password=***": "fail"`) {
		t.Errorf("the advice is missing in:\n%s", all)
	}
	for meaning, want := range map[string]int{"ok": exitHolds, "fail": exitViolated} {
		if out, code := stalemate(t, withMarkers(log), "check", "-", "--word", word+"="+meaning); code != want {
			t.Errorf("with %s, the exit code is %d, want %d:\n%s", meaning, code, want, out)
		}
	}
}

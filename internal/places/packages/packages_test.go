package packages

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// write makes a file, and its folder.
func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// fakeApt knows a package only once its lists are renewed. Its packages are text files,
// which the dpkg beside it unpacks as the program and a link to its settings.
const fakeApt = `#!/bin/sh
echo "$*" >>"$LOG"
case "$*" in
update*) touch "$LOG.updated" ;;
install*)
	[ -e "$LOG.updated" ] || { echo "E: Unable to locate package" >&2; exit 100; }
	echo "Inst libc6 [2.36] (2.37 Debian [amd64])"
	echo "Inst libdb (1:5.3 Debian [amd64])"
	echo "Inst server-15 (15.2 Debian [amd64])"
	echo "Conf libdb (1:5.3 Debian [amd64])" ;;
download*) echo program >server.deb ;;
esac
`

const fakeDpkg = `#!/bin/sh
mkdir -p "$3/usr/lib/server/15/bin" "$3/usr/lib/server/9/bin" "$3/etc" "$3/usr/lib/x86_64-linux-gnu"
cp "$2" "$3/usr/lib/server/15/bin/serve"
cp "$2" "$3/usr/lib/server/9/bin/serve"
echo settings >"$3/etc/server.conf"
ln -s /etc/server.conf "$3/usr/lib/server/15/server.conf"
ln -s /bin/sh "$3/usr/lib/server/15/sh"
`

var server = Software{Name: "server", Title: "the server", Packages: map[string]string{apt: "server"}, Otherwise: "build it"}

func TestPackagesAreUnpackedWithWhatTheyNeed(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, "log")
	write(t, filepath.Join(dir, "bin", apt), fakeApt)
	write(t, filepath.Join(dir, "bin", "dpkg"), fakeDpkg)
	t.Setenv("PATH", filepath.Join(dir, "bin")+":"+os.Getenv("PATH"))
	t.Setenv("LOG", log)
	t.Setenv("XDG_CACHE_HOME", dir)
	if got := server.Files("usr/lib/server/*/bin/serve"); len(got) > 0 {
		t.Fatalf("found %v before anything was there", got)
	}
	if got := server.Advice(); got != "stalemate doctor --get server" {
		t.Errorf("advice: %q", got)
	}
	for range 2 { // what is there already is replaced
		if err := server.Get(t.Context(), func(string) {}); err != nil {
			t.Fatal(err)
		}
	}
	found := server.Files("usr/lib/server/*/bin/serve")
	if len(found) != 2 || !strings.HasSuffix(found[0].Path, "server/15/bin/serve") {
		t.Fatalf("found %v: want the newer version first", found)
	}
	root := found[0].Root
	if text, err := os.ReadFile(filepath.Join(root, "usr/lib/server/15/server.conf")); err != nil || string(text) != "settings\n" {
		t.Errorf("a link to a file of the package gives %q, %v", text, err)
	}
	if to, err := os.Readlink(filepath.Join(root, "usr/lib/server/15/sh")); err != nil || to != "/bin/sh" {
		t.Errorf("a link to an installed file leads to %q, %v", to, err)
	}
	if got := found[0].Beside("/etc/server.conf"); got != filepath.Join(root, "etc/server.conf") {
		t.Errorf("beside it is %q", got)
	}
	if got := found[0].Beside("/bin/sh"); got != "/bin/sh" {
		t.Errorf("an installed file is at %q", got)
	}
	if env := found[0].Env(); len(env) == 0 || !strings.HasSuffix(env[len(env)-1], root+"/usr/lib/x86_64-linux-gnu") {
		t.Errorf("it does not find its libraries: %v", env)
	}
	did, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	if want := "libdb=1:5.3 server-15=15.2\n"; !strings.Contains(string(did), want) {
		t.Errorf("expected a download of%q, and nothing that is installed already:\n%s", want, did)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "stalemate/packages/*")); len(left) != 1 {
		t.Errorf("left behind: %v", left)
	}
}

func TestWhereThereIsNoPackageTheAdviceSaysWhatToDo(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "dnf"), "#!/bin/sh\n")
	t.Setenv("PATH", dir)
	if got := server.Advice(); got != "build it" {
		t.Errorf("advice: %q", got)
	}
	if err := server.Get(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "build it") {
		t.Errorf("got %v", err)
	}
	s := server
	s.Packages = map[string]string{"dnf": "server"}
	if err := s.Get(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "dnf install -y server") {
		t.Errorf("got %v", err)
	}
}

// Nodes have a working directory of their own.
func TestAProgramIsFoundFromEverywhere(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "served", "#!/bin/sh\necho served v1.2\n")
	s := Software{Name: "served", Title: "the server", Program: "served", Version: regexp.MustCompile(`v([0-9.]+)`)}
	found, version, err := s.Find(t.Context(), "./served")
	if err != nil || !filepath.IsAbs(found.Path) || version != "1.2" {
		t.Errorf("found %v, version %q, %v", found, version, err)
	}
	write(t, "served", "#!/bin/sh\nexit 3\n")
	if _, _, err := s.Find(t.Context(), "./served"); err == nil || !strings.Contains(err.Error(), "exit status 3") {
		t.Errorf("got %v", err)
	}
}

package release

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

const (
	jarPath    = "/repo/org/example/server/1.0/server-1.0.jar"
	jarContent = "the classes"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// machineWithoutMaven sets up an empty environment with a settings.xml, and returns a pinned release of one jar.
func machineWithoutMaven(t *testing.T, settings string) Jars {
	t.Helper()
	home := t.TempDir()
	for _, name := range []string{"HOME", "USERPROFILE", "PATH", "XDG_CACHE_HOME"} {
		t.Setenv(name, home)
	}
	for _, name := range []string{repositoryVariable, usernameVariable, passwordVariable, "HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"} {
		t.Setenv(name, "")
	}
	writeFile(t, filepath.Join(home, ".m2", "settings.xml"), `<?xml version="1.0" encoding="ISO-8859-1"?><settings>`+settings+"</settings>")
	return Jars{
		Title: "the server", Folder: filepath.Join(home, "a cache", "server-1.0", "lib"),
		Pins: fmt.Sprintf("%x  org.example:server:1.0\n", sha256.Sum256([]byte(jarContent))),
	}
}

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func serveJar(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != jarPath {
		http.NotFound(w, r)
		return
	}
	_, _ = io.WriteString(w, jarContent) // the test notices a damaged jar
}

func mirrorAt(address string) string {
	return "<mirrors><mirror><id>ours</id><mirrorOf>*</mirrorOf><url>" + address + "/repo/</url></mirror></mirrors>"
}

func download(t *testing.T, jars Jars) error { return jars.Download(t.Context(), func(string) {}) }

func TestSeveralDownloadsAtOnceLeaveOneFolder(t *testing.T) {
	jars := machineWithoutMaven(t, mirrorAt(serve(t, serveJar)))
	var wait sync.WaitGroup
	for range 4 {
		wait.Go(func() {
			if err := download(t, jars); err != nil {
				t.Error(err)
			}
			if err := jars.Verify(); err != nil {
				t.Error(err)
			}
		})
	}
	wait.Wait()
	if left, _ := os.ReadDir(filepath.Dir(jars.Folder)); len(left) != 1 {
		t.Errorf("left behind: %v", left)
	}
}

func TestADamagedJarIsNamedAndReplaced(t *testing.T) {
	jars := machineWithoutMaven(t, "")
	t.Setenv(repositoryVariable, serve(t, serveJar)+"/repo")
	writeFile(t, filepath.Join(jars.Folder, "server-1.0.jar"), "the cl")
	if err := jars.Verify(); err == nil || !strings.Contains(err.Error(), "server-1.0.jar is damaged") {
		t.Errorf("got %v", err)
	}
	if err := download(t, jars); err != nil {
		t.Fatal(err)
	}
	if err := jars.Verify(); err != nil {
		t.Error(err)
	}
}

func TestADownloadThatBreaksOffIsRepeated(t *testing.T) {
	var requests atomic.Int32
	jars := machineWithoutMaven(t, mirrorAt(serve(t, func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			w.Header().Set("Content-Length", "1000")
		}
		serveJar(w, r)
	})))
	if err := download(t, jars); err != nil || requests.Load() != 2 {
		t.Errorf("%d requests: %v", requests.Load(), err)
	}
}

func TestAFailedDownloadKeepsNothingAndShowsNoCredentials(t *testing.T) {
	withLogin := func(address string) string { return strings.Replace(address, "://", "://secret-user:secret-word@", 1) }
	answering := func(status int) string {
		return withLogin(serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
	}
	hangingUp := withLogin(serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	const encrypted = "<servers><server><id>ours</id><username>secret</username><password>{secret=}</password></server></servers>"
	for _, c := range []struct{ settings, want string }{
		{mirrorAt(answering(http.StatusOK)), "server-1.0.jar is damaged"},
		{mirrorAt(answering(http.StatusNotFound)), "404 Not Found"},
		{mirrorAt(answering(http.StatusUnauthorized)), "check the user and password"},
		{mirrorAt(answering(http.StatusUnauthorized)) + encrypted, "only Maven can decrypt"},
		{mirrorAt(hangingUp), "server-1.0.jar from 127.0.0.1"},
		{mirrorAt("http://secret:secret%@127.0.0.1"), "not a valid"},
		{"<servers><server><password>a&secret</password></server></servers>", "settings.xml:1: this is not valid XML"},
		{"", repositoryVariable},
	} {
		jars := machineWithoutMaven(t, c.settings)
		err := download(t, jars)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v: want %q, and no secret", err, c.want)
		}
		if left, _ := os.ReadDir(filepath.Dir(jars.Folder)); len(left) > 0 {
			t.Errorf("%s: left behind: %v", c.want, left)
		}
	}
}

func TestOnlyTheMirrorGetsItsCredentials(t *testing.T) {
	store := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization")+r.Header.Get("Private-Token") != "" {
			t.Errorf("the target of a redirect got %v", r.Header)
		}
		serveJar(w, r)
	})
	mirror := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "alice" || password != "a&b" || r.Header.Get("Private-Token") != "token" {
			t.Errorf("the mirror got %v", r.Header)
		}
		http.Redirect(w, r, store+r.URL.Path, http.StatusFound)
	})
	t.Setenv("MIRROR_PASSWORD", "a&b")
	jars := machineWithoutMaven(t, mirrorAt(mirror)+`<servers><server>
		<id>ours</id><username>alice</username><password>${env.MIRROR_PASSWORD}</password>
		<configuration><httpHeaders><property><name>Private-Token</name><value>token</value></property></httpHeaders></configuration>
	</server></servers>`)
	if err := download(t, jars); err != nil {
		t.Error(err)
	}
}

// serveJarToAlice serves the jar only with her login. It first redirects a request below /old to an absolute address.
func serveJarToAlice(w http.ResponseWriter, r *http.Request) {
	if user, password, _ := r.BasicAuth(); user != "alice" || password != "word" {
		w.WriteHeader(http.StatusUnauthorized)
	} else if path, isOld := strings.CutPrefix(r.URL.Path, "/old"); isOld {
		http.Redirect(w, r, "http://"+r.Host+path, http.StatusFound)
	} else {
		serveJar(w, r)
	}
}

func loginOfAlice(id string) string {
	return "<servers><server><id>" + id + "</id><username>alice</username><password>word</password></server></servers>"
}

func TestTheLoginFollowsARedirectToTheSameHost(t *testing.T) {
	jars := machineWithoutMaven(t, mirrorAt(serve(t, serveJarToAlice)+"/old")+loginOfAlice("ours"))
	if err := download(t, jars); err != nil {
		t.Error(err)
	}
}

func TestTheLoginOfMavensWrapperIsUsed(t *testing.T) {
	jars := machineWithoutMaven(t, "")
	t.Setenv(repositoryVariable, serve(t, serveJarToAlice)+"/repo")
	t.Setenv(usernameVariable, "alice")
	t.Setenv(passwordVariable, "word")
	if err := download(t, jars); err != nil {
		t.Error(err)
	}
}

func TestAnActiveProfileReplacesCentral(t *testing.T) {
	right := serve(t, serveJarToAlice)
	wrong := serve(t, http.NotFound)
	profile := func(id, activation, repository, address string) string {
		return fmt.Sprintf("<profile><id>%s</id>%s<repositories><repository><id>%s</id><url>%s/repo</url></repository></repositories></profile>",
			id, activation, repository, address)
	}
	const byDefault = "<activation><activeByDefault>true</activeByDefault></activation>"
	for rule, c := range map[string]struct{ profiles, more string }{
		"it is listed as active":  {profiles: profile("listed", "", centralID, right) + profile("inactive", "", centralID, wrong)},
		"it is active by default": {profiles: profile("a", byDefault, centralID, right) + profile("listed", "", "snapshots", wrong)},
		"the last one counts":     {profiles: profile("listed", "", centralID, wrong) + profile("a", byDefault, centralID, right)},
		"a mirror comes first":    {profiles: profile("listed", "", centralID, wrong), more: mirrorAt(serve(t, serveJar))},
	} {
		settings := "<profiles>" + c.profiles + "</profiles><activeProfiles><activeProfile>listed</activeProfile></activeProfiles>"
		if err := download(t, machineWithoutMaven(t, settings+loginOfAlice(centralID)+c.more)); err != nil {
			t.Errorf("%s: %v", rule, err)
		}
	}
}

func TestADownloadGoesThroughTheProxy(t *testing.T) {
	proxy := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") == "" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		serveJar(w, r)
	})
	host, port, _ := strings.Cut(strings.TrimPrefix(proxy, "http://"), ":")
	proxies := "<proxies><proxy><host>" + host + "</host><port>" + port + "</port><username>bob</username><password>x</password></proxy></proxies>"
	if err := download(t, machineWithoutMaven(t, mirrorAt(serve(t, http.NotFound))+proxies)); err != nil {
		t.Error(err)
	}
}

func TestTheProxyIsChosenAsConfigured(t *testing.T) {
	for _, c := range []struct{ rule, proxy, noProxy, want string }{
		{"the environment", "", "", "environment.invalid:3128"},
		{"NO_PROXY", "", ".corp.invalid", ""},
		{"the settings come first", "<host>settings.invalid</host>", "", "settings.invalid:8080"},
		{"an inactive proxy", "<active>false</active><host>settings.invalid</host>", "", "environment.invalid:3128"},
		{"nonProxyHosts", "<host>settings.invalid</host><nonProxyHosts>localhost|*.corp.invalid</nonProxyHosts>", "", ""},
	} {
		settings := mirrorAt("https://nexus.corp.invalid")
		if c.proxy != "" {
			settings += "<proxies><proxy>" + c.proxy + "</proxy></proxies>"
		}
		machineWithoutMaven(t, settings)
		t.Setenv("HTTPS_PROXY", "http://environment.invalid:3128")
		t.Setenv("NO_PROXY", c.noProxy)
		r, err := configuredRepository()
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if proxy, _ := r.proxy(r.address); proxy != nil {
			got = proxy.Host
		}
		if got != c.want {
			t.Errorf("%s: the proxy is %q, want %q", c.rule, got, c.want)
		}
	}
}

func TestTheMirrorIsChosenAsMavenDoes(t *testing.T) {
	for mirrorsOf, want := range map[string]expandedText{
		"* central": "central", "snapshots external:*": "external:*", "*,!central": "", "external:http:*": "", "a,central *": "a,central",
	} {
		var settings mavenSettings
		for _, of := range strings.Fields(mirrorsOf) {
			settings.Mirrors = append(settings.Mirrors, mavenMirror{MirrorOf: expandedText(of)})
		}
		var got expandedText
		if mirror := settings.mirrorOfCentral(); mirror != nil {
			got = mirror.MirrorOf
		}
		if got != want {
			t.Errorf("among the mirrors of %s: chose %q, want %q", mirrorsOf, got, want)
		}
	}
}

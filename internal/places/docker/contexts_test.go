package docker

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"
)

// configure writes a file of the docker command's configuration.
func configure(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(os.Getenv("DOCKER_CONFIG"), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// createContext does what docker context create does, and returns the name of the context's folders.
func createContext(t *testing.T, name, host string) string {
	t.Helper()
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	configure(t, "contexts/meta/"+id+"/meta.json",
		fmt.Sprintf(`{"Name":%q,"Metadata":{},"Endpoints":{"docker":{"Host":%q,"SkipTLSVerify":false}}}`, name, host))
	return id
}

func TestTheEngineIsThatOfTheDockerCommand(t *testing.T) {
	const current = `{"currentContext": "one"}`
	for _, c := range []struct{ rule, config, context, host, want string }{
		{"no context", "", "", "", client.DefaultDockerHost},
		{"the current context", current, "", "", "tcp://127.0.0.1:1"},
		{"DOCKER_CONTEXT comes before it", current, "two", "", "tcp://127.0.0.1:2"},
		{"DOCKER_HOST comes before both", current, "two", "tcp://127.0.0.1:3", "tcp://127.0.0.1:3"},
		{"the context default is not stored", current, "default", "", client.DefaultDockerHost},
		{"an unknown context", current, "gone", "", `context "gone": not found`},
		{"another machine", current, "far", "", "ports on this one"},
		{"a damaged file", "{", "", "", "config.json: unexpected end"},
	} {
		t.Run(c.rule, func(t *testing.T) {
			t.Setenv("DOCKER_CONFIG", t.TempDir())
			t.Setenv("DOCKER_CONTEXT", c.context)
			t.Setenv("DOCKER_HOST", c.host)
			configure(t, "config.json", c.config)
			createContext(t, "one", "tcp://127.0.0.1:1")
			createContext(t, "two", "tcp://127.0.0.1:2")
			createContext(t, "far", "ssh://far.invalid")
			api, err := newClient() // which connects to nothing
			got := fmt.Sprint(err)
			if err == nil {
				got = api.DaemonHost()
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %s: want %s", got, c.want)
			}
		})
	}
}

func TestAContextBringsItsCertificates(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		w.Header().Set("Ostype", "linux")
		fmt.Fprint(w, `{"Version": "25.0.0"}`)
	}))
	defer server.Close()
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	t.Setenv("DOCKER_CONTEXT", "secure")
	t.Setenv("DOCKER_HOST", "")
	id := createContext(t, "secure", "tcp://"+server.Listener.Addr().String())
	configure(t, "contexts/tls/"+id+"/docker/ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	e, err := Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	if e.Version() != "25.0.0" {
		t.Errorf("version %q", e.Version())
	}
}

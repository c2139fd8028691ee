package docker

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/docker/go-connections/tlsconfig"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/text/bom"
)

// newClient returns a client of the engine that the docker command would use: the engine of
// DOCKER_HOST, else of DOCKER_CONTEXT, else of the current context, else the default one.
func newClient() (*client.Client, error) {
	dir := os.Getenv("DOCKER_CONFIG")
	if dir == "" {
		home, _ := os.UserHomeDir() // without one there is no configuration to find
		dir = filepath.Join(home, ".docker")
	}
	name, err := currentContext(dir)
	if err != nil {
		return nil, err
	}
	if name == "" || name == "default" {
		return client.New(client.FromEnv)
	}
	api, err := contextClient(dir, name)
	if err != nil {
		return nil, fmt.Errorf("context %q: %w; docker context use, or DOCKER_HOST, chooses another engine", name, err)
	}
	return api, nil
}

// currentContext returns the name of the context in force, given the folder of the docker
// command's configuration; empty for none.
func currentContext(dir string) (string, error) {
	if os.Getenv(client.EnvOverrideHost) != "" {
		return "", nil
	}
	if name := os.Getenv("DOCKER_CONTEXT"); name != "" {
		return name, nil
	}
	config, err := readJSON[struct{ CurrentContext string }](filepath.Join(dir, "config.json"))
	// sudo often leaves a file that only root can read, and the docker command does without it.
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return "", nil
	}
	return config.CurrentContext, err
}

// storedContext is what the docker command stores about a context, apart from certificates.
type storedContext struct {
	Endpoints struct {
		Docker struct {
			Host          string
			SkipTLSVerify bool
		}
	}
}

func contextClient(dir, name string) (*client.Client, error) {
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	stored, err := readJSON[storedContext](filepath.Join(dir, "contexts", "meta", id, "meta.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("not found in %s", dir)
	}
	if err != nil {
		return nil, err
	}
	endpoint := stored.Endpoints.Docker
	if strings.HasPrefix(endpoint.Host, "ssh://") {
		return nil, fmt.Errorf("%s is another machine, and clients need ports on this one", endpoint.Host)
	}
	file := func(name string) string {
		path := filepath.Join(dir, "contexts", "tls", id, "docker", name)
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return ""
		}
		return path
	}
	secure := tlsconfig.Options{
		CAFile: file("ca.pem"), CertFile: file("cert.pem"), KeyFile: file("key.pem"),
		InsecureSkipVerify: endpoint.SkipTLSVerify, ExclusiveRootPools: true,
	}
	var options []client.Opt
	if strings.HasPrefix(endpoint.Host, "tcp://") && (secure.CAFile != "" || secure.CertFile != "" || secure.InsecureSkipVerify) {
		config, err := tlsconfig.Client(secure)
		if err != nil {
			return nil, err
		}
		options = append(options, client.WithHTTPClient(&http.Client{
			Transport: &http.Transport{TLSClientConfig: config}, CheckRedirect: client.CheckRedirect,
		}))
	}
	return client.New(append(options, client.WithHost(endpoint.Host), client.WithAPIVersionFromEnv())...)
}

// readJSON reads a file of the docker command. An empty one has no settings.
func readJSON[T any](path string) (content T, err error) {
	text, err := os.ReadFile(path)
	text = bytes.TrimSpace(bom.Decode(text))
	if err != nil || len(text) == 0 {
		return content, err
	}
	if err := json.Unmarshal(text, &content); err != nil {
		return content, fmt.Errorf("%s: %w", path, err)
	}
	return content, nil
}

package compose

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Config is a project as Compose has resolved it, as far as it matters here.
type Config struct {
	Name     string
	Services map[string]*Service
	Networks map[string]Resource
	Volumes  map[string]Resource
}

// Service is a service of a Config.
type Service struct {
	Image               string
	Build               *Build
	Entrypoint, Command []string
	Environment         map[string]string
	Ports               []Port
	Expose              []string
	Restart             string
	WorkingDir          string `json:"working_dir"`
	Profiles            []string
	// DependsOn also has the services of links, network_mode and volumes_from.
	DependsOn map[string]Dependency `json:"depends_on"`
	Scale     *int
	Deploy    struct{ Replicas *int }

	ContainerName string `json:"container_name"`
	Hostname      string
	Networks      map[string]struct {
		Aliases []string
		Address string `json:"ipv4_address"`
	}
	NetworkMode string `json:"network_mode"`
	Ipc, Pid    string

	Volumes []struct {
		Type, Source, Target string
		ReadOnly             bool `json:"read_only"`
	}
	VolumesFrom []string `json:"volumes_from"`
	Tmpfs       []string

	// Dormant is set if none of its profiles is active.
	Dormant bool `json:"-"`
	// Defaults come from the service's image. They are empty while the engine does not have the image.
	Defaults Defaults `json:"-"`
}

// Port is a published port. Published is empty if the engine chooses it.
type Port struct {
	Target    int
	Published publishedPort
}

// publishedPort is a port or a range of them. Early versions of Compose 2 print a number.
type publishedPort string

func (p *publishedPort) UnmarshalJSON(text []byte) error {
	*p = publishedPort(bytes.Trim(text, `"`))
	return nil
}

// Build says from what an image is built.
type Build struct{ Context, Dockerfile, Target string }

// Defaults are what an image says about its containers.
type Defaults struct {
	Ports   []int
	Command []string // with the entrypoint
}

// Dependency is an entry of depends_on.
type Dependency struct{ Condition string }

// The conditions of a Dependency that ask for more than a start.
const (
	Healthy   = "service_healthy"
	Completed = "service_completed_successfully"
)

// Resource is a network or a volume.
type Resource struct {
	Name     string
	External bool
	Options  map[string]string `json:"driver_opts"`
	// Hash is what HashLabel says on a network with this definition.
	Hash string `json:"-"`
}

// UnmarshalJSON also sets Hash, for which Compose has no command. It hashes the JSON that it prints,
// before it doubles each $.
func (r *Resource) UnmarshalJSON(text []byte) error {
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return err
	}
	type fields Resource
	r.Hash = fmt.Sprintf("%x", sha256.Sum256(bytes.ReplaceAll(compact.Bytes(), []byte("$$"), []byte("$"))))
	return json.Unmarshal(text, (*fields)(r))
}

// Names lists the services in order.
func (c *Config) Names() []string { return slices.Sorted(maps.Keys(c.Services)) }

// Resolve returns the active services, and the services in also that the files have in other profiles.
func (p Project) Resolve(ctx context.Context, also []string) (*Config, error) {
	active, err := p.loadConfig(ctx)
	if err != nil {
		return nil, err
	}
	more := slices.DeleteFunc(slices.Clone(also), func(name string) bool { return active.Services[name] != nil })
	if len(more) == 0 {
		return active, nil
	}
	all, err := p.AllServices(ctx)
	if err != nil {
		return nil, err
	}
	more = slices.DeleteFunc(more, func(name string) bool { return !slices.Contains(all, name) })
	if len(more) == 0 {
		return active, nil
	}
	c, err := p.loadConfig(ctx, append(active.Names(), more...)...) // a service that is named activates its profiles
	if err != nil {
		return nil, err
	}
	for name, s := range c.Services {
		s.Dormant = active.Services[name] == nil
	}
	return c, nil
}

func (p Project) loadConfig(ctx context.Context, services ...string) (*Config, error) {
	out, err := p.run(ctx, nil, append([]string{"config", "--format", "json"}, services...)...)
	if err != nil {
		return nil, err
	}
	c := new(Config)
	if err := json.Unmarshal(out, c); err != nil || c.Name == "" {
		return nil, errors.Join(fmt.Errorf("%s does not describe a project: expected Compose 2 or newer", p.Hint("config", "--format", "json")), err)
	}
	return c, nil
}

// AllServices lists the services of all profiles.
func (p Project) AllServices(ctx context.Context) ([]string, error) {
	p.Profiles = []string{"*"}
	return p.listFromConfig(ctx, "--services")
}

// AllProfiles lists the profiles that the files have.
func (p Project) AllProfiles(ctx context.Context) ([]string, error) {
	return p.listFromConfig(ctx, "--profiles")
}

func (p Project) listFromConfig(ctx context.Context, flag string) ([]string, error) {
	out, err := p.run(ctx, nil, "config", flag)
	return slices.Sorted(strings.FieldsSeq(string(out))), err
}

// Hashes returns what HashLabel would say on new containers of these services. It leaves out the
// services that share something with another service, whose hash depends on the id of that container.
func (p Project) Hashes(ctx context.Context, c *Config, services []string) (map[string]string, error) {
	services = slices.DeleteFunc(slices.Clone(services), func(name string) bool { return c.Services[name].sharesWithOtherService() })
	if len(services) == 0 {
		return nil, nil
	}
	// Compose 2.22 to 5.4 leaves env_file out of these hashes, but not out of the labels. So it gets the resolved file.
	p.Profiles = []string{"*"}
	resolved, err := p.run(ctx, nil, append([]string{"config", "--format", "json"}, services...)...)
	if err != nil {
		return nil, err
	}
	p.Dir = cmp.Or(p.Dir, filepath.Dir(p.Files[0]))
	p.Files = []string{"-"}
	feed := func(cmd *exec.Cmd) { cmd.Stdin = bytes.NewReader(resolved) }
	out, err := p.run(ctx, feed, "config", "--hash", strings.Join(services, ","))
	hashes := map[string]string{}
	for line := range strings.Lines(string(out)) {
		if words := strings.Fields(line); len(words) == 2 {
			hashes[words[0]] = words[1]
		}
	}
	return hashes, err
}

func (s *Service) sharesWithOtherService() bool {
	return len(s.VolumesFrom) > 0 || slices.ContainsFunc([]string{s.NetworkMode, s.Ipc, s.Pid}, func(mode string) bool {
		return strings.HasPrefix(mode, "service:")
	})
}

package release

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/http/httpproxy"
	"golang.org/x/text/encoding/charmap"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// These variables have the address of a repository, and the login for it. Maven's wrapper script reads them too.
const (
	repositoryVariable = "MVNW_REPOURL"
	usernameVariable   = "MVNW_USERNAME"
	passwordVariable   = "MVNW_PASSWORD"
)

// centralID is the id of Maven Central in settings.xml.
const centralID = "central"

// mavenSettings is the part of ~/.m2/settings.xml that says how to reach Maven Central.
type mavenSettings struct {
	Mirrors []mavenMirror `xml:"mirrors>mirror"`
	Servers []mavenServer `xml:"servers>server"`
	Proxies []mavenProxy  `xml:"proxies>proxy"`

	Profiles       []mavenProfile `xml:"profiles>profile"`
	ActiveProfiles []expandedText `xml:"activeProfiles>activeProfile"`
}

type mavenProfile struct {
	ID              expandedText `xml:"id"`
	ActiveByDefault expandedText `xml:"activation>activeByDefault"`
	Repositories    []struct {
		ID  expandedText `xml:"id"`
		URL expandedText `xml:"url"`
	} `xml:"repositories>repository"`
}

type mavenMirror struct {
	ID       expandedText `xml:"id"`
	MirrorOf expandedText `xml:"mirrorOf"`
	URL      expandedText `xml:"url"`
	Blocked  expandedText `xml:"blocked"`
}

type mavenServer struct {
	ID       expandedText `xml:"id"`
	Username expandedText `xml:"username"`
	Password expandedText `xml:"password"`
	Headers  []struct {
		Name  expandedText `xml:"name"`
		Value expandedText `xml:"value"`
	} `xml:"configuration>httpHeaders>property"`
}

type mavenProxy struct {
	Active        expandedText `xml:"active"`
	Protocol      expandedText `xml:"protocol"`
	Host          expandedText `xml:"host"`
	Port          expandedText `xml:"port"`
	Username      expandedText `xml:"username"`
	Password      expandedText `xml:"password"`
	NonProxyHosts expandedText `xml:"nonProxyHosts"`
}

// expandedText is the text of an element, in which ${env.NAME} has been replaced by that environment variable.
type expandedText string

var environmentReference = regexp.MustCompile(`\$\{env\.([^}]+)\}`)

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *expandedText) UnmarshalText(text []byte) error {
	expanded := environmentReference.ReplaceAllStringFunc(string(text), func(reference string) string {
		return os.Getenv(environmentReference.FindStringSubmatch(reference)[1])
	})
	*s = expandedText(strings.TrimSpace(expanded))
	return nil
}

// configuredRepository returns the repository in repositoryVariable, else the mirror of Maven Central in the user's
// settings, else the repository that replaces Maven Central there. It returns nil if there is none of these.
func configuredRepository() (*repository, error) {
	home, _ := os.UserHomeDir()
	file := filepath.Join(home, ".m2", "settings.xml")
	settings, err := readMavenSettings(file)
	if err != nil {
		return nil, err
	}
	if address := os.Getenv(repositoryVariable); address != "" {
		login := mavenServer{Username: expandedText(os.Getenv(usernameVariable)), Password: expandedText(os.Getenv(passwordVariable))}
		return settings.newRepository(address, repositoryVariable, login)
	}
	mirror := settings.mirrorOfCentral()
	switch {
	case mirror == nil:
		return settings.centralOfProfiles(file)
	case mirror.Blocked == "true":
		return nil, fmt.Errorf("the mirror %s in %s blocks Maven Central", mirror.ID, file)
	}
	return settings.newRepository(string(mirror.URL), fmt.Sprintf("the mirror %s in %s", mirror.ID, file), settings.credentialsFor(mirror.ID))
}

// centralOfProfiles returns the repository with the id of Maven Central in the last active profile that has one, or nil.
// A profile that only a condition activates, such as a version of Java, is ignored.
func (s *mavenSettings) centralOfProfiles(file string) (*repository, error) {
	for _, profile := range slices.Backward(s.Profiles) {
		isActive := profile.ActiveByDefault == "true" || slices.Contains(s.ActiveProfiles, profile.ID)
		for _, r := range profile.Repositories {
			if isActive && r.ID == centralID {
				return s.newRepository(string(r.URL), fmt.Sprintf("%s of the profile %s in %s", centralID, profile.ID, file), s.credentialsFor(centralID))
			}
		}
	}
	return nil, nil
}

func readMavenSettings(file string) (*mavenSettings, error) {
	settings := new(mavenSettings)
	f, err := os.Open(file)
	if errors.Is(err, os.ErrNotExist) {
		return settings, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	decoder := xml.NewDecoder(f)
	decoder.CharsetReader = func(_ string, input io.Reader) (io.Reader, error) { // in practice ISO-8859-1 or ASCII
		return charmap.Windows1252.NewDecoder().Reader(input), nil
	}
	if decoder.Decode(settings) != nil { // its error may quote a part of a password
		line, _ := decoder.InputPos()
		return nil, fmt.Errorf("%s:%d: this is not valid XML", file, line)
	}
	return settings, nil
}

// mirrorOfCentral chooses as Maven does: a mirror of exactly central, else the first whose patterns match it.
func (s *mavenSettings) mirrorOfCentral() *mavenMirror {
	i := slices.IndexFunc(s.Mirrors, func(m mavenMirror) bool { return m.MirrorOf == centralID })
	if i < 0 {
		i = slices.IndexFunc(s.Mirrors, mavenMirror.matchesCentral)
	}
	if i < 0 {
		return nil
	}
	return &s.Mirrors[i]
}

func (m mavenMirror) matchesCentral() bool {
	matches := false
	for pattern := range strings.SplitSeq(string(m.MirrorOf), ",") {
		switch strings.TrimSpace(pattern) {
		case "!" + centralID:
			return false
		case centralID, "*", "external:*":
			matches = true
		}
	}
	return matches
}

// credentialsFor returns the credentials with an id. They are empty if there are none.
func (s *mavenSettings) credentialsFor(id expandedText) mavenServer {
	return xslices.Find(s.Servers, func(server mavenServer) bool { return server.ID == id })
}

// newRepository returns the repository at an address. source says where the user has configured it.
func (s *mavenSettings) newRepository(address, source string, server mavenServer) (*repository, error) {
	parsed, err := url.Parse(address)
	if err != nil || (parsed.Scheme != "https" && parsed.Scheme != "http") { // err would quote the credentials
		return nil, fmt.Errorf("%s is not a valid https:// or http:// address", source)
	}
	r := &repository{
		address: parsed, name: fmt.Sprintf("%s (%s)", parsed.Host, source), headers: http.Header{}, proxy: s.proxyFor,
		loginAdvice: "check the user and password of this repository",
	}
	if server.Username != "" {
		parsed.User = url.UserPassword(string(server.Username), string(server.Password))
	}
	if strings.HasPrefix(string(server.Password), "{") {
		r.loginAdvice = "only Maven can decrypt a password, so install mvn, or write the password as ${env.NAME}"
	}
	for _, header := range server.Headers {
		r.headers.Add(string(header.Name), string(header.Value))
	}
	return r, nil
}

// proxyFor returns the proxy for an address, or nil. An active proxy in the settings takes precedence over
// HTTPS_PROXY, HTTP_PROXY and NO_PROXY.
func (s *mavenSettings) proxyFor(address *url.URL) (*url.URL, error) {
	for _, protocol := range []string{address.Scheme, "http"} { // Maven uses a proxy for http for https too
		for _, proxy := range s.Proxies {
			if proxy.Active != "false" && string(cmp.Or(proxy.Protocol, "http")) == protocol {
				return proxy.urlFor(address.Hostname()), nil
			}
		}
	}
	return httpproxy.FromEnvironment().ProxyFunc()(address)
}

// urlFor returns the address of the proxy, or nil if the host is one of its nonProxyHosts.
func (p mavenProxy) urlFor(host string) *url.URL {
	isSeparator := func(r rune) bool { return r == '|' || r == ',' || r == ' ' }
	for _, pattern := range strings.FieldsFunc(string(p.NonProxyHosts), isSeparator) {
		if matches, _ := path.Match(pattern, host); matches {
			return nil
		}
	}
	proxy := &url.URL{Scheme: "http", Host: net.JoinHostPort(string(p.Host), string(cmp.Or(p.Port, "8080")))}
	if p.Username != "" {
		proxy.User = url.UserPassword(string(p.Username), string(p.Password))
	}
	return proxy
}

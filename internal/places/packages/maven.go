package packages

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/pem"
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
)

var maven = Software{
	Name: "maven", Title: "Maven",
	Packages:  map[string]string{apt: "maven", "dnf": "maven", "apk": "maven", "pacman": "maven", brew: "maven"},
	Otherwise: "install it (https://maven.apache.org)",
}

// Artifact names a jar in Maven's repositories.
type Artifact struct {
	Group   string `xml:"groupId"`
	Name    string `xml:"artifactId"`
	Version string `xml:"version"`
	// Alone leaves out the jars that it depends on.
	Alone bool `xml:"-"`
}

// dependency is an Artifact in a pom.xml.
type dependency struct {
	Artifact
	Exclusions []exclusion `xml:"exclusions>exclusion"`
}

type exclusion struct {
	Group string `xml:"groupId"`
	Name  string `xml:"artifactId"`
}

func dependenciesOn(jars []Artifact) (all []dependency) {
	for _, jar := range jars {
		d := dependency{Artifact: jar}
		if jar.Alone {
			d.Exclusions = []exclusion{{"*", "*"}}
		}
		all = append(all, d)
	}
	return all
}

// credentialsInURL matches the user and password in the address of a mirror, which Maven's errors quote.
var credentialsInURL = regexp.MustCompile(`://[^/\s]*@`)

// GetJars downloads jars, and their dependencies, into a folder. It runs Maven with the given
// java command, so the user's mirrors and proxies apply, and gets Maven first if it is missing.
func GetJars(ctx context.Context, java, folder string, jars []Artifact, say func(string)) (err error) {
	mvn, err := findMaven()
	if err != nil {
		if err := maven.Get(ctx, say); err != nil {
			return err
		}
		if mvn, err = findMaven(); err != nil {
			return err
		}
	}
	work, err := os.MkdirTemp("", "stalemate-maven-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	pom, err := xml.Marshal(struct {
		XMLName xml.Name `xml:"project"`
		Model   string   `xml:"modelVersion"`
		Artifact
		Jars []dependency `xml:"dependencies>dependency"`
	}{Model: "4.0.0", Artifact: Artifact{Group: "stalemate", Name: "jars", Version: "1"}, Jars: dependenciesOn(jars)})
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(work, "pom.xml"), pom, 0o644); err != nil {
		return err
	}
	arguments := append(flagsForAccountWithoutHome(), "-q", "-B", "--strict-checksums", "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+folder)
	cmd := exec.CommandContext(ctx, mvn, arguments...)
	cmd.Dir = work
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(java)+string(os.PathListSeparator)+os.Getenv("PATH"))
	if trustsNobody(java) {
		authorities, err := os.ReadFile("/etc/ssl/certs/ca-certificates.crt")
		if err != nil {
			return fmt.Errorf("downloads need the package ca-certificates: %w", err)
		}
		if err := os.WriteFile(filepath.Join(work, "cacerts"), keyStore(authorities), 0o644); err != nil {
			return err
		}
		cmd.Env = append(cmd.Env, "MAVEN_OPTS=-Djavax.net.ssl.trustStore=cacerts "+os.Getenv("MAVEN_OPTS"))
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		cause, _, _ := bytes.Cut(out, []byte("-> [Help")) // the rest is about Maven's own flags
		return fmt.Errorf("%s: %w: %s", mvn, err, credentialsInURL.ReplaceAll(bytes.TrimSpace(cause), []byte("://")))
	}
	return nil
}

// flagsForAccountWithoutHome points Maven at $HOME if the user's account has no home folder, as is common in containers. Java
// ignores that variable, so Maven would otherwise fail to create its cache, and overlook the user's settings.
func flagsForAccountWithoutHome() (flags []string) {
	if account, err := user.LookupId(strconv.Itoa(os.Getuid())); err == nil && exists(account.HomeDir) {
		return nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return nil
	}
	if settings := filepath.Join(home, ".m2", "settings.xml"); exists(settings) {
		flags = append(flags, "--settings", settings)
	}
	return append(flags, "-Dmaven.repo.local="+filepath.Join(home, ".m2", "repository"))
}

// findMaven returns the command in PATH, else the one that was unpacked.
func findMaven() (string, error) {
	path, err := exec.LookPath("mvn")
	if unpacked := filepath.Join(maven.folder(), "usr/share/maven/bin/mvn"); err != nil && exists(unpacked) {
		return unpacked, nil
	}
	return path, err
}

// trustsNobody reports whether a Java lacks its list of certificate authorities. Debian writes
// that when it installs the package, so one that was unpacked only has a link to nothing.
func trustsNobody(java string) bool {
	list := filepath.Join(filepath.Dir(java), "..", "lib", "security", "cacerts")
	_, err := os.Readlink(list)
	return err == nil && !exists(list)
}

// keyStore converts certificates from PEM to Java's format JKS. It leaves out the final
// checksum, which Java only reads if it is given a password.
func keyStore(certificates []byte) []byte {
	const magic, version, trusted = "\xfe\xed\xfe\xed", 2, 2
	order := binary.BigEndian
	text := func(b []byte, s string) []byte { return append(order.AppendUint16(b, uint16(len(s))), s...) }
	var entries []byte
	count := 0
	for block, rest := pem.Decode(certificates); block != nil; block, rest = pem.Decode(rest) {
		count++
		entries = text(order.AppendUint32(entries, trusted), strconv.Itoa(count)) // kind and alias
		entries = text(order.AppendUint64(entries, 0), "X.509")                   // date and format
		entries = append(order.AppendUint32(entries, uint32(len(block.Bytes))), block.Bytes...)
	}
	return append(order.AppendUint32(order.AppendUint32([]byte(magic), version), uint32(count)), entries...)
}

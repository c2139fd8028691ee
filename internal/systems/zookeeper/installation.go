package zookeeper

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// Installation is a Java and the ZooKeeper jars found on this machine.
type Installation struct {
	// Java is the path of the java command, JavaVersion the version that it reports
	// ("17.0.15").
	Java, JavaVersion string
	// ClassPath is what the servers run from, in the order given to Java.
	ClassPath []string
	// Version is ZooKeeper's version according to the jar's name ("3.8.0"); empty if the
	// name has none.
	Version string
	// Logs reports whether the class path has a logging back end, without which the
	// servers' logs stay empty.
	Logs bool
}

// Java and Jars are what local servers need.
var (
	Java = release.JavaPackages
	// Jars are the packages in which an installed ZooKeeper may come. stalemate itself downloads the jars instead.
	Jars = packages.Software{
		Name: "zookeeper", Title: "ZooKeeper's jars",
		// Without the second package the servers run, but write no log.
		Packages:  map[string]string{"apt-get": "libzookeeper-java libslf4j-java", "brew": "zookeeper"},
		Otherwise: "unpack a release from https://zookeeper.apache.org/releases.html and set ZOOKEEPER_HOME to its folder",
	}
)

// Find finds Java and ZooKeeper. home and java override the environment and may be
// empty. The error joins a packages.MissingError for each of the two that is missing;
// the Installation then holds the other.
func Find(ctx context.Context, home, java string) (Installation, error) {
	in, javaErr := FindJava(ctx, java)
	return in, errors.Join(javaErr, in.findJars(home))
}

// FindJava finds only Java, for other software that runs on it.
func FindJava(ctx context.Context, java string) (Installation, error) {
	found, err := release.FindJava(ctx, java, release.MinJava)
	return Installation{Java: found.Path, JavaVersion: found.Version}, err
}

// FindJars finds only ZooKeeper's jars.
func FindJars(home string) (Installation, error) {
	var in Installation
	err := in.findJars(home)
	return in, err
}

// These are where Debian and its derivatives install ZooKeeper's jar and a logging
// back end.
const (
	distributionJar     = "usr/share/java/zookeeper.jar"
	distributionLogging = "usr/share/java/slf4j-simple.jar"
)

// homeFolders are where package managers that install a whole ZooKeeper release put
// it: Homebrew on either kind of Mac and on Linux, and common places for manual
// installations.
var homeFolders = []string{
	"/opt/homebrew/opt/zookeeper/libexec",
	"/usr/local/opt/zookeeper/libexec",
	"/home/linuxbrew/.linuxbrew/opt/zookeeper/libexec",
	"/opt/zookeeper",
	"/usr/local/zookeeper",
}

func (in *Installation) findJars(home string) error {
	home = cmp.Or(home, os.Getenv("ZOOKEEPER_HOME"))
	if home != "" {
		if err := in.useHome(home); err != nil {
			return &packages.MissingError{
				What: Jars.Title, Looked: fmt.Sprintf("in ZOOKEEPER_HOME=%s: %v", home, err),
				Get: "set ZOOKEEPER_HOME to an unpacked ZooKeeper, whose folder lib holds zookeeper-<version>.jar",
			}
		}
		return nil
	}
	isInstalled := in.useInstalled()
	if isInstalled && in.isSuitable() {
		return nil
	}
	downloaded, err := cachedJars(defaultVersion)
	if err == nil && in.useHome(filepath.Dir(downloaded.Folder)) == nil {
		if err := downloaded.Verify(); err != nil {
			return &packages.MissingError{What: Jars.Title, Looked: err.Error(), Get: getAdvice}
		}
		return nil
	}
	if isInstalled {
		return nil
	}
	return &packages.MissingError{
		What: Jars.Title, Looked: "in /" + distributionJar + ", " + strings.Join(homeFolders, ", ") + " and the cache; ZOOKEEPER_HOME is not set", Get: getAdvice,
	}
}

const getAdvice = "stalemate doctor --get zookeeper"

// useInstalled uses the ZooKeeper of the distribution or of one of homeFolders, and reports whether there is one.
func (in *Installation) useInstalled() bool {
	if jars := Jars.Files(distributionJar); len(jars) > 0 && in.useDistribution(jars[0]) == nil {
		return true
	}
	for _, folder := range homeFolders {
		if in.useHome(folder) == nil {
			return true
		}
	}
	return false
}

// isSuitable reports whether an installed ZooKeeper is as good as the default version. It is not if it writes no log,
// or is from before 3.6, as on Ubuntu 22.04: a single write then hides its stale reads.
func (in *Installation) isSuitable() bool {
	return in.Logs && !fourletter.WriteBlocksReads(in.Version)
}

// useDistribution uses the jar of a distribution's package, and those that its manifest
// names by the paths that they have when they are installed.
func (in *Installation) useDistribution(jar packages.File) error {
	needed, err := manifestClassPath(jar.Path)
	if err != nil {
		return err
	}
	in.ClassPath, in.Version = []string{jar.Path}, jarVersion(jar.Path)
	for _, path := range append(needed, "/"+distributionLogging) {
		path = jar.Beside(path)
		if _, err := os.Stat(path); err != nil {
			continue // ZooKeeper works without some
		}
		in.ClassPath = append(in.ClassPath, path)
	}
	in.Logs = hasLogging(in.ClassPath)
	return nil
}

// manifestClassPath reads from a jar which other jars it needs. Lines of a manifest that
// begin with a space continue the previous line.
func manifestClassPath(jar string) ([]string, error) {
	z, err := zip.OpenReader(jar)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", jar, err)
	}
	defer z.Close()
	manifest, err := fs.ReadFile(z, "META-INF/MANIFEST.MF")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", jar, err)
	}
	text := strings.ReplaceAll(strings.ReplaceAll(string(manifest), "\r\n", "\n"), "\n ", "")
	for line := range strings.Lines(text) {
		if paths, ok := strings.CutPrefix(line, "Class-Path:"); ok {
			return strings.Fields(paths), nil
		}
	}
	return nil, nil
}

// useHome uses all jars of an unpacked release: from its folder lib, and, for
// releases before 3.5.5, from the folder itself.
func (in *Installation) useHome(home string) error {
	if _, err := os.Stat(home); errors.Is(err, fs.ErrNotExist) {
		return errors.New("no such folder")
	}
	var jars []string
	for _, pattern := range []string{"lib/*.jar", "*.jar"} {
		found, err := filepath.Glob(filepath.Join(home, pattern))
		if err != nil {
			return err
		}
		jars = append(jars, found...)
	}
	for _, jar := range jars {
		if zookeeperJar.MatchString(filepath.Base(jar)) {
			in.ClassPath = jars
			in.Version = jarVersion(jar)
			in.Logs = hasLogging(jars)
			return nil
		}
	}
	return errors.New("no lib/zookeeper-<version>.jar")
}

// hasLogging reports whether one of the jars binds slf4j to something that writes.
func hasLogging(jars []string) bool {
	for _, jar := range jars {
		name := filepath.Base(jar)
		for _, backend := range []string{"slf4j-simple", "slf4j-log4j", "slf4j-reload4j", "logback-classic"} {
			if strings.HasPrefix(name, backend) {
				return true
			}
		}
	}
	return false
}

// zookeeperJar matches the main jar's name; zookeeper-jute-3.8.0.jar is another jar.
var zookeeperJar = regexp.MustCompile(`^zookeeper(?:-(\d+(?:\.\d+)+).*)?\.jar$`)

// jarVersion takes the version from a jar's name or from its other name in the same
// folder, since distributions keep one jar under two names.
func jarVersion(jar string) string {
	if m := zookeeperJar.FindStringSubmatch(filepath.Base(jar)); m != nil && m[1] != "" {
		return m[1]
	}
	this, err := os.Stat(jar)
	if err != nil {
		return ""
	}
	// The pattern is well formed, so Glob does not fail.
	others, _ := filepath.Glob(filepath.Join(filepath.Dir(jar), "zookeeper-*.jar"))
	for _, other := range others {
		m := zookeeperJar.FindStringSubmatch(filepath.Base(other))
		if m == nil {
			continue
		}
		if info, err := os.Stat(other); err == nil && os.SameFile(this, info) {
			return m[1]
		}
	}
	return ""
}

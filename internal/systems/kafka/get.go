package kafka

import (
	"cmp"
	"context"
	_ "embed" // for the checksums
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// This file downloads Kafka's jars through Maven into the user's cache folder, as "stalemate doctor
// --get kafka" does.

// The pins of the default versions: the SHA-256 checksum of each of their jars.
var (
	//go:embed jars-3.9.2.sha256
	zooKeeperModePins string
	//go:embed jars-4.3.1.sha256
	kraftModePins string
)

// defaultReleases says what Get downloads for each mode. version is the default, and variable names
// the environment variable that overrides it. pins are the checksums for the default version.
// logging is the SLF4J binding, without which Kafka writes no log.
var defaultReleases = map[Mode]struct {
	variable, version, pins string
	logging                 packages.Artifact
}{
	ZooKeeper: {"KAFKA_ZK_VERSION", "3.9.2", zooKeeperModePins, packages.Artifact{Group: "org.slf4j", Name: "slf4j-reload4j", Version: "1.7.36"}},
	KRaft:     {"KAFKA_KRAFT_VERSION", "4.3.1", kraftModePins, packages.Artifact{Group: "org.apache.logging.log4j", Name: "log4j-slf4j-impl", Version: "2.25.4"}},
}

var releaseVersion = regexp.MustCompile(`^\d+(\.\d+)+$`)

// Get downloads the jars of a Kafka that supports the mode into the cache that Find searches,
// unless they are there. say is called before anything that takes a while.
func Get(ctx context.Context, mode Mode, say func(string)) error {
	defaults := defaultReleases[mode]
	version := cmp.Or(os.Getenv(defaults.variable), defaults.version)
	// has reports whether the version supports the mode. Some versions support both, but Find takes
	// a cached version only for its usual mode, unless the user names that version.
	if !releaseVersion.MatchString(version) || !has(version, mode) || usualMode(version) != mode {
		return fmt.Errorf("%s=%s: expected a version for %s, such as %s", defaults.variable, version, mode, defaults.version)
	}
	if _, err := GetVersion(ctx, mode, version, say); err != nil {
		return fmt.Errorf("%w\n%s chooses another version, and KAFKA_HOME an unpacked release", err, defaults.variable)
	}
	return nil
}

// GetVersion is like Get for a given version, and returns the folder of that version.
func GetVersion(ctx context.Context, mode Mode, version string, say func(string)) (string, error) {
	if !releaseVersion.MatchString(version) || !has(version, mode) {
		return "", fmt.Errorf("expected a version for %s, such as %s", mode, defaultReleases[mode].version)
	}
	jars, err := cachedJars(version)
	if err != nil {
		return "", err
	}
	folder := filepath.Dir(jars.Folder)
	// This empty file is written last, so it shows that an earlier download has finished.
	complete := filepath.Join(folder, "complete")
	if _, err := os.Stat(complete); err == nil && versionIn(jars.Folder) == version && jars.Verify() == nil {
		return folder, nil
	}
	if err := jars.Download(ctx, say); err != nil {
		return "", err
	}
	return folder, os.WriteFile(complete, nil, 0o644)
}

// cachedJars describes where the jars of a version belong in the cache, and how to download them.
// It does not check whether they are there.
func cachedJars(version string) (release.Jars, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return release.Jars{}, err
	}
	defaults := defaultReleases[usualMode(version)]
	jars := release.Jars{
		Title: "Kafka " + version, Folder: filepath.Join(cache, "stalemate", "kafka-"+version, "libs"),
		Roots: []packages.Artifact{
			{Group: "org.apache.kafka", Name: "kafka_2.13", Version: version},
			{Group: "org.apache.kafka", Name: "kafka-tools", Version: version},
			defaults.logging,
		},
	}
	if version == defaults.version {
		jars.Pins = defaults.pins
	}
	return jars, nil
}

// verifyCached returns an error if a cached jar does not match its checksum. Only the default
// versions have checksums.
func verifyCached(version string) error {
	jars, err := cachedJars(version)
	if err != nil {
		return err
	}
	return jars.Verify()
}

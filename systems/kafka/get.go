package kafka

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/stalemate-io/stalemate/places/packages"
	"github.com/stalemate-io/stalemate/systems/zookeeper"
)

// releases are what Get downloads for each mode: a version, unless the environment variable
// names another, and the binding without which it writes no log.
var releases = map[Mode]struct {
	variable, version string
	logging           packages.Artifact
}{
	ZooKeeper: {"KAFKA_ZK_VERSION", "3.9.2", packages.Artifact{Group: "org.slf4j", Name: "slf4j-reload4j", Version: "1.7.36"}},
	KRaft:     {"KAFKA_KRAFT_VERSION", "4.3.1", packages.Artifact{Group: "org.apache.logging.log4j", Name: "log4j-slf4j-impl", Version: "2.25.4"}},
}

var releaseVersion = regexp.MustCompile(`^\d+(\.\d+)+$`)

// Get downloads the jars of a Kafka that supports the mode into the cache that Find searches,
// unless they are there. It needs Java. say is called before anything that takes a while.
func Get(ctx context.Context, mode Mode, say func(string)) error {
	release := releases[mode]
	version := cmp.Or(os.Getenv(release.variable), release.version)
	if !releaseVersion.MatchString(version) || !has(version, mode) || usualMode(version) != mode {
		return fmt.Errorf("%s=%s: expected a version for %s, such as %s", release.variable, version, mode, release.version)
	}
	if _, err := GetVersion(ctx, mode, version, say); err != nil {
		return fmt.Errorf("%w\n%s chooses another version, and KAFKA_HOME an unpacked release", err, release.variable)
	}
	return nil
}

// GetVersion is like Get for a given version, and returns its folder.
func GetVersion(ctx context.Context, mode Mode, version string, say func(string)) (string, error) {
	if !releaseVersion.MatchString(version) || !has(version, mode) {
		return "", fmt.Errorf("expected a version for %s, such as %s", mode, releases[mode].version)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	folder := filepath.Join(cache, "stalemate", "kafka-"+version)
	libs := filepath.Join(folder, "libs")
	complete := filepath.Join(folder, "complete")
	if _, err := os.Stat(complete); err == nil && versionIn(libs) == version {
		return folder, nil
	}
	java, err := zookeeper.FindJava(ctx, "")
	if err != nil {
		return "", err
	}
	if err := os.RemoveAll(folder); err != nil { // an interrupted download may have left half a jar
		return "", err
	}
	say(fmt.Sprintf("downloading Kafka %s into %s", version, folder))
	err = packages.GetJars(ctx, java.Java, libs, []packages.Artifact{
		{Group: "org.apache.kafka", Name: "kafka_2.13", Version: version},
		{Group: "org.apache.kafka", Name: "kafka-tools", Version: version},
		releases[usualMode(version)].logging,
	}, say)
	if err != nil {
		return "", fmt.Errorf("getting Kafka %s: %w", version, err)
	}
	return folder, os.WriteFile(complete, nil, 0o644)
}

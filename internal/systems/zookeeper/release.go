package zookeeper

import (
	"context"
	_ "embed" // for the checksums
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// This file finds the ZooKeeper release that a run should use, and downloads its jars through Maven
// into the user's cache folder if necessary.

// defaultVersion is the version that "stalemate doctor --get" downloads. defaultPins has the
// SHA-256 checksums of its jars.
const defaultVersion = "3.8.4"

//go:embed jars-3.8.4.sha256
var defaultPins string

var releaseVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-alpha|-beta)?$`)

// cachedJars describes where the jars of a version belong in the cache, and how to download them.
// It does not check whether they are there.
func cachedJars(version string) (release.Jars, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return release.Jars{}, err
	}
	jars := release.Jars{
		Title: "ZooKeeper " + version, Folder: filepath.Join(cache, "stalemate", "zookeeper-"+version, "lib"),
		Roots: []packages.Artifact{
			{Group: "org.apache.zookeeper", Name: "zookeeper", Version: version},
			// A server needs these too, but Maven does not fetch them as dependencies.
			{Group: "io.dropwizard.metrics", Name: "metrics-core", Version: "4.1.12.1"},
			{Group: "org.xerial.snappy", Name: "snappy-java", Version: "1.1.10.5"},
			{Group: "org.slf4j", Name: "slf4j-api", Version: "2.0.13"},
			{Group: "org.slf4j", Name: "slf4j-simple", Version: "2.0.13"},
		},
	}
	if version == defaultVersion {
		jars.Pins = defaultPins
	}
	return jars, nil
}

// getVersion returns the folder of a version in the cache. It downloads the version unless it is
// there and intact.
func getVersion(ctx context.Context, version, java string, say func(string)) (string, error) {
	jars, err := cachedJars(version)
	if err != nil {
		return "", err
	}
	home := filepath.Dir(jars.Folder)
	if _, err := FindJars(home); err == nil && jars.Verify() == nil {
		return home, nil
	}
	jars.Java = java
	return home, jars.Download(ctx, say)
}

// resolveReleaseHome returns the folder of a release that the user has given either as a folder or
// as a version. A version is downloaded if necessary.
func resolveReleaseHome(ctx context.Context, folderOrVersion, java string) (string, error) {
	if !releaseVersion.MatchString(folderOrVersion) {
		return filepath.Abs(folderOrVersion)
	}
	return getVersion(ctx, folderOrVersion, java, func(string) {})
}

// findRelease returns the installation for a release, which is a folder or a version. If release is
// empty, it uses s.Home.
func (s *System) findRelease(ctx context.Context, release string) (in Installation, err error) {
	home := s.Home
	if release != "" {
		if home, err = resolveReleaseHome(ctx, release, s.Java); err != nil {
			return in, err
		}
		if err := in.useHome(home); err != nil {
			return in, fmt.Errorf("%s: expected a version of ZooKeeper such as 3.9.4, or an unpacked release: %w", release, err)
		}
	}
	return Find(ctx, home, s.Java)
}

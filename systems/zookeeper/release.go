package zookeeper

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/stalemate-io/stalemate/places/packages"
)

var releaseVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-alpha|-beta)?$`)

// releaseHome returns the folder of a release, which is given as a folder or as a version. A
// version is downloaded into the cache, unless it is there.
func releaseHome(ctx context.Context, release, java string) (string, error) {
	if !releaseVersion.MatchString(release) {
		return filepath.Abs(release)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	home := filepath.Join(cache, "stalemate", "zookeeper-"+release)
	if _, err := FindJars(home); err == nil {
		return home, nil
	}
	in, err := FindJava(ctx, java)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(home, 0o755); err != nil {
		return "", err
	}
	defer os.Remove(home) // if it stays empty
	partial, err := os.MkdirTemp(home, "partial-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(partial)
	err = packages.GetJars(ctx, in.Java, partial, []packages.Artifact{
		{Group: "org.apache.zookeeper", Name: "zookeeper", Version: release},
		// Servers need these, and the jar does not ask for them.
		{Group: "io.dropwizard.metrics", Name: "metrics-core", Version: "4.1.12.1"},
		{Group: "org.xerial.snappy", Name: "snappy-java", Version: "1.1.10.5"},
		{Group: "org.slf4j", Name: "slf4j-api", Version: "2.0.13"},
		{Group: "org.slf4j", Name: "slf4j-simple", Version: "2.0.13"},
	}, func(string) {})
	if err == nil {
		err = os.Rename(partial, filepath.Join(home, "lib"))
	}
	if err != nil && !os.IsExist(err) { // another run may have been faster
		return "", fmt.Errorf("getting ZooKeeper %s: %w", release, err)
	}
	return home, nil
}

// findRelease is like Find for a release as in releaseHome, or for Home if there is none.
func (s *System) findRelease(ctx context.Context, release string) (in Installation, err error) {
	home := s.Home
	if release != "" {
		if home, err = releaseHome(ctx, release, s.Java); err != nil {
			return in, err
		}
		if err := in.useHome(home); err != nil {
			return in, fmt.Errorf("%s: expected a version of ZooKeeper such as 3.9.4, or an unpacked release: %w", release, err)
		}
	}
	return Find(ctx, home, s.Java)
}

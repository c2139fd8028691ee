package kafka

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// Installation is a Java and the jars of Kafka, on this machine or in an image.
type Installation struct {
	Java, JavaVersion string
	// Libs is the folder of the jars, Version Kafka's own ("3.9.2").
	Libs, Version string
}

// command returns the command that runs Java with Kafka's jars.
func (in Installation) command(image string, arguments []string) places.Command {
	return places.Command{Image: image, Path: in.Java, Args: append([]string{"-cp", in.Libs + "/*"}, arguments...)}
}

// missing returns the error that this machine lacks what a mode needs.
func missing(mode Mode, looked string) error {
	return &packages.MissingError{
		What: "Kafka's jars for " + string(mode), Looked: looked, Get: "stalemate doctor --get kafka, or set KAFKA_HOME to an unpacked release",
	}
}

// Find finds the jars of a Kafka that supports the mode: in home, else in KAFKA_HOME,
// else in the cache that Get fills. It also finds a Java that is new enough for them.
func Find(ctx context.Context, mode Mode, home, java string) (Installation, error) {
	in, jarsErr := findJars(mode, home)
	found, err := release.FindJava(ctx, java, minJava(cmp.Or(in.Version, defaultReleases[mode].version)))
	if err != nil {
		return in, err
	}
	in.Java = found.Path
	in.JavaVersion = found.Version
	return in, jarsErr
}

// minJava returns the oldest major version of Java on which the brokers of a version run (KIP-1013).
func minJava(version string) int {
	if numbersOf(version)[0] >= 4 {
		return 17
	}
	return release.MinJava
}

// findJars is like Find, without Java.
// From the cache it takes the newest release of the mode, which an earlier --server-version may have downloaded.
func findJars(mode Mode, home string) (Installation, error) {
	var in Installation
	home = cmp.Or(home, os.Getenv("KAFKA_HOME"))
	folders := []string{filepath.Join(home, "libs"), home}
	looked := "in " + home
	if home == "" {
		cache, err := os.UserCacheDir()
		if err != nil {
			return in, missing(mode, err.Error())
		}
		pattern := filepath.Join(cache, "stalemate", "kafka-*", "complete")
		complete, err := filepath.Glob(pattern)
		if err != nil {
			return in, err
		}
		folders = nil
		for _, c := range complete {
			folders = append(folders, filepath.Join(filepath.Dir(c), "libs"))
		}
		looked = "in " + filepath.Join(cache, "stalemate") + "; KAFKA_HOME is not set"
	}
	for _, dir := range folders {
		if version := versionIn(dir); version != "" && has(version, mode) && (home != "" || usualMode(version) == mode) && newer(version, in.Version) {
			in.Libs, in.Version = dir, version
		}
	}
	if in.Libs == "" {
		return in, missing(mode, looked)
	}
	if home == "" {
		if err := verifyCached(in.Version); err != nil {
			return in, missing(mode, err.Error())
		}
	}
	return in, nil
}

// versionIn returns the version of the Kafka whose jars are in a folder.
func versionIn(dir string) string {
	jars, _ := filepath.Glob(filepath.Join(dir, "kafka_2.1*-[0-9]*.jar"))
	for _, jar := range jars {
		_, version, _ := strings.Cut(strings.TrimSuffix(filepath.Base(jar), ".jar"), "-")
		if !strings.Contains(version, "-") { // neither sources nor tests
			return version
		}
	}
	return ""
}

// has reports whether a version supports the mode. KRaft is fit for production from 3.3 on, and ZooKeeper was removed in
// 4.0 (KIP-833).
func has(version string, mode Mode) bool {
	return mode == ZooKeeper && numbersOf(version)[0] == 3 || mode == KRaft && !newer("3.3", version)
}

// usualMode returns the mode for which a version is taken unless the user names that version.
func usualMode(version string) Mode {
	if numbersOf(version)[0] < 4 {
		return ZooKeeper
	}
	return KRaft
}

func newer(a, b string) bool { return b == "" || slices.Compare(numbersOf(a), numbersOf(b)) > 0 }

func numbersOf(version string) []int {
	var out []int
	for _, s := range strings.Split(version, ".") {
		n, _ := strconv.Atoi(s)
		out = append(out, n)
	}
	return out
}

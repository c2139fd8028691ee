package zookeeper

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file tells "stalemate doctor" how to find and download what a run of ZooKeeper needs.

// Software implements systems.SystemAbilities.Software.
func (*System) Software() []systems.Software {
	return []systems.Software{JavaSoftware(), JarsSoftware()}
}

// JavaSoftware describes Java. It is exported because other systems need Java too.
func JavaSoftware() systems.Software {
	return systems.Software{
		Name: Java.Name, Title: "Java", Required: true,
		Find: func(ctx context.Context) (systems.Installed, error) {
			in, err := FindJava(ctx, "")
			return systems.Installed{Version: in.JavaVersion, Where: in.Java}, err
		},
		Get: func(ctx context.Context, say func(string)) error { return release.GetJava(ctx, release.MinJava, say) },
	}
}

// JarsSoftware describes ZooKeeper's jars. It is exported because other systems need ZooKeeper too.
func JarsSoftware() systems.Software {
	return systems.Software{Name: Jars.Name, Title: "ZooKeeper", Required: true, Find: describeJars, Get: getJars}
}

// describeJars finds the installed ZooKeeper, and returns its version and location.
func describeJars(context.Context) (systems.Installed, error) {
	in, err := FindJars("")
	if err != nil {
		return systems.Installed{}, err
	}
	found := systems.Installed{Version: in.Version, Where: in.ClassPath[0], Files: in.ClassPath}
	for _, jar := range in.ClassPath {
		if zookeeperJar.MatchString(filepath.Base(jar)) {
			found.Where = jar
		}
	}
	if !in.Logs {
		found.Note = "no logging back end (slf4j-simple.jar): the servers' logs will be empty"
	}
	return found, nil
}

// getJars downloads the default version, unless ZOOKEEPER_HOME selects a ZooKeeper or a suitable
// one is installed. If the download fails and any ZooKeeper is installed, it only warns.
func getJars(ctx context.Context, say func(string)) error {
	in, findErr := FindJars("")
	if os.Getenv("ZOOKEEPER_HOME") != "" || (findErr == nil && in.isSuitable()) {
		return findErr
	}
	_, err := getVersion(ctx, defaultVersion, "", say)
	if err != nil && findErr == nil && ctx.Err() == nil {
		say(fmt.Sprintf("%v\nRuns will use the installed ZooKeeper %s instead.", err, in.Version))
		return nil
	}
	return err
}

// Releases implements systems.SystemAbilities.Releases. It names the settings that select a ZooKeeper release.
func (*System) Releases() systems.Releases {
	return systems.Releases{Program: "zookeeper", Image: "image", Tag: "zookeeper:"}
}

// ImageToPull implements systems.SystemAbilities.ImageToPull. It returns the image that a run in containers would have
// to pull, or "" if Docker already has it or cannot be queried.
func (*System) ImageToPull(ctx context.Context) string {
	engine, err := docker.Connect(ctx)
	if err != nil {
		return ""
	}
	defer engine.Close()
	image, err := ChooseImage(ctx, engine)
	if err != nil {
		return ""
	}
	if has, err := engine.HasImage(ctx, image); err != nil || has {
		return ""
	}
	return image
}

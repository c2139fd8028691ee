package zookeeper

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/systems"
)

// Software implements systems.Installing.
func (*System) Software() []systems.Software {
	return []systems.Software{JavaSoftware(), JarsSoftware()}
}

// JavaSoftware returns Java, which other systems need too.
func JavaSoftware() systems.Software {
	s := release.Packaged(Java, func(ctx context.Context) (systems.Installed, error) {
		in, err := FindJava(ctx, "")
		return systems.Installed{Version: in.JavaVersion, Where: in.Java}, err
	})
	s.Title = "Java"
	s.Required = true
	return s
}

// JarsSoftware returns ZooKeeper itself, which other systems need too.
func JarsSoftware() systems.Software {
	s := release.Packaged(Jars, func(context.Context) (systems.Installed, error) {
		in, err := FindJars("")
		found := systems.Installed{Version: in.Version}
		if err != nil {
			return found, err
		}
		found.Where = in.ClassPath[0]
		found.Files = in.ClassPath
		if !in.Logs {
			found.Note = "no logging back end (slf4j-simple.jar): the servers' logs will be empty"
		}
		return found, nil
	})
	s.Title = "ZooKeeper"
	s.Required = true
	return s
}

// Releases implements systems.Versioned.
func (*System) Releases() systems.Releases {
	return systems.Releases{Program: "zookeeper", Image: "zookeeper-image", Tag: "zookeeper:"}
}

// ImageToPull implements systems.Pulling.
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

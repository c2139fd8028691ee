package kafka

import (
	"context"
	"fmt"
	"os"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// Software implements systems.SystemAbilities.Software. It tells "stalemate doctor" how to find and download what
// this system needs: Java, ZooKeeper unless the mode is KRaft, and Kafka itself.
func (k *System) Software() []systems.Software {
	needs := []systems.Software{zookeeper.JavaSoftware()}
	if k.Mode == ZooKeeper {
		needs = append(needs, zookeeper.JarsSoftware())
	}
	find := func(ctx context.Context) (systems.Installed, error) {
		in, err := Find(ctx, k.Mode, "", "")
		found := systems.Installed{Version: in.Version, Where: in.Libs}
		// Say so if this Kafka is too new for the default Java.
		if defaultJava, _ := zookeeper.FindJava(ctx, ""); err == nil && defaultJava.Java != in.Java {
			found.Note = fmt.Sprintf("needs Java %d, so it runs on %s", minJava(in.Version), in.Java)
		}
		return found, err
	}
	get := func(ctx context.Context, say func(string)) error {
		if err := release.GetJava(ctx, minJava(defaultReleases[k.Mode].version), say); err != nil {
			return err
		}
		for _, s := range needs {
			if err := s.Get(ctx, say); err != nil {
				return err
			}
		}
		// KAFKA_HOME takes precedence over the download, so warn if it is unusable.
		if home := os.Getenv("KAFKA_HOME"); home != "" {
			if _, err := find(ctx); err != nil {
				say(fmt.Sprintf("KAFKA_HOME=%s has no Kafka for %s: unset it to use the downloaded one", home, k.Mode))
			}
		}
		return Get(ctx, k.Mode, say)
	}
	return append(needs, systems.Software{Name: string(k.Mode), Title: string(k.Mode), Group: "kafka", Find: find, Get: get})
}

// Releases implements systems.SystemAbilities.Releases. It names the settings that select a Kafka release, and
// says how to download a version.
func (k *System) Releases() systems.Releases {
	return systems.Releases{
		Program: "kafka-home", Image: "image", Tag: officialTag,
		Get: func(ctx context.Context, version string, say func(string)) (string, error) {
			return GetVersion(ctx, k.Mode, version, say)
		},
	}
}

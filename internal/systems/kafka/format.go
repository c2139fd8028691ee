package kafka

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/stalemate-io/stalemate/internal/places"
)

// formatMetadataLog runs "kafka-storage format" once in a temporary folder, and returns the
// checkpoint files that it wrote, as a map from the path in a controller's folder to the content.
// It returns nil for a cluster with ZooKeeper.
//
// These files turn on the features that a new cluster of this version has, such as eligible leader
// replicas. Without them, Kafka would start with all features off.
func (c *Cluster) formatMetadataLog(ctx context.Context, voters []string) (map[string]string, error) {
	if c.options.Mode != KRaft {
		return nil, nil
	}
	dir := filepath.Join(c.options.Dir, "format")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	// Use the first controller's settings, with paths that are relative to the temporary folder.
	controller := c.at[c.options.ControllerIDs()[0]]
	controller.home = "."
	if err := os.WriteFile(filepath.Join(dir, propertiesFile), []byte(controllerProperties(c.options, c.installation.Version, controller, voters)), 0o600); err != nil {
		return nil, err
	}
	arguments := []string{"kafka.tools.StorageTool", "format", "--cluster-id=" + c.id, "--config", propertiesFile}
	if c.options.DynamicQuorum {
		arguments = append(arguments, "--initial-controllers", c.initialVoters())
	}
	tool := c.installation.toolCommand(c.options.Image, arguments...)
	if _, err := c.place.Run(ctx, tool, dir); err != nil {
		return nil, fmt.Errorf("kafka-storage format: %w", err)
	}
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), "data", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".checkpoint" {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(content)
		return err
	})
	return files, err
}

// toolCommand returns the command that runs one of Kafka's tools in a small JVM. args are the
// tool's main class, followed by its arguments.
func (in Installation) toolCommand(image string, args ...string) places.Command {
	return in.command(image, append([]string{"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"}, args...))
}

package kafka

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places"
)

// OfficialImage names the official image that has the mode, LocalImage the one that
// "make kafka-images" builds if no registry can be reached.
func (m Mode) OfficialImage() string {
	return officialTag + defaultReleases[m].version
}

// officialTag is that of the official image, up to the version.
const officialTag = "apache/kafka:"

// checkPublished returns an error for an official image of a version that has none.
func checkPublished(image string) error {
	var major, minor int
	if _, err := fmt.Sscanf(image, officialTag+"%d.%d", &major, &minor); err != nil || major > 3 || (major == 3 && minor >= 7) {
		return nil
	}
	return fmt.Errorf("there is no image %s: the official images begin with 3.7.0; use --on local, or name another with --image", image)
}

// LocalImage names the mode's image that is built on this machine.
func (m Mode) LocalImage() string { return "stalemate-" + string(m) }

// ChooseImage returns the image that nodes run from if the user names none: the local
// one if the engine has it, else the official one.
func (m Mode) ChooseImage(ctx context.Context, e places.Images) (string, error) {
	return e.FirstImage(ctx, m.LocalImage(), m.OfficialImage())
}

// Every image of Kafka is used like the official one: java is in its PATH, and the jars
// are here. Its own start script is not used.
const containedLibs = "/opt/kafka/libs"

// findImage makes sure that an image is there and asks its Kafka for the version, which has to
// support the mode. If no image is named, it chooses one.
func (c *Cluster) findImage(ctx context.Context, named string) (image string, in Installation, err error) {
	mode := c.options.Mode
	if image, err = c.place.Image(ctx, named, mode.ChooseImage); err != nil {
		return image, in, cmp.Or(checkPublished(named), fmt.Errorf("%w; --image names another, and --on local needs none", err))
	}
	in = Installation{Java: "java", Libs: containedLibs}
	out, err := c.place.Run(ctx, in.command(image, []string{"kafka.Kafka", "--version"}), "")
	if err != nil {
		return image, in, fmt.Errorf("asking the image %s for Kafka's version (its jars are expected in %s): %w", image, containedLibs, err)
	}
	// The version may be followed by the commit.
	in.Version, _, _ = strings.Cut(strings.TrimSpace(string(out)), " ")
	if !has(in.Version, mode) {
		return image, in, fmt.Errorf("the image %s is of Kafka %q, which has no mode %s: expected one such as %s",
			image, in.Version, mode, mode.OfficialImage())
	}
	return image, in, nil
}

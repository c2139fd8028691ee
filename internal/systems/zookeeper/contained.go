package zookeeper

import (
	"context"
	"errors"
	"path"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places"
)

// Images of ZooKeeper. Servers have their configuration in /conf and their data in /data.
const (
	OfficialImage = "zookeeper:3.9"
	// LocalImage is what make images builds if no registry can be reached.
	LocalImage = "stalemate-zookeeper"

	imageConf = "/conf"
	imageData = "/data"
)

// ChooseImage returns the image that servers run from if the user names none: the
// local one if the engine has it, else the official one.
func ChooseImage(ctx context.Context, e places.Images) (string, error) {
	return e.FirstImage(ctx, LocalImage, OfficialImage)
}

// Contained is an Ensemble of containers in its own place.
type Contained struct{ *Ensemble }

// LaunchContained starts an ensemble of containers on the Docker engine that the
// environment names, as LaunchIn does.
func LaunchContained(ctx context.Context, o Options, image string) (*Contained, error) {
	place, err := places.Open(ctx, true, o.Needs.Hide)
	if err != nil {
		return nil, err
	}
	e, err := LaunchIn(ctx, place, o, image)
	if err != nil {
		return nil, errors.Join(err, place.Close())
	}
	e.own = true
	return &Contained{e}, nil
}

// findInImage returns the ZooKeeper of an image that has java and the scripts of a release in its
// PATH, as the official one has. For other images it returns no installation.
func findInImage(ctx context.Context, place *places.Place, image string) (Installation, error) {
	const script = "zkServer.sh"
	programs, err := place.Locate(ctx, image, "java", script)
	if err != nil || programs["java"] == "" || programs[script] == "" {
		return Installation{}, err
	}
	home := path.Dir(path.Dir(programs[script]))
	// Distributions put the scripts elsewhere, or have no jars beside them.
	release := []string{path.Join(home, "bin", "zkEnv.sh"), path.Join(home, "lib")}
	if found, err := place.Locate(ctx, image, release...); err != nil || len(found) < len(release) {
		return Installation{}, err
	}
	// Up to 3.4, the server's own jar is not in lib.
	return Installation{Java: "java", ClassPath: []string{path.Join(home, "lib", "*"), path.Join(home, "*")}}, nil
}

// containedCommand returns the command of a server in a container. It runs Java itself, because
// a start script may do anything: that of the official image changes from root to a user who may
// not write into /conf, and gives that user the data. Only an image in which no installation was
// found runs its own command, which has to read /conf/zoo.cfg.
func containedCommand(o Options, image string, in Installation) places.Command {
	c := places.Command{Image: image, Folders: map[string]string{imageConf: confDir, imageData: dataDir}, Data: imageData}
	if in.Java == "" {
		// Every Java reads the first, and scripts like the official one have their own for the heap.
		c.Env = []string{"JAVA_TOOL_OPTIONS=" + strings.Join(javaOptions(o), " "), "ZK_SERVER_HEAP=" + strconv.Itoa(o.HeapMB)}
		return c
	}
	classPath := strings.Join(append([]string{imageConf}, in.ClassPath...), ":")
	c.Path, c.Args = in.Java, append(javaOptions(o), "-cp", classPath, serverClass, path.Join(imageConf, "zoo.cfg"))
	return c
}

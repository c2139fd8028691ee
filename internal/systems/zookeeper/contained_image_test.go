package zookeeper

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/moby/moby/api/types/container"
	moby "github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
)

// likeTheOfficialImage makes an image with the jars of the local one in the folders of a release.
// Its scripts cannot run.
func likeTheOfficialImage(t *testing.T) string {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx := context.WithoutCancel(t.Context())
	engine, err := docker.Connect(ctx)
	check(err)
	defer engine.Close()
	if has, err := engine.HasImage(ctx, LocalImage); !has {
		t.Fatal("no image "+LocalImage+": see make images; ", err)
	}
	api, err := moby.New(moby.FromEnv, moby.WithHost(engine.Host()))
	check(err)
	t.Cleanup(func() { api.Close() })
	made, err := api.ContainerCreate(ctx, moby.ContainerCreateOptions{Config: &container.Config{Image: LocalImage}})
	check(err)
	defer func() {
		if _, err := api.ContainerRemove(ctx, made.ID, moby.ContainerRemoveOptions{RemoveVolumes: true}); err != nil {
			t.Logf("the container is left behind: %v", err)
		}
	}()
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	check(errors.Join(
		w.WriteHeader(&tar.Header{Name: "release/bin/zkServer.sh", Mode: 0o755}),
		w.WriteHeader(&tar.Header{Name: "release/bin/zkEnv.sh", Mode: 0o755}),
		w.WriteHeader(&tar.Header{Name: "release/lib", Typeflag: tar.TypeSymlink, Linkname: "/zk"}),
		w.Close()))
	_, err = api.CopyToContainer(ctx, made.ID, moby.CopyToContainerOptions{DestinationPath: "/", Content: &files})
	check(err)
	image, err := api.ContainerCommit(ctx, made.ID, moby.ContainerCommitOptions{Changes: []string{
		"ENV PATH=/missing:/opt/jre/bin:/release/bin", `ENTRYPOINT ["zkServer.sh"]`, `CMD ["start-foreground"]`, "USER 1000",
	}})
	check(err)
	t.Cleanup(func() {
		if _, err := api.ImageRemove(ctx, image.ID, moby.ImageRemoveOptions{}); err != nil {
			t.Logf("the image is left behind: %v", err)
		}
	})
	return image.ID
}

func TestContainedServersNeedNoStartScript(t *testing.T) {
	dockertest.Need(t)
	o := Options{Dir: t.TempDir(), TickTime: testTick, SyncLimit: testSync, Set: "reconfigEnabled=true"}
	e, err := LaunchContained(t.Context(), o, likeTheOfficialImage(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
	for _, node := range e.Nodes() {
		if written, _ := filepath.Glob(filepath.Join(o.Dir, node, confDir, "zoo.cfg.dynamic.*")); len(written) == 0 {
			t.Errorf("%s has not written its members into its configuration", node)
		}
	}
}

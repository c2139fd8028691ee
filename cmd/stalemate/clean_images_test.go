package main

import (
	"io"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
)

func TestCleanRemovesTheImageForAdoptedContainersUnlessItIsInUse(t *testing.T) {
	dockertest.Need(t)
	space, err := docker.OpenSpace(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer space.Close()
	survives := func() bool {
		if err := runcmd.RemoveImages(t.Context(), io.Discard, false); err != nil {
			t.Fatal(err)
		}
		has, err := space.Engine().HasImage(t.Context(), space.OwnImage())
		if err != nil {
			t.Fatal(err)
		}
		return has
	}
	if survives() {
		t.Error("an image without containers has stayed")
	}
	if _, err := space.Host(t.Context(), "a", 7000); err != nil {
		t.Fatalf("after the image was removed: %v", err)
	}
	if !survives() {
		t.Error("the image of a run is gone")
	}
}

package kafka

import (
	"errors"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestNodesInContainersAreToldOfEachOtherByTheirAddressAndClientsByThePublishedPort(t *testing.T) {
	for _, mode := range []Mode{ZooKeeper, KRaft} {
		o, err := Options{Mode: mode, Dir: "x"}.withDefaults()
		must(t, err)
		p := containedPlace("b2", "10.0.0.2", "127.0.0.1:32768")
		store := []string{"3001@10.0.0.9:9093"}
		text := brokerProperties(o, p, store)
		if mode == KRaft {
			lacks(t, controllerProperties(o, "4.3.1", containedPlace("c1", "10.0.0.9", ""), store),
				"node.id=3001\n", "listeners=CONTROLLER://0.0.0.0:9093\n", "advertised.listeners=CONTROLLER://10.0.0.9:9093\n",
				"controller.quorum.voters=3001@10.0.0.9:9093\n", "log.dirs=/data/data\n")
			lacks(t, text, "controller.quorum.voters=3001@10.0.0.9:9093\n")
		} else {
			lacks(t, text, "zookeeper.connect=3001@10.0.0.9:9093\n")
		}
		lacks(t, text, "listeners=INTERNAL://0.0.0.0:9093,CLIENT://0.0.0.0:9092\n",
			"advertised.listeners=INTERNAL://10.0.0.2:9093,CLIENT://127.0.0.1:32768\n", "log.dirs=/data/data\n")
	}
}

// lacks complains of lines that a text does not have.
func lacks(t *testing.T, text string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if !strings.Contains(text, line) {
			t.Errorf("no %q in\n%s", line, text)
		}
	}
}

func TestJavaInAContainerFindsTheJarsOfTheImageAndTheFilesOfItsFolder(t *testing.T) {
	in := Installation{Java: "java", Libs: containedLibs, Version: "3.9.2"}
	got := strings.Join(in.command("", javaArguments(Options{HeapMB: 256}, in, containedPlace("b1", "10.0.0.2", ""))).Args, " ")
	for _, want := range []string{"-cp /opt/kafka/libs/*", "-Dlog4j.configuration=file:/data/log4j.properties", "kafka.Kafka /data/server.properties"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
}

// containedPlace is the place of a node in a container that has an address on the run's
// network and is reached from this machine by another.
func containedPlace(id protocol.ID, address, published string) place {
	return place{
		number: int(id.Number()), home: docker.DataDir, internal: "0.0.0.0:9093", inside: address + ":9093",
		listen: "0.0.0.0:9092", client: published,
	}
}

func TestContainedKafka(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Kafka)
	dockertest.Need(t)
	for _, mode := range []Mode{KRaft, ZooKeeper} {
		t.Run(string(mode), func(t *testing.T) { breakAndRead(t, Options{Mode: mode, Containers: true}) })
	}
}

func TestAnImageOfTheOtherGenerationIsRefused(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Kafka)
	dockertest.Need(t)
	engine, err := docker.Connect(t.Context())
	must(t, err)
	image, err := KRaft.ChooseImage(t.Context(), engine)
	must(t, errors.Join(err, engine.Close()))
	_, err = Launch(t.Context(), Options{Mode: ZooKeeper, Dir: t.TempDir(), Containers: true, Image: image})
	if err == nil || !strings.Contains(err.Error(), "no mode kafka-zk") {
		t.Errorf("launched %v: want it refused", err)
	}
}

func TestOfficialImagesBeginWithKafka37(t *testing.T) {
	for image, exists := range map[string]bool{
		"apache/kafka:3.6.2": false, "apache/kafka:2.8.2": false,
		"apache/kafka:3.7.0": true, "apache/kafka:4.0.0": true, "apache/kafka:latest": true, "mine:3.5.0": true,
	} {
		if err := checkPublished(image); (err == nil) != exists {
			t.Errorf("%s: %v", image, err)
		}
	}
}

package migrationtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// service is a watch without an end, with a command for its events and a real Prometheus that has the rules of examples/watch.
type service struct {
	c                   *cluster
	flags               []string
	address, prometheus string
	// eventsFile has the events since the watch last started.
	eventsFile string
	stop       func() (printed string)
}

// alert is what Prometheus says about an alert.
type alert struct {
	Labels, Annotations map[string]string
	ActiveAt            time.Time
}

func (c *cluster) startService(flags ...string) *service {
	c.t.Helper()
	ports, err := local.ReservePorts(2)
	c.must("reserve ports", err)
	c.t.Cleanup(ports.Release)
	ports.HandOver()
	s := &service{c: c, address: loopbackAddress(ports.Numbers[0]), prometheus: loopbackAddress(ports.Numbers[1]), eventsFile: filepath.Join(c.dir, "events")}
	s.flags = append(flags, "--page-after=20s", "--listen="+s.address, "--notify=cat >> "+shell.Word(s.eventsFile))
	s.stop = startWatch(c.t, s.flags...)
	s.startPrometheus()
	return s
}

func (s *service) startPrometheus() {
	c := s.c
	c.t.Helper()
	rules, err := filepath.Abs("../../../examples/watch/alerts.yaml")
	c.must("find the rules", err)
	config := c.writeFile(filepath.Join(c.dir, "prometheus.yml"), fmt.Sprintf("global: {scrape_interval: 1s, evaluation_interval: 1s}\n"+
		"rule_files: [%q]\nscrape_configs: [{job_name: watch, static_configs: [{targets: [%q]}]}]\n", rules, s.address))
	command := exec.CommandContext(c.t.Context(), "prometheus", "--config.file="+config,
		"--storage.tsdb.path="+filepath.Join(c.dir, "prometheus"), "--web.listen-address="+s.prometheus)
	c.must("start Prometheus, which scripts/install-test-tools installs", command.Start())
	c.t.Cleanup(func() { _ = command.Wait() }) // the end of the test has killed it
}

// restart starts a new watch, once Prometheus has noticed that the old one is gone.
func (s *service) restart() {
	s.c.t.Helper()
	s.stop()
	s.c.await("Prometheus to miss the watch", func(ctx context.Context) error {
		return errUnlessBodyHas(ctx, s.prometheus+"/api/v1/query?query=stalemate_kafka_verdict", `"result":[]`)
	})
	s.c.must("remove the events", os.RemoveAll(s.eventsFile))
	s.stop = startWatch(s.c.t, s.flags...)
}

func (s *service) awaitMetric(text string) {
	s.c.t.Helper()
	s.c.await("the metric "+text, func(ctx context.Context) error { return errUnlessBodyHas(ctx, s.address+"/metrics", text) })
}

// awaitAlerts waits until there are exactly some alerts. Each is given as its name and its key, in alphabetical order.
func (s *service) awaitAlerts(want ...string) (alerts []alert) {
	s.c.t.Helper()
	nameOf := func(a alert) string { return a.Labels["alertname"] + " " + a.Labels["key"] }
	s.c.await(fmt.Sprintf("the alerts %q", want), func(ctx context.Context) error {
		body, err := fetch(ctx, s.prometheus+"/api/v1/alerts")
		if err != nil {
			return err
		}
		var response struct{ Data struct{ Alerts []alert } }
		if err := json.Unmarshal(body, &response); err != nil {
			return err
		}
		alerts = response.Data.Alerts
		slices.SortFunc(alerts, func(a, b alert) int { return strings.Compare(nameOf(a), nameOf(b)) })
		if !slices.Equal(xslices.ConvertAll(alerts, nameOf), want) {
			return fmt.Errorf("the alerts are %+v", alerts)
		}
		return nil
	})
	s.c.t.Logf("alerts: %+v", alerts)
	return alerts
}

// awaitEvents waits until there are as many events as wanted, and checks the kind and the key of each.
func (s *service) awaitEvents(want ...string) (events []notify.Notice) {
	s.c.t.Helper()
	s.c.await(fmt.Sprintf("the events %q", want), func(context.Context) error {
		if events = s.events(); len(events) < len(want) {
			return fmt.Errorf("the events are %+v", events)
		}
		return nil
	})
	got := xslices.ConvertAll(events, func(n notify.Notice) string { return string(n.Event) + " " + n.Key })
	if !slices.Equal(got, want) {
		s.c.t.Errorf("the events are %q, want %q", got, want)
	}
	return events
}

func (s *service) events() (events []notify.Notice) {
	s.c.t.Helper()
	text, err := os.ReadFile(s.eventsFile)
	if !errors.Is(err, fs.ErrNotExist) {
		s.c.must("read the events", err)
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasSuffix(line, "\n") { // otherwise the command is still writing it
			var event notify.Notice
			s.c.must("decode an event", json.Unmarshal([]byte(line), &event))
			events = append(events, event)
		}
	}
	return events
}

func errUnlessBodyHas(ctx context.Context, addressAndPath, text string) error {
	body, err := fetch(ctx, addressAndPath)
	if err == nil && !strings.Contains(string(body), text) {
		err = fmt.Errorf("%s has:\n%s", addressAndPath, body)
	}
	return err
}

func fetch(ctx context.Context, addressAndPath string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addressAndPath, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", addressAndPath, response.Status)
	}
	return io.ReadAll(response.Body)
}

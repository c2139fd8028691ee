package docker

import (
	"io"
	"net/http"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moby/moby/client"
)

// slowEngine responds to a ping at once, and to other requests after a delay.
type slowEngine struct {
	apiVersion string
	delay      time.Duration
}

func (e slowEngine) RoundTrip(r *http.Request) (*http.Response, error) {
	if path.Base(r.URL.Path) != "_ping" {
		select {
		case <-time.After(e.delay):
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
	header := http.Header{"Api-Version": {e.apiVersion}, "Ostype": {"linux"}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader("{}")), Request: r}, nil
}

func TestABusyEngineIsNotCalledTooOld(t *testing.T) {
	for engine, want := range map[slowEngine]string{
		{"1.41", 8 * time.Second}: "",
		{"1.41", time.Hour}:       "less busy",
		{"1.39", 0}:               "minimum supported API version",
	} {
		synctest.Test(t, func(t *testing.T) {
			api, err := client.New(client.WithHTTPClient(&http.Client{Transport: engine}))
			if err != nil {
				t.Fatal(err)
			}
			_, err = ask(t.Context(), api)
			if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
				t.Errorf("%v: expected %q, found %v", engine, want, err)
			}
		})
	}
}

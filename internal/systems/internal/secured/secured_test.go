package secured

import (
	"errors"
	"io"
	"log"
	"net/http/httptest"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestOnlyAServerWithTLSIsSaidToRequireIt(t *testing.T) {
	for _, hasTLS := range []bool{false, true} {
		server := httptest.NewUnstartedServer(nil)
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		if hasTLS {
			server.StartTLS()
		} else {
			server.Start()
		}
		err := Explain(t.Context(), new(systems.Credentials), server.Listener.Addr().String(), io.EOF)
		if _, denied := errors.AsType[*systems.DeniedError](err); denied != hasTLS {
			t.Errorf("with TLS %v: got %v", hasTLS, err)
		}
		server.Close()
	}
}

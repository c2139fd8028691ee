package kafka

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// tokenSource fetches OAuth tokens for SASL/OAUTHBEARER with the client credentials flow. All
// connections share a token for the first half of its lifetime only, since a broker may close a
// connection when its token expires.
type tokenSource struct {
	clientcredentials.Config

	mu        sync.Mutex
	token     string
	refreshAt time.Time
}

// get returns the cached token, or fetches a new one. If the endpoint refuses the credentials, the
// error wraps a rejectedLoginError.
func (t *tokenSource) get(ctx context.Context) (oauth.Auth, error) {
	t.mu.Lock()
	token := t.token
	refreshAt := t.refreshAt
	t.mu.Unlock()
	if time.Now().Before(refreshAt) {
		return oauth.Auth{Token: token}, nil
	}
	fresh, err := t.Token(context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: forceJSONTransport{}}))
	// Keep the response body and the URL out of the error, since they may contain secrets.
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		err = errors.New(refused.Response.Status)
		if code := refused.Response.StatusCode; code == http.StatusBadRequest || code == http.StatusUnauthorized { // RFC 6749, 5.2
			err = rejectedLoginError("the server of tokens answers " + refused.Response.Status)
		}
	} else if urlErr := (*url.Error)(nil); errors.As(err, &urlErr) {
		err = urlErr.Err
	}
	if err != nil {
		return oauth.Auth{}, fmt.Errorf("sasl.oauthbearer.token.endpoint.url returned no token: %w", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.token, t.refreshAt = fresh.AccessToken, time.Now().Add(max(0, time.Until(fresh.Expiry))/2)
	return oauth.Auth{Token: t.token}, nil
}

// forceJSONTransport labels every response as JSON. Package oauth2 would parse a JSON response with
// the type text/plain as a form.
type forceJSONTransport struct{}

func (forceJSONTransport) RoundTrip(q *http.Request) (*http.Response, error) {
	r, err := http.DefaultTransport.RoundTrip(q)
	if err == nil {
		r.Header.Set("Content-Type", "application/json")
	}
	return r, err
}

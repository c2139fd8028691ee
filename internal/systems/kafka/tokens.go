package kafka

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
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
	transport tokenTransport
	// extensions are sent to the broker with each token.
	extensions map[string]string

	mu        sync.Mutex
	token     string
	refreshAt time.Time
}

const tokenURLSetting = "sasl.oauthbearer.token.endpoint.url"

// newTokenSource reads the settings of OAUTHBEARER. jaas has the options in sasl.jaas.config.
func (s clientSettings) newTokenSource(jaas map[string]string) (*tokenSource, error) {
	t := &tokenSource{extensions: map[string]string{}, Config: clientcredentials.Config{
		TokenURL:     s[tokenURLSetting],
		ClientID:     cmp.Or(s.first("sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.id"), jaas["clientId"]),
		ClientSecret: cmp.Or(s.first("sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.client.secret"), jaas["clientSecret"]),
		Scopes:       strings.Fields(cmp.Or(s["sasl.oauthbearer.scope"], jaas["scope"])),
		AuthStyle:    oauth2.AuthStyleInHeader,
	}}
	for _, name := range []string{"sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.private.key.file"} {
		if s[name] != "" && t.ClientSecret == "" {
			return nil, fmt.Errorf("%s is not supported: expected a client's id and secret", name)
		}
	}
	switch {
	case strings.HasPrefix(t.TokenURL, "file:"):
		return nil, errors.New(tokenURLSetting + ": a token in a file is not supported; expected the URL of a server")
	case t.TokenURL == "" || t.ClientID == "":
		return nil, cmp.Or(s.refuseJavaClasses(), errors.New("sasl.mechanism=OAUTHBEARER: expected "+tokenURLSetting+", and a client's id and secret"))
	}
	for option, value := range jaas {
		if name, isExtension := strings.CutPrefix(option, "extension_"); isExtension {
			t.extensions[name] = value
		}
	}
	for extension := range strings.SplitSeq(s["sasl.oauthbearer.extensions"], ",") {
		if name, value, hasValue := strings.Cut(extension, "="); hasValue {
			t.extensions[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	// Java has the stores for the token server among the JAAS options, and librdkafka in settings of their own.
	stores := clientSettings{"ssl.ca.location": s["https.ca.location"], "ssl.ca.pem": s["https.ca.pem"]}
	maps.Copy(stores, jaas)
	config, _, err := stores.tls()
	if err != nil {
		return nil, fmt.Errorf("%s, for the token server: %w", jaasConfig, err)
	}
	t.transport.next = &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true}
	if !strings.EqualFold(s["sasl.oauthbearer.header.urlencode"], "true") {
		t.transport.unencoded = url.UserPassword(t.ClientID, t.ClientSecret)
	}
	return t, nil
}

// refuseJavaClasses returns an error that names a setting with which Kafka's tools would get their login from a plugin, or nil.
func (s clientSettings) refuseJavaClasses() error {
	for _, name := range []string{"sasl.login.class", "sasl.login.callback.handler.class", "sasl.client.callback.handler.class", "sasl.oauthbearer.jwt.retriever.class"} {
		if s[name] != "" && !strings.HasPrefix(s[name], "org.apache.kafka.") {
			return fmt.Errorf("%s is not supported, because it names a Java class: expected a user and a password, or %s with a client's id and secret", name, tokenURLSetting)
		}
	}
	return nil
}

// tokenServerError is a failure to reach the token server. It hides its cause, so that a certificate is not taken for a broker's.
type tokenServerError struct {
	text                string
	hasUnknownAuthority bool
}

func (e tokenServerError) Error() string { return e.text }

// get returns the cached token, or fetches a new one. If the endpoint refuses the credentials, the
// error wraps a rejectedLoginError.
func (t *tokenSource) get(ctx context.Context) (oauth.Auth, error) {
	t.mu.Lock()
	token := t.token
	refreshAt := t.refreshAt
	t.mu.Unlock()
	if time.Now().Before(refreshAt) {
		return oauth.Auth{Token: token, Extensions: t.extensions}, nil
	}
	fresh, err := t.Token(context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: t.transport}))
	// Keep the response body and the URL out of the error, since they may contain secrets.
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		err = errors.New(refused.Response.Status)
		if code := refused.Response.StatusCode; code == http.StatusBadRequest || code == http.StatusUnauthorized { // RFC 6749, 5.2
			err = rejectedLoginError("the server of tokens answers " + refused.Response.Status)
		}
	} else if urlErr := (*url.Error)(nil); errors.As(err, &urlErr) {
		_, hasUnknownAuthority := errors.AsType[x509.UnknownAuthorityError](err)
		err = tokenServerError{urlErr.Err.Error(), hasUnknownAuthority}
	}
	if err != nil {
		return oauth.Auth{}, fmt.Errorf("%s returned no token: %w", tokenURLSetting, err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.token, t.refreshAt = fresh.AccessToken, time.Now().Add(max(0, time.Until(fresh.Expiry))/2)
	return oauth.Auth{Token: t.token, Extensions: t.extensions}, nil
}

// tokenTransport makes package oauth2 behave like Kafka's client.
type tokenTransport struct {
	next http.RoundTripper
	// unencoded, if it is not nil, replaces the id and the secret. Package oauth2 always URL-encodes them, and Kafka by default does not.
	unencoded *url.Userinfo
}

func (t tokenTransport) RoundTrip(q *http.Request) (*http.Response, error) {
	// A redirect to another host has lost the header, and must not get it again.
	if t.unencoded != nil && q.Header.Get("Authorization") != "" {
		q = q.Clone(q.Context())
		secret, _ := t.unencoded.Password()
		q.SetBasicAuth(t.unencoded.Username(), secret)
	}
	r, err := t.next.RoundTrip(q)
	if err == nil {
		r.Header.Set("Content-Type", "application/json") // package oauth2 would parse text/plain as a form
	}
	return r, err
}

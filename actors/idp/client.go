package idp

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"sojourn/actors/script"
	"sojourn/internal/realm"
)

const (
	// patience is for all calls of one step together. It ends before the step's request does, so that a
	// provider that hangs is an outcome.
	patience = 8 * time.Second
	// maxWaiting bounds the logins of a member that wait for one provider: more are refused at once, and leave
	// their places among the requests to those who need no provider.
	maxWaiting = 128
	// Addresses and keys of a provider are read anew after keptFor, and after retryAfter where that has failed.
	keptFor    = time.Hour
	retryAfter = time.Minute
	maxKnown   = 1000
)

// Config is what Providers work with.
type Config struct {
	// Call asks a server, if it is one that may be asked.
	Call func(ctx context.Context, r script.Request) (script.Response, error)
	// ReturnTo is where providers send people back to unless they are set up with another address.
	ReturnTo string
	Now      func() time.Time
}

// Providers asks identity providers. It is safe for concurrent use. Its errors are for operators, and
// have no secret in them.
type Providers struct {
	config Config
	client *http.Client

	mu      sync.Mutex
	known   map[source]*metadata
	waiting map[source]int
}

// source is what the metadata of a provider is made of.
type source struct{ issuer, discovery, authorization, token, userInfo, keys string }

func sourceOf(p *realm.IdentityProvider) source {
	return source{p.Issuer, p.DiscoveryURL, p.AuthorizationURL, p.TokenURL, p.UserInfoURL, p.JWKSURL}
}

// metadata is where a provider is asked, and by which keys it signs.
type metadata struct {
	oidc.ProviderConfig

	keys  oidc.KeySet
	until time.Time
}

// New makes Providers.
func New(c Config) *Providers {
	return &Providers{
		config: c, known: map[source]*metadata{}, waiting: map[source]int{},
		client: &http.Client{Transport: caller(c.Call), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }},
	}
}

// with calls ask, in one of the provider's places and with its metadata. It goes on when nobody waits for it any
// more: who asks again must find what came of it.
func (all *Providers) with(ctx context.Context, p *realm.IdentityProvider, ask func(context.Context, *metadata) error) error {
	from := sourceOf(p)
	all.mu.Lock()
	full := all.waiting[from] == maxWaiting
	if !full {
		all.waiting[from]++
	}
	all.mu.Unlock()
	if full {
		return fmt.Errorf("%d logins are already waiting for this identity provider", maxWaiting)
	}
	defer func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		if all.waiting[from]--; all.waiting[from] == 0 {
			delete(all.waiting, from)
		}
	}()
	ctx, cancel := context.WithTimeout(oidc.ClientContext(context.WithoutCancel(ctx), all.client), patience)
	defer cancel()
	m, err := all.metadata(ctx, p)
	if err == nil {
		err = ask(ctx, m)
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("no response within %v", patience)
	}
	return err
}

// metadata is what the provider's document says, and for the rest its discovery. While that does not answer,
// what it has said before holds.
func (all *Providers) metadata(ctx context.Context, p *realm.IdentityProvider) (*metadata, error) {
	from, now := sourceOf(p), all.config.Now()
	all.mu.Lock()
	was := all.known[from]
	current := was != nil && now.Before(was.until)
	if was != nil && !current {
		was.until = now.Add(retryAfter) // others need not wait
	}
	all.mu.Unlock()
	if current {
		return was, nil
	}
	m, err := all.discover(ctx, p)
	switch {
	case err != nil && was != nil:
		return was, nil
	case err != nil:
		return nil, err
	}
	m.keys, m.until = oidc.NewRemoteKeySet(context.WithoutCancel(ctx), m.JWKSURL), now.Add(keptFor)
	all.mu.Lock()
	defer all.mu.Unlock()
	if len(all.known) >= maxKnown {
		clear(all.known)
	}
	all.known[from] = m
	return m, nil
}

func (all *Providers) discover(ctx context.Context, p *realm.IdentityProvider) (*metadata, error) {
	var told oidc.ProviderConfig
	if p.UsesOpenID() && p.DiscoveryURL != "" {
		ctx, cancel := context.WithTimeout(ctx, patience/2) // what was known before may still do
		defer cancel()
		if err := all.get(ctx, p.DiscoveryURL, "", &told); err != nil {
			return nil, fmt.Errorf("read the discovery document: %w", err)
		}
		if p.Issuer != "" && !p.IssuerIsRegexp && told.IssuerURL != p.Issuer {
			return nil, fmt.Errorf("the discovery document has the issuer %.200q, but the configured issuer is %.200q", told.IssuerURL, p.Issuer)
		}
	}
	m := &metadata{ProviderConfig: oidc.ProviderConfig{
		IssuerURL: cmp.Or(p.Issuer, told.IssuerURL), AuthURL: cmp.Or(p.AuthorizationURL, told.AuthURL), TokenURL: cmp.Or(p.TokenURL, told.TokenURL),
		UserInfoURL: cmp.Or(p.UserInfoURL, told.UserInfoURL), JWKSURL: cmp.Or(p.JWKSURL, told.JWKSURL),
	}}
	if m.AuthURL == "" || m.TokenURL == "" || p.UsesOpenID() && (m.JWKSURL == "" || m.IssuerURL == "") {
		return nil, errors.New("the discovery document must have issuer, authorization_endpoint, token_endpoint and jwks_uri")
	}
	return m, nil
}

// get reads JSON, with an access token if there is one. Numbers keep all their digits.
func (all *Providers) get(ctx context.Context, address, token string, into any) error {
	headers := map[string][]string{"Accept": {"application/json"}}
	if token != "" {
		headers["Authorization"] = []string{"Bearer " + token}
	}
	got, err := all.config.Call(ctx, script.Request{Method: http.MethodGet, URL: address, Headers: headers})
	if err != nil {
		return plain(err)
	}
	if got.Status != http.StatusOK {
		return fmt.Errorf("the response has HTTP status %d", got.Status)
	}
	decoder := json.NewDecoder(strings.NewReader(got.Body))
	decoder.UseNumber()
	if decoder.Decode(into) != nil {
		return errors.New("the response is not the expected JSON")
	}
	return nil
}

// plain is the error of a call without its address, which may hold a token.
func plain(err error) error {
	if refused, ok := errors.AsType[*script.Error](err); ok {
		return errors.New(refused.Text)
	}
	if full, ok := errors.AsType[*url.Error](err); ok {
		return full.Err
	}
	return err
}

// caller lets libraries ask as scripts do: the same hosts, the same limits.
type caller func(ctx context.Context, r script.Request) (script.Response, error)

// RoundTrip implements http.RoundTripper.
func (call caller) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		var err error
		body, err = io.ReadAll(r.Body)
		if err = errors.Join(err, r.Body.Close()); err != nil {
			return nil, err
		}
	}
	got, err := call(r.Context(), script.Request{Method: r.Method, URL: r.URL.String(), Headers: r.Header, Body: string(body)})
	if err != nil {
		return nil, plain(err)
	}
	return &http.Response{
		StatusCode: got.Status, Status: fmt.Sprint(got.Status), Header: got.Headers, Body: io.NopCloser(strings.NewReader(got.Body)), Request: r,
	}, nil
}

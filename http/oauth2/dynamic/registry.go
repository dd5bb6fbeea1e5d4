package dynamic

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
)

// Store holds the registrations. A write returns after all members have applied it.
type Store interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (stored realm.Document, created bool, err error)
	WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) (existed []bool, err error)
}

// Config holds the dependencies of a Registry. All fields are required.
type Config struct {
	Store Store
	// Configured looks up the clients that administrators have added.
	Configured func(ctx context.Context, r realm.Name, id string) (*realm.Client, error)
	// Settings returns a realm's settings, even if the realm is inactive.
	Settings func(ctx context.Context, r realm.Name) (*realm.Settings, error)
	// HTTP downloads metadata documents. It must have SSRF protection and must not follow redirects.
	HTTP *http.Client
	Now  func() time.Time
}

// Registry stores and looks up dynamic clients. It is safe for concurrent use.
type Registry struct {
	config    Config
	documents *documentCache
	// bySource and byRealm limit the rate of registrations at this member.
	bySource *ratelimit.Limiter[string]
	byRealm  *ratelimit.Limiter[realm.Name]
	// writeLock is a semaphore that makes counting and adding registrations atomic at this member.
	writeLock chan struct{}
}

// maxRateLimitKeys is the number of keys that each rate limit counts separately.
const maxRateLimitKeys = 10_000

// NewRegistry returns a Registry with the dependencies in c.
func NewRegistry(c Config) *Registry {
	return &Registry{
		config: c, documents: newDocumentCache(c.HTTP), writeLock: make(chan struct{}, 1),
		bySource: ratelimit.New[string](maxRateLimitKeys, ratelimit.Refill{Attempts: 1, Interval: sourceInterval}),
		byRealm:  ratelimit.New[realm.Name](maxRateLimitKeys, ratelimit.Refill{Attempts: 1, Interval: realmInterval}),
	}
}

// Client returns the administrator's client with the given ID or, if there is none, the dynamic
// client. It returns realm.ErrNoClient if neither exists, or if the administrator's client is
// inactive. It downloads nothing, so a client with a metadata document lacks its name and redirect
// URIs: see Describe.
func (reg *Registry) Client(ctx context.Context, r realm.Name, id string) (*realm.Client, error) {
	c, err := reg.config.Configured(ctx, r, id)
	if !errors.Is(err, realm.ErrNoClient) || errors.Is(err, realm.ErrInactiveClient) {
		return c, err
	}
	settings, err := reg.config.Settings(ctx, r)
	switch {
	case err != nil:
		return nil, err
	case settings.Provider == nil:
		return nil, realm.ErrNoClient
	case allowsDocumentURL(&settings.Provider.DynamicClients, id):
		return newDocumentClient(settings.Provider, Metadata{ClientID: id}), nil
	}
	stored, err := reg.load(ctx, r, id)
	if err != nil {
		return nil, err
	}
	return newClient(settings.Provider, stored), nil
}

// load returns a registration, or realm.ErrNoClient if it does not exist or has expired.
func (reg *Registry) load(ctx context.Context, r realm.Name, id string) (realm.Registration, error) {
	if !realm.IsRegistrationID(id) || realm.CheckClientID(id) != nil {
		return realm.Registration{}, realm.ErrNoClient
	}
	d, err := reg.config.Store.Document(ctx, realm.KindRegistration, r, id)
	if errors.Is(err, realm.ErrNoDocument) {
		return realm.Registration{}, realm.ErrNoClient
	}
	if err != nil {
		return realm.Registration{}, err
	}
	stored, err := realm.DecodeRegistration(d)
	if err == nil && stored.HasExpired(reg.config.Now()) {
		err = realm.ErrNoClient
	}
	return stored, err
}

// renewalInterval is the extra time that RecordUse adds to a registration's lifetime, so that each
// registration needs at most one write per interval.
const renewalInterval = 24 * time.Hour

// RecordUse postpones the expiry of the self-registered client c, which is about to get tokens for the
// named user. It does nothing for other kinds of clients. It returns realm.ErrNoClient if c has just
// been deleted.
func (reg *Registry) RecordUse(ctx context.Context, r realm.Name, p *realm.Provider, c *realm.Client, username string) error {
	if !c.Dynamic || !realm.IsRegistrationID(c.ID) {
		return nil
	}
	stored, err := reg.load(ctx, r, c.ID)
	if err != nil {
		return err
	}
	tokenLifetime := min(max(p.RefreshTokenLifetime, p.AccessTokenLifetime), realm.MaxGrantLifetime)
	needed := reg.config.Now().UTC().Truncate(time.Second).Add(max(p.DynamicClients.IdleLifetime, tokenLifetime))
	if stored.FirstUser == "" {
		stored.FirstUser = username
	} else if !stored.Expires.Before(needed) {
		return nil
	}
	stored.Expires = needed.Add(renewalInterval)
	d, err := encodeRegistration(r, stored)
	if err != nil {
		return err
	}
	_, _, err = reg.config.Store.PutDocument(ctx, d, realm.Precondition{IfMatch: stored.Rev})
	if errors.Is(err, realm.ErrConflict) || errors.Is(err, realm.ErrNoDocument) { // another request has extended or deleted it
		_, err = reg.load(ctx, r, c.ID)
	}
	return err
}

func encodeRegistration(r realm.Name, stored realm.Registration) (realm.Document, error) {
	body, err := json.Marshal(stored)
	return realm.Document{Kind: realm.KindRegistration, Realm: r, ID: stored.ID, Body: body}, err
}

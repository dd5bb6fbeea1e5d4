package dynamic

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"sojourn/http/outbound"
	"sojourn/internal/cache"
	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Limits on metadata documents, at each member.
const (
	maxCachedDocuments  = 1000
	documentFreshFor    = 5 * time.Minute // a cached document is downloaded again at this age
	documentUsableFor   = time.Hour       // how long a cached document is used while its host is down
	downloadTimeout     = 5 * time.Second
	maxDownloads        = 64 // concurrent
	downloadBurst       = 20 // for one source, which then gets one more in each downloadInterval
	downloadInterval    = 2 * time.Second
	downloadRetryPeriod = 5 * time.Second
)

// allowsDocumentURL reports whether id is a well-formed URL of a metadata document that the policy
// allows.
func allowsDocumentURL(policy *realm.DynamicClientPolicy, id string) bool {
	if !policy.MetadataDocuments || !strings.HasPrefix(id, "https://") || realm.CheckClientID(id) != nil || !isPrintableASCII(id) || strings.Contains(id, "#") {
		return false
	}
	u, err := url.Parse(id)
	if err != nil || u.Hostname() == "" || !isPrintableASCII(u.Host) || u.User != nil || len(u.Path) <= 1 {
		return false
	}
	hasDotSegment := slices.ContainsFunc(strings.Split(u.Path, "/"), func(segment string) bool { return segment == "." || segment == ".." })
	isListed := slices.ContainsFunc(policy.MetadataHosts, func(host string) bool { return strings.EqualFold(host, u.Hostname()) })
	return !hasDotSegment && (len(policy.MetadataHosts) == 0 || isListed)
}

// newDocumentClient returns the client that a metadata document describes. Its grant types are fixed,
// because the token endpoint does not read the document.
func newDocumentClient(p *realm.Provider, m Metadata) *realm.Client {
	return newClient(p, realm.Registration{
		ID: m.ClientID, Name: m.Name, RedirectURIs: m.RedirectURIs, GrantTypes: []string{grantCode, grantRefresh}, DefaultScopes: strings.Fields(m.Scope),
	})
}

// Describe adds the name and redirect URIs from a client ID metadata document to the client c, which
// Registry.Client has returned. It returns other kinds of clients unchanged. source is the rate limit
// key of the caller's IP address. The error is a *MetadataError if the document is missing or invalid,
// and an *unavailable.Error if that cannot be determined.
func (reg *Registry) Describe(ctx context.Context, p *realm.Provider, c *realm.Client, source string) (*realm.Client, error) {
	if !c.Dynamic || realm.IsRegistrationID(c.ID) {
		return c, nil
	}
	m, err := reg.documents.get(ctx, c.ID, source, reg.config.Now())
	if err != nil {
		return nil, err
	}
	return newDocumentClient(p, m), nil
}

// documentCache downloads metadata documents, and caches the valid ones.
type documentCache struct {
	client    *http.Client
	downloads chan struct{} // semaphore
	bySource  *ratelimit.Limiter[string]

	mu      sync.Mutex
	entries cache.Map[string, cachedDocument] // by URL
}

type cachedDocument struct {
	metadata     Metadata
	downloadedAt time.Time
}

func newDocumentCache(client *http.Client) *documentCache {
	return &documentCache{
		client: client, downloads: make(chan struct{}, maxDownloads),
		bySource: ratelimit.New[string](maxRateLimitKeys, ratelimit.Refill{Attempts: 1, Interval: downloadInterval}),
	}
}

// get returns the document at documentURL, from the cache if it is fresh or cannot be downloaded.
func (c *documentCache) get(ctx context.Context, documentURL, source string, now time.Time) (Metadata, error) {
	c.mu.Lock()
	cached, found := c.entries[documentURL]
	c.mu.Unlock()
	if found && now.Sub(cached.downloadedAt) < documentFreshFor {
		return cached.metadata, nil
	}
	m, err := c.downloadWithinLimits(ctx, documentURL, source, now)
	_, isInvalid := errors.AsType[*MetadataError](err)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err == nil:
		c.entries.Put(documentURL, cachedDocument{m, now}, maxCachedDocuments)
	case isInvalid:
		delete(c.entries, documentURL)
	case found && now.Sub(cached.downloadedAt) < documentUsableFor:
		return cached.metadata, nil
	default:
		err = &unavailable.Error{Reason: fmt.Sprintf("cannot download the client's metadata document %s: %v", documentURL, err), RetryAfter: downloadRetryPeriod}
	}
	return m, err
}

func (c *documentCache) downloadWithinLimits(ctx context.Context, documentURL, source string, now time.Time) (Metadata, error) {
	if !c.bySource.Try(source, downloadBurst, now).Allowed {
		return Metadata{}, errors.New("the caller's IP address has caused too many downloads")
	}
	select {
	case c.downloads <- struct{}{}:
		defer func() { <-c.downloads }()
	default:
		return Metadata{}, errors.New("too many downloads are in progress")
	}
	ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	body, err := c.download(ctx, documentURL)
	if err != nil {
		return Metadata{}, err
	}
	return parseDocument(documentURL, body)
}

// download returns the body at documentURL, cut off just beyond maxMetadataBytes.
func (c *documentCache) download(ctx context.Context, documentURL string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, documentURL, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	resp, err := c.client.Do(req)
	if outbound.IsBlocked(err) {
		return nil, invalidMetadata("Its host has a private or local address: to allow the host, list it in webhooks.hosts")
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close() //nolint:errcheck // a close error does not matter once the body is read
	switch status := resp.StatusCode; {
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout:
		return nil, fmt.Errorf("HTTP status %d", status)
	case status != http.StatusOK:
		return nil, invalidMetadata("Its URL must return status 200 without a redirect, but returned %d", status)
	}
	return io.ReadAll(io.LimitReader(resp.Body, maxMetadataBytes+1))
}

// parseDocument validates the metadata document that was downloaded from documentURL.
func parseDocument(documentURL string, body []byte) (Metadata, error) {
	m, err := parseMetadata(body, authNone)
	switch {
	case m.AuthMethod != authNone:
		return m, invalidMetadata("The token_endpoint_auth_method must be none")
	case err == nil && m.ClientID != documentURL:
		return m, invalidMetadata("The field client_id must equal the document's URL")
	}
	return m, err
}

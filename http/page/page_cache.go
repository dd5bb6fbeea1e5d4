package page

import (
	"bytes"
	"net/http"
	"strings"
	"sync"

	"sojourn/http/api"
	"sojourn/internal/cache"
	"sojourn/internal/realm"
)

// pageCache caches the rendered first page of a login, split around its authId. Pages for identical
// requests differ only in the authId, and rendering a page takes three times as long as starting
// the login.
type pageCache struct {
	mu    sync.RWMutex
	pages cache.Map[pageCacheKey, [2][]byte]
}

// pageCacheKey holds everything that the first page of a login depends on, except for the authId.
type pageCacheKey struct {
	theme                *compiledTheme
	links                *realm.TreeLinks
	language, host, path string
	query, step          string
	crossSite            bool
}

// maxCachedPages limits the size of the pageCache. A page takes about 8 KiB, and its query string
// at most 16 KiB.
const maxCachedPages = 64

// These constants locate and validate the authId in the JSON of a step without parsing the JSON.
const (
	stepPrefix  = `{"authId":"`
	afterAuthID = `","callbacks":`
	authIDChars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
)

// firstStepCacheKey returns the key under which the HTML page for a login's first step is cached,
// given the API response with that step. It returns the step's authId separately, because that
// differs for each login. ok is false if resp is not a login step.
func (v *view) firstStepCacheKey(resp *api.InternalResponse) (key pageCacheKey, authID string, ok bool) {
	body, ok := strings.CutPrefix(resp.Body.String(), stepPrefix)
	if !ok || resp.Status != http.StatusOK {
		return key, "", false
	}
	authID, step, ok := strings.Cut(body, afterAuthID)
	return pageCacheKey{v.compiledTheme, v.links, v.Locale.Tag, v.r.HTTP.Host, v.r.HTTP.URL.Path, v.r.HTTP.URL.RawQuery, step, v.IsCrossSite()}, authID, ok && strings.Trim(authID, authIDChars) == ""
}

// serve writes the cached login page for key, with the current login's authId token inserted. It
// returns false on a cache miss.
func (c *pageCache) serve(v *view, key pageCacheKey, authID string) bool {
	c.mu.RLock()
	parts, ok := c.pages[key]
	c.mu.RUnlock()
	if ok {
		v.writeHTML(http.StatusOK, parts[0], []byte(authID), parts[1])
	}
	return ok
}

// store caches a rendered login page under key. It cuts out the authId token, so that the page can
// be reused for other logins, and skips a page that does not contain the token exactly once.
func (c *pageCache) store(key pageCacheKey, authID string, page []byte) {
	before, after, found := bytes.Cut(page, []byte(authID))
	if !found || bytes.Contains(after, []byte(authID)) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pages.Put(key, [2][]byte{bytes.Clone(before), bytes.Clone(after)}, maxCachedPages)
}

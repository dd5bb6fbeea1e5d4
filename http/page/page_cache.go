package page

import (
	"bytes"
	"net/http"
	"strings"
	"sync"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// copies are pages that begin a journey, as they were last sent. Two that ask the same
// differ by their authId alone, and making one takes three times as long as beginning the
// journey.
type copies struct {
	mu  sync.RWMutex
	all map[original][2][]byte
}

// original is all that such a page depends on.
type original struct {
	look                 *look
	links                *realm.TreeLinks
	language, host, path string
	query, step          string
	foreign              bool
}

// maxCopies bounds them: a page has some 8 KiB, and its query 16 at most.
const maxCopies = 64

// the beginning of a step, and what follows its authId.
const (
	stepBegins  = `{"authId":"`
	stepGoesOn  = `","callbacks":`
	authIdChars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
)

// asks is what makes a copy of the page that shows a reply, with the authId that is
// new in it. It is false for a reply that is no step.
func (v *view) asks(out *api.InternalResponse) (o original, authID string, ok bool) {
	text, ok := strings.CutPrefix(out.Body.String(), stepBegins)
	if !ok || out.Status != http.StatusOK {
		return o, "", false
	}
	authID, step, ok := strings.Cut(text, stepGoesOn)
	return original{v.look, v.links, v.Say.Tag, v.r.HTTP.Host, v.r.HTTP.URL.Path, v.r.HTTP.URL.RawQuery, step, v.Foreign()}, authID, ok && strings.Trim(authID, authIdChars) == ""
}

// again sends a copy, if there is one.
func (c *copies) again(v *view, o original, authID string) bool {
	c.mu.RLock()
	parts, ok := c.all[o]
	c.mu.RUnlock()
	if ok {
		v.send(http.StatusOK, parts[0], []byte(authID), parts[1])
	}
	return ok
}

// keep remembers a page that has just been made.
func (c *copies) keep(o original, authID string, page []byte) {
	before, after, once := bytes.Cut(page, []byte(authID))
	if !once || bytes.Contains(after, []byte(authID)) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil || len(c.all) >= maxCopies {
		c.all = map[original][2][]byte{}
	}
	c.all[o] = [2][]byte{bytes.Clone(before), bytes.Clone(after)}
}

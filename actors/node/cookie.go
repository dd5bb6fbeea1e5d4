package node

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/internal/codec"
	"sojourn/internal/realm"
)

// Cookie is an HTTP cookie that a login response sets. Package http/api/login adds the server's
// default attributes, and drops cookies that fail Check.
type Cookie struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// MaxAge is the cookie's lifetime, in whole seconds. Zero means until the browser closes, and a
	// negative value deletes the cookie.
	MaxAge time.Duration `json:"maxAge,omitempty"`
	// Path defaults to "/". Domain defaults to the server's configured cookie domains.
	Path   string `json:"path,omitempty"`
	Domain string `json:"domain,omitempty"`
	// SameSite is "lax", "strict" or "none". If it is empty, the server's setting applies.
	SameSite string `json:"sameSite,omitempty"`
	Secure   bool   `json:"secure,omitempty"`
	HTTPOnly bool   `json:"httpOnly,omitempty"`
}

// maxCookieBytes limits the combined size of a cookie's name and value. Browsers silently drop
// larger cookies.
const maxCookieBytes = 4096

// Check returns an error if the cookie is not valid in a Set-Cookie header (RFC 6265, section
// 4.1.1) or is too large for browsers. A valid cookie cannot inject headers or cookie attributes.
func (c Cookie) Check() error {
	switch {
	case !isHTTPToken(c.Name):
		return fmt.Errorf("%.80q is not a valid cookie name", c.Name)
	case len(c.Name)+len(c.Value) > maxCookieBytes:
		return fmt.Errorf("the cookie %s is longer than %d bytes", c.Name, maxCookieBytes)
	case !allBytes(c.Value, func(b byte) bool { return b > ' ' && b < 0x7f && !strings.ContainsRune(`",;\`, rune(b)) }):
		return fmt.Errorf("the value of the cookie %s must be printable ASCII without spaces, quotes, commas, semicolons or backslashes", c.Name)
	case !allBytes(c.Path, func(b byte) bool { return b >= ' ' && b < 0x7f && b != ';' }) || c.Path != "" && c.Path[0] != '/':
		return fmt.Errorf("the path of the cookie %s must start with a slash and contain no semicolon", c.Name)
	case !allBytes(c.Domain, func(b byte) bool {
		return b == '.' || b == '-' || '0' <= b && b <= '9' || 'a' <= b|0x20 && b|0x20 <= 'z'
	}):
		return fmt.Errorf("the domain of the cookie %s must be a host name", c.Name)
	case !slices.Contains([]string{"", "lax", "strict", "none"}, c.SameSite):
		return fmt.Errorf("the cookie %s has the invalid SameSite value %.20q", c.Name, c.SameSite)
	}
	return nil
}

// allBytes reports whether every byte of s satisfies allowed.
func allBytes(s string, allowed func(byte) bool) bool {
	for i := range len(s) {
		if !allowed(s[i]) {
			return false
		}
	}
	return true
}

// isHTTPToken reports whether s is a token as HTTP defines it, which a cookie name must be.
func isHTTPToken(s string) bool {
	return s != "" && allBytes(s, func(b byte) bool {
		return '0' <= b && b <= '9' || 'a' <= b|0x20 && b|0x20 <= 'z' || strings.IndexByte("!#$%&'*+-.^_`|~", b) >= 0
	})
}

// maxCookiesPerName limits how many request cookies with the same name are considered. A browser
// may send one for the host and one for each parent domain.
const maxCookiesPerName = 6

// Cookies returns the distinct values of the request's cookies with the given name, in order. As in
// PingAM, names are case-insensitive.
func (r *Request) Cookies(name string) []string {
	var found []string
	for _, line := range r.Headers["Cookie"] {
		for pair := range strings.SplitSeq(line, ";") {
			key, value, _ := strings.Cut(strings.TrimSpace(pair), "=")
			value = strings.TrimSuffix(strings.TrimPrefix(value, `"`), `"`)
			if strings.EqualFold(key, name) && value != "" && !slices.Contains(found, value) && len(found) < maxCookiesPerName {
				found = append(found, value)
			}
		}
	}
	return found
}

// AllCookies returns the request's cookies by name. As in PingAM, the first value of each name
// wins.
func (r *Request) AllCookies() map[string]string {
	cookies := map[string]string{}
	for _, line := range r.Headers["Cookie"] {
		for pair := range strings.SplitSeq(line, ";") {
			key, value, ok := strings.Cut(strings.TrimSpace(pair), "=")
			if _, seen := cookies[key]; ok && !seen {
				cookies[key] = strings.TrimSuffix(strings.TrimPrefix(value, `"`), `"`)
			}
		}
	}
	return cookies
}

// SetCookie queues a cookie for the next response that is not a failure. It replaces a queued
// cookie with the same name.
func (e *Ending) SetCookie(c Cookie) {
	kept := slices.DeleteFunc(slices.Clone(e.Cookies), func(other Cookie) bool { return other.Name == c.Name })
	e.Cookies = append(kept, c)
}

// PersistentCookieSpec describes a remember-me cookie to issue when the login succeeds.
type PersistentCookieSpec struct {
	Name string `json:"name"`
	// Idle is how long the remember-me cookie stays valid without use, and Max is its maximum
	// lifetime. Ends is set when an existing cookie is renewed: it is the old cookie's absolute
	// expiry, which the new cookie inherits.
	Idle time.Duration `json:"idle"`
	Max  time.Duration `json:"max,omitempty"`
	Ends time.Time     `json:"ends,omitzero"`
	// Key identifies the key that the node is configured to sign the remember-me cookie with.
	// Journeys with different keys do not accept each other's cookies.
	Key      string `json:"key,omitempty"`
	Secure   bool   `json:"secure,omitempty"`
	HTTPOnly bool   `json:"httpOnly,omitempty"`
}

// SetPersistentCookie requests a remember-me cookie for when the login succeeds. It replaces an
// earlier request for the same cookie name.
func (e *Ending) SetPersistentCookie(p PersistentCookieSpec) {
	kept := slices.DeleteFunc(slices.Clone(e.Persist), func(other PersistentCookieSpec) bool { return other.Name == p.Name })
	e.Persist = append(kept, p)
}

// NewCookie returns the content of a new remember-me cookie for the user, and the cookie's Max-Age.
// The parameter now is the time of issue.
func (p PersistentCookieSpec) NewCookie(now time.Time, username string, r realm.Name, clientIP string) (PersistentCookie, time.Duration) {
	c := PersistentCookie{Realm: r, User: username, Issued: now, Ends: p.Ends, Key: p.Key, ClientIP: clientIP}
	if c.Ends.IsZero() {
		c.Ends = now.Add(p.Max)
	}
	c.Expires = now.Add(p.Idle)
	if c.Expires.After(c.Ends) {
		c.Expires = c.Ends
	}
	return c, c.Expires.Sub(now)
}

// PersistentCookie is the decrypted content of a remember-me cookie.
type PersistentCookie struct {
	Realm realm.Name
	User  string
	// Account is the stable ID of the user's account.
	Account string
	// Methods holds the authentication methods of the login that created the cookie, without their
	// times.
	Methods account.Methods
	// Seen is the time at which the account's logins had last been revoked when this cookie was
	// issued. If the account now shows a later time, its logins were revoked after the cookie was
	// issued.
	Seen time.Time
	// Issued is when the cookie was created. Expires is its idle expiry, which using the cookie
	// extends, and Ends is its absolute expiry.
	Issued, Expires, Ends time.Time
	Key                   string
	ClientIP              string // IP address of the client to which the cookie was issued
}

// SerializeCookie encodes or decodes a cookie in the binary format that is used for storage and
// between cluster members.
func SerializeCookie(enc *codec.Codec, c *Cookie) {
	enc.Serialize(&c.Name, &c.Value, &c.MaxAge, &c.Path, &c.Domain, &c.SameSite, &c.Secure, &c.HTTPOnly)
}

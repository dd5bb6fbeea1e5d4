package nodes

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// setCustomCookie has the next reply set a cookie of the tree's own.
func setCustomCookie() node.Type {
	return node.Type{
		Name:  "SetCustomCookieNode",
		Title: "Set Custom Cookie",
		Help:  describeSetCustomCookie(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			cookie := node.Cookie{
				Name:     c.String("name", "Custom Cookie Name", node.Required),
				Value:    c.String("value", "Custom Cookie Value", node.Required),
				MaxAge:   time.Duration(c.Int("maxAge", "Max Age (seconds)")) * time.Second,
				Domain:   c.String("domain", "Custom Cookie Domain"),
				Path:     c.String("path", "Custom Cookie Path"),
				Secure:   c.Bool("useSecureCookie", "Use Secure Cookie"),
				HTTPOnly: c.Bool("useHttpOnlyCookie", "Use HTTP Only Cookie"),
				SameSite: strings.ToLower(c.String("sameSite", "Custom Cookie SameSite attribute", node.Default("LAX"), node.OneOf("LAX", "STRICT", "NONE"))),
			}
			return node.Func(func(c *node.Context) { c.Ending.SetCookie(cookie) }), cookie.Check()
		},
	}
}

func describeSetCustomCookie() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Sets a cookie with a fixed value in the next response.",
		Attributes: map[string]string{
			"name":  "The name of the cookie.",
			"value": "The value of the cookie. Name and value together can have at most 4096 bytes.",
			"maxAge": "The cookie's lifetime, in seconds. With 0, the cookie lasts until the browser closes. " +
				"A negative value deletes the cookie.",
			"domain":            "The cookie's domain. If empty, the server's cookie domains are used.",
			"path":              "The cookie's path. If empty, the path is `/`.",
			"useSecureCookie":   secureCookieHelp,
			"useHttpOnlyCookie": httpOnlyCookieHelp,
			"sameSite":          "The cookie's `SameSite` attribute.",
		},
		Example: []string{"name: theme", "value: dark"},
	}
}

// persistentCookieName is AM's name for the cookie.
const persistentCookieName = "session-jwt"

// setPersistentCookie has a successful journey leave a cookie that lets its
// user in again.
func setPersistentCookie() node.Type {
	return node.Type{
		Name:  "SetPersistentCookieNode",
		Title: "Set Persistent Cookie",
		Help:  describeSetPersistentCookie(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			p := node.PersistentCookieSpec{Idle: idleTimeout(c), Max: c.Hours("maxLife", "Max Life (hours)", node.Default(5), node.AtLeast(1))}
			err := describeCookie(c, &p)
			return node.Func(func(c *node.Context) { c.Ending.SetPersistentCookie(p) }), err
		},
	}
}

func describeSetPersistentCookie() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose: "Sets a persistent \"remember me\" cookie if the login succeeds. " +
			"In later logins, the Persistent Cookie Decision node authenticates the user with that cookie.",
		Attributes: node.MergeMaps(describePersistentCookieAttributes(), map[string]string{
			"maxLife": "The cookie's maximum lifetime, in hours, however often it is used.",
		}),
	}
}

func idleTimeout(c *node.Config) time.Duration {
	return c.Hours("idleTimeout", "Idle Timeout (hours)", node.Default(5), node.AtLeast(1))
}

// describeCookie reads what both nodes say of their cookie.
func describeCookie(c *node.Config, p *node.PersistentCookieSpec) error {
	p.Secure = c.Bool("useSecureCookie", "Use Secure Cookie", node.Default(true))
	p.HTTPOnly = c.Bool("useHttpOnlyCookie", "Use HTTP Only Cookie", node.Default(true))
	p.Key = keyName(c.String("hmacSigningKey", "HMAC Signing Key", node.Secret()), c.String("signingKeyPurpose", "Signing Key Secret Label Identifier"))
	p.Name = c.String("persistentCookieName", "Persistent Cookie Name", node.Default(persistentCookieName), node.Required)
	return node.Cookie{Name: p.Name}.Check()
}

// describePersistentCookieAttributes describes the attributes that describeCookie reads.
func describePersistentCookieAttributes() map[string]string {
	return map[string]string{
		"idleTimeout":       "How long the cookie stays valid without being used, in hours.",
		"useSecureCookie":   secureCookieHelp,
		"useHttpOnlyCookie": httpOnlyCookieHelp,
		"hmacSigningKey": "Separates the cookies of different journeys: a cookie is accepted only by nodes with the same value. " +
			"The cookie itself is encrypted with the cluster's keys, not with this value.",
		"signingKeyPurpose":    "A label that separates cookies as `hmacSigningKey` does, and takes precedence over it.",
		"persistentCookieName": "The name of the cookie.",
	}
}

// keyName tells keys apart. Cookies are sealed with keys of the cluster's; what
// a tree calls its key says which trees take each other's cookies, as with AM.
// An old secret in a tree is hashed, for the name travels.
func keyName(hmacKey, purpose string) string {
	switch {
	case purpose != "":
		return "label " + purpose
	case hmacKey != "":
		sum := sha256.Sum256([]byte("sojourn: name of a persistent cookie's key\x00" + hmacKey))
		return "hmac " + hex.EncodeToString(sum[:8])
	}
	return ""
}

// persistentCookieDecision lets in whom a persistent cookie of the realm names,
// and has a success renew the cookie.
type persistentCookieDecision struct {
	cookie    node.PersistentCookieSpec
	enforceIP bool
}

func persistentCookieDecisionType() node.Type {
	return node.Type{
		Name:  "PersistentCookieDecisionNode",
		Title: "Persistent Cookie Decision",
		Help:  describePersistentCookieDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			n := persistentCookieDecision{
				cookie:    node.PersistentCookieSpec{Idle: idleTimeout(c)},
				enforceIP: c.Bool("enforceClientIp", "Enforce Client IP"),
			}
			err := describeCookie(c, &n.cookie)
			return n, err
		},
	}
}

func describePersistentCookieDecision() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose: "Authenticates the user with a \"remember me\" cookie that a Set Persistent Cookie node has set in the same realm. " +
			"The outcome is `true` if the request has a valid cookie. A successful login renews the cookie's idle timeout.",
		Attributes: node.MergeMaps(describePersistentCookieAttributes(), map[string]string{
			"enforceClientIp": "Accepts the cookie only from the IP address that it was issued to.",
		}),
	}
}

func (n persistentCookieDecision) Process(c *node.Context) (node.Action, error) {
	// A browser may hold several of one name: the first that is good counts.
	for _, text := range c.Request.Cookies(n.cookie.Name) {
		opened := node.Do(c, node.OpenCookie{Text: node.SealedText(text)})
		if opened.OK && n.good(opened.Cookie, c) {
			c.State.PutShared(node.KeyUsername, opened.Cookie.User)
			c.Verification = node.Verification{User: opened.Cookie.User, Methods: opened.Cookie.Methods.With(account.RememberMe, time.Time{})}
			renewed := n.cookie
			renewed.Ends = opened.Cookie.Ends
			c.Ending.SetPersistentCookie(renewed)
			return node.Goto(node.True), nil
		}
	}
	return node.Goto(node.False), nil
}

// good judges a cookie of this cluster's making.
func (n persistentCookieDecision) good(p node.PersistentCookie, c *node.Context) bool {
	// The clock of the member that made it may be ahead of this one's.
	early := c.Now.Add(time.Minute).Before(p.Issued)
	return p.Realm == c.Realm && p.Key == n.cookie.Key && p.User != "" &&
		!early && c.Now.Before(p.Expires) && c.Now.Before(p.Ends) &&
		(!n.enforceIP || p.ClientIP == c.Request.ClientIP) &&
		(c.Ending.User == "" || identity.SameName(p.User, c.Ending.User)) // else it would let in whom a node has found
}

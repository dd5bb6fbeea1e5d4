package nodes

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/identity"
)

// setCustomCookieType returns the node type that sets a cookie with a configured name and value in
// the next response.
func setCustomCookieType() node.Type {
	return node.Type{
		Name:  "SetCustomCookieNode",
		Title: "Set Custom Cookie",
		Help:  describeSetCustomCookie(),
		Inert: true,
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

// defaultPersistentCookieName is PingAM's default name for the remember-me cookie.
const defaultPersistentCookieName = "session-jwt"

// setPersistentCookieType returns the node type that issues a remember-me cookie if the login
// succeeds.
func setPersistentCookieType() node.Type {
	return node.Type{
		Name:  "SetPersistentCookieNode",
		Title: "Set Persistent Cookie",
		Help:  describeSetPersistentCookie(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			p := node.PersistentCookieSpec{Idle: readIdleTimeout(c), Max: c.Hours("maxLife", "Max Life (hours)", node.Default(5), node.AtLeast(1))}
			err := readPersistentCookieConfig(c, &p)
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

func readIdleTimeout(c *node.Config) time.Duration {
	return c.Hours("idleTimeout", "Idle Timeout (hours)", node.Default(5), node.AtLeast(1))
}

// readPersistentCookieConfig reads into cookie the attributes that the Set Persistent Cookie and
// Persistent Cookie Decision nodes share. It returns an error if the cookie name is invalid.
func readPersistentCookieConfig(c *node.Config, cookie *node.PersistentCookieSpec) error {
	cookie.Secure = c.Bool("useSecureCookie", "Use Secure Cookie", node.Default(true))
	cookie.HTTPOnly = c.Bool("useHttpOnlyCookie", "Use HTTP Only Cookie", node.Default(true))
	cookie.Key = signingKeyID(c.String("hmacSigningKey", "HMAC Signing Key", node.Secret()), c.String("signingKeyPurpose", "Signing Key Secret Label Identifier"))
	cookie.Name = c.String("persistentCookieName", "Persistent Cookie Name", node.Default(defaultPersistentCookieName), node.Required)
	return node.Cookie{Name: cookie.Name}.Check()
}

// describePersistentCookieAttributes returns the help text for each attribute that the two
// remember-me cookie nodes share.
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

// signingKeyID returns the identifier that separates the remember-me cookies of different journeys:
// as in PingAM, a node accepts only cookies issued with the same key setting. The identifier is the
// key's label (purpose), or else a hash of hmacKey, because it is included in the cookie. The key
// itself signs nothing; Sojourn encrypts all cookies with the cluster's keys.
func signingKeyID(hmacKey, purpose string) string {
	switch {
	case purpose != "":
		return "label " + purpose
	case hmacKey != "":
		sum := sha256.Sum256([]byte("sojourn: name of a persistent cookie's key\x00" + hmacKey))
		return "hmac " + hex.EncodeToString(sum[:8])
	}
	return ""
}

// persistentCookieDecision is the node that authenticates the user named in a remember-me cookie of
// this realm. A successful login renews the cookie.
type persistentCookieDecision struct {
	cookie    node.PersistentCookieSpec
	enforceIP bool
}

// persistentCookieDecisionType returns the Persistent Cookie Decision node type, which
// authenticates the user with a remember-me cookie.
func persistentCookieDecisionType() node.Type {
	return node.Type{
		Name:  "PersistentCookieDecisionNode",
		Title: "Persistent Cookie Decision",
		Help:  describePersistentCookieDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			c.On(node.True, fact.CredentialOwner, fact.Proves(fact.RememberMe), fact.Sets(node.KeyUsername))
			n := persistentCookieDecision{
				cookie:    node.PersistentCookieSpec{Idle: readIdleTimeout(c)},
				enforceIP: c.Bool("enforceClientIp", "Enforce Client IP"),
			}
			err := readPersistentCookieConfig(c, &n.cookie)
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

// Process authenticates the user named in a valid remember-me cookie and takes the outcome "true",
// or takes "false" if the request has no such cookie. The cookie is renewed if the login succeeds.
func (n persistentCookieDecision) Process(c *node.Context) (node.Action, error) {
	// A browser may send several cookies with the same name. Use the first valid one.
	for _, value := range c.Request.Cookies(n.cookie.Name) {
		opened := node.Do(c, node.OpenCookie{Value: node.EncryptedCookie(value)})
		if opened.OK && n.isValidCookie(opened.Cookie, c) {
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

// isValidCookie reports whether a decrypted remember-me cookie is valid for this login. It checks
// the realm, signing key ID, validity period, user and, if configured, client IP.
func (n persistentCookieDecision) isValidCookie(cookie node.PersistentCookie, c *node.Context) bool {
	// Allow one minute of clock skew between this server and the cluster member that issued the
	// cookie.
	issuedInFuture := c.Now.Add(time.Minute).Before(cookie.Issued)
	return cookie.Realm == c.Realm && cookie.Key == n.cookie.Key && cookie.User != "" &&
		!issuedInFuture && c.Now.Before(cookie.Expires) && c.Now.Before(cookie.Ends) &&
		(!n.enforceIP || cookie.ClientIP == c.Request.ClientIP) &&
		(c.Ending.User == "" || identity.SameName(cookie.User, c.Ending.User)) // the cookie must not authenticate a different user whom an earlier node identified
}

package realm

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Provider says how a realm gives applications tokens (AM's service "oauth-oidc"). A realm
// without one serves no OAuth 2.0.
type Provider struct {
	// CodeLife, AccessLife, RefreshLife and IDTokenLife are how long what is given is good.
	CodeLife, AccessLife, RefreshLife, IDTokenLife time.Duration
	// GivesRefresh says that there are refresh tokens, and RenewsRefresh that each is good once.
	GivesRefresh, RenewsRefresh bool
	// RefreshGrace is for how long a refresh token that was used gives its successor again:
	// the answer may have been lost.
	RefreshGrace time.Duration
	// Scopes are told by discovery, with what people read of them by locale; "" is any.
	Scopes map[string]map[string]string
	// DefaultScopes are those of a request that names none, where the client has none of its own.
	DefaultScopes []string
	// Claims are told by discovery.
	Claims []string
	// StableSubject makes the user's stable ID the subject (sub), instead of the user's name.
	StableSubject bool
	// Subname puts the user's name into tokens, beside the subject.
	Subname bool
	// ClaimsInIDToken puts the claims of the scopes into ID tokens too, not into userinfo alone.
	ClaimsInIDToken bool
	// PKCE is of whom a code challenge is asked; of public clients always.
	PKCE PKCE
	// Journeys are those that a value of acr_values stands for, and DefaultACR what is asked for
	// by who asks for none.
	Journeys   map[string]string
	DefaultACR []string
	// SkipsConsent lets clients do without the user's consent, where they say so as well.
	SkipsConsent bool
	// ClaimsScript is the id of the script that makes claims, empty for none.
	ClaimsScript string
}

// StockClaims is the id of the script that makes claims in each new AM. A realm that has none of
// this id means what it does.
const StockClaims = "36863ffb-40ec-48b9-94b1-9a99f71cc3b5"

// DefaultProvider has AM's defaults, but for the grace: of a refresh whose answer was lost with
// its member, the application has nothing but the token that is used up.
func DefaultProvider() Provider {
	return Provider{
		CodeLife: 2 * time.Minute, AccessLife: time.Hour, RefreshLife: 7 * 24 * time.Hour, IDTokenLife: time.Hour,
		GivesRefresh: true, RenewsRefresh: true, RefreshGrace: 10 * time.Second,
		Subname: true, ClaimsScript: StockClaims,
	}
}

// PKCE is of which clients a provider asks a code challenge.
type PKCE byte

// Of public ones each provider does.
const (
	PublicPKCE PKCE = iota
	AllPKCE
)

// Client is an application that a realm gives tokens (AM's agent of type OAuth2Client).
type Client struct {
	ID string
	// StableID and Created distinguish the client from earlier ones with the same ID. Created is zero
	// for a client that release 0.3.0 stored.
	StableID string
	Created  time.Time
	Name     map[string]string // by locale; "" is any
	// About is what people read of it, by locale.
	About map[string]string
	// Disabled clients are none.
	Disabled bool
	// Public clients can keep no secret.
	Public bool
	// Secret is empty for none. OldSecret is taken as well, until OldUntil.
	Secret, OldSecret SecretHash
	OldUntil          time.Time
	// Redirects are where users may be sent back to, as exact texts. With AnyLoopbackPort the
	// port of one at this machine is not compared (RFC 8252).
	Redirects       []string
	AnyLoopbackPort bool
	// LogoutRedirects are where users may be sent after a logout.
	LogoutRedirects []string
	// Origins are those whose pages may ask for tokens.
	Origins []string
	// Scopes are all that it may ask for, DefaultScopes what it is given when it names none.
	Scopes, DefaultScopes []string
	// Grants are the values of grant_type that it may use.
	Grants []string
	// ImpliedConsent: its users are not asked, if the provider lets it.
	ImpliedConsent bool
	// Journey is the one that its users log in by, empty for the realm's.
	Journey string
	// RequireMFA requires a login with two factors of all its users.
	RequireMFA bool
	// DefaultACR and MaxAge are asked for by a request that names none; no MaxAge is zero.
	DefaultACR []string
	MaxAge     time.Duration
	// CodeLife, AccessLife, RefreshLife, IDTokenLife and RefreshGrace: zero is the provider's.
	CodeLife, AccessLife, RefreshLife, IDTokenLife, RefreshGrace time.Duration
	// Properties are for scripts that make claims, each "name=value".
	Properties []string
	// Signing is the algorithm of its ID tokens.
	Signing string
	// KeySet are its public keys, as a JWK set or a certificate in PEM; KeysURL is where it
	// publishes them.
	KeySet  string
	KeysURL string
	// Overrides take the place of the provider's settings of the same names; nil: none do.
	Overrides *Overrides
}

// Overrides are what a client may have otherwise than its provider, beside the lives of tokens.
type Overrides struct {
	GivesRefresh, RenewsRefresh, SkipsConsent bool
	// ClaimsScript is the provider's where this is empty.
	ClaimsScript string
}

// DefaultClient has AM's defaults.
func DefaultClient(id string) Client {
	return Client{ID: id, Grants: []string{"authorization_code"}, Signing: "RS256"}
}

// ErrNoClient says for certain that a realm has no such client.
var ErrNoClient = errors.New("no such client")

// MaxGrantLife is the longest time for which a refresh token is good, whatever is configured.
const MaxGrantLife = 366 * 24 * time.Hour

// For is the provider as it is for a client, whose own lives and overrides take the place of its
// settings.
func (p Provider) For(c *Client) Provider {
	for _, l := range []struct {
		own time.Duration
		to  *time.Duration
	}{{c.CodeLife, &p.CodeLife}, {c.AccessLife, &p.AccessLife}, {c.RefreshLife, &p.RefreshLife}, {c.IDTokenLife, &p.IDTokenLife}, {c.RefreshGrace, &p.RefreshGrace}} {
		if l.own > 0 {
			*l.to = l.own
		}
	}
	if o := c.Overrides; o != nil {
		p.GivesRefresh, p.RenewsRefresh, p.SkipsConsent = o.GivesRefresh, o.RenewsRefresh, o.SkipsConsent
		p.ClaimsScript = cmp.Or(o.ClaimsScript, p.ClaimsScript)
	}
	return p
}

// Redirected reports whether users of the client may be sent back to an address: it is one of
// those that are listed, to the letter.
func (c *Client) Redirected(to string) bool {
	if slices.Contains(c.Redirects, to) {
		return to != ""
	}
	if !c.AnyLoopbackPort {
		return false
	}
	asked, ok := withoutPort(to)
	return ok && slices.ContainsFunc(c.Redirects, func(listed string) bool {
		own, ok := withoutPort(listed)
		return ok && own == asked
	})
}

// withoutPort is an http address at a number of this machine, without its port.
func withoutPort(text string) (string, bool) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" || u.User != nil {
		return "", false
	}
	host, err := netip.ParseAddr(u.Hostname())
	if err != nil || !host.IsLoopback() || u.String() != text {
		return "", false
	}
	u.Host = host.String()
	return u.String(), true
}

const maxClientID = 255

// CheckClientID reports whether an application can call itself so.
func CheckClientID(id string) error {
	if id == "" || len(id) > maxClientID || !utf8.ValidString(id) || strings.ContainsFunc(id, unicode.IsControl) {
		return fmt.Errorf("a client ID must have 1 to %d bytes and no control characters", maxClientID)
	}
	return nil
}

// CheckRedirect reports whether users can be sent back to an address with an answer for a client.
func CheckRedirect(text string) error {
	if strings.Contains(text, "#") {
		return fmt.Errorf("%.200q has a fragment (#), which a redirect URI must not have", text)
	}
	return CheckLogoutRedirect(text)
}

// CheckLogoutRedirect reports whether users can be sent to an address of a client.
func CheckLogoutRedirect(text string) error {
	if text == "" {
		return nil // AM's lists have such entries
	}
	if err := CheckURL(text); err != nil {
		return err
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || strings.ContainsAny(text, " <>\"\\^`{|}"):
		return fmt.Errorf("%.200q is not a URL", text)
	case u.Scheme == "", u.Opaque != "" && strings.Trim(u.Opaque[:1], "0123456789") == "": // example.com:8080
		return fmt.Errorf("%.200q is not an absolute URI: start it with https:// or the application's custom scheme", text)
	case slices.Contains([]string{"javascript", "data", "vbscript", "file", "blob", "about"}, u.Scheme):
		return fmt.Errorf("%.200q uses a scheme that is not allowed in a redirect URI", text)
	case (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() == "":
		return fmt.Errorf("%.200q has no host", text)
	}
	return nil
}

package oauth2

import (
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// The texts by which Ping's JavaScript SDK knows that it may ask its user.
var (
	errInteraction = refused("interaction_required", "The request requires some interaction that is not allowed.")
	errConsent     = refused("consent_required", "The request requires consent.")
	errDeclined    = refused("access_denied", "Resource Owner did not authorize the request")
	errLogin       = refused("login_required", "The login did not meet the requirements of the request: check acr_values, max_age and the client's journey")
	errOther       = refused("login_required", "Another user is logged in: log out first")
	errMFA         = refused("access_denied", "The login did not use the required second factor")
	errAccount     = refused("access_denied", "The user's account is inactive or was deleted")
)

// visit is one request to authorize.
type visit struct {
	*Server
	r      *api.Request
	sent   api.Query // all parameters, of address and body
	ask    ask
	client *realm.Client
	to     string // the client's address that gets the answer
	wish   wish
	p      realm.Provider
	// mark is nil unless the user returns from the login page with one.
	mark *mark
	// expectedName and expectedID identify the user of id_token_hint. Each is empty if not known.
	expectedName, expectedID string
}

func (s *Server) authorize(r *api.Request) error {
	sent, err := sentWith(r)
	v := &visit{Server: s, r: r, sent: sent}
	if err == nil {
		err = v.begin()
	}
	if err != nil {
		if told, ok := errors.AsType[refusal](err); ok {
			v.warn(told)
		}
		s.show(r, err, v.fields())
		return nil
	}
	// From here on the client is known, and is told.
	code, err := v.answer()
	switch {
	case err == nil && code == "": // somebody has been shown a page
	case err == nil:
		v.sendBack(url.Values{"code": {code}, "client_id": {v.client.ID}})
	default:
		told, ok := errors.AsType[refusal](err)
		if !ok && !v.wish.silent {
			s.config.Pages.Busy(r, err, v.fields())
			return nil
		}
		if !ok { // nobody sees a page
			told = explain(r, err)
		}
		v.sendBack(url.Values{"error": {told.code}, "error_description": {told.about}})
	}
	return nil
}

// warn has the operator know why the client gets no login.
func (v *visit) warn(why refusal) {
	warn(v.r, why, v.sent.Get("client_id"), slog.String("redirect", api.Shorten(v.sent.Get("redirect_uri"))))
}

func (v *visit) fields() url.Values { return parameters(v.sent) }

// begin finds the client, and where its users may be sent back to.
func (v *visit) begin() (err error) {
	if err := v.provides(v.r); err != nil {
		return err
	}
	if v.ask, err = readAsk(v.sent); err != nil {
		return err
	}
	v.client, err = v.config.Clients.Client(v.r.Context(), v.r.Realm, v.ask.client)
	if errors.Is(err, realm.ErrNoClient) {
		return refused(errClient.code, fmt.Sprintf("There is no client %q in realm %s: check client_id, or register it with sojourn clients add", api.Shorten(v.ask.client), v.r.Realm))
	}
	if err != nil {
		return err
	}
	var known bool
	if v.to, known = v.ask.redirectOf(v.client); !known {
		return refused("redirect_uri_mismatch", "The redirection URI provided does not match a pre-registered value.")
	}
	v.p = v.r.Settings.Provider.ForClient(v.client)
	return nil
}

// answer is a code, or a page that the user has been shown, or why the client gets neither.
func (v *visit) answer() (code string, err error) {
	if v.wish, err = judge(v.ask, v.client, &v.p); err != nil {
		v.warn(explain(v.r, err))
		return "", err
	}
	if v.r.HTTP.Method == http.MethodGet && v.ask.decision != "" && v.ask.decision != allowed { // the login page's "Cancel": who refuses proves nothing
		return "", errDeclined
	}
	if err := v.readMark(); err != nil {
		return "", err
	}
	x, err := v.r.CallerSession()
	switch {
	case errors.Is(err, session.ErrNotFound), err == nil && x.Principal.Realm != v.r.Realm:
		return "", v.redirectToLogin(v.firstLogin())
	case err != nil:
		return "", err
	}
	u, err := v.sessionUser(x)
	if err != nil {
		return "", err
	}
	next, err := v.missingLogin(x, u)
	if err != nil {
		return "", err
	}
	if next != nil {
		return "", v.redirectToLogin(*next)
	}
	if ask, err := v.consent(x, u); err != nil || ask {
		return "", err
	}
	return v.give(x, u)
}

// sessionUser returns the account of a session, which must be the one that the application expects.
func (v *visit) sessionUser(x session.Session) (user, error) {
	if v.expectedName != "" && !strings.EqualFold(v.expectedName, x.Principal.Username) {
		return user{}, errOther
	}
	u, err := v.findUser(v.r, x.Principal.Username)
	switch {
	case errors.Is(err, grant.ErrInvalidToken):
		return u, errAccount
	case err == nil && v.expectedID != "" && u.id != "" && v.expectedID != u.id, err == nil && account.ReplacedSince(u.Identity, x):
		return u, errOther
	}
	return u, err
}

// redirect sends a browser on. After a form 303 says that the form stays here.
func redirect(r *api.Request, to string) {
	status := http.StatusFound
	if r.HTTP.Method == http.MethodPost {
		status = http.StatusSeeOther
	}
	r.Writer.Header()["Location"] = []string{to}
	r.Write(status, nil)
}

// consent finds out whether the user lets the client have what it wants. It is true when a page
// asks them.
func (v *visit) consent(x session.Session, u user) (asks bool, err error) {
	decided := v.r.HTTP.Method == http.MethodPost && (v.ask.decision != "" || v.ask.csrf != "")
	if decided {
		if genuine, err := v.genuine(x); err != nil || !genuine {
			return err == nil, err
		}
		if v.ask.decision != allowed {
			return false, errDeclined
		}
		return false, nil
	}
	if v.p.AllowSkipConsent && v.client.ImpliedConsent {
		return false, nil
	}
	if !v.wish.consent && !v.anyProgram() {
		given, err := v.config.Grants.ListByUser(v.r.Context(), v.r.Realm, x.Principal.Username)
		if err != nil {
			return false, err
		}
		if covered(given, v.client, u, v.wish.scopes) {
			return false, nil
		}
	}
	if v.wish.silent {
		return false, errConsent
	}
	fields := v.fields()
	fields.Set(paramCSRF, v.config.Grants.Seal(grant.Token{
		Kind: grant.AuthRequest, Grant: grant.Grant{Realm: v.r.Realm, Client: v.client.ID, Session: x.ID}, RedirectURI: v.to,
	}, markLife))
	v.config.Pages.Consent(v.r, v.client, v.wish.scopes, fields)
	return true, nil
}

// anyProgram reports whether each program on the user's device can get the answer, and so say that it
// is this client: what the user has allowed one may not do for another (RFC 8252 section 8.6).
func (v *visit) anyProgram() bool {
	return v.client.Public && !strings.HasPrefix(v.to, "https://") && (v.client.AnyLoopbackPort || !strings.HasPrefix(v.to, "http://"))
}

// covered reports whether a user has let a client have all scopes in one of its grants.
func covered(given []grant.Grant, c *realm.Client, u user, scopes []string) bool {
	return slices.ContainsFunc(given, func(g grant.Grant) bool {
		return g.IssuedTo(c) && !u.revokes(g) && !slices.ContainsFunc(scopes, func(scope string) bool { return !slices.Contains(g.Scopes, scope) })
	})
}

// genuine reports whether a decision is the user's own. csrf is the session's token, as programs
// of AM's send it, or what our page was given. Otherwise the user is told.
func (v *visit) genuine(x session.Session) (bool, error) {
	token, _ := v.r.Token()
	if subtle.ConstantTimeCompare([]byte(v.ask.csrf), []byte(token)) == 1 {
		return true, nil
	}
	t, err := v.config.Grants.Open(v.r.Context(), grant.AuthRequest, v.ask.csrf)
	switch {
	case err == nil && t.Session == x.ID && t.Client == v.client.ID && t.RedirectURI == v.to: // which a mark has not
		return true, nil
	case err != nil && !errors.Is(err, grant.ErrInvalidToken):
		return false, err
	}
	v.config.Pages.Fault(v.r, "The consent decision did not come from the consent page: start the login again")
	return false, nil
}

// give makes a code. It is not stored: its use will be.
func (v *visit) give(x session.Session, u user) (string, error) {
	root, gives := x.OIDCSessionID()
	g, err := v.grant(x, u, root, gives)
	if errors.Is(err, grant.ErrInvalidToken) && root != x.ID && !x.ClientSide { // another session with this root has been logged out
		g, err = v.grant(x, u, x.ID, false)
	}
	switch {
	case errors.Is(err, session.ErrNotFound), errors.Is(err, grant.ErrInvalidToken): // the session ends at this moment, or lives on without a root
		next := v.firstLogin()
		next.after, next.fresh = x.ID, true
		return "", v.redirectToLogin(next)
	case err != nil:
		return "", err
	}
	v.r.Touch(x)
	v.r.CallerID = x.Principal.UniversalID // for the audit: of others no client is told
	return v.config.Grants.Seal(grant.Token{Grant: g, Kind: grant.Code, RedirectURI: v.ask.redirect, CodeChallenge: v.ask.challenge}, v.p.CodeLifetime), nil
}

// grant begins what the client is given in a session with a root. Unless the session has that, it
// gets it first: its logout has to take back what is given from now on.
func (v *visit) grant(x session.Session, u user, root session.ID, has bool) (grant.Grant, error) {
	if !has {
		if _, err := v.config.Sessions.SetProperties(v.r.Context(), x, map[string]string{session.PropertyOIDCSessionID: root.String()}, x.Principal.UniversalID); err != nil {
			return grant.Grant{}, err
		}
	}
	return v.config.Grants.NewGrant(v.r.Context(), grant.Grant{
		Realm: v.r.Realm, Client: v.client.ID, Username: x.Principal.Username, Scopes: v.wish.scopes,
		Session: root, AuthTime: x.AuthTime(), AuthLevel: x.AuthLevel, ACR: v.wish.acr, Nonce: v.ask.nonce,
		Binding: bind(v.client, u, account.SessionProof(x).Methods),
	})
}

// sendBack answers the client by its user's browser.
func (v *visit) sendBack(fields url.Values) {
	fields.Set("iss", v.issuer(v.r))
	if v.ask.state != "" {
		fields.Set("state", v.ask.state)
	}
	if v.ask.mode == modeForm {
		v.config.Pages.Post(v.r, v.to, fields)
		return
	}
	redirect(v.r, extended(v.to, fields))
}

// extended is an address with further parameters.
func extended(to string, fields url.Values) string {
	mark := "?"
	if strings.Contains(to, "?") {
		mark = "&"
	}
	return to + mark + fields.Encode()
}

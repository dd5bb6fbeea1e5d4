package oauth2

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Values of parameters that are served.
const (
	responseCode = "code"
	modeQuery    = "query"
	modeForm     = "form_post"
	methodS256   = "S256"
	allowed      = "allow"
)

// Parameters that other code than readAsk names too.
const (
	paramCSRF     = "csrf"
	paramDecision = "decision"
	paramHint     = "id_token_hint"
	// paramMark is ours: see the package comment.
	paramMark = "login_mark"
)

// ask is what an application asks for by its user's browser, as it was sent.
type ask struct {
	client, redirect, response, mode, scope, state, nonce string
	challenge, method                                     string
	prompt, maxAge, acr, service, hint, mark              string
	locales, oldLocale, login                             string
	object, objectURI                                     string
	csrf, decision                                        string
}

// readAsk reads the parameters of authorize. What it refuses no application is told: who has sent
// that is not known.
func readAsk(q api.Query) (a ask, err error) {
	f := fields{Query: q}
	for _, p := range []struct {
		name string
		most int
		to   *string
	}{
		{"client_id", maxField, &a.client},
		{"redirect_uri", maxField, &a.redirect},
		{"response_type", maxField, &a.response},
		{"response_mode", maxField, &a.mode},
		{"scope", maxField, &a.scope},
		{"state", maxState, &a.state},
		{"nonce", maxNonce, &a.nonce},
		{"code_challenge", maxField, &a.challenge},
		{"code_challenge_method", maxField, &a.method},
		{"prompt", maxField, &a.prompt},
		{"max_age", maxField, &a.maxAge},
		{"acr_values", maxField, &a.acr},
		{"service", maxField, &a.service},
		{paramHint, maxHint, &a.hint},
		{paramMark, maxToken, &a.mark},
		{"ui_locales", maxField, &a.locales},
		{"locale", maxField, &a.oldLocale},
		{"login_hint", maxField, &a.login},
		{"request", len(q), &a.object},
		{"request_uri", len(q), &a.objectURI},
		{paramCSRF, maxToken, &a.csrf},
		{paramDecision, maxField, &a.decision},
	} {
		*p.to = f.get(p.name, p.most)
	}
	return a, f.fault
}

// own is what no other request has: its client makes at least one of these anew each time.
func (a ask) own() string {
	return halfHash(strings.Join([]string{a.state, a.nonce, a.challenge}, "\x00"))
}

// redirectOf is where the answer goes. It may be left out where there is one place alone, and no
// login is asked for.
func (a ask) redirectOf(c *realm.Client) (string, bool) {
	if a.redirect == "" && len(c.RedirectURIs) == 1 && !slices.Contains(strings.Fields(a.scope), openID) {
		return c.RedirectURIs[0], true
	}
	return a.redirect, c.AllowsRedirectURI(a.redirect)
}

// wish is what a request asks for, once it is known that its client may.
type wish struct {
	scopes []string
	// silent forbids to ask the user anything, login asks who they are in any case, and consent
	// what they allow.
	silent, login, consent bool
	// maxAge is how long ago the user may have shown who they are; negative: it does not matter.
	maxAge time.Duration
	// acr is the value that journey stands for, "0" when none of those asked for has one, and
	// empty when the client has asked for none.
	acr string
	// journey is the one that the user must have come by, empty for any. suggested is the one
	// that a login is by otherwise.
	journey, suggested string
	// clientJourney is the client's own journey, if acr stands for another one. Both are required then.
	clientJourney string
}

// unmapped is the acr of a login that answers to none of the values asked for.
const unmapped = "0"

// judge says what a client's request comes to, or why it is refused. Its application is told.
func judge(a ask, c *realm.Client, p *realm.Provider) (w wish, err error) {
	switch {
	case a.object != "":
		return w, refused("request_not_supported", "The parameter request is not supported")
	case a.objectURI != "":
		return w, refused("request_uri_not_supported", "The parameter request_uri is not supported")
	case a.response == "":
		return w, invalid("Missing parameters: response_type")
	case a.response != responseCode:
		return w, refused("unsupported_response_type", "The response type is not supported: use response_type=code")
	case a.mode != "" && a.mode != modeQuery && a.mode != modeForm:
		return w, invalid("The response mode is not supported: see response_modes_supported in the discovery document")
	case !slices.Contains(c.GrantTypes, grantCode):
		return w, refused("unauthorized_client", "The client may not use the grant type authorization_code: add it to the client's grantTypes")
	}
	if err := judgeChallenge(a, c, p); err != nil {
		return w, err
	}
	if w.scopes, err = scopesOf(a.scope, c, p); err != nil {
		return w, err
	}
	if err := w.read(a.prompt); err != nil {
		return w, err
	}
	w.maxAge = -1
	if c.MaxAge > 0 {
		w.maxAge = c.MaxAge
	}
	if a.maxAge != "" {
		seconds, err := strconv.ParseUint(a.maxAge, 10, 32)
		if err != nil {
			return w, invalid("The parameter max_age must be a number of seconds")
		}
		w.maxAge = time.Duration(seconds) * time.Second //nolint:gosec // 32 bits
	}
	w.login = w.login || w.maxAge == 0
	w.suggested, w.journey = a.service, c.Journey
	values := strings.Fields(a.acr)
	switch {
	case len(values) > 0:
		w.acr = unmapped
	case len(c.DefaultACR) > 0:
		values = c.DefaultACR
	default:
		values = p.DefaultACR
	}
	for _, value := range values {
		if journey := p.ACRJourneys[value]; journey != "" {
			w.acr, w.journey = value, journey
			break
		}
	}
	if c.Journey != w.journey {
		w.clientJourney = c.Journey
	}
	return w, nil
}

// scopesOf are those of a request, each once: the client's own list says which it may have.
func scopesOf(text string, c *realm.Client, p *realm.Provider) ([]string, error) {
	var all []string
	for scope := range strings.FieldsSeq(text) {
		if !slices.Contains(c.Scopes, scope) {
			return nil, refused("invalid_scope", "Unknown/invalid scope(s): "+api.Shorten(scope))
		}
		if !slices.Contains(all, scope) {
			all = append(all, scope)
		}
	}
	if len(all) > 0 {
		return all, nil
	}
	defaults := c.DefaultScopes
	if len(defaults) == 0 {
		defaults = p.DefaultScopes
	}
	return slices.DeleteFunc(slices.Clone(defaults), func(scope string) bool { return !slices.Contains(c.Scopes, scope) }), nil
}

// read takes the values of prompt. Clients may send some that they know of another provider: these
// ask for nothing here.
func (w *wish) read(prompt string) error {
	for value := range strings.FieldsSeq(prompt) {
		switch value {
		case "none":
			w.silent = true
		case "login", "select_account": // another account is one more login
			w.login = true
		case "consent":
			w.consent = true
		}
	}
	if w.silent && (w.login || w.consent) {
		return invalid("The parameter prompt cannot combine none with another value")
	}
	return nil
}

// mark is what somebody brings back from the login page: which session did not do, and when.
type mark struct {
	session  session.ID
	at       time.Time
	progress progress
}

// progress records the steps of a request that needs several logins.
type progress uint64

const (
	// passedClientJourney means that the user has repeated the client's journey for prompt=login.
	passedClientJourney progress = 1 << iota
	// askedForMFA means that the login was only to add the missing factor.
	askedForMFA
)

func (m *mark) has(p progress) bool { return m != nil && m.progress&p != 0 }

// slack is how far the clocks of members may be from each other.
const slack = time.Minute

// lack is what a session lacks.
type lack byte

const (
	nothing      lack = iota
	anotherLogin      // by the journey of the wish
	freshLogin        // its user has to show who they are
	hopeless          // the login that was asked for has not asked that
)

// lacks says what a session lacks for a wish. m is nil for who does not come from the login page.
func (w wish) lacks(x session.Session, m *mark, now time.Time) lack {
	old := w.login || w.maxAge >= 0 && now.Sub(x.AuthTime()) > w.maxAge+time.Second // clocks differ
	switch {
	case old && (m == nil || m.session == x.ID):
		return freshLogin
	case old && x.AuthTime().Before(m.at.Add(-slack)):
		if m.session == (session.ID{}) { // a cookie has let them in before they were asked
			return freshLogin
		}
		return hopeless
	case w.journey != "" && !slices.Contains(x.Trees, w.journey):
		return anotherLogin
	case w.journey != "" && (w.login || w.maxAge >= 0 && w.acr != "") && x.Trees[len(x.Trees)-1] != w.journey:
		return freshLogin // the application is told acr and auth_time, which would be of two logins
	}
	return nothing
}

// nextJourney returns what a session lacks, the journey that supplies it, and the progress so far. The
// client's journey comes first, so that acr and auth_time describe the same, last login.
func (w wish) nextJourney(x session.Session, m *mark, now time.Time) (lack, string, progress) {
	if w.clientJourney == "" {
		return w.lacks(x, m, now), w.journey, 0
	}
	if m.has(passedClientJourney) && slices.Contains(x.Trees, w.clientJourney) {
		return w.lacks(x, m, now), w.journey, passedClientJourney
	}
	first := w
	first.journey, first.acr = w.clientJourney, ""
	switch missing := first.lacks(x, m, now); {
	case missing != nothing:
		return missing, w.clientJourney, 0
	case w.login:
		return freshLogin, w.journey, passedClientJourney
	}
	return w.lacks(x, m, now), w.journey, 0
}

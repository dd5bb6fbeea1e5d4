package login

import (
	"errors"
	"net/http"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// authenticate starts a journey, or goes on with the one that the body's
// authId names (am-contract section 1).
func (h *handler) authenticate(r *api.Request) error {
	if len(r.Path) > 0 {
		return h.backChannel(r)
	}
	if r.HTTP.Method != http.MethodPost {
		return notPost(r)
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	in, err := wire.DecodeContinuation(body)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	if !r.Settings.Enabled {
		return journey.ErrNoRealm
	}
	// Callbacks without an authId answer the first page of a journey that begins with
	// this request: a login in one step.
	inOneStep := in.AuthID == "" && len(in.Answers) > 0 && r.Query.Get("suspendedId") == ""
	if !in.Empty && !inOneStep {
		return h.resume(r, in)
	}
	// Anybody can make up the id of a suspended journey, and what opens nothing costs
	// a fresh read of the store: it has no better claim to a place than a start.
	if !h.Begins(r.Context()) {
		return api.Error{Status: http.StatusServiceUnavailable, Message: "Too many requests in progress: try again later", RetryAfter: api.RetryAfter}
	}
	if id := r.Query.Get("suspendedId"); id != "" {
		return h.resumeSuspended(r, journey.SuspendedID(id))
	}
	return h.start(r, in.Answers)
}

func notPost(r *api.Request) error {
	r.Writer.Header()["Allow"] = []string{http.MethodPost}
	return api.ErrMethod
}

func (h *handler) start(r *api.Request, answers []callback.Answer) error {
	wanted, err := readIndex(r)
	if err != nil {
		return err
	}
	if wanted.realm != "" && wanted.realm != r.Realm {
		if err := move(r, wanted.realm); err != nil {
			return err
		}
	}
	current, token, err := currentSession(r)
	if err != nil {
		return err
	}
	authorises, err := h.beginTransaction(r, &wanted, current)
	if err != nil {
		return err
	}
	username, password, err := zeroPage(r.HTTP.Header)
	if err != nil {
		return err
	}
	if !r.Settings.ZeroPage.Allows(r.HTTP.Header.Get("Referer")) {
		username, password = nil, nil // the login page asks for them
	}
	reply, err := h.Journeys.Start(r.Context(), journey.StartRequest{
		Realm:       r.Realm,
		Tree:        wanted.tree,
		Wanted:      wanted.wanted,
		Transaction: authorises,
		IndexType:   wanted.kind,
		IndexValue:  wanted.value,
		Request:     nodeRequest(r, current, api.FilterOptions{Session: token}),
		Session:     current,
		NoSession:   r.Query.Get("noSession") == "true",
		ForceAuth:   wanted.force || r.Query.Get("ForceAuth") == "true",
		Username:    username,
		Password:    password,
		Answers:     answers,
	})
	if err != nil {
		return err
	}
	return h.answer(r, reply, token)
}

// resumeSuspended goes on with a suspended journey. What else the link names, the
// journey knows.
func (h *handler) resumeSuspended(r *api.Request, id journey.SuspendedID) error {
	current, token, err := currentSession(r)
	if err != nil {
		return err
	}
	reply, err := h.Journeys.ResumeSuspended(r.Context(), journey.ResumeSuspendedRequest{
		Realm: r.Realm, ID: id, Session: current,
		Request: nodeRequest(r, current, api.FilterOptions{Session: token, ResumeCookie: id.CookieName()}),
	})
	if err != nil {
		return err
	}
	return h.answer(r, reply, token)
}

// move takes the request into another realm, as an advice may demand.
func move(r *api.Request, to realm.Name) error {
	settings, err := r.SettingsOf(to)
	if errors.Is(err, journey.ErrNoRealm) {
		return api.InvalidRealm(string(to))
	}
	if err != nil {
		return err
	}
	if !settings.Enabled {
		return journey.ErrNoRealm
	}
	r.Realm, r.Settings = to, settings
	return nil
}

func (h *handler) resume(r *api.Request, in wire.Continuation) error {
	if in.AuthID == "" {
		return api.BadRequest(wire.ErrNotJWT.Error() + ", the body has no authId")
	}
	id, err := h.verify(r, in.AuthID)
	if err != nil {
		return err
	}
	if in := realm.Name(id.Realm); in != r.Realm {
		// AM signs with a key of each realm: another realm's authId is forged, unless
		// the advice that moved the start is still in the URL.
		wanted, err := readIndex(r)
		if err != nil || wanted.realm != in {
			return wire.ErrSignature
		}
		if err := move(r, in); err != nil {
			return err
		}
	}
	ref, err := h.reference(r, id)
	if err != nil {
		return err
	}
	current, token, err := currentSession(r)
	if err != nil {
		return err
	}
	r.Journey = ref.Journey
	reply, err := h.Journeys.Resume(r.Context(), journey.ResumeRequest{
		Ref:     ref,
		Answers: in.Answers,
		Request: nodeRequest(r, current, api.FilterOptions{Session: token}),
		Session: current,
	})
	if err != nil {
		return err
	}
	return h.answer(r, reply, token)
}

// currentSession returns the valid session that the request carries and its
// token, nil when it carries none: a dead cookie is no obstacle to a login. A
// session of another realm says nothing about this one and counts as none. An
// upgrade token, which old clients send as a parameter, must be valid.
func currentSession(r *api.Request) (*session.Session, session.TokenID, error) {
	token, _ := r.Token()
	upgrade := session.TokenID(r.Query.Get("sessionUpgradeSSOTokenId"))
	if upgrade != "" {
		token = upgrade
	}
	if token == "" {
		return nil, "", nil
	}
	found, err := r.Session(token)
	switch {
	case errors.Is(err, session.ErrNotFound) && upgrade != "":
		return nil, "", api.BadRequest("The session to upgrade is not valid: log in again without it")
	case errors.Is(err, session.ErrNotFound):
		return nil, "", nil
	case err != nil:
		return nil, "", err
	case found.Principal.Realm != r.Realm:
		return nil, "", nil
	}
	return &found, token, nil
}

// nodeRequest returns what nodes may know of the request. It is their only source of headers,
// cookies and parameters, and has no credentials of other realms.
func nodeRequest(r *api.Request, current *session.Session, filter api.FilterOptions) node.Request {
	r.HTTP.Header[node.TransactionHeader] = []string{r.TransactionID()}
	// With ForceAuth a signed-in user must authenticate again, which a remember-me cookie does not do.
	filter.HidePersistentCookies = current != nil && r.Query.Get("ForceAuth") == "true"
	told := node.Request{Locales: r.Locales(), ClientIP: r.ClientIP()}
	told.Headers, told.Parameters = r.FilterForRealm(r.HTTP.Header, parameters(r), filter)
	// The realm's language comes last. AM's default is what every text falls back to anyway.
	if own := r.Settings.Locale; own != "en_US" {
		told.Locales = append(told.Locales, own)
	}
	if current != nil {
		told.Session = current.AllProperties()
	}
	return told
}

// parameters are the query parameters that nodes see: those that the protocol
// does not use up, and goto and gotoOnFail if they may be followed. One that
// may not is dropped in silence, as AM does.
func parameters(r *api.Request) map[string][]string {
	all := r.Query.All(usedUp)
	for _, name := range [...]string{"goto", "gotoOnFail"} {
		values, ok := all[name]
		if !ok {
			continue
		}
		if values[0] != "" && r.MayGoTo(values[0]) {
			all[name] = values[:1]
		} else {
			delete(all, name)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

// usedUp says which parameters nodes never see.
func usedUp(name string) bool {
	switch name {
	case "authIndexType", "authIndexValue", "realm", "noSession", "ForceAuth",
		"locale", "suspendedId", "sessionUpgradeSSOTokenId":
		return true
	}
	return false
}

package login

import (
	"cmp"
	"errors"
	"maps"
	"net/http"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/chain"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// authenticate serves the authenticate endpoint. It starts a login, or continues the login
// identified by the authId in the body or by the suspendedId parameter.
func (h *handler) authenticate(r *api.Request) error {
	if len(r.Path) > 0 {
		return h.serveBackChannel(r)
	}
	if r.HTTP.Method != http.MethodPost {
		return methodNotAllowed(r)
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	continuation, err := wire.DecodeContinuation(body)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	if !r.Settings.Enabled {
		return journey.ErrNoRealm
	}
	// Callbacks without an authId are a one-step login: the request starts a journey and also
	// answers its first step.
	inOneStep := continuation.AuthID == "" && len(continuation.Answers) > 0 && r.Query.Get("suspendedId") == ""
	if !continuation.Empty && !inOneStep {
		return h.resume(r, continuation)
	}
	// Under overload, refuse new logins. Also refuse emailed links that resume a login, because
	// anyone can make up a suspendedId and verifying it costs a read from the store.
	if !h.AdmitLogin(r.Context()) {
		return errTooManyLogins()
	}
	switch id := r.Query.Get("suspendedId"); {
	case account.IsInvitationToken(id):
		return h.startInvitation(r, id)
	case id != "":
		return h.resumeSuspended(r, journey.SuspendedID(id))
	}
	return h.start(r, continuation.Answers)
}

func errTooManyLogins() error {
	return api.Error{Status: http.StatusServiceUnavailable, Message: "Too many requests in progress: try again later", RetryAfter: api.DefaultRetryAfter}
}

func methodNotAllowed(r *api.Request) error {
	r.Writer.Header()["Allow"] = []string{http.MethodPost}
	return api.ErrMethod
}

// start begins a new login with the journey that the request selects. The first step is filled in
// from answers or from credentials in the request headers, if present.
func (h *handler) start(r *api.Request, answers []callback.Answer) error {
	idx, err := parseAuthIndex(r)
	if err != nil {
		return err
	}
	if idx.realm != "" && idx.realm != r.Realm {
		if err := switchRealm(r, idx.realm); err != nil {
			return err
		}
	}
	current, token, err := sessionAtStart(r)
	if err != nil {
		return err
	}
	txn, err := h.beginTransaction(r, &idx, current)
	if err != nil {
		return err
	}
	username, password, err := parseCredentialHeaders(r.HTTP.Header)
	if err != nil {
		return err
	}
	if !r.Settings.ZeroPage.Allows(r.HTTP.Header.Get("Referer")) {
		username, password = nil, nil // ignore credentials from a disallowed Referer, so the journey prompts for them
	}
	reply, err := h.startAgentOrUser(r, journey.StartRequest{
		Realm:       r.Realm,
		Tree:        idx.tree,
		Goal:        idx.criteria,
		Transaction: txn,
		IndexType:   idx.kind,
		IndexValue:  idx.value,
		Request:     buildNodeRequest(r, current, api.FilterOptions{Session: token}),
		Session:     current,
		NoSession:   r.Query.Get("noSession") == "true",
		ForceAuth:   idx.force || r.Query.Get("ForceAuth") == "true",
		Username:    username,
		Password:    password,
		Answers:     answers,
	})
	if err != nil {
		return idx.explainStartError(err, r.Settings)
	}
	return h.writeReply(r, reply, token)
}

// startAgentOrUser starts a login. Header credentials at the default login may be those of an agent's profile, which the default
// journey knows nothing of, so they first go to the agents' module. A user of the same name can still log in.
func (h *handler) startAgentOrUser(r *api.Request, req journey.StartRequest) (journey.Reply, error) {
	if req.IndexType == "" && req.Session == nil && req.Username != nil && req.Password != nil && r.Settings.Agents[*req.Username].Active {
		asAgent := req
		asAgent.Goal = &journey.Goal{Trees: []string{chain.ModuleJourney(chain.ApplicationModule)}}
		if reply, err := h.Journeys.Start(r.Context(), asAgent); err != nil || reply.Done != nil && reply.Done.Success {
			return reply, err
		}
	}
	return h.Journeys.Start(r.Context(), req)
}

// resumeSuspended continues a suspended login from an emailed link. The link's authIndex parameters
// are ignored, because the stored login already identifies the journey.
func (h *handler) resumeSuspended(r *api.Request, id journey.SuspendedID) error {
	current, token, err := sessionAtStart(r)
	if err != nil {
		return err
	}
	reply, err := h.Journeys.ResumeSuspended(r.Context(), journey.ResumeSuspendedRequest{
		Realm: r.Realm, ID: id, Session: current,
		Request: buildNodeRequest(r, current, api.FilterOptions{Session: token, ResumeCookie: id.CookieName()}),
	})
	if err != nil {
		return err
	}
	return h.writeReply(r, reply, token)
}

// startInvitation begins the login in which a user accepts the invitation with the given token. The token
// arrives as a suspendedId, so that login pages and SDKs handle it like any other emailed link.
func (h *handler) startInvitation(r *api.Request, token string) error {
	if h.RevokeObsoleteSetupLink != nil {
		if err := h.RevokeObsoleteSetupLink(r.Context(), r.Settings, r.Realm, token); err != nil {
			return err
		}
	}
	req := buildNodeRequest(r, nil, api.FilterOptions{})
	req.Headers = maps.Clone(req.Headers)
	req.Headers[node.InvitationHeader] = []string{token}
	reply, err := h.Journeys.Start(r.Context(), journey.StartRequest{
		Realm: r.Realm, Tree: tree.InvitationJourney, Request: req, NoSession: r.Query.Get("noSession") == "true",
	})
	if err != nil {
		return err
	}
	return h.writeReply(r, reply, "")
}

// switchRealm changes the request's realm to the realm that a composite advice specifies. It fails
// if that realm is unknown or disabled.
func switchRealm(r *api.Request, realmName realm.Name) error {
	settings, err := r.RealmSettings(realmName)
	if errors.Is(err, journey.ErrNoRealm) {
		return api.InvalidRealm(string(realmName))
	}
	if err != nil {
		return err
	}
	if !settings.Enabled {
		return journey.ErrNoRealm
	}
	r.Realm, r.Settings = realmName, settings
	return nil
}

// resume verifies the authId of a login in progress and passes the submitted answers to its
// journey.
func (h *handler) resume(r *api.Request, in wire.Continuation) error {
	if in.AuthID == "" {
		return api.BadRequest(wire.ErrNotJWT.Error() + ", the body has no authId")
	}
	id, err := h.verifyAuthID(r, in.AuthID)
	if err != nil {
		return err
	}
	if in := realm.Name(id.Realm); in != r.Realm {
		// The authId was issued in a different realm than the request addresses. Reject it as
		// forged, as PingAM does with its per-realm signing keys. Accept it only if the URL's query
		// parameters redirect the login to the authId's realm (authIndexType=composite_advice).
		idx, err := parseAuthIndex(r)
		if err != nil || idx.realm != in {
			return wire.ErrSignature
		}
		if err := switchRealm(r, in); err != nil {
			return err
		}
	}
	ref, err := h.resolveRef(r, id)
	if err != nil {
		return err
	}
	current, token, err := currentSession(r) // not sessionAtStart: an earlier attempt of this step may have replaced the session
	if err != nil {
		return err
	}
	r.Journey = ref.Journey
	req := journey.ResumeRequest{
		Ref:     ref,
		Answers: in.Answers,
		Request: buildNodeRequest(r, current, api.FilterOptions{Session: token}),
		Session: current,

		RepeatPrompt: r.Query.Get(wire.ParamRepeatStep) == "true",
	}
	if presented, _ := r.Token(); presented != "" && current == nil && h.SessionIgnoringCutoff != nil {
		switch found, err := h.SessionIgnoringCutoff(r.Context(), presented); {
		case err == nil && found.Principal.Realm == r.Realm:
			req.CutOffSession = &found
		case err != nil && !errors.Is(err, session.ErrNotFound):
			return err
		}
	}
	reply, err := h.Journeys.Resume(r.Context(), req)
	if err != nil {
		return err
	}
	return h.writeReply(r, reply, token)
}

const parameterUpgrade = "sessionUpgradeSSOTokenId"

// sessionAtStart is like currentSession, but a token in the legacy parameterUpgrade must be valid.
func sessionAtStart(r *api.Request) (*session.Session, session.TokenID, error) {
	if upgrade := r.Query.Get(parameterUpgrade); upgrade != "" {
		if _, err := r.Session(session.TokenID(upgrade)); errors.Is(err, session.ErrNotFound) {
			return nil, "", api.BadRequest("The session to upgrade is not valid: log in again without it")
		}
	}
	return currentSession(r)
}

// currentSession returns the request's valid session in this realm and its token, or nil if there
// is none. An expired session or a session of another realm is ignored and does not prevent a
// login.
func currentSession(r *api.Request) (*session.Session, session.TokenID, error) {
	token, _ := r.Token()
	token = cmp.Or(session.TokenID(r.Query.Get(parameterUpgrade)), token)
	if token == "" {
		return nil, "", nil
	}
	found, err := r.Session(token)
	switch {
	case errors.Is(err, session.ErrNotFound):
		return nil, "", nil
	case err != nil:
		return nil, "", err
	case found.Principal.Realm != r.Realm:
		return nil, "", nil
	}
	return &found, token, nil
}

// buildNodeRequest returns the view of the HTTP request that journey nodes get. It is their only
// source of headers, cookies and parameters, and contains no credentials of other realms.
func buildNodeRequest(r *api.Request, current *session.Session, filter api.FilterOptions) node.Request {
	r.HTTP.Header[node.TransactionHeader] = []string{r.TransactionID()}
	// ForceAuth requires a signed-in user to authenticate again, so a remember-me cookie must not
	// count.
	filter.HidePersistentCookies = current != nil && r.Query.Get("ForceAuth") == "true"
	req := node.Request{Locales: r.Locales(), ClientIP: r.ClientIP()}
	req.Headers, req.Parameters = r.FilterForRealm(r.HTTP.Header, nodeParameters(r), filter)
	// Append the realm's configured locale to the client's preferred languages, as the last
	// fallback. Skip en_US, PingAM's default, because all messages fall back to it anyway.
	if locale := r.Settings.Locale; locale != "en_US" {
		req.Locales = append(req.Locales, locale)
	}
	if current != nil {
		req.Session = current.AllProperties()
	}
	return req
}

// nodeParameters returns the query parameters that journey nodes can read, which excludes those
// that control the authenticate endpoint itself. Like PingAM, it also silently drops goto and
// gotoOnFail if they are not allowed redirect targets.
func nodeParameters(r *api.Request) map[string][]string {
	all := r.Query.All(isProtocolParameter)
	for _, name := range [...]string{"goto", "gotoOnFail"} {
		values, ok := all[name]
		if !ok {
			continue
		}
		if values[0] != "" && r.AllowsRedirect(values[0]) {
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

// isProtocolParameter reports whether a query parameter belongs to the authenticate protocol and is
// therefore hidden from journey nodes.
func isProtocolParameter(name string) bool {
	switch name {
	case "authIndexType", "authIndexValue", "realm", "noSession", "ForceAuth",
		"locale", "suspendedId", "sessionUpgradeSSOTokenId":
		return true
	}
	return false
}

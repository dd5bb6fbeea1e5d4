package actors

import (
	"context"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/replica"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// suspendedState is the stored form of a suspended login. It is stored under a hash of the secret
// ID in the resume link, and encrypted with a key derived from that ID, so access to the store is
// not enough to read or resume it. It is never updated. Resuming writes the login's own token with
// a compare-and-swap on Seq, so only one request can succeed.
type suspendedState struct {
	Journey     journey.ID `json:"journey"`
	Realm       realm.Name `json:"realm"`
	IndexType   string     `json:"indexType,omitempty"`
	IndexValue  string     `json:"indexValue,omitempty"`
	Started     time.Time  `json:"started"`
	Expires     time.Time  `json:"expires"` // when the login times out
	ResumeUntil time.Time  `json:"until"`   // when the resume link expires
	// Seq and Index are the sequence number and Raft log index that the login's entry in the token
	// store had when the login was suspended. They are zero if the login was stored elsewhere.
	Seq   uint64 `json:"seq,omitempty"`
	Index uint64 `json:"index,omitempty"`
	// BrowserBound is true if resuming requires the cookie that was set when the login was
	// suspended.
	BrowserBound bool `json:"bound,omitempty"`
	// Allowlisted is true if the login's authIds carry a whitelist-state value, PingAM's replay
	// protection.
	Allowlisted bool `json:"allowlisted,omitempty"`
	// State is the login's state, encoded with journey.State.Encode.
	State []byte `json:"state"`
}

// suspendSigner derives the secret IDs and browser cookies of suspended logins with an HMAC, so
// they cannot be forged without the cluster's key.
type suspendSigner struct{ key []byte }

func newSuspendSigner(secret []byte) (suspendSigner, error) {
	key, err := hkdf.Key(sha256.New, secret, nil, "sojourn: ids of suspended journeys", sha256.Size)
	return suspendSigner{key}, err
}

// suspendIDBytes is the length of a suspension ID, which is 27 characters in base64url.
const suspendIDBytes = 20

// sign returns the HMAC-SHA256 of parts, truncated to suspendIDBytes and encoded as base64url.
// purpose separates the uses of the key.
func (s suspendSigner) sign(purpose string, parts ...[]byte) string {
	mac := hmac.New(sha256.New, s.key)
	mac.Write([]byte(purpose + "\x00"))
	for _, part := range parts {
		mac.Write(part)
	}
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:suspendIDBytes])
}

// DeriveID returns the secret ID for the resume link of a login that is suspended at the given
// step. The ID is an HMAC, not random, so a retry of the step on any member produces the link that
// was already emailed.
func (js *Journeys) DeriveID(id journey.ID, step uint32, answersDigest [16]byte) journey.SuspendedID {
	return journey.SuspendedID(js.suspendSigner.sign("id", id[:], binary.BigEndian.AppendUint32(nil, step), answersDigest[:]))
}

// suspendedTokenID returns the key under which a suspended login is stored: a hash of its secret
// ID.
func suspendedTokenID(id journey.SuspendedID) token.ID {
	sum := sha256.Sum256([]byte(id))
	return token.ID(sum[:16])
}

// browserCookie returns the cookie that proves that a resume link is opened in the browser in which
// the login was suspended.
func (s suspendSigner) browserCookie(id journey.SuspendedID) node.Cookie {
	return node.Cookie{
		Name: id.CookieName(), Value: s.sign("cookie", []byte(id)),
		SameSite: "lax", HTTPOnly: true,
	}
}

// setSuspendedPrompt makes the suspending node's message the reply of this step. If the realm
// allows resuming only in the same browser, it adds the cookie that identifies the browser.
func (j *Journey) setSuspendedPrompt(suspension journey.Suspended) {
	if j.settings.ResumeInSameBrowser {
		cookie := j.journeys.suspendSigner.browserCookie(j.journeys.DeriveID(j.id, j.step, j.digest))
		cookie.Secure = j.settings.Deployment.Cookies.Secure
		cookie.MaxAge = max(time.Second, suspension.Until.Sub(j.env.Now)).Truncate(time.Second)
		suspension.Cookies = append(slices.Clip(suspension.Cookies), cookie)
		j.state.Asked.Cookies = suspension.Cookies
	}
	j.ask = &suspension.Ask
}

// storeSuspended encrypts a suspended login's state and writes it to the replicated store, which
// activates the resume link. It must run before the reply is sent. It is idempotent, so a retry
// calls it again.
func (j *Journey) storeSuspended(ctx context.Context, status *record.Status) error {
	if j.journeys.config.Tokens == nil {
		return errNoStore
	}
	state, err := status.DecodeState()
	if err != nil {
		return err
	}
	if state.Suspended == nil || !j.journeys.config.Now().Before(state.Suspended.Until) {
		return nil // there is no valid resume link, so the state is not needed
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	id := j.journeys.DeriveID(j.id, status.Step-1, status.Digest)
	saved := suspendedState{
		Journey: j.id, Realm: j.ref.Realm, IndexType: j.ref.IndexType, IndexValue: j.ref.IndexValue,
		Started: state.Started, Expires: status.Expires, ResumeUntil: state.Suspended.Until,
		BrowserBound: j.settings.ResumeInSameBrowser, Allowlisted: j.ref.Allowlist != [16]byte{}, State: status.State,
	}
	if saved.Expires.Before(saved.ResumeUntil) { // a record in memory may expire before the link
		saved.Expires = saved.ResumeUntil
	}
	if j.storedToken != nil {
		saved.Seq, saved.Index = j.storedToken.Seq, j.storedToken.Index
	}
	plaintext, err := json.Marshal(saved)
	if err != nil {
		return fmt.Errorf("encode a suspended login: %w", err)
	}
	put := token.Put{Kind: token.Suspended, ID: suspendedTokenID(id), Expires: saved.ResumeUntil.Add(replica.ExpiryGrace)}
	sealer, err := j.journeys.sealer.WithSalt(string(id))
	if err == nil {
		put.Body, err = sealer.Seal(put.Kind, put.ID, plaintext)
	}
	if err != nil {
		return err
	}
	if len(put.Body) > token.MaxBodyBytes {
		return fmt.Errorf("a suspended login of %d bytes is too large to store", len(put.Body))
	}
	admit := j.journeys.admission.tryAdd
	if saved.ResumeUntil.Sub(j.journeys.config.Now()) > j.settings.JourneyMaxDuration {
		admit = j.journeys.admission.tryAddLongLived
	}
	if !admit(put.Expires) {
		return errStoreFull
	}
	_, swapped, err := j.journeys.config.Tokens.PutToken(ctx, put)
	j.journeys.admission.undoIfNotCreated(put, swapped, err)
	switch {
	case err != nil:
		return unavailable.FromContextError(err)
	case swapped:
		j.journeys.counts.suspended.Add(1)
		j.journeys.logger.Debug("journey suspended", "realm", j.ref.Realm, "journey", j.id, "until", saved.ResumeUntil)
	}
	return nil
}

// suspendedLogin is a suspended login that was loaded from the store and decrypted, to be resumed.
type suspendedLogin struct {
	suspendedState
	state journey.State
	token token.Token
}

// newResumeMessage loads the suspended login that a resume link refers to, and builds the message
// that continues it in the token store. It returns journey.ErrCannotResume if the link is not valid
// for this request.
func (js *Journeys) newResumeMessage(ctx context.Context, req journey.ResumeSuspendedRequest) (*resumeMessage, error) {
	saved, err := js.loadSuspended(ctx, req)
	if err != nil {
		return nil, err
	}
	m := &resumeMessage{suspended: saved}
	m.Request = journey.ResumeRequest{
		Ref: journey.Ref{
			Journey: saved.Journey, Step: saved.state.Step, Realm: saved.Realm, IndexType: saved.IndexType, IndexValue: saved.IndexValue,
			Started: saved.Started, Expires: saved.Expires, Store: realm.CTS, Index: saved.Index,
		},
		Request: req.Request, Session: req.Session,
	}
	if saved.Allowlisted {
		js.setAllowlistValue(&m.Request.Ref)
	}
	m.Digest = js.digester.HashBytes([]byte(req.ID)) // every attempt has the same digest, so side effects are deduplicated
	return m, nil
}

// loadSuspended reads and decrypts the suspended login that a resume link refers to. It returns
// journey.ErrCannotResume if the link is unknown, used, expired or for another realm, or if a
// required browser cookie is missing.
func (js *Journeys) loadSuspended(ctx context.Context, req journey.ResumeSuspendedRequest) (*suspendedLogin, error) {
	if raw, err := base64.RawURLEncoding.Strict().DecodeString(string(req.ID)); err != nil || len(raw) != suspendIDBytes {
		return nil, journey.ErrCannotResume
	}
	if js.config.Tokens == nil {
		return nil, errNoStore
	}
	t, err := js.config.Tokens.Token(ctx, token.Suspended, suspendedTokenID(req.ID), 0)
	switch {
	case errors.Is(err, token.ErrNotFound):
		return nil, journey.ErrCannotResume
	case err != nil:
		return nil, unavailable.FromContextError(err)
	case len(t.Body) == 0: // an empty body means that the resume link was already used
		return nil, journey.ErrCannotResume
	}
	saved, err := js.decryptSuspended(req.ID, t)
	if err != nil {
		return nil, fmt.Errorf("decode a suspended login: %w", err)
	}
	cookie := js.suspendSigner.browserCookie(req.ID)
	hasCookie := saved.BrowserBound && slices.ContainsFunc(req.Request.Cookies(cookie.Name), func(value string) bool {
		return hmac.Equal([]byte(value), []byte(cookie.Value))
	})
	if saved.Realm != req.Realm || !js.config.Now().Before(saved.ResumeUntil) || saved.BrowserBound && !hasCookie {
		return nil, journey.ErrCannotResume
	}
	return saved, nil
}

// decryptSuspended decrypts and decodes the stored token of a suspended login, with the key derived
// from its secret ID.
func (js *Journeys) decryptSuspended(id journey.SuspendedID, t token.Token) (*suspendedLogin, error) {
	sealer, err := js.sealer.WithSalt(string(id))
	if err != nil {
		return nil, err
	}
	plaintext, err := sealer.Open(t)
	if err != nil {
		return nil, err
	}
	saved := &suspendedLogin{token: t}
	if err := json.Unmarshal(plaintext, &saved.suspendedState); err != nil {
		return nil, err
	}
	saved.state, err = journey.Decode(saved.State)
	return saved, err
}

// restoreSuspended restores a suspended login's state, so that the node that suspended it runs
// again. It returns journey.ErrCannotResume if another request has already resumed the login.
func (j *Journey) restoreSuspended(ctx context.Context) error {
	saved := j.suspended
	if j.storedToken.Seq != saved.Seq {
		return journey.ErrCannotResume
	}
	j.status = record.Status{Kind: record.Waiting, Step: j.step, Expires: j.ref.Expires, ReplicaCount: j.replicaCount}
	j.state = saved.state
	return j.loadPlan(ctx)
}

// deleteSuspendedTimeout limits the background deletion of a resumed login's suspended state.
const deleteSuspendedTimeout = 5 * time.Second

// deleteSuspended clears the stored state of a resumed login in the background. If that fails, the
// state remains until it expires, but cannot be used again.
func (js *Journeys) deleteSuspended(id journey.SuspendedID, m *resumeMessage) {
	saved := m.suspended
	js.logger.Debug("journey resumed", "realm", saved.Realm, "journey", saved.Journey)
	put := token.Put{Kind: token.Suspended, ID: suspendedTokenID(id), Seq: saved.token.Seq, Expires: saved.token.Expires}
	js.tasks.Go(func() {
		if _, _, err := js.config.Tokens.PutToken(js.tasks.ContextUntil(time.Now().Add(deleteSuspendedTimeout)), put); err != nil {
			js.logger.Debug("cannot delete the stored state of a resumed login", "journey", saved.Journey, "err", err)
		}
	})
}

// isResuming reports whether the current step continues a suspended login from its resume link.
func (j *Journey) isResuming() bool { return j.suspended != nil }

// ResumeSuspended continues a suspended login from its resume link, on any member. A link works
// only once. The error is journey.ErrCannotResume if the link is unknown, used or expired, or needs
// a different browser. After an *unavailable.Error, the link may still be valid. Other errors are
// the same as for Resume.
func (js *Journeys) ResumeSuspended(ctx context.Context, req journey.ResumeSuspendedRequest) (journey.Reply, error) {
	if !js.tasks.Enter() {
		return journey.Reply{}, errClosing
	}
	defer js.tasks.Leave()
	m, err := js.newResumeMessage(ctx, req)
	var resp record.Response
	if err == nil {
		m.stepOptions = js.newStepOptions(ctx)
		resp = js.executeLocally(ctx, m)
		err = resp.Err
	}
	switch {
	case errors.Is(err, journey.ErrCannotResume):
		js.counts.notResumed.Add(1)
	case err == nil:
		js.counts.resumed.Add(1)
		js.deleteSuspended(req.ID, m) //nolint:contextcheck // the deletion continues after the request
	}
	return resp.Reply, js.clientError(err)
}

// repeatPrompt returns the prompt at which a login in the token store is waiting, and changes
// nothing. It returns journey.ErrGone unless ref refers to that prompt, so the client learns only
// what it was already sent.
func (js *Journeys) repeatPrompt(ctx context.Context, ref journey.Ref) (journey.Reply, error) {
	if ref.Store != realm.CTS || js.config.Tokens == nil || !js.config.Now().Before(ref.Expires) {
		return journey.Reply{}, journey.ErrGone
	}
	t, err := js.config.Tokens.Token(ctx, token.Journey, token.ID(ref.Journey), max(ref.Index, anyLogIndex))
	if errors.Is(err, token.ErrNotFound) {
		return journey.Reply{}, journey.ErrGone
	}
	if err != nil {
		return journey.Reply{}, unavailable.FromContextError(err)
	}
	raw, err := js.sealer.Open(t)
	if err != nil {
		return journey.Reply{}, fmt.Errorf("decrypt a login: %w", err)
	}
	status, err := record.DecodeStatus(raw)
	if err != nil || status.Kind != record.Waiting || status.Step != ref.Step || len(status.State) == 0 {
		return journey.Reply{}, journey.ErrGone
	}
	state, err := status.DecodeState()
	if err != nil {
		return journey.Reply{}, err
	}
	return journey.Reply{Ref: ref, Ask: &state.Asked, Realm: ref.Realm}, nil
}

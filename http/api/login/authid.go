package login

import (
	"errors"
	"fmt"
	"net/http"

	"sojourn/actors/journey"
	"sojourn/cts/clientside"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// signer signs and verifies authIds with one snapshot of the keys.
type signer struct {
	*wire.AuthIDs

	keys *wire.AuthIDKeys
}

// acquireSigner returns a signer with the current keys, for exclusive use by one request. The
// caller should return it to h.signers afterwards, because its HMAC state is expensive to create.
func (h *handler) acquireSigner() *signer {
	keys := h.AuthIDKeys()
	if s, ok := h.signers.Get().(*signer); ok && s.keys == keys {
		return s
	}
	authIDs, err := wire.NewAuthIDs(*keys)
	if err != nil {
		panic(err) // cannot happen, because derived keys always have a valid length
	}
	return &signer{authIDs, keys}
}

// verifyAuthID checks the signature and expiry of an authId, the token that identifies a login in
// progress, and returns its claims. If the signature does not match while this member is cut off
// from the cluster, it returns an outage error, because the member may lack the newest key.
func (h *handler) verifyAuthID(r *api.Request, signed wire.SignedAuthID) (wire.AuthID, error) {
	s := h.acquireSigner()
	defer h.signers.Put(s)
	id, err := s.Verify(signed, r.Now)
	if !errors.Is(err, wire.ErrSignature) {
		return id, err
	}
	if err := h.EnsureKeysCurrent(r.Context()); err != nil {
		return wire.AuthID{}, err
	}
	if h.AuthIDKeys() != s.keys {
		return h.acquireSigner().Verify(signed, r.Now)
	}
	return wire.AuthID{}, err
}

var (
	errNoSealer = &unavailable.Error{Reason: "this member cannot encrypt journey state", RetryAfter: api.DefaultRetryAfter}
	// errStateTooLarge is returned when a login's state no longer fits in a client-side authId.
	// PingAM has no such limit. The status is 401 because clients can only treat it like any other
	// failed login.
	errStateTooLarge = api.Error{Status: http.StatusUnauthorized, Message: "The journey has become too large for client-side storage"}
)

// signAuthID returns the signed authId for a login step. If the login's state is stored on the
// client, the authId includes the state, encrypted with the realm's settings for client-side
// sessions.
func (h *handler) signAuthID(r *api.Request, ref journey.Ref) (wire.SignedAuthID, error) {
	id := authIDFromRef(ref)
	if len(ref.State) > 0 {
		if h.Sealer == nil {
			return "", errNoSealer
		}
		sealed, err := h.Sealer.Seal(clientside.Journey, r.Settings.ClientSide, clientside.Content{
			ID: ref.Journey, Realm: string(ref.Realm), Issued: ref.Started, Expires: ref.Expires, Body: ref.State,
		})
		if missing, ok := errors.AsType[*clientside.MissingKeyError](err); ok {
			return "", &unavailable.Error{Reason: missing.Error(), RetryAfter: api.DefaultRetryAfter}
		}
		if err != nil {
			return "", mapStateSizeError(r, ref, fmt.Errorf("encrypt journey state: %w", err))
		}
		id.Sealed = wire.Sealed(sealed)
	}
	signer := h.acquireSigner()
	defer h.signers.Put(signer)
	signed, err := signer.Sign(id)
	if err != nil && id.Sealed != "" {
		return "", mapStateSizeError(r, ref, err)
	}
	return signed, err
}

// mapStateSizeError logs a warning and returns errStateTooLarge if err means that a login's state
// is too large for the authId. It returns other errors unchanged.
func mapStateSizeError(r *api.Request, ref journey.Ref, err error) error {
	if !errors.Is(err, clientside.ErrTooLarge) && !errors.Is(err, wire.ErrAuthIDSize) {
		return err
	}
	r.Logger().Log(r.Context(), r.WarnLevel(), "journey state is too large for client-side storage: enable compression, or use the CTS store",
		"tree", ref.IndexValue, "journey", ref.Journey.String(), "bytes", len(ref.State))
	return errStateTooLarge
}

// resolveRef converts a verified authId to a reference to the login, and decrypts any client-side
// state that the authId contains.
func (h *handler) resolveRef(r *api.Request, id wire.AuthID) (journey.Ref, error) {
	ref := refFromAuthID(id)
	if id.Sealed == "" {
		return ref, nil
	}
	if h.Sealer == nil {
		return ref, errNoSealer
	}
	content, err := h.decryptState(r, string(id.Sealed))
	switch newer, ok := errors.AsType[*clientside.NewerKeyError](err); {
	case ok: // the authId's signature was valid, so this member only lacks the newer key
		return ref, &unavailable.Error{Reason: newer.Error(), RetryAfter: api.DefaultRetryAfter}
	case errors.Is(err, clientside.ErrInvalidToken): // the authId's signature was valid, so the encryption key must have been retired
		return ref, journey.ErrGone
	case err != nil:
		return ref, err
	case content.ID != id.Journey || content.Realm != id.Realm:
		return ref, wire.ErrSignature
	}
	ref.State = content.Body
	return ref, nil
}

// decryptState decrypts the client-side state of a login. If the state was encrypted with a newer
// key, it waits for this member's keys to be up to date and tries again.
func (h *handler) decryptState(r *api.Request, sealed string) (clientside.Content, error) {
	content, err := h.Sealer.Open(clientside.Journey, sealed)
	if _, newer := errors.AsType[*clientside.NewerKeyError](err); !newer {
		return content, err
	}
	if err := h.EnsureKeysCurrent(r.Context()); err != nil {
		return content, err
	}
	return h.Sealer.Open(clientside.Journey, sealed)
}

// refFromAuthID converts the claims of an authId to a journey.Ref, which identifies a login in
// progress and its current step. Times in an authId have a precision of one second.
func refFromAuthID(id wire.AuthID) journey.Ref {
	return journey.Ref{
		Journey:    id.Journey,
		Step:       id.Step,
		Realm:      realm.Name(id.Realm),
		IndexType:  id.IndexType,
		IndexValue: id.IndexValue,
		Started:    id.Issued,
		Expires:    id.Expires,
		Trace:      id.Trace,
		Store:      realm.JourneyStore(id.Store),
		Index:      id.Index,
		Allowlist:  id.Allowlist,
	}
}

// authIDFromRef converts a reference to a login in progress to the claims of the authId token that
// the client gets. The caller must add the login's state if it is stored on the client.
func authIDFromRef(ref journey.Ref) wire.AuthID {
	return wire.AuthID{
		Journey:    ref.Journey,
		Step:       ref.Step,
		Realm:      string(ref.Realm),
		IndexType:  ref.IndexType,
		IndexValue: ref.IndexValue,
		Issued:     ref.Started,
		Expires:    ref.Expires,
		Trace:      ref.Trace,
		Store:      wire.JourneyStore(ref.Store),
		Index:      ref.Index,
		Allowlist:  ref.Allowlist,
	}
}

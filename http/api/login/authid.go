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

// signer signs and verifies authIds with the keys of one moment.
type signer struct {
	*wire.AuthIDs

	keys *wire.AuthIDKeys
}

// signer returns one with the keys of now, for this request alone: whoever takes it
// puts it back into h.signers. Its hashes are dear to make.
func (h *handler) signer() *signer {
	keys := h.AuthIDs()
	if s, ok := h.signers.Get().(*signer); ok && s.keys == keys {
		return s
	}
	made, err := wire.NewAuthIDs(*keys)
	if err != nil {
		panic(err) // they are derived
	}
	return &signer{made, keys}
}

// verify reads an authId. A member that is cut off from the others may not know
// of the key that signed it, and says so instead of calling it forged.
func (h *handler) verify(r *api.Request, text wire.SignedAuthID) (wire.AuthID, error) {
	s := h.signer()
	defer h.signers.Put(s)
	id, err := s.Verify(text, r.Now)
	if !errors.Is(err, wire.ErrSignature) {
		return id, err
	}
	if err := h.Current(r.Context()); err != nil {
		return wire.AuthID{}, err
	}
	if h.AuthIDs() != s.keys {
		return h.signer().Verify(text, r.Now)
	}
	return wire.AuthID{}, err
}

var (
	errNoSealer = &unavailable.Error{Reason: "this member cannot encrypt journey state", RetryAfter: api.RetryAfter}
	// errTooMuch is the answer of a journey that has come to hold more than a
	// client can carry. AM has no such limit and so no text; a client can do no
	// more about it than about any other failure.
	errTooMuch = api.Error{Status: http.StatusUnauthorized, Message: "The journey has become too large for client-side storage"}
)

// sign makes the authId of a reference. What a client carries of its journey is
// sealed as the realm's client-side sessions are.
func (h *handler) sign(r *api.Request, ref journey.Ref) (wire.SignedAuthID, error) {
	a := authIDOf(ref)
	if len(ref.State) > 0 {
		if h.Sealer == nil {
			return "", errNoSealer
		}
		text, err := h.Sealer.Seal(clientside.Journey, r.Settings.ClientSide, clientside.Content{
			ID: ref.Journey, Realm: string(ref.Realm), Issued: ref.Started, Expires: ref.Expires, Body: ref.State,
		})
		if missing, ok := errors.AsType[*clientside.MissingKeyError](err); ok {
			return "", &unavailable.Error{Reason: missing.Error(), RetryAfter: api.RetryAfter}
		}
		if err != nil {
			return "", tooMuch(r, ref, fmt.Errorf("encrypt journey state: %w", err))
		}
		a.Sealed = wire.Sealed(text)
	}
	signer := h.signer()
	defer h.signers.Put(signer)
	signed, err := signer.Sign(a)
	if err != nil && a.Sealed != "" {
		return "", tooMuch(r, ref, err)
	}
	return signed, err
}

// tooMuch tells the operator of a journey that a client cannot carry.
func tooMuch(r *api.Request, ref journey.Ref, err error) error {
	if !errors.Is(err, clientside.ErrTooLarge) && !errors.Is(err, wire.ErrAuthIDSize) {
		return err
	}
	r.Logger().Log(r.Context(), r.WarnLevel(), "journey state is too large for client-side storage: enable compression, or use the CTS store",
		"tree", ref.IndexValue, "journey", ref.Journey.String(), "bytes", len(ref.State))
	return errTooMuch
}

// reference reads what an authId means.
func (h *handler) reference(r *api.Request, a wire.AuthID) (journey.Ref, error) {
	ref := refOf(a)
	if a.Sealed == "" {
		return ref, nil
	}
	if h.Sealer == nil {
		return ref, errNoSealer
	}
	content, err := h.open(r, string(a.Sealed))
	switch newer, ok := errors.AsType[*clientside.NewerKeyError](err); {
	case ok: // what is around it was signed by a key of this cluster
		return ref, &unavailable.Error{Reason: newer.Error(), RetryAfter: api.RetryAfter}
	case errors.Is(err, clientside.ErrInvalidToken): // as above, so its key has gone since
		return ref, journey.ErrGone
	case err != nil:
		return ref, err
	case content.ID != a.Journey || content.Realm != a.Realm:
		return ref, wire.ErrSignature
	}
	ref.State = content.Body
	return ref, nil
}

// open reads a sealed journey, if need be with keys that this member has yet to
// learn of.
func (h *handler) open(r *api.Request, text string) (clientside.Content, error) {
	content, err := h.Sealer.Open(clientside.Journey, text)
	if _, newer := errors.AsType[*clientside.NewerKeyError](err); !newer {
		return content, err
	}
	if err := h.Current(r.Context()); err != nil {
		return content, err
	}
	return h.Sealer.Open(clientside.Journey, text)
}

// refOf and authIDOf turn what actors call a journey's Ref into what travels,
// and back. Times travel as whole seconds.
func refOf(a wire.AuthID) journey.Ref {
	return journey.Ref{
		Journey:    a.Journey,
		Step:       a.Step,
		Realm:      realm.Name(a.Realm),
		IndexType:  a.IndexType,
		IndexValue: a.IndexValue,
		Started:    a.Issued,
		Expires:    a.Expires,
		Trace:      a.Trace,
		Store:      realm.JourneyStore(a.Store),
		Index:      a.Index,
		Allowlist:  a.Allowlist,
	}
}

func authIDOf(r journey.Ref) wire.AuthID {
	return wire.AuthID{
		Journey:    r.Journey,
		Step:       r.Step,
		Realm:      string(r.Realm),
		IndexType:  r.IndexType,
		IndexValue: r.IndexValue,
		Issued:     r.Started,
		Expires:    r.Expires,
		Trace:      r.Trace,
		Store:      wire.JourneyStore(r.Store),
		Index:      r.Index,
		Allowlist:  r.Allowlist,
	}
}

package session

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"strings"
	"time"
)

// Handle identifies a session for listing or revocation. Unlike a session token, it cannot be used
// to authenticate. The handle of a client-side session also contains the session's expiry time,
// because the server has no other way to know how long to retain the revocation.
//
//	server-side: "shandle:" base64url(ID, 16 bytes)
//	client-side: "shandle:" base64url(ID, 16 bytes; expiry in Unix seconds, 8 bytes, big-endian)
type Handle string

const (
	handlePrefix    = "shandle:"
	handleExpiryLen = 8
)

// ErrInvalidHandle means that a string is not a well-formed session handle.
var ErrInvalidHandle = errors.New("not a session handle")

// Handle returns the session handle for the server-side session with this ID.
func (id ID) Handle() Handle {
	return Handle(handlePrefix + base64.RawURLEncoding.EncodeToString(id[:]))
}

// Handle returns the identifier with which administrators can revoke the session. For a client-side
// session, it includes the expiry time, rounded up to a second.
func (s Session) Handle() Handle {
	if !s.ClientSide {
		return s.ID.Handle()
	}
	expiry := s.MaxExpires().Add(time.Second - 1).Unix()
	raw := binary.BigEndian.AppendUint64(s.ID[:], uint64(expiry)) //nolint:gosec // Handle.Revocation reverses this conversion
	return Handle(handlePrefix + base64.RawURLEncoding.EncodeToString(raw))
}

// ID returns the session ID that is encoded in the handle, or ErrInvalidHandle.
func (h Handle) ID() (ID, error) {
	raw, err := h.decode()
	if err != nil {
		return ID{}, err
	}
	return ID(raw[:len(ID{})]), nil
}

// Revocation returns the revocation list entry for the handle's client-side session. It returns
// false if the handle is malformed or refers to a server-side session.
func (h Handle) Revocation() (Revocation, bool) {
	raw, err := h.decode()
	if err != nil || len(raw) == len(ID{}) {
		return Revocation{}, false
	}
	expiry := int64(binary.BigEndian.Uint64(raw[len(ID{}):])) //nolint:gosec // reverses the conversion in Session.Handle
	return Revocation{ID: ID(raw[:len(ID{})]), Until: time.Unix(expiry, 0).UTC()}, true
}

// decode returns the handle's binary payload: the session ID, followed by the expiry time for a
// client-side session. It accepts only the canonical encoding.
func (h Handle) decode() ([]byte, error) {
	const maxLen = len(handlePrefix) + (len(ID{})+handleExpiryLen+2)/3*4
	if len(h) < len(handlePrefix) || len(h) > maxLen || h[:len(handlePrefix)] != handlePrefix {
		return nil, ErrInvalidHandle
	}
	encoded := string(h[len(handlePrefix):])
	if strings.ContainsAny(encoded, "\r\n") { // encoding/base64 would silently skip line breaks
		return nil, ErrInvalidHandle
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if err != nil || len(raw) != len(ID{}) && len(raw) != len(ID{})+handleExpiryLen {
		return nil, ErrInvalidHandle
	}
	return raw, nil
}

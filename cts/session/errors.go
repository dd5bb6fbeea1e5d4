package session

import "errors"

// ErrNotFound means that the session definitely does not exist: it was never created, has expired,
// or was revoked.
var ErrNotFound = errors.New("no such session")

// ErrClientSide is returned for an attempt to change a client-side session. Such a session is
// stored in the client's token, which the server cannot update.
var ErrClientSide = errors.New("a client-side session cannot be changed")

package session

import "errors"

// ErrNotFound says for certain that there is no such session: it never was,
// has ended, or was ended.
var ErrNotFound = errors.New("no such session")

// ErrClientSide says that something cannot be done to a session that its holder
// keeps: nobody else could know of the change.
var ErrClientSide = errors.New("a client-side session cannot be changed")

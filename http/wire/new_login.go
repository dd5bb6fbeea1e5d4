package wire

import (
	"slices"

	"sojourn/actors/callback"
)

// DetailFreshLogin is the entry of a 403 error's detail that asks the caller to log in again.
const DetailFreshLogin = "freshLogin"

// AsksForNewLogin reports whether an error with this detail refuses a login that is too old or too weak.
func AsksForNewLogin(detail []callback.Entry) bool {
	return slices.ContainsFunc(detail, func(entry callback.Entry) bool { return entry.Name == DetailFreshLogin })
}

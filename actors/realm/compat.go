// Package realm keeps the released import path of the realm types that the Go client exposes through
// package sojourn/http/wire. It exists only for other modules: code in this module imports
// sojourn/internal/realm.
package realm

import "sojourn/internal/realm"

// JourneyStore identifies where the state of a login is stored between requests. It is the type of
// the field wire.AuthID.Store.
type JourneyStore = realm.JourneyStore

// The values of JourneyStore.
const (
	InMemory = realm.InMemory // in the memory of several members
	CTS      = realm.CTS      // in the replicated token store
	JWT      = realm.JWT      // on the client, inside the authId
)

// Package realm keeps the released import path of JourneyStore, which the Go client exposes through
// package sojourn/http/wire. All other code in this module imports sojourn/internal/realm.
package realm

import "sojourn/internal/realm"

// JourneyStore identifies where the state of a login is stored between requests. It is a defined
// type because API checkers such as apidiff report an alias to another package as a breaking change.
type JourneyStore realm.JourneyStore

// The values of JourneyStore.
const (
	InMemory = JourneyStore(realm.InMemory) // in the memory of several members
	CTS      = JourneyStore(realm.CTS)      // in the replicated token store
	JWT      = JourneyStore(realm.JWT)      // on the client, inside the authId
)

// String returns PingAM's name for the store.
func (s JourneyStore) String() string { return realm.JourneyStore(s).String() }

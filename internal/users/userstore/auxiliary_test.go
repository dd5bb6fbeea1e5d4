package userstore

import (
	"testing"

	"sojourn/internal/users/identity"
)

func TestAuxiliaryKeysKeepTheirStoredNames(t *testing.T) {
	e := &Embedded{nameKey: []byte("key")}
	for want, key := range map[string]auxiliaryKey{
		"72":                               e.unknownUserKey("/alpha", "Ann"),
		"5733dde0e6b37aa8805ed17884a6f1b4": e.authenticatorKey("/alpha", "Ann", identity.TOTPAuthenticator),
		"d6a424bd6b6bc37d5ff2d8a4a261aa75": e.authenticatorKey("/alpha", "Ann", identity.EmailAuthenticator),
		"a683d74c8db085917087fd7a995bdd71": ldapUserKey("/alpha", "Ann"),
	} {
		if key.name != want {
			t.Errorf("the record is stored as %q, want %q", key.name, want)
		}
	}
}

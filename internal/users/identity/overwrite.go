package identity

import (
	"errors"
	"fmt"
	"strings"

	"sojourn/internal/realm"
)

// ErrOverwrite means that an import may not change an existing user without a further option.
var ErrOverwrite = errors.New("the existing user was not changed")

// CheckOverwriteID returns an error that wraps ErrOverwrite if an imported entry describes another
// account than the stored user of the same name. An empty ID is unknown, and matches any other.
func CheckOverwriteID(name, storedID, importedID string) error {
	if storedID == "" || importedID == "" || strings.EqualFold(storedID, importedID) {
		return nil
	}
	return fmt.Errorf("%w: %s has another ID than this entry, and may be another person; check the realm, or pass --allow-different-id", ErrOverwrite, name)
}

// CheckOverwriteCredentials returns an error that wraps ErrOverwrite if a user whose credentials an
// import would change has a role.
func CheckOverwriteCredentials(name string, role realm.Role) error {
	if role == realm.User {
		return nil
	}
	return fmt.Errorf("%w: %s has the role %s, and this entry has other credentials or contact details; check the realm, or pass --allow-administrators", ErrOverwrite, name, role)
}

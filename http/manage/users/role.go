package users

import (
	"strings"

	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Role returns the name of the user's role, or "" if the user has none. Without the Role field, which the
// server sets, it is the role that the Admin flag or the role attribute assigns.
func Role(user wire.User) string {
	switch values := user.Attributes[identity.AttributeRole]; {
	case user.Role != "":
		return user.Role
	case user.Admin != nil && *user.Admin:
		return realm.Administrator.String()
	case len(values) > 0:
		return strings.ToLower(values[0])
	}
	return ""
}

// AssignRole sets the fields of user that assign a role, without contacting the server. realm.User
// removes the role, which also revokes the user's sessions.
func AssignRole(user *wire.User, role realm.Role) {
	if role == realm.Administrator {
		user.Admin = new(true)
		return
	}
	if user.Attributes == nil {
		user.Attributes = map[string][]string{}
	}
	user.Attributes[identity.AttributeRole] = []string{role.String()}
	if role == realm.User {
		user.Admin, user.Attributes[identity.AttributeRole] = new(false), []string{}
	}
}

// ReplaceRole returns the user update that replaces an existing user's role. The argument stored is the
// user as the server has it, and update holds the new role, as set by AssignRole.
func ReplaceRole(stored, update wire.User) wire.User {
	if update.Admin == nil && stored.Admin != nil && *stored.Admin {
		update.Admin = new(false)
	}
	return update
}

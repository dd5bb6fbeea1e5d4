package settings

import (
	"errors"
	"strings"

	"sojourn/internal/realm"
)

// mfaAttributes returns the attributes of the group "mfa": the realm's MFA policy.
func mfaAttributes(m *realm.MFA) []attribute {
	const group = "mfa"
	return []attribute{
		enumAttr(group, "mode", &m.Mode,
			choice[realm.MFAMode]{"journey", realm.MFAJourney}, choice[realm.MFAMode]{"builtIn", realm.MFABuiltIn},
			choice[realm.MFAMode]{"enrolled", realm.MFAEnrolled}, choice[realm.MFAMode]{"always", realm.MFAAlways}).
			withDescription("When the server requires MFA. `journey`: each journey decides. `builtIn`: users who have a second factor " +
				"must use it in the built-in journeys and in chains. `enrolled`: users who have a second factor must use it in every " +
				"journey. `always`: every user needs a second factor and is asked to enroll one. New installations and new realms start with `enrolled`."),
		groupListAttr(group, "groups", &m.Groups, checkGroupName).
			withDescription("Members of these groups always need MFA."),
		roleAttr(group, &m.Role).
			withDescription("Users with this role or a higher one always need MFA."),
		boolAttr(group, "requirePasskey", &m.RequirePasskey).
			withDescription("Users who need MFA must use a passkey or security key, or else a recovery code. Those who have no passkey are asked to create one."),
	}
}

func checkGroupName(name string) error {
	if strings.TrimSpace(name) == "" {
		return errors.New("a group name must not be empty")
	}
	return nil
}

// roleAttr defines the attribute "role", whose value is an administrative role or "none".
func roleAttr(group string, role *realm.Role) attribute {
	return enumAttr(group, "role", role,
		choice[realm.Role]{"none", realm.User}, choice[realm.Role]{realm.Reader.String(), realm.Reader},
		choice[realm.Role]{realm.Support.String(), realm.Support}, choice[realm.Role]{realm.Administrator.String(), realm.Administrator})
}

package settings

import (
	"errors"
	"strings"

	"sojourn/actors/realm"
)

// mfaAttributes returns the attributes of the group "mfa": the realm's MFA policy.
func mfaAttributes(m *realm.MFA) []attribute {
	const group = "mfa"
	return []attribute{
		choices(group, "mode", &m.Mode,
			choice[realm.MFAMode]{"journey", realm.MFAJourney}, choice[realm.MFAMode]{"builtIn", realm.MFABuiltIn},
			choice[realm.MFAMode]{"enrolled", realm.MFAEnrolled}, choice[realm.MFAMode]{"always", realm.MFAAlways}).
			does("when the server requires a second factor. `journey`: each journey decides. `builtIn`: users who have one must use it in the built-in journeys. " +
				"`enrolled`: they must use it in every journey. `always`: every user needs one, and is led to enroll"),
		texts(group, "groups", &m.Groups, checkGroupName).
			does("members of these groups always need MFA"),
		choices(group, "role", &m.Role,
			choice[realm.Role]{"none", realm.User}, choice[realm.Role]{realm.Reader.String(), realm.Reader},
			choice[realm.Role]{realm.Support.String(), realm.Support}, choice[realm.Role]{realm.Administrator.String(), realm.Administrator}).
			does("users with this role or a higher one always need MFA"),
	}
}

func checkGroupName(name string) error {
	if strings.TrimSpace(name) == "" {
		return errors.New("a group name must not be empty")
	}
	return nil
}

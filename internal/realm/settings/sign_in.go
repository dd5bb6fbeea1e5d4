package settings

import (
	"encoding/json"

	"sojourn/internal/realm"
)

// GroupSignIn is the group of the document "sojourn" that holds a switch for each sign-in method.
const GroupSignIn = "signIn"

// Values of a switch.
const (
	SwitchEnabled  = "enabled"
	SwitchDisabled = "disabled"
)

// signInAttributes returns the attributes of the group "signIn".
func signInAttributes(s *realm.SignIn) (attributes []attribute) {
	for m, info := range realm.SignInMethods() {
		attributes = append(attributes, enumAttr(GroupSignIn, info.Name, &s[m],
			choice[realm.Switch]{name: "journeys", value: realm.ByJourneys},
			choice[realm.Switch]{name: SwitchEnabled, value: realm.Enabled},
			choice[realm.Switch]{name: SwitchDisabled, value: realm.Disabled},
		).withDescription(info.Description+" With `journeys`, the realm's stored journeys decide."))
	}
	return attributes
}

// InitialSignIn returns the document "sojourn" that enables the sign-in methods of a new realm, except those whose
// switch the realm inherits. It returns nil if that leaves none.
func InitialSignIn(inherited realm.SignIn) json.RawMessage {
	switches := map[string]string{}
	for _, m := range []realm.SignInMethod{realm.MethodPasskey, realm.MethodAuthenticatorApp, realm.MethodPasswordReset} {
		if inherited[m] == realm.ByJourneys {
			switches[realm.SignInMethods()[m].Name] = SwitchEnabled
		}
	}
	if len(switches) == 0 {
		return nil
	}
	body, _ := json.Marshal(map[string]any{GroupSignIn: switches}) // cannot fail for strings
	return body
}

package realm

import "testing"

// What people may change of themselves is never by what they log in or are administered.
func TestCheckOwnAttribute(t *testing.T) {
	for _, name := range append(DefaultAccountPolicy().EditableAttributes, "mail", "description", "preferences/updates") {
		if err := CheckEditableAttribute(name); err != nil {
			t.Errorf("%s is refused: %v", name, err)
		}
	}
	for _, name := range []string{
		"", "UID", "userPassword", "kbaInfo", "webauthnDeviceProfiles", "oathDeviceProfiles", "boundDevices", "deviceProfiles", "push2faEnabled",
		"inetUserStatus", "isMemberOf", "iplanet-am-session-max-idle-time", "iplanet-am-user-success-url", "pwdReset", "entryUUID", "_admin",
	} {
		if CheckEditableAttribute(name) == nil {
			t.Errorf("%q may be changed", name)
		}
	}
}

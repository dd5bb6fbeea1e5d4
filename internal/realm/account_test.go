package realm

import "testing"

// Attributes that control login or administration can never be made editable by the user.
func TestCheckEditableAttribute(t *testing.T) {
	for _, name := range append(DefaultAccountPolicy().EditableAttributes, "mail", "description", "preferences/updates") {
		if err := CheckEditableAttribute(name); err != nil {
			t.Errorf("%s was rejected: %v", name, err)
		}
	}
	for _, name := range []string{
		"", "UID", "userPassword", "kbaInfo", "webauthnDeviceProfiles", "oathDeviceProfiles", "boundDevices", "deviceProfiles", "push2faEnabled",
		"inetUserStatus", "isMemberOf", "iplanet-am-session-max-idle-time", "iplanet-am-user-success-url", "pwdReset", "entryUUID", "_admin",
	} {
		if CheckEditableAttribute(name) == nil {
			t.Errorf("%q was accepted as an editable attribute", name)
		}
	}
}

package userfile

import (
	"strings"
	"testing"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// TestKeycloak reads users in Keycloak's export format.
func TestKeycloak(t *testing.T) {
	for name, text := range map[string]string{
		"PBKDF2": `{"username": "ann", "enabled": false, "credentials": [{"type": "otp"}, {"type": "password", "secretData": "{\"value\": \"cBg8D2DungRB9k76szThf5ehfyBz991ay6PT8Srwk4NQEC0GVAwWLSUGWbcye1xU+dO7fZFld1DsscNlAN1uxw==\", \"salt\": \"MDEyMzQ1Njc4OWFiY2RlZg==\", \"additionalParameters\": {}}", "credentialData": "{\"hashIterations\": 1000, \"algorithm\": \"pbkdf2-sha256\", \"additionalParameters\": {}}"}]}`,
		"argon2": `{"username": "ann", "enabled": false, "credentials": [{"type": "otp"}, {"type": "password", "secretData": "{\"value\": \"aT6A/yHGvRfIFC8zAbsla8fC0mnDvwzqy9gd7lrdNLQ=\", \"salt\": \"c29tZXNhbHQwMTIz\", \"additionalParameters\": {}}", "credentialData": "{\"hashIterations\": 1, \"algorithm\": \"argon2\", \"additionalParameters\": {\"hashLength\": [\"32\"], \"memory\": [\"64\"], \"type\": [\"id\"], \"version\": [\"1.3\"], \"parallelism\": [\"1\"]}}"}]}`,
	} {
		t.Run(name, func(t *testing.T) {
			users, faults := collect(strings.NewReader(text))
			if len(users) != 1 || len(faults) != 0 || users[0].Status != identity.Inactive || len(users[0].Attributes["oathDeviceProfiles"]) != 1 {
				t.Fatalf("read %+v, %v", users, faults)
			}
			for secret, want := range map[identity.Secret]bool{"correct horse": true, "wrong": false} {
				if ok, err := password.Verify(users[0].Hash, secret); err != nil || ok != want {
					t.Errorf("Verify = %t, %v; want %t", ok, err, want)
				}
			}
		})
	}
	if users, faults := collect(strings.NewReader(`{"username":"ann","credentials":[7,{}]}`)); len(users) != 0 || len(faults) != 1 || !strings.Contains(faults[0].Error(), "a list of objects") {
		t.Errorf("read %+v, %v", users, faults)
	}
}

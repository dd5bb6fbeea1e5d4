package userfile

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/passkey"
	"sojourn/internal/users/password"
)

// keycloakID returns the ID of a user in a Keycloak export, or "" for any other entry. Keycloak uses
// the ID as the sub claim and as the user handle of passkeys.
func keycloakID(fields []field) string {
	id, isKeycloak := "", false
	for _, f := range fields {
		switch f.name {
		case "id":
			id = strings.Join(f.values, " ")
		case "createdTimestamp", "requiredActions", "realmRoles", "disableableCredentialTypes", "federatedIdentities":
			isKeycloak = true
		case "credentials":
			isKeycloak = isKeycloak || !f.isObject()
		}
	}
	if !isKeycloak || identity.CheckID(id) != nil {
		return ""
	}
	return id
}

// keycloakCredential is an item of a Keycloak user's "credentials". SecretData and CredentialData
// are strings that contain JSON. Value is a plaintext password, as in a realm file written by hand.
type keycloakCredential struct {
	ID, Type, UserLabel, Value string
	SecretData, CredentialData string
	CreatedDate                int64
	Temporary                  bool
}

// decodeCredentials decodes Keycloak's list of credentials, or the object of Okta and Ory Kratos.
func (u *entry) decodeCredentials(f field) error {
	if f.isObject() {
		return u.decodeObject(f)
	}
	if f.raw == nil || f.isText() {
		u.leaveOut(f, reasonSecretName)
		return nil
	}
	var list []json.RawMessage
	if json.Unmarshal(f.raw, &list) != nil {
		return errors.New("expected Keycloak credentials as a list of objects")
	}
	u.reader.namesFactors = true
	for _, raw := range list {
		var c keycloakCredential
		if json.Unmarshal(raw, &c) != nil {
			return errors.New("expected Keycloak credentials as a list of objects")
		}
		kind := fmt.Sprintf("%.40s", c.Type)
		item := field{parent: f.label() + ".", name: kind}
		if targets, isMapped := u.reader.mapping.find(item.label()); isMapped && len(targets) == 0 {
			u.leaveOut(item, reasonDropped)
			continue
		}
		switch {
		case c.Type == "password", c.Type == "" && c.Value != "":
			if err := u.decodeKeycloakPassword(item, c, raw); err != nil {
				return err
			}
		case c.Type == "password-history":
			u.leaveOut(item, "Sojourn has no password history")
		case slices.Contains([]string{"otp", "totp", "hotp"}, c.Type) && u.decodeKeycloakOTP(item, c):
		case strings.HasPrefix(c.Type, "webauthn") && u.decodeKeycloakPasskey(item, c):
		default:
			u.leaveOut(item, "Sojourn cannot verify this credential")
			u.lostFactors = append(u.lostFactors, kind)
		}
	}
	return nil
}

func (u *entry) decodeKeycloakPassword(f field, c keycloakCredential, raw json.RawMessage) error {
	u.mustChangePassword = u.mustChangePassword || c.Temporary
	if c.Value != "" && c.SecretData == "" {
		u.setPlaintext(f, c.Value)
		return nil
	}
	hash, err := password.FromKeycloak(slices.Concat([]byte("["), raw, []byte("]")))
	if err != nil {
		u.losePassword(f, strings.TrimSuffix(err.Error(), "; set a new password for this user"))
		return nil
	}
	return u.setHash(f, hash)
}

// decodeKeycloakOTP imports an authenticator app, and reports whether it could. Unless the
// credential names an encoding, the key is the secret's text itself.
func (u *entry) decodeKeycloakOTP(f field, c keycloakCredential) bool {
	var secret struct{ Value string }
	var data struct {
		SubType, Algorithm, SecretEncoding string
		Digits                             int
		Counter, Period                    int64
	}
	if json.Unmarshal([]byte(c.SecretData), &secret) != nil || json.Unmarshal([]byte(c.CredentialData), &data) != nil {
		return false
	}
	key := []byte(secret.Value)
	if strings.EqualFold(data.SecretEncoding, "BASE32") {
		key = decodeBase32(secret.Value)
	} else if data.SecretEncoding != "" {
		return false
	}
	defaults := defaultOTPParameters()
	parameters := factor.OTPParameters{
		HOTP: cmp.Or(data.SubType, c.Type) == "hotp", Hash: otpHash(data.Algorithm), Period: cmp.Or(data.Period, defaults.Period), Digits: cmp.Or(data.Digits, defaults.Digits),
	}
	return u.addApp(f, factor.Device{UUID: c.ID, Name: c.UserLabel, Created: c.CreatedDate, Generator: factor.Generator{Counter: data.Counter}}, key, parameters)
}

// decodeKeycloakPasskey imports a WebAuthn credential, and reports whether it could.
func (u *entry) decodeKeycloakPasskey(f field, c keycloakCredential) bool {
	var data struct {
		CredentialID, CredentialPublicKey string
		Counter                           uint32
	}
	if json.Unmarshal([]byte(c.CredentialData), &data) != nil {
		return false
	}
	toURL := strings.NewReplacer("+", "-", "/", "_", "=", "").Replace // Keycloak writes the ID in base64, and the key in base64url
	id, idErr := base64.RawURLEncoding.DecodeString(toURL(data.CredentialID))
	cose, keyErr := base64.RawURLEncoding.DecodeString(toURL(data.CredentialPublicKey))
	if idErr != nil || keyErr != nil || len(id) == 0 {
		return false
	}
	key, err := passkey.KeyFromCOSE(cose)
	if err != nil || !u.addDevice(factor.WebAuthn, factor.Device{
		UUID: c.ID, Name: factor.NormalizeName(c.UserLabel), Created: c.CreatedDate, CredentialID: base64.RawURLEncoding.EncodeToString(id), Key: key, SignCount: data.Counter,
	}) {
		return false
	}
	u.store(f, "passkey")
	u.warn("passkeys work only if Sojourn's relying party ID, by default the host name of its login page, is the one that Keycloak used")
	return true
}

// IsEnrollmentAction reports whether a required action of Keycloak makes the user enroll a second
// factor. Such a user is imported as a member of MFAGroup.
func IsEnrollmentAction(action string) bool {
	return slices.Contains([]string{"CONFIGURE_TOTP", "webauthn-register", "webauthn-register-passwordless"}, action)
}

// decodeRequiredActions decodes what Keycloak would make the user do at the next login.
func (u *entry) decodeRequiredActions(f field) {
	for _, action := range f.values {
		switch {
		case action == "UPDATE_PASSWORD":
			u.mustChangePassword = true
			u.store(f, targetMustChange)
		case action == "VERIFY_EMAIL":
			u.emailUnverified = true
			u.store(f, "whether the email address is verified")
		case IsEnrollmentAction(action):
			u.needsMFA = true
			u.store(f, targetMFARequired)
		default:
			u.leaveOut(f, "Sojourn has no such action")
			u.noteNotImported(fmt.Sprintf("the required action %.40s", action))
		}
	}
}

// decodeProviderLinks decodes a Keycloak user's accounts at identity providers. A link takes effect
// once the realm has an identity provider that is named like Keycloak's alias.
func (u *entry) decodeProviderLinks(f field) error {
	var links []struct{ IdentityProvider, UserID string }
	if json.Unmarshal(f.raw, &links) != nil {
		return errors.New("expected a list of objects with identityProvider and userId")
	}
	for _, link := range links {
		if link.IdentityProvider == "" || link.UserID == "" {
			return errors.New("a link lacks identityProvider or userId")
		}
		provider := realm.IdentityProvider{Name: link.IdentityProvider}
		u.addValues(identity.AttributeLinks, provider.LinkID(link.UserID))
		u.store(f, fmt.Sprintf("link to the identity provider %.40s", link.IdentityProvider))
	}
	return nil
}

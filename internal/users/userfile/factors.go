package userfile

import (
	"cmp"
	"encoding/base32"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"sojourn/internal/users/factor"
)

// MFAGroup is the group of imported users who must enroll a second factor. It takes effect once the
// realm setting mfa.groups lists it.
const MFAGroup = "mfa-required"

// Texts for the import report that state how fields about second factors are stored.
const (
	targetApp         = "authenticator app"
	targetMFARequired = "the group " + MFAGroup + ", if MFA is required"
)

// Warnings about second factors.
const (
	warningMissingFactor = `some users had a second factor that cannot be imported, and cannot log in until you confirm their identity and run "sojourn users remove-device NAME oath"`
	// WarningMFAGroup is the import warning for users who are added to MFAGroup. It is unnecessary if
	// the realm setting mfa.groups already lists that group.
	WarningMFAGroup = "some users must use MFA: add the group " + MFAGroup + " to the realm setting mfa.groups"
	// warningUnknownFactors is for a file that has no field about second factors.
	warningUnknownFactors = "the file does not say which users have a second factor: if any do, add a field mfaEnabled, or set the realm setting mfa.mode to always"
)

// factorKind returns the kind of a field about second factors, and plainField for all others.
func factorKind(n fieldName) fieldKind {
	isAboutMFA := n.contains("totp", "hotp", "2fa", "2sv", "twofactor", "2factor", "twostep", "2step", "multifactor", "secondfactor", "webauthn", "passkey", "yubikey",
		"fido2", "authenticator", "strongauthentication", "authenticationphone", "authenticationalternativephone", "oathsecret", "oathtoken", "otpsecret",
		"zweifaktor", "zweiterfaktor", "deuxfacteurs", "doubleauthentification", "dosfactores", "doblefactor", "advancedprotection", "ipauserauthtype") ||
		n.hasWord("mfa", "otp", "u2f", "tfa", "factors") || strings.HasPrefix(n.key, "mfa")
	switch {
	case !isAboutMFA:
		return plainField
	case n.contains("enforce", "required") && n.key != "otprequiredforlogin": // in Devise, that field says that the user has enrolled
		return mfaRequiredField
	}
	return factorField
}

// coversAllFactors reports whether a field says which users have a second factor. The authentication
// phone fields of Microsoft Entra ID do not, because most Entra users have only an authenticator app.
func (n fieldName) coversAllFactors() bool {
	return n.kind == factorField && !n.contains("authenticationphone", "authenticationalternativephone")
}

// decodeFactor decodes a field about a second factor. It imports a TOTP secret in base32. Any other
// value but "no" counts as a second factor that the user had.
func (u *entry) decodeFactor(f field, name fieldName) {
	u.reader.namesFactors = u.reader.namesFactors || name.coversAllFactors()
	var auth0 []struct{ TOTP struct{ Secret string } }
	var secrets []string
	if json.Unmarshal(f.raw, &auth0) == nil {
		for _, item := range auth0 {
			secrets = append(secrets, item.TOTP.Secret)
		}
	}
	if name.contains("secret", "key", "seed") && !name.contains("encrypt", "hotp", "yubi", "passkey") {
		secrets = f.values
	}
	imported := u.decodeOTPURIs(f)
	for _, secret := range secrets {
		imported = u.addApp(f, factor.Device{}, decodeBase32(secret), defaultOTPParameters()) || imported
	}
	if imported {
		return
	}
	u.store(f, "whether the user has a second factor")
	if f.isTruthy() && (name.key != "ipauserauthtype" || !slices.Equal(f.values, []string{"password"})) {
		u.claimedFactors = append(u.claimedFactors, f.name)
	}
}

func defaultOTPParameters() factor.OTPParameters {
	return factor.OTPParameters{Hash: factor.SHA1, Period: 30, Digits: 6}
}

// decodeOTPURIs imports the authenticator apps that a field gives as otpauth URIs, and reports
// whether it has such a URI.
func (u *entry) decodeOTPURIs(f field) (found bool) {
	for _, value := range f.values {
		if !strings.HasPrefix(value, "otpauth://") {
			continue
		}
		found, u.reader.namesFactors = true, true
		_, rawQuery, _ := strings.Cut(value, "?")
		query, _ := url.ParseQuery(rawQuery) // addApp rejects what an invalid query lacks
		number := func(name, otherwise string) int {
			n, _ := strconv.Atoi(cmp.Or(query.Get(name), otherwise))
			return n
		}
		parameters := factor.OTPParameters{
			HOTP: strings.HasPrefix(value, "otpauth://hotp"), Hash: otpHash(query.Get("algorithm")), Period: int64(number("period", "30")), Digits: number("digits", "6"),
		}
		device := factor.Device{Generator: factor.Generator{Counter: int64(number("counter", "0"))}}
		if !u.addApp(f, device, decodeBase32(query.Get("secret")), parameters) {
			u.lostFactors = append(u.lostFactors, f.name)
		}
	}
	return found
}

// otpHash converts a name such as "SHA256" or "HmacSHA256". The default is SHA-1.
func otpHash(algorithm string) factor.Hash {
	return factor.Hash("HMAC_" + strings.TrimPrefix(strings.ToUpper(cmp.Or(foldName(algorithm), "sha1")), "HMAC"))
}

// decodeBase32 returns the bytes of a TOTP secret, or nil if it is not base32.
func decodeBase32(secret string) []byte {
	secret = strings.ToUpper(strings.TrimRight(strings.Join(strings.Fields(secret), ""), "="))
	key, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(secret)
	if err != nil {
		return nil
	}
	return key
}

// addApp gives the user an authenticator app, and reports whether Sojourn can verify its codes.
func (u *entry) addApp(f field, device factor.Device, key []byte, parameters factor.OTPParameters) bool {
	const minKeyBytes = 10
	if len(key) < minKeyBytes || !parameters.IsValid() {
		return false
	}
	device.Secret, device.Parameters = factor.Secret(hex.EncodeToString(key)), parameters
	device.Name = factor.NormalizeName(cmp.Or(device.Name, "Authenticator app"))
	if !u.addDevice(factor.OATH, device) {
		return false
	}
	u.store(f, targetApp)
	return true
}

// addDevice gives the user a device, and reports whether it could. A device without a UUID gets one
// that is the same in every import.
func (u *entry) addDevice(kind factor.Kind, device factor.Device) bool {
	if device.UUID == "" {
		device.UUID = uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "sojourn:imported:%s:%d", kind, len(u.Attributes[string(kind)]))).String()
	}
	encoded, err := json.Marshal(device)
	if err == nil {
		u.addValues(string(kind), string(encoded))
	}
	return err == nil
}

// decodeLoginAttribute stores an attribute that Sojourn reads at login, as PingAM exports it. Devices
// may also be JSON objects, as in PingIDM.
func (u *entry) decodeLoginAttribute(f field, attribute string) {
	values, isDevices := u.textOf(f, attribute), factor.Kind(attribute).HasRecoveryCodes()
	var objects []json.RawMessage
	if values == nil && isDevices && json.Unmarshal(f.raw, &objects) == nil {
		for _, object := range objects {
			values = append(values, string(object))
		}
	}
	if isDevices && f.isCell {
		values = f.values
	}
	if values == nil {
		u.leaveOut(f, cmp.Or(f.unreadable, "it is not text"))
		if isDevices {
			u.lostFactors = append(u.lostFactors, attribute)
		} else {
			u.noteNotImported(f.name)
		}
		return
	}
	u.addValues(attribute, values...)
	u.store(f, attribute)
}

// HasSecondFactor reports whether the user is imported with an authenticator app, a passkey or a
// phone, or with the placeholder for one.
func (u User) HasSecondFactor() bool {
	return slices.ContainsFunc([]factor.Kind{factor.OATH, factor.WebAuthn, factor.Push}, func(kind factor.Kind) bool {
		return len(u.Attributes[string(kind)]) > 0
	})
}

// finishFactors makes sure that a user who had a second factor cannot log in without one. If none of
// the user's factors was imported, the user gets the placeholder factor.Missing.
func (u *entry) finishFactors() error {
	hasDevice := u.HasSecondFactor()
	lost := u.lostFactors
	if !hasDevice && len(lost) == 0 {
		lost = u.claimedFactors
	}
	for _, name := range lost {
		u.noteNotImported("a second factor (" + name + ")")
	}
	if len(lost) > 0 && !hasDevice {
		u.warn(warningMissingFactor)
		if !u.addDevice(factor.OATH, factor.Missing()) {
			return fmt.Errorf("cannot record the second factor of user %s", u.Name)
		}
	}
	if u.needsMFA {
		u.warn(WarningMFAGroup)
		return u.joinMFAGroup()
	}
	return nil
}

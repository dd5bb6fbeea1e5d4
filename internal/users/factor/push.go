package factor

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// Push authentication follows the protocol of AM's authenticator app and its SDKs for Android and
// iOS. The phone reads a shared secret from a QR code. The QR code and each push message contain a
// challenge. The phone responds with a JWT that is signed with the secret and contains the HMAC of
// the challenge.

// The JSON fields that only push devices have, stored in Device.ExtraFields. FieldMechanismID is
// the phone's ID for the account. FieldPushAddress is the device token by which the platform's push
// service addresses the phone.
const (
	FieldMechanismID = "deviceMechanismUID"
	FieldPushAddress = "deviceId"
	FieldEndpoint    = "communicationId" // the Amazon SNS endpoint of a device that was registered with AM
	FieldService     = "communicationType"
	FieldPlatform    = "deviceType"
	FieldIssuer      = "issuer"
)

// ExtraField returns the named string from d.ExtraFields, or "" if there is none.
func (d Device) ExtraField(name string) (value string) {
	_ = json.Unmarshal(d.ExtraFields[name], &value) // a missing or non-string field yields ""
	return value
}

// WithExtraField returns a copy of the device with the JSON field name set to value. The field is
// stored in ExtraFields, which holds the JSON fields that Device does not declare.
func (d Device) WithExtraField(name, value string) Device {
	fields := map[string]json.RawMessage{}
	maps.Copy(fields, d.ExtraFields)
	fields[name], _ = json.Marshal(value) // encoding a string cannot fail
	d.ExtraFields = fields
	return d
}

// PushMessage is a registration or login approval request for a phone, together with the phone's
// response.
type PushMessage struct {
	// ID identifies the push message (messageId in AM's protocol). IsRegistration is true if the
	// message enrolls a new phone, which the field Device describes, and false if it asks the phone
	// to approve a login.
	ID             string `json:"id"`
	IsRegistration bool   `json:"registers,omitempty"`
	User           string `json:"user"`
	Device         Device `json:"device"`
	Challenge      []byte `json:"challenge"`
	// Number is the number that the user must select on the phone. It is empty if number matching
	// is off.
	Number string `json:"number,omitempty"`
	// Text is the message shown to the user. SignedToken is the JWT that is sent to the phone.
	Text        string    `json:"text,omitempty"`
	SignedToken string    `json:"signed,omitempty"`
	Until       time.Time `json:"until"`

	// ResponseHash is a hash of the phone's accepted response to this push message, by which a
	// resent copy of the response is recognized. It is empty until the phone responds. The field
	// ResponseClaims holds the JWT claims of that response.
	ResponseHash   string         `json:"answer,omitempty"`
	Approved       bool           `json:"approved,omitempty"`
	ResponseClaims map[string]any `json:"said,omitempty"`
}

// Errors for a phone's response to a push message.
var (
	// ErrNoPendingPush means that a response is not signed by the expected phone, is too late, or
	// differs from an earlier response.
	ErrNoPendingPush = errors.New("no pending push notification matches this response")
	// ErrWrongNumber means that the number that the user selected on the phone is not the one on
	// the login page. The push request then counts as denied.
	ErrWrongNumber = errors.New("the chosen number does not match the displayed number")
)

// MaxTokenBytes is the maximum size of a JWT from a phone.
const MaxTokenBytes = 8 << 10

// pushKey decodes the shared secret of a push device, which is stored in base64.
func (d Device) pushKey() ([]byte, error) {
	key, err := base64.StdEncoding.DecodeString(string(d.Secret))
	if err != nil || len(key) < sha256.Size {
		return nil, errors.New("the phone's sharedSecret is not 32 bytes in base64")
	}
	return key, nil
}

// SignPushToken returns a JWT for the phone, signed with the shared secret (HS256).
func (d Device) SignPushToken(claims map[string]string) (string, error) {
	key, err := d.pushKey()
	if err != nil {
		return "", err
	}
	payload, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: key}, new(jose.SignerOptions).WithType("JWT"))
	if err != nil {
		return "", err
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		return "", err
	}
	return signed.CompactSerialize()
}

// verifyPushToken verifies a JWT from the phone and returns its claims. Every failure is reported
// as ErrNoPendingPush.
func (d Device) verifyPushToken(token string) (claims map[string]any, err error) {
	key, err := d.pushKey()
	if err != nil || len(token) > MaxTokenBytes {
		return nil, ErrNoPendingPush
	}
	signed, err := jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{jose.HS256})
	if err != nil {
		return nil, ErrNoPendingPush
	}
	payload, err := signed.Verify(key)
	if err != nil || json.Unmarshal(payload, &claims) != nil {
		return nil, ErrNoPendingPush
	}
	return claims, nil
}

// ApplyResponse verifies the JWT with which a phone responded to the push notification m, and
// returns m with the approval or denial recorded. Only the first response counts, but the phone may
// repeat it if our reply was lost. If the user selected the wrong number, it returns ErrWrongNumber
// and m with a denial recorded.
func (m PushMessage) ApplyResponse(token string, now time.Time) (PushMessage, error) {
	claims, err := m.Device.verifyPushToken(token)
	if err != nil {
		return m, err
	}
	key, _ := m.Device.pushKey() // cannot fail: the same key has just verified the token
	mac := hmac.New(sha256.New, key)
	mac.Write(m.Challenge)
	response, _ := claims["response"].(string)
	if !hmac.Equal([]byte(response), base64.StdEncoding.AppendEncode(nil, mac.Sum(nil))) {
		return m, ErrNoPendingPush
	}
	delete(claims, "response")
	content, err := json.Marshal(claims)
	if err != nil {
		return m, ErrNoPendingPush
	}
	switch responseHash := hashStrings(string(content)); {
	case m.ResponseHash == responseHash:
	case m.ResponseHash != "" || now.After(m.Until):
		return m, ErrNoPendingPush
	default:
		m.ResponseHash = responseHash
	}
	m.ResponseClaims, m.Approved = claims, claims["deny"] != true && claims["deny"] != "true"
	switch {
	case m.Approved && m.IsRegistration:
		m.Device = m.Device.withPushDetails(claims).WithExtraField(FieldMechanismID, stringValue(claims["mechanismUid"]))
		m.Approved = m.Device.ExtraField(FieldMechanismID) != "" && m.Device.ExtraField(FieldPushAddress) != ""
	case m.Approved && m.Number != "" && fmt.Sprint(claims["challengeResponse"]) != m.Number:
		m.Approved = false
		return m, ErrWrongNumber
	}
	return m, nil
}

// withPushDetails returns the device updated with the push address, service and platform that the
// phone reported in its claims.
func (d Device) withPushDetails(claims map[string]any) Device {
	for _, name := range []string{FieldPushAddress, FieldService, FieldPlatform} {
		d = d.WithExtraField(name, cmp.Or(stringValue(claims[name]), d.ExtraField(name)))
	}
	if name := stringValue(claims["deviceName"]); name != "" && d.ExtraField(FieldMechanismID) == "" { // use the phone's name only at registration, since the user may rename the device later
		d.Name = NormalizeName(name)
	}
	return d
}

func stringValue(value any) string {
	s, _ := value.(string)
	return s
}

// VerifyPushRefresh verifies a phone's request to change its address at the push service (its
// device token). mechanismID selects the phone, and token is the JWT that it signed. It returns the
// phone's device record before and after the change.
func VerifyPushRefresh(phones []Device, mechanismID, token string) (before, after Device, err error) {
	index := slices.IndexFunc(phones, func(d Device) bool { return mechanismID != "" && d.ExtraField(FieldMechanismID) == mechanismID })
	if index < 0 {
		return Device{}, Device{}, ErrNoPendingPush
	}
	claims, err := phones[index].verifyPushToken(token)
	if err != nil || stringValue(claims[FieldPushAddress]) == "" {
		return Device{}, Device{}, ErrNoPendingPush
	}
	return phones[index], phones[index].withPushDetails(claims), nil
}

// HashPushAddress returns a hash of everything that decides where the phone's messages are sent.
func (d Device) HashPushAddress() string {
	return hashStrings(d.ExtraField(FieldPushAddress), d.ExtraField(FieldService), d.ExtraField(FieldPlatform))
}

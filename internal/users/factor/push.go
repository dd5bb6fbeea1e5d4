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

// A phone for push shares a secret with the server, which it reads off a QR code. Each message to it, and the code,
// has a challenge; its answer is a token signed with the secret, which has the challenge's HMAC. All of this is as
// AM's authenticator and the SDKs for Android and iOS have it.

// Members of a push device beside those that all have. MechanismID is what the phone calls the account, and
// Address what its maker's service calls the phone.
const (
	MechanismID = "deviceMechanismUID"
	Address     = "deviceId"
	Endpoint    = "communicationId" // at Amazon's SNS, for devices that come from an AM
	Service     = "communicationType"
	Platform    = "deviceType"
	Issuer      = "issuer"
)

// Member is a text among what a device has in Later.
func (d Device) Member(name string) (text string) {
	_ = json.Unmarshal(d.Later[name], &text) // empty for none
	return text
}

// With is the device with such a member.
func (d Device) With(name, text string) Device {
	later := map[string]json.RawMessage{}
	maps.Copy(later, d.Later)
	later[name], _ = json.Marshal(text) // texts can be written
	d.Later = later
	return d
}

// Message is what a phone is asked, and what has come of that.
type Message struct {
	// ID is AM's messageId. Registers says that the phone is to become Device; else it is to approve a login.
	ID        string `json:"id"`
	Registers bool   `json:"registers,omitempty"`
	User      string `json:"user"`
	Device    Device `json:"device"`
	Challenge []byte `json:"challenge"`
	// Number is the one that must be chosen of several, empty where there are none.
	Number string `json:"number,omitempty"`
	// Text is what people read, and Signed the token that the phone is sent.
	Text   string    `json:"text,omitempty"`
	Signed string    `json:"signed,omitempty"`
	Until  time.Time `json:"until"`

	// Answer tells the one that counts from all others; empty before it has come. Said is what that says.
	Answer   string         `json:"answer,omitempty"`
	Approved bool           `json:"approved,omitempty"`
	Said     map[string]any `json:"said,omitempty"`
}

// What is wrong with what a phone sends.
var (
	// ErrNotAsked is a token that no phone has signed which was asked, or one that is too late or not the first.
	ErrNotAsked = errors.New("no pending push notification matches this response")
	// ErrNumber is an answer that counts, as a no.
	ErrNumber = errors.New("the chosen number does not match the displayed number")
)

// MaxToken bounds what a phone signs, in bytes.
const MaxToken = 8 << 10

func (d Device) key() ([]byte, error) {
	key, err := base64.StdEncoding.DecodeString(string(d.Secret))
	if err != nil || len(key) < sha256.Size {
		return nil, errors.New("the phone's sharedSecret is not 32 bytes in base64")
	}
	return key, nil
}

// Sign makes a token for the phone.
func (d Device) Sign(claims map[string]string) (string, error) {
	key, err := d.key()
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

// said is what a token says that the phone has signed.
func (d Device) said(token string) (claims map[string]any, err error) {
	key, err := d.key()
	if err != nil || len(token) > MaxToken {
		return nil, ErrNotAsked
	}
	signed, err := jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{jose.HS256})
	if err != nil {
		return nil, ErrNotAsked
	}
	payload, err := signed.Verify(key)
	if err != nil || json.Unmarshal(payload, &claims) != nil {
		return nil, ErrNotAsked
	}
	return claims, nil
}

// Answered is the message after a phone has sent a token. The first answer counts, and the same again changes nothing:
// a phone may have lost the reply. With ErrNumber the message has changed too.
func (m Message) Answered(token string, now time.Time) (Message, error) {
	said, err := m.Device.said(token)
	if err != nil {
		return m, err
	}
	key, _ := m.Device.key() // it has verified the token
	sum := hmac.New(sha256.New, key)
	sum.Write(m.Challenge)
	response, _ := said["response"].(string)
	if !hmac.Equal([]byte(response), base64.StdEncoding.AppendEncode(nil, sum.Sum(nil))) {
		return m, ErrNotAsked
	}
	delete(said, "response")
	content, err := json.Marshal(said)
	if err != nil {
		return m, ErrNotAsked
	}
	switch answer := short(string(content)); {
	case m.Answer == answer:
	case m.Answer != "" || now.After(m.Until):
		return m, ErrNotAsked
	default:
		m.Answer = answer
	}
	m.Said, m.Approved = said, said["deny"] != true && said["deny"] != "true"
	switch {
	case m.Approved && m.Registers:
		m.Device = m.Device.reachedAs(said).With(MechanismID, textOf(said["mechanismUid"]))
		m.Approved = m.Device.Member(MechanismID) != "" && m.Device.Member(Address) != ""
	case m.Approved && m.Number != "" && fmt.Sprint(said["challengeResponse"]) != m.Number:
		m.Approved = false
		return m, ErrNumber
	}
	return m, nil
}

// reachedAs is the device with what it says of itself.
func (d Device) reachedAs(said map[string]any) Device {
	for _, name := range []string{Address, Service, Platform} {
		d = d.With(name, cmp.Or(textOf(said[name]), d.Member(name)))
	}
	if name := textOf(said["deviceName"]); name != "" && d.Member(MechanismID) == "" { // later it is its owner's to name
		d.Name = NameOf(name)
	}
	return d
}

func textOf(value any) string {
	text, _ := value.(string)
	return text
}

// Moved finds the phone that has signed a refresh message. It returns the phone as it is stored,
// and with the device token that the message reports.
func Moved(phones []Device, mechanism, token string) (before, after Device, err error) {
	at := slices.IndexFunc(phones, func(d Device) bool { return mechanism != "" && d.Member(MechanismID) == mechanism })
	if at < 0 {
		return Device{}, Device{}, ErrNotAsked
	}
	said, err := phones[at].said(token)
	if err != nil || textOf(said[Address]) == "" {
		return Device{}, Device{}, ErrNotAsked
	}
	return phones[at], phones[at].reachedAs(said), nil
}

// HashPushAddress returns a hash of everything that decides where the phone's messages are sent.
func (d Device) HashPushAddress() string {
	return short(d.Member(Address), d.Member(Service), d.Member(Platform))
}

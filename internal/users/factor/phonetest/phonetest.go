// Package phonetest is a phone for push, as AM's SDKs for Android and iOS make one. It has no code in common with the
// server, and calls nobody: its callers post what it says.
package phonetest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"strings"
)

// Phone has one account.
type Phone struct {
	// Address is what its maker's service calls the phone, Mechanism what it calls the account.
	Address, Mechanism string
	Secret             []byte
	// Answers is where it posts them.
	Answers string
}

// Post is a request of a phone, in JSON.
type Post struct {
	URL       string `json:"-"`
	MessageID string `json:"messageId"`
	Token     string `json:"jwt"`
}

// Version is what a phone says in Accept-API-Version.
const Version = "resource=1.0, protocol=1.0"

// Scan reads a code, as a phone with an address does, and returns what that registers by.
func Scan(code, address string) (Phone, Post, error) {
	u, err := url.Parse(code)
	if err != nil || u.Scheme != "pushauth" || u.Host != "push" {
		return Phone{}, Post{}, errors.New("the code is not one for push")
	}
	told := map[string][]byte{}
	for _, name := range []string{"s", "c", "r", "a", "l", "issuer"} {
		if told[name], err = base64.RawURLEncoding.DecodeString(u.Query().Get(name)); err != nil || len(told[name]) == 0 {
			return Phone{}, Post{}, fmt.Errorf("the code has no %s in base64url", name)
		}
	}
	p := Phone{Address: address, Mechanism: "mechanism-of-" + address, Secret: told["s"], Answers: string(told["a"])}
	return p, Post{URL: string(told["r"]), MessageID: u.Query().Get("m"), Token: p.Sign(map[string]any{
		"response": p.response(told["c"]), "mechanismUid": p.Mechanism,
		"deviceId": address, "deviceName": "Pixel", "deviceType": "android", "communicationType": "gcm",
	})}, nil
}

// Read is what a message says, if it is signed for this phone's account.
func (p Phone) Read(message string) (claims map[string]string, err error) {
	at := strings.LastIndex(message, ".")
	if at < 0 || message[at+1:] != base64.RawURLEncoding.EncodeToString(p.sum([]byte(message[:at]))) {
		return nil, errors.New("the message is not signed with the phone's secret")
	}
	_, payload, _ := strings.Cut(message[:at], ".")
	raw, err := base64.RawURLEncoding.DecodeString(payload)
	if err == nil {
		err = json.Unmarshal(raw, &claims)
	}
	if err == nil && claims["u"] != p.Mechanism {
		err = errors.New("the message is for another account")
	}
	return claims, err
}

// Answer approves a message. With more it says "deny": true, or the number that is chosen as "challengeResponse".
func (p Phone) Answer(id, message string, more map[string]any) (Post, error) {
	claims, err := p.Read(message)
	if err != nil {
		return Post{}, err
	}
	challenge, err := base64.StdEncoding.DecodeString(claims["c"])
	said := map[string]any{"response": p.response(challenge)}
	maps.Copy(said, more)
	return Post{URL: p.Answers, MessageID: id, Token: p.Sign(said)}, err
}

// Sign makes a token of texts and booleans.
func (p Phone) Sign(claims map[string]any) string {
	payload, _ := json.Marshal(claims) //nolint:errchkjson // as said
	coded := base64.RawURLEncoding.EncodeToString
	signed := coded([]byte(`{"typ":"JWT","alg":"HS256"}`)) + "." + coded(payload)
	return signed + "." + coded(p.sum([]byte(signed)))
}

func (p Phone) response(challenge []byte) string {
	return base64.StdEncoding.EncodeToString(p.sum(challenge))
}

func (p Phone) sum(of []byte) []byte {
	mac := hmac.New(sha256.New, p.Secret)
	mac.Write(of)
	return mac.Sum(nil)
}

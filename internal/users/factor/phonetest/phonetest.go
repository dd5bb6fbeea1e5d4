// Package phonetest simulates a phone that uses push authentication, like AM's SDKs for Android and
// iOS. It shares no code with the server and does no I/O: tests send the requests that it builds.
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

// Phone is a simulated authenticator app with one registered account.
type Phone struct {
	// Address is the phone's device token at the push service. Mechanism is the ID that the
	// authenticator app assigned to this enrollment (mechanismUid in AM's protocol).
	Address, Mechanism string
	Secret             []byte
	// ResponseURL is where the phone posts its responses to push messages.
	ResponseURL string
}

// Request is the URL and JSON body of a POST request that the phone would send.
type Request struct {
	URL       string `json:"-"`
	MessageID string `json:"messageId"`
	Token     string `json:"jwt"`
}

// APIVersion is the value of the Accept-API-Version header that a phone sends.
const APIVersion = "resource=1.0, protocol=1.0"

// Scan simulates scanning a registration QR code, given as a pushauth:// or mfauth:// URL. It
// returns the new phone and its registration request.
func Scan(qrCode, pushAddress string) (Phone, Request, error) {
	u, err := url.Parse(qrCode)
	if err != nil || u.Scheme != "mfauth" && (u.Scheme != "pushauth" || u.Host != "push") {
		return Phone{}, Request{}, errors.New("the code is not one for push")
	}
	params := map[string][]byte{}
	for _, name := range []string{"s", "c", "r", "a", "l", "issuer"} {
		if params[name], err = base64.RawURLEncoding.DecodeString(u.Query().Get(name)); err != nil || len(params[name]) == 0 {
			return Phone{}, Request{}, fmt.Errorf("the code has no %s in base64url", name)
		}
	}
	p := Phone{Address: pushAddress, Mechanism: "mechanism-of-" + pushAddress, Secret: params["s"], ResponseURL: string(params["a"])}
	return p, Request{URL: string(params["r"]), MessageID: u.Query().Get("m"), Token: p.Sign(map[string]any{
		"response": p.challengeResponse(params["c"]), "mechanismUid": p.Mechanism,
		"deviceId": pushAddress, "deviceName": "Pixel", "deviceType": "android", "communicationType": "gcm",
	})}, nil
}

// VerifyMessage returns the claims of a push message, after checking that it is signed with the
// phone's secret and addressed to its account.
func (p Phone) VerifyMessage(message string) (claims map[string]string, err error) {
	lastDot := strings.LastIndex(message, ".")
	if lastDot < 0 || message[lastDot+1:] != base64.RawURLEncoding.EncodeToString(p.hmacSHA256([]byte(message[:lastDot]))) {
		return nil, errors.New("the message is not signed with the phone's secret")
	}
	_, payload, _ := strings.Cut(message[:lastDot], ".")
	raw, err := base64.RawURLEncoding.DecodeString(payload)
	if err == nil {
		err = json.Unmarshal(raw, &claims)
	}
	if err == nil && claims["u"] != p.Mechanism {
		err = errors.New("the message is for another account")
	}
	return claims, err
}

// Respond builds the request that approves a push message. extraClaims can add "deny": true, or the
// selected number as "challengeResponse".
func (p Phone) Respond(id, message string, extraClaims map[string]any) (Request, error) {
	claims, err := p.VerifyMessage(message)
	if err != nil {
		return Request{}, err
	}
	challenge, err := base64.StdEncoding.DecodeString(claims["c"])
	responseClaims := map[string]any{"response": p.challengeResponse(challenge)}
	maps.Copy(responseClaims, extraClaims)
	return Request{URL: p.ResponseURL, MessageID: id, Token: p.Sign(responseClaims)}, err
}

// Sign returns a JWT signed with the phone's secret. The claims must be strings or booleans.
func (p Phone) Sign(claims map[string]any) string {
	payload, _ := json.Marshal(claims) //nolint:errchkjson // strings and booleans always encode
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"typ":"JWT","alg":"HS256"}`)) + "." + encode(payload)
	return signed + "." + encode(p.hmacSHA256([]byte(signed)))
}

func (p Phone) challengeResponse(challenge []byte) string {
	return base64.StdEncoding.EncodeToString(p.hmacSHA256(challenge))
}

func (p Phone) hmacSHA256(data []byte) []byte {
	mac := hmac.New(sha256.New, p.Secret)
	mac.Write(data)
	return mac.Sum(nil)
}

package wire

import "encoding/json"

// ClaimsPreview holds the claims that an OAuth client would get about a user. A part that the client would not get
// is empty: an opaque access token has no claims, and the other parts need the scope openid.
type ClaimsPreview struct {
	// Allowed is false if the user cannot open the application, which then gets nothing.
	Allowed     bool            `json:"allowed"`
	Scopes      []string        `json:"scopes"`
	IDToken     json.RawMessage `json:"idToken,omitempty"`
	UserInfo    json.RawMessage `json:"userinfo,omitempty"`
	AccessToken json.RawMessage `json:"accessToken,omitempty"`
}

package oauth2

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"time"

	"sojourn/cts/grant"
	"sojourn/cts/logout"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

const (
	// LogoutTokenType is the typ header of a logout token, which distinguishes it from other JWTs.
	LogoutTokenType = "logout+jwt"
	// logoutEvent is the key in the events claim that marks a JWT as a logout token.
	logoutEvent         = "http://schemas.openid.net/event/backchannel-logout"
	logoutTokenLifetime = 2 * time.Minute
)

// logoutClaims is the payload of a logout token (OpenID Connect Back-Channel Logout, section 2.4).
type logoutClaims struct {
	Issuer   string              `json:"iss"`
	Subject  string              `json:"sub"`
	Session  string              `json:"sid,omitempty"`
	Audience string              `json:"aud"`
	Issued   int64               `json:"iat"`
	Expires  int64               `json:"exp"`
	ID       string              `json:"jti"`
	Events   map[string]struct{} `json:"events"`
	// Cause is PingAM's extension.
	Cause string `json:"cause"`
}

// logoutCause returns PingAM's value of the cause claim.
func logoutCause(reason session.EndReason) string {
	switch reason {
	case session.Logout:
		return "CLIENT_LOGOUT"
	case session.IdleTimeout:
		return "SESSION_IDLE_TIMEOUT"
	case session.MaxTimeout:
		return "SESSION_MAX_TIMEOUT"
	default:
		return "SESSION_TERMINATION"
	}
}

// SignLogoutToken returns a new logout token for one attempt to deliver n to the client c.
func SignLogoutToken(ctx context.Context, signer Signer, c *realm.Client, n logout.Notification, now time.Time) (string, error) {
	claims, err := json.Marshal(logoutClaims{
		Issuer: n.Issuer, Subject: n.Subject, Session: pairwiseSessionID(n.Session, n.Client), Audience: n.Client,
		Issued: now.Unix(), Expires: now.Add(logoutTokenLifetime).Unix(), ID: rand.Text(),
		Events: map[string]struct{}{logoutEvent: {}}, Cause: logoutCause(n.Reason),
	})
	if err != nil {
		return "", fmt.Errorf("write a logout token: %w", err)
	}
	return signer.Sign(ctx, n.Realm, LogoutTokenType, idTokenAlgorithm(c), claims)
}

// idTokenAlgorithm returns the algorithm that signs a client's ID tokens and logout tokens.
func idTokenAlgorithm(c *realm.Client) string {
	return cmp.Or(c.IDTokenAlg, string(signingAlgorithms()[0]))
}

// trackAppSession records that the client gets an ID token with the given claims for the grant g, so
// that a logout notifies the client. It fails if a concurrent logout may have missed that record.
func (tr tokenRequest) trackAppSession(g grant.Grant, idTokenClaims []byte) error {
	if tr.client.BackchannelLogout.URI == "" {
		return nil
	}
	var claims map[string]any // unlike a struct, a map does not confuse sub with a script's claim "Sub"
	if err := json.Unmarshal(idTokenClaims, &claims); err != nil {
		return fmt.Errorf("read an ID token: %w", err)
	}
	app := logout.AppSession{Realm: g.Realm, Username: g.Username, Session: g.Session, Client: g.Client, ClientCreated: tr.client.Created}
	app.Issuer, _ = claims["iss"].(string)
	app.Subject, _ = claims["sub"].(string)
	if err := tr.config.Logouts.Track(tr.r.Context(), app, tr.maxTokenLifetime()); err != nil {
		return err
	}
	g.Offline = g.Offline && tr.grantType == grantTypeRefresh // a logout also invalidates an offline grant that has no tokens yet
	if err := tr.config.Grants.CheckGrant(tr.r.Context(), g); err != nil {
		return err
	}
	_, err := tr.grantUser(tr.r, grantRequest(tr.r, tr.client, &g))
	return err
}

package oauth2

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// idToken is what the application that has a grant is told of its user's login.
type idToken struct {
	Grant grant.Grant
	// Issuer is the provider, in the form of the address that was asked.
	Issuer string
	Now    time.Time
	// Access and Code are the tokens that it comes with and was asked for with, empty for none.
	Access, Code string
	// User is what told returns. None of it takes the place of a claim about the login.
	User map[string]json.RawMessage
}

// theKind is what AM calls an ID token, in the token itself.
const theKind = "id_token"

// claims are those of an ID token by a provider, which has the client's lives. Where the standard
// has no name for one, it is AM's.
func (t idToken) claims(p realm.Provider) ([]byte, error) {
	g := t.Grant
	// When the token returns as id_token_hint, subname finds the account and subid confirms it. A claims
	// script may have replaced sub.
	subname, subid := "", ""
	if p.IncludeSubname || p.StableSubject {
		subname = g.Username
	}
	if p.StableSubject {
		subid = g.UserID
	}
	var amr any = ""
	if values := account.ParseMethods(g.Methods).AMR(); len(values) > 0 {
		amr = values
	}
	all := map[string]any{"sub": subject(&p, g.Username, g.UserID)}
	for name, value := range t.User {
		if p.ClaimsInIDToken || name == "sub" { // which is the same in userinfo
			all[name] = value
		}
	}
	for name, value := range map[string]any{
		"iss": t.Issuer, "subname": subname, "subid": subid, "aud": g.Client, "azp": g.Client,
		"iat": t.Now.Unix(), "exp": t.Now.Add(p.IDTokenLifetime).Unix(), "auth_time": g.AuthTime.Unix(),
		"nonce": g.Nonce, "acr": g.ACR, "amr": amr, "sid": sessionOf(g.Session, g.Client),
		"at_hash": halfHash(t.Access), "c_hash": halfHash(t.Code),
		"realm": g.Realm, "tokenName": theKind, "tokenType": "JWTToken",
	} {
		if all[name] = value; value == "" { // nor is it anybody else's to say
			delete(all, name)
		}
	}
	raw, err := json.Marshal(all)
	if err != nil {
		return nil, fmt.Errorf("write an ID token: %w", err)
	}
	return raw, nil
}

// sessionOf is what a client knows a session by, from the session's root: two clients cannot tell
// that they have the same.
func sessionOf(root session.ID, client string) string {
	if root == (session.ID{}) {
		return ""
	}
	sum := sha256.Sum256(append(root[:], client...))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// halfHash ties an ID token to another one. All algorithms that sign here have this hash.
func halfHash(token string) string {
	if token == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(token))
	return base64.RawURLEncoding.EncodeToString(sum[:len(sum)/2])
}

// algorithms are those that ID tokens are signed with.
func algorithms() []jose.SignatureAlgorithm {
	return []jose.SignatureAlgorithm{jose.RS256, jose.PS256, jose.ES256}
}

// hint is what an ID token says that an application shows again.
type hint struct {
	// Subject is the user's name, also where a script has an ID token call them otherwise: the
	// provider puts it in beside that.
	Subject string `json:"sub"`
	Subname string `json:"subname"`
	// UserID is the user's stable ID, if the provider used it as the subject.
	UserID string `json:"subid"`
	Client string `json:"aud"`
	// Session is what sessionOf returns of the session in which it was given.
	Session string `json:"sid"`

	Realm   realm.Name `json:"realm"`
	Name    string     `json:"tokenName"`
	Expires int64      `json:"exp"`

	said []byte // all of it
}

// means reports whether it was given in the session with a root.
func (h hint) means(root session.ID) bool {
	return h.Session != "" && sessionOf(root, h.Client) == h.Session
}

// errHint says that a text is no ID token that was given in a realm.
var errHint = invalid("The token is not an ID token issued by this realm")

// maxHint bounds an ID token that is read, in bytes.
const maxHint = 16 << 10

// readHint reads an ID token that was signed for a realm, whenever that was and whichever of the
// realm's addresses it names.
func readHint(text string, keys *jose.JSONWebKeySet, r realm.Name) (hint, error) {
	if len(text) > maxHint {
		return hint{}, errHint
	}
	signed, err := jose.ParseSignedCompact(text, algorithms())
	if err != nil {
		return hint{}, errHint
	}
	// The key that a header names is one of the set, which also says what it signs with.
	for _, key := range keys.Key(signed.Signatures[0].Header.KeyID) {
		if key.Algorithm != "" && key.Algorithm != signed.Signatures[0].Header.Algorithm {
			continue
		}
		raw, err := signed.Verify(key)
		if err != nil {
			continue
		}
		var h hint
		if json.Unmarshal(raw, &h) == nil && h.Name == theKind && h.Realm == r {
			h.Subject, h.said = cmp.Or(h.Subname, h.Subject), raw
			return h, nil
		}
	}
	return hint{}, errHint
}

// hinted reads an ID token that is shown again.
func (s *Server) hinted(r *api.Request, text string) (hint, error) {
	keys, err := s.config.Signer.Public(r.Context())
	if err != nil {
		return hint{}, err
	}
	h, err := readHint(text, keys, r.Realm)
	if err != nil {
		return hint{}, err
	}
	if own, err := r.CallerSession(); err == nil {
		if root, _ := own.OIDCSessionID(); h.means(root) { // a script may have it call the user otherwise
			h.Subject = own.Principal.Username
		}
	}
	return h, nil
}

// idTokenInfo has an ID token of a client's checked for it, and returns what it says.
func (s *Server) idTokenInfo(r *api.Request) error {
	f, c, err := s.asked(r, "id_token")
	if err != nil {
		return err
	}
	text := f.get("id_token", maxHint)
	if f.fault != nil {
		return f.fault
	}
	h, err := s.hinted(r, text)
	if err != nil {
		return err
	}
	if h.Client != c.ID || r.Now.Unix() >= h.Expires {
		return invalid("The ID token has expired, or was issued to another client")
	}
	return r.WriteOK(append(r.Buf[:0], h.said...))
}

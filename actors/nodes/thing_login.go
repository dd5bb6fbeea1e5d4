package nodes

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Attributes of users that are things and no people, as AM has them.
const (
	attributeThingType = identity.AttributeThing
	attributeThingKeys = "thingKeys" // a set of keys (RFC 7517)
)

// keyThingClaims is where later nodes and scripts find what a thing's token says.
const keyThingClaims = "org.forgerock.am.iot.jwt.pop.verified_claims"

// register is the outcome for a thing that is not known yet, or has another key.
const register tree.Outcome = "register"

// Ways in which things show who they are.
const (
	byPossession = "PROOF_OF_POSSESSION" // they sign what they are asked
	byAssertion  = "CLIENT_ASSERTION"    // they bring a token for a time (RFC 7523)
)

// thingLogin lets things in by a token that they have signed. A thing is a user with keys.
type thingLogin struct {
	assertion bool
	others    []string // audiences
}

func thingLoginType() node.Type {
	return node.Type{
		Name:     "IotAuthenticationNode",
		Title:    "Authenticate Thing",
		Help:     describeThingLogin(),
		Refusals: node.Refusals{failed: {Text: "the thing's token is not valid"}, register: {Text: "the thing is unknown, or has a different key"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(challengeKey(c.ID))
			c.Outcomes(passed, failed, register)
			n := thingLogin{
				assertion: c.String("jwtAuthenticationMethod", "JWT Authentication Method", node.Default(byPossession), node.OneOf(byPossession, byAssertion)) == byAssertion,
			}
			c.Bool("issueRestrictedToken", "Issue Restricted Token")
			n.others = c.StringList("additionalAudienceValues", "Additional Audience Values")
			return n, nil
		},
	}
}

func describeThingLogin() node.Help {
	return node.Help{
		Category: node.CategoryThings,
		Purpose: "Authenticates an IoT device (a thing) with a JWT that it has signed. " +
			"An IoT device is stored as a user with the attributes `thingType` and `thingKeys`. " +
			"The attribute `thingKeys` holds the device's JSON Web Key Set. " +
			"To block a thing, disable its account. PingAM's `/json/things` endpoint is not implemented.",
		Attributes: map[string]string{
			"jwtAuthenticationMethod": "With `PROOF_OF_POSSESSION`, the thing signs a challenge. " +
				"With `CLIENT_ASSERTION`, the thing sends a JWT client assertion (RFC 7523).",
			"issueRestrictedToken": node.NoEffect,
			"additionalAudienceValues": "Additional accepted values of the `aud` claim. " +
				"The realm's path is always accepted for proof of possession, and the token endpoint's URL for client assertions.",
		},
		Outcomes: map[string]string{
			"success":  "The JWT is valid.",
			"failure":  "The JWT is invalid or has expired.",
			"register": "The thing or its key is unknown. Connect this outcome to Register Thing.",
		},
	}
}

func (n thingLogin) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		if n.assertion {
			return node.Ask{Callbacks: []callback.Callback{callback.NewHiddenValue("client_assertion", "")}}, nil
		}
		return challengeThing(c, "jwt-pop-authentication")
	}
	text, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	token, asked, read := signedAnswer(c, text)
	id, means := token.said.Confirms.ID, meansRealm(c, n.others)
	if n.assertion && read {
		id, means = token.signed.Signatures[0].Header.KeyID, meansTokens(c, n.others)
	}
	switch {
	case !read, !token.holds(c.Now, means):
		return node.Goto(failed), nil
	case n.assertion && token.said.Issuer != token.said.Subject, !n.assertion && (asked == "" || token.said.Nonce != asked):
		return node.Goto(failed), nil
	}
	found := node.Do(c, node.Lookup{User: token.said.Subject})
	key, known := thingKey(found.Identity, id)
	switch {
	case !found.OK, !known:
		return node.Goto(register), nil
	case !token.isBy(key):
		return node.Goto(failed), nil
	}
	return welcomeThing(c, found.Identity, found.UniversalID, token), nil
}

// challengeThing asks a thing to sign something new.
func challengeThing(c *node.Context, id string) (node.Action, error) {
	text, err := newChallenge(c, 16, base64.RawURLEncoding)
	return node.Ask{Callbacks: []callback.Callback{callback.NewHiddenValue(id, text)}}, err
}

// welcomeThing goes on with a thing, and with what its token says.
func welcomeThing(c *node.Context, who identity.Identity, universalID string, t signedToken) node.Action {
	identify(c, who, universalID)
	c.Verified(who.Name, account.DeviceKey)
	c.State.PutShared(node.KeyUsername, who.Name)
	c.State.PutTransient(keyThingClaims, t.all)
	return node.Goto(passed)
}

// thingKey is the key of a thing that has an id.
func thingKey(who identity.Identity, id string) (jose.JSONWebKey, bool) {
	for _, text := range who.Attributes[attributeThingKeys] {
		var set jose.JSONWebKeySet
		if json.Unmarshal([]byte(text), &set) != nil {
			continue
		}
		if found := set.Key(id); id != "" && len(found) > 0 {
			return found[0], true
		}
	}
	return jose.JSONWebKey{}, false
}

// meansRealm reports whether an audience is the journey's realm, or one of others.
func meansRealm(c *node.Context, others []string) func(string) bool {
	return func(to string) bool { return to == string(c.Realm) || slices.Contains(others, to) }
}

// meansTokens reports whether an audience is where this site would give out tokens, or one of others.
func meansTokens(c *node.Context, others []string) func(string) bool {
	return func(to string) bool {
		site := c.Settings.Deployment.PublicOrigin
		return site != "" && strings.HasPrefix(to, site+"/") && strings.HasSuffix(to, "/oauth2/access_token") || slices.Contains(others, to)
	}
}
